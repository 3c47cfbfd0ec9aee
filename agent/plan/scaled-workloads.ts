import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import type { ScaledWorkload } from "../../shared/contract/messages/scaled-workloads.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import {
  formatRef,
  identityOf,
  type LiveView,
  type ObjectRef,
  objectAt,
  unseenReason,
} from "../../shared/kubernetes/kube-object.ts";
import { replicasIn, setsReplicas } from "../../shared/kubernetes/replicas.ts";
import type { RenderedBundle, RenderedObject } from "../../shared/render/render.ts";
import { hasPods } from "../observe/observe-pod.ts";

/**
 * The site keeps a number of replicas that somebody has set, because a database may have been
 * stopped on purpose. But a workload without Pods is healthy whatever a version does to it.
 */

/** Has a hash of the Pods that last ran, for each workload that somebody has scaled to zero. */
export type StoppedPods = Readonly<Record<string, string>>;

export interface Scaling {
  /** The untested workloads come first. */
  scaled: ScaledWorkload[];
  /** Must be stored, because later versions are compared with the same Pods. */
  stoppedPods: StoppedPods;
}

interface ScalingInput {
  desired: RenderedBundle;
  live: LiveView;
  stoppedPods: StoppedPods;
  isUpdating: boolean;
  /** Returns the version before the last update, or null if there is none on disk. */
  earlier(): RenderedBundle | null;
}

export function findScaling({ desired, live, stoppedPods: stored, isUpdating, earlier }: ScalingInput): Scaling {
  const scaled: ScaledWorkload[] = [];
  const stoppedPods: Record<string, string> = {};
  for (const wanted of desired.objects) {
    if (!hasPods(wanted.ref)) continue;
    const object = formatRef(wanted.ref);
    const replicas = changedReplicas(wanted, desired, live);
    const known = stored[object];
    if (known !== undefined && unseenReason(live, wanted.ref) !== undefined) stoppedPods[object] = known;
    if (replicas === null) continue;
    const lastRun = replicas === 0 ? (known ?? podsHash(earlier(), object)) : undefined;
    // A workload that was stopped after the update has run these Pods, at least for a while.
    if (lastRun !== undefined && (isUpdating || known !== undefined)) stoppedPods[object] = lastRun;
    const isUntested = lastRun !== undefined && lastRun !== podsHash(desired, object);
    scaled.push({ object, replicas, wanted: replicasIn(wanted.object), ...(isUntested && { untested: true }) });
  }
  return { scaled: scaled.toSorted((a, b) => Number(!a.untested) - Number(!b.untested)), stoppedPods };
}

/** Returns the number in the cluster if somebody has set it against the will of the version. */
function changedReplicas({ ref, object }: RenderedObject, desired: RenderedBundle, live: LiveView): number | null {
  const name = formatRef(ref);
  const replicas = live.objects.get(name)?.scaledTo;
  if (replicas === undefined || replicas === replicasIn(object) || (replicas > 0 && !setsReplicas(object))) return null;
  const ignored = desired.overlooked.get(name)?.ignored ?? [];
  const isIgnored = ignored.some(([first, second = "replicas"]) => first === "spec" && second === "replicas");
  return isIgnored || desired.drift === "ignore" || hasAutoscaler(ref, replicas, live) ? null : replicas;
}

function hasAutoscaler(workload: ObjectRef, replicas: number, { objects }: LiveView): boolean {
  return [...objects.values()].some(
    ({ scaleTarget, scalesToZero }) =>
      scaleTarget !== undefined && identityOf(scaleTarget) === identityOf(workload) && (replicas > 0 || scalesToZero),
  );
}

/** Covers the Pod template, and the configuration whose change restarts the Pods. */
export function podsHash(version: RenderedBundle | null, workload: string): string {
  const find = (name: string) => version?.objects.find(({ ref }) => formatRef(ref) === name);
  const { object, restart } = find(workload) ?? {};
  if (object === undefined) return "";
  const configs = restart?.is === "workload" ? restart.reads.map(({ ref }) => find(formatRef(ref))?.hash ?? "") : [];
  const pods = [objectAt(objectAt(object, "spec"), "template"), configs];
  return sha256Hex(stringifySorted(pods));
}

/**
 * Notes the number of replicas of each workload just before an update begins to set it, and keeps
 * the note for as long as a rollback or a revert may need it.
 */
export function replicasBefore(
  stored: Readonly<Record<string, number>>,
  { desired, live, isUpdating }: Pick<ScalingInput, "desired" | "live" | "isUpdating">,
): Record<string, number> {
  const numbers: Record<string, number> = {};
  for (const { ref, object } of desired.objects) {
    const isSet = setsReplicas(object);
    if (!isSet && !isUpdating) continue;
    const name = formatRef(ref);
    const number = (isSet && isUpdating ? live.objects.get(name)?.foreignReplicas : undefined) ?? stored[name];
    if (number !== undefined) numbers[name] = number;
  }
  return numbers;
}
