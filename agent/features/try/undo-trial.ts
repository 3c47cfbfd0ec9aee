/** These steps undo a trial. Each of them may be repeated, as it is after a kill of the agent. */
import { AppError } from "../../../shared/errors.ts";
import {
  formatRef,
  groupKindOf,
  identityOf,
  isJob,
  type KubeObject,
  type ObjectRef,
  objectAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { TRIAL_MARK, type Trial, type TrialObject } from "../../../shared/kubernetes/trial-leases.ts";
import { configReadsOf, isRestartable } from "../../../shared/render/config-readers.ts";
import { BUNDLE_LABEL, type RenderedObject } from "../../../shared/render/render.ts";
import { safePropagation } from "../../apply/claim-guard.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { LiveState } from "../../observe/live-state.ts";
import type { AgentStore } from "../../store/store.ts";
import { restartWorkload, whyNoRestart } from "../repair/restart-workload.ts";
import { type TriedBundle, whyOffLimits, whyOwned } from "./admit-trial.ts";

export interface UndoDeps {
  kube: Kube;
  store: AgentStore;
  live: Pick<LiveState, "view" | "recordApplied">;
}

/** No rendered object has this hash, so the bundle's next plan applies the object. */
const NOT_APPLIED = "";

/**
 * Deletes an object that the agent has allowed the trial to add. Returns why the object stays, or
 * null if nothing of the trial is left. Throws if another attempt may succeed.
 */
export async function removeAdded(ref: ObjectRef, bundle: TriedBundle, deps: UndoDeps): Promise<string | null> {
  const { kube, store } = deps;
  // A version may have taken the object over since, and the root may have changed.
  if (whyOwned(ref, store) !== null) return null;
  const offLimits = whyOffLimits(ref, bundle);
  if (offLimits !== null) return offLimits;
  const object = await kube.get(ref);
  if (object === null || !isOfTrial(object, bundle.state.bundle)) return null;
  try {
    const propagation = await safePropagation(ref, "nothing", kube);
    await kube.remove(ref, { uid: String(object.metadata["uid"]), propagation });
    return null;
  } catch (error) {
    if (error instanceof KubeError || !(error instanceof AppError)) throw error;
    return "a volume claim could be deleted with it";
  }
}

/** Somebody else may have created an object of this name after the agent found the name free. */
function isOfTrial({ metadata }: KubeObject, bundle: string): boolean {
  return objectAt(metadata, "labels")[BUNDLE_LABEL] === bundle && TRIAL_MARK in objectAt(metadata, "annotations");
}

/** Changes by hand during a trial are undone too, and may need the same restarts. */
export function withManualChanges({ objects }: Trial, bundle: TriedBundle): TrialObject[] {
  const drifted = new Set(bundle.correctsDrift ? bundle.view?.observed?.drifted.map(({ object }) => object) : []);
  const known = new Set(objects.map(({ ref }) => identityOf(ref)));
  const further = (bundle.objects ?? []).filter(
    ({ ref }) => drifted.has(formatRef(ref)) && !known.has(identityOf(ref)) && !isJob(ref),
  );
  return [...objects, ...further.map(({ ref }): TrialObject => ({ ref, is: "changed" }))];
}

/** Makes the bundle apply its changed objects as in an update, also if it leaves drift alone. */
export function requestRestore(trial: Trial, bundle: TriedBundle, store: AgentStore): void {
  const names = new Set(changedObjects(trial, bundle).map(({ ref }) => formatRef(ref)));
  const rows = store.inventory(trial.bundle).filter(({ object }) => names.has(formatRef(object)));
  store.saveInventory(
    trial.bundle,
    rows.map((row) => ({ ...row, desired: NOT_APPLIED })),
  );
}

/** Returns the name of an object that still has the content of the trial, or null if none has. */
export function firstUnrestored(trial: Trial, bundle: TriedBundle, store: AgentStore): string | null {
  const applied = store.inventory(trial.bundle).filter(({ desired }) => desired !== NOT_APPLIED);
  const names = new Set(applied.map(({ object }) => formatRef(object)));
  const changed = changedObjects(trial, bundle).map(({ ref }) => formatRef(ref));
  return changed.find((name) => !names.has(name)) ?? null;
}

function changedObjects({ objects }: Trial, bundle: TriedBundle): RenderedObject[] {
  const changed = new Set(objects.flatMap(({ ref, is }) => (is === "changed" ? identityOf(ref) : [])));
  return (bundle.objects ?? []).filter(({ ref }) => changed.has(identityOf(ref)));
}

/**
 * Restarts the signed workloads that read a ConfigMap or Secret of the trial. This does not depend
 * on `restartOnChange`, because any Pod may have started, or read a file, during the trial.
 */
export async function restartReaders(trial: Trial, bundle: TriedBundle, { kube, live }: UndoDeps): Promise<void> {
  const written = new Set(trial.objects.flatMap(({ ref, is }) => (is === "refused" ? [] : identityOf(ref))));
  for (const { ref, object } of bundle.objects ?? []) {
    if (!isRestartable(ref) || !configReadsOf(object).some((read) => written.has(identityOf(read.ref)))) continue;
    const workload = await kube.get(ref);
    // The next cycle must not take the health of the old Pods for that of the new ones.
    if (workload !== null) live.recordApplied(await restartWorkload(workload, ref, kube));
  }
}

/** A StatefulSet waits for an unready Pod of the trial for ever. The Pod's volumes stay. */
export async function deleteBlockingPods(trial: Trial, bundle: TriedBundle, { kube, live }: UndoDeps): Promise<void> {
  const { objects, pods } = live.view();
  for (const { ref, object } of changedObjects(trial, bundle)) {
    // Below a partition, a Pod would come back with the same old revision.
    if (whyNoRestart(object) !== null) continue;
    const revision = objects.get(formatRef(ref))?.podRevision;
    if (groupKindOf(ref) !== "StatefulSet.apps" || revision === undefined) continue;
    for (const pod of pods?.get(formatRef(ref)) ?? []) {
      const isBlocking = pod.revision !== revision && !pod.isReady && !pod.deleting;
      if (isBlocking) await kube.remove(pod.ref, { uid: pod.uid, propagation: "Background" });
    }
  }
}
