import {
  FIELD_MANAGER,
  formatRef,
  type KubeObject,
  type ObjectRef,
  objectAt,
} from "../../shared/kubernetes/kube-object.ts";
import {
  type FieldPath,
  isOurApply,
  managedFieldsEntries,
  type ObjectPath,
} from "../../shared/kubernetes/managed-fields.ts";
import type { Journal } from "../../shared/ports.ts";
import { journaled } from "../../shared/process/journaled.ts";
import type { PruneAllow } from "../../shared/render/data-protection.ts";
import { type Kube, KubeError, type Ownership } from "../kube/kube.ts";
import { caBundlesOf, withCaBundles } from "../observe/ca-bundles.ts";
import type { Step } from "../plan/apply-plan.ts";
import type { InventoryRow } from "../store/store.ts";
import { safePropagation } from "./claim-guard.ts";
import { withHashOfMarks, withLiveMarks, withNewMarks } from "./config-marks.ts";
import { type ConflictingFields, conflictingFields } from "./conflicting-fields.ts";
import { areAllAccepted, type FieldDifference, findDifferences } from "./differences.ts";
import { omitForeignFields, withChanges } from "./omit-foreign-fields.ts";
import { largerPvcSize } from "./pvc-size.ts";
import { ownDefaults, refusedDefaults, staleServiceAccount } from "./stale-defaults.ts";
import { storedVersions } from "./stored-versions.ts";
import { takeOwnership } from "./take-ownership.ts";

type ApplyStep = Extract<Step, { do: "apply" }>;

export interface ApplyResult {
  /**
   * `kept`: all that others changed is accepted, so nothing was sent. `left`: it was healed too
   * often to be healed now. `deleting`: the old object is still being deleted, and a later cycle
   * applies the new one.
   */
  outcome: "applied" | "recreated" | "kept" | "left" | "deleting";
  /** As the server has it now; null where there is none. */
  object: KubeObject | null;
  /** How the object differed from the desired one before the apply. */
  differences: readonly FieldDifference[];
  /** Fields of other managers that excluded ours, and were removed. */
  takenOver: ConflictingFields["taken"];
  /** What Kubernetes does not take back of another version. */
  retainedMessage?: string;
}

interface ApplyDeps {
  kube: Kube;
  live: { recordDeleted(ref: ObjectRef, uid: string): void };
  journal: Journal;
  allow: PruneAllow;
  /** Whether these fields of the object may be healed now, or were healed too often. */
  mayHeal(object: string, differences: readonly FieldDifference[]): boolean;
}

/** Whether the step restores an object that others changed or deleted. */
export function isHealing(step: Step): boolean {
  return step.do === "apply" && step.readFirst === true && step.because !== "changed";
}

/** Whether a step heals an object that the new version does not change. */
export function restoresSameContent(step: Step, inventory: readonly InventoryRow[]): boolean {
  if (step.do !== "apply" || !isHealing(step)) return false;
  const row = inventory.find(({ object }) => formatRef(object) === formatRef(step.ref));
  return row !== undefined && row.fields !== null && row.desired === step.hash;
}

/** Applies one object. Throws the refusal of the API server where no remedy is left. */
export async function applyObject(step: ApplyStep, deps: ApplyDeps): Promise<ApplyResult> {
  const needsLive = step.readFirst === true || step.restart?.is === "config" || mayAdoptForeignFields(step);
  const live = needsLive || step.caBundles !== undefined ? await deps.kube.get(step.ref) : null;
  const desired = await markedObject(step, live, deps.kube);
  const differences = differencesBefore(step, desired, live);
  if (isHealing(step)) {
    const untouched = { object: live, differences, takenOver: [] };
    // An interrupted heal may own an edited field again, but not have restored its value. Then the
    // owners of the fields no longer show the edit.
    const wasInterrupted = step.because === "unsettled";
    if (live !== null && !wasInterrupted && areAllAccepted(differences)) return { outcome: "kept", ...untouched };
    if (!deps.mayHeal(formatRef(step.ref), differences)) return { outcome: "left", ...untouched };
  }
  const versions = live === null || isHealing(step) ? null : storedVersions(desired, live);
  const written = await new ObjectWriter(step, withInjectedCa(step, desired, live), deps).write(live);
  return { ...(versions !== null && { retainedMessage: versions.message }), ...written, differences };
}

/**
 * A `caBundle` that others own is not sent. One that we have restored is ours, so each later apply
 * must send it, or the API server would remove it.
 */
function withInjectedCa({ caBundles }: ApplyStep, desired: KubeObject, live: KubeObject | null): KubeObject {
  if (caBundles === undefined) return desired;
  const present = (live && caBundlesOf(live)) ?? {};
  const ours = live === null ? undefined : managedFieldsEntries(live).find(isOurApply);
  if (JSON.stringify(ours?.fields ?? {}).includes('"f:caBundle"'))
    return withCaBundles(desired, { ...caBundles, ...present });
  return withCaBundles(desired, Object.fromEntries(Object.entries(caBundles).filter(([name]) => !(name in present))));
}

/** With the annotations that restart Pods. The correction of drift adds no restart. */
async function markedObject(step: ApplyStep, live: KubeObject | null, kube: Kube): Promise<KubeObject> {
  const { restart, because } = step;
  const desired = step.opened?.reveal() ?? step.object;
  if (restart === undefined) return desired;
  if (because === "drift" && live !== null) return withLiveMarks(desired, live, restart);
  if (restart.is === "config") return withNewMarks(desired, live, restart.keys, ignoredFields(step));
  return await withHashOfMarks(desired, restart.reads, kube);
}

/**
 * Watches show only objects with our label, so one that seems absent may exist. Its ignored fields,
 * the replicas that an autoscaler chose, and the size of its volume must stay as they are.
 */
function mayAdoptForeignFields(step: ApplyStep): boolean {
  if (step.because !== "absent") return false;
  const setsReplicas = objectAt(step.object, "spec")["replicas"] !== undefined;
  return setsReplicas || ignoredFields(step).length > 0 || step.ref.kind === "PersistentVolumeClaim";
}

/**
 * Outside of healing, differences are part of the update, except for the size of a volume: the
 * larger one stays.
 */
function differencesBefore(step: ApplyStep, desired: KubeObject, live: KubeObject | null): readonly FieldDifference[] {
  if (isHealing(step)) return findDifferences(desired, live, ignoredFields(step));
  if (live === null || largerPvcSize(desired, live) === null) return [];
  return findDifferences(desired, live, ignoredFields(step)).filter(({ accepted }) => accepted === "size");
}

function ignoredFields({ overlooked }: ApplyStep): readonly ObjectPath[] {
  return overlooked?.ignored ?? [];
}

/** Sends one object until the API server accepts it. Each remedy for a refusal is used once. */
class ObjectWriter {
  private readonly step: ApplyStep;
  private desired: KubeObject;
  private readonly deps: ApplyDeps;
  private readonly ignored: readonly ObjectPath[];
  private readonly takenOver: ConflictingFields["taken"] = [];
  private hasTakenManualFields = false;
  private readonly takenDefaults = new Set<string>();
  /** After a refusal, ignored fields keep their live value, even those that we own. */
  private keepsIgnoredFields = false;

  constructor(step: ApplyStep, desired: KubeObject, deps: ApplyDeps) {
    this.step = step;
    this.desired = desired;
    this.deps = deps;
    this.ignored = ignoredFields(step);
  }

  async write(live: KubeObject | null): Promise<Omit<ApplyResult, "differences">> {
    let base = live === null ? null : ((await this.takeManualFields(live)) ?? live);
    for (;;) {
      try {
        const applied = await this.send(base);
        if (applied.metadata["deletionTimestamp"] !== undefined) return this.result("deleting", applied);
        // Fields that were set by hand are ours now. A second apply removes those that are not in
        // the manifest.
        base =
          (await this.takeManualFields(applied)) ??
          (await this.takeDefaults(applied, staleServiceAccount(applied, this.desired)));
        if (base === null) return this.result("applied", applied);
      } catch (error) {
        if (!(error instanceof KubeError) || error.status !== 422) throw error;
        if (this.ignored.length > 0 && !this.keepsIgnoredFields) {
          this.keepsIgnoredFields = true;
          base = await this.deps.kube.get(this.step.ref);
        } else if (error.errorClass === "immutable" && this.step.ifImmutable !== undefined)
          return await this.recreateOrKeep(error);
        else base = await this.takeFieldsInTheWay(error);
      }
    }
  }

  private result(outcome: ApplyResult["outcome"], object: KubeObject): Omit<ApplyResult, "differences"> {
    return { outcome, object, takenOver: this.takenOver };
  }

  /**
   * `live`: the object as it was just read, so that fields of others can be left out; null where it
   * was not read.
   */
  private async send(live: KubeObject | null): Promise<KubeObject> {
    const { kube, journal } = this.deps;
    const { desired, ignored, keepsIgnoredFields } = this;
    let object = live === null ? desired : omitForeignFields(desired, live, ignored, keepsIgnoredFields);
    if (object !== desired) {
      // What is left out depends on the live object: if that has changed since, the server must
      // refuse the apply.
      const resourceVersion = String(live?.metadata["resourceVersion"] ?? "");
      object = { ...object, metadata: { ...object.metadata, resourceVersion } };
    }
    const options = { manager: FIELD_MANAGER, force: true, dryRun: false };
    return (await journaled(journal, "kube.apply", () => kube.apply(object, options))).object;
  }

  /**
   * Makes fields ours that were set by hand. null where there are none, or where this was done
   * before.
   */
  private async takeManualFields(live: KubeObject): Promise<KubeObject | null> {
    const ownership = this.hasTakenManualFields ? null : takeOwnership(live, this.desired, this.ignored);
    if (ownership === null) return null;
    this.hasTakenManualFields = true;
    return await this.setOwnership(live, ownership);
  }

  /** Null where there are none, or where the server has set the same ones again. */
  private async takeDefaults(live: KubeObject, paths: readonly FieldPath[]): Promise<KubeObject | null> {
    if (paths.length === 0 || this.takenDefaults.has(paths.join())) return null;
    this.takenDefaults.add(paths.join());
    // A null in the manifest would keep the field ours, with its old value.
    this.desired = withChanges(
      this.desired,
      paths.map((path) => ({ path, value: undefined })),
    ) as KubeObject;
    return await this.setOwnership(live, ownDefaults(live, paths));
  }

  /**
   * Makes conflicting fields ours, so that the next apply removes them. Throws where there are
   * none.
   */
  private async takeFieldsInTheWay(refusal: KubeError): Promise<KubeObject> {
    const live = refusal.errorClass === "manifest" ? await this.deps.kube.get(this.step.ref) : null;
    if (live === null) throw refusal;
    const owned =
      (await this.takeManualFields(live)) ??
      (await this.takeDefaults(live, refusedDefaults(refusal, live, this.desired)));
    if (owned !== null) return owned;
    const isFirst = this.takenOver.length === 0;
    const conflicts = isFirst ? conflictingFields(live, this.desired, this.ignored, refusal.fields) : null;
    if (conflicts === null) throw refusal;
    this.takenOver.push(...conflicts.taken);
    return await this.setOwnership(live, conflicts.ownership);
  }

  private async setOwnership(live: KubeObject, ownership: Ownership): Promise<KubeObject> {
    const { kube, journal } = this.deps;
    return await journaled(journal, "kube.reown", () => kube.setManagedFields(live, ownership));
  }

  private async recreateOrKeep(refusal: KubeError): Promise<Omit<ApplyResult, "differences">> {
    const { kube, live, journal, allow } = this.deps;
    const { ref, ifImmutable } = this.step;
    const old = await kube.get(ref);
    if (old !== null) {
      if (ifImmutable === "keep")
        return { ...this.result("kept", old), retainedMessage: `stays as it is, to keep its data: ${refusal.message}` };
      const uid = String(old.metadata["uid"] ?? "");
      const options = { uid, propagation: await safePropagation(ref, allow, kube, this.desired) };
      const answer = await journaled(journal, "kube.delete", () => kube.remove(ref, options));
      const remaining = answer === "gone" ? null : await kube.get(ref);
      if (remaining !== null) return this.result("deleting", remaining);
      live.recordDeleted(ref, uid);
    }
    return this.result("recreated", await this.send(null));
  }
}
