import {
  type JsonObject,
  type KubeObject,
  type ObservedPod,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { condition, isTrue, numberAt } from "./conditions.ts";
import { isJob, mayWaitFor, type OtherPod } from "./observe-pod.ts";
import { containerStatuses, isDown, lastExitOf, wasRestartedWithPod } from "./pod-problem.ts";

/** An application that gives up waiting for something usually does so within this time. */
const SHORT_RUN_MS = 300_000;
/** After a reboot, applications fail for a while because DNS and Services do not work yet. */
const NODE_START_MS = 180_000;
/** An application needs a moment to notice that another workload has gone, or has become ready. */
export const NOTICE_MS = 30_000;
/** The container runtime gives these reasons if a container has vanished, as in a reboot. */
const VANISHED: ReadonlySet<unknown> = new Set(["Unknown", "ContainerStatusUnknown"]);

/** The end of a container that may be a crash. Times are in ms since 1970 on the node's clock. */
export interface ContainerExit {
  container: string;
  /**
   * This is more than 1 if the agent has missed earlier ends, for example while its watch was
   * broken.
   */
  times: number;
  exitCode: number;
  isOomKilled: boolean;
  startedAt: number;
  finishedAt: number;
}

/** What must be remembered of a Pod, so that each end of a container is seen only once. */
export interface KnownExits {
  /** This is also true if the Pod had restarted before the agent first saw it. */
  mayHaveRebooted: boolean;
  /** Has the id of the last container that ended, and the number of ends, by container name. */
  containers: ReadonlyMap<string, { id: string; ends: number }>;
}

/**
 * Returns the ends of containers since the Pod's last status, without those that cannot be crashes.
 * `known` is undefined for the first status of a Pod, whose ends happened while no agent counted.
 */
export function newExits(
  pod: KubeObject,
  known: KnownExits | undefined,
): { known: KnownExits; exits: ContainerExit[] } {
  const containers = new Map(known?.containers);
  const exits: ContainerExit[] = [];
  for (const status of containerStatuses(pod)) {
    const { containerID, finishedAt, exitCode } = lastExitOf(status);
    if (exitCode === undefined) continue;
    const [name, id] = [String(status["name"]), String(containerID ?? finishedAt)];
    const ends = numberAt(status, "restartCount") + Number(isDown(pod, status));
    const before = containers.get(name) ?? { id: "", ends: 0 };
    containers.set(name, { id, ends: before.id === id ? Math.max(before.ends, ends) : ends });
    if (before.id !== id && !wasRestartedWithPod(status)) exits.push(exitOf(status, Math.max(1, ends - before.ends)));
  }
  if (known === undefined) return { known: { mayHaveRebooted: exits.length > 0, containers }, exits: [] };
  const unexplained = exits.filter((exit) => exit.isOomKilled || !isReboot(pod, exit));
  const mayHaveRebooted = known.mayHaveRebooted || unexplained.length < exits.length;
  const mayBeCrash = (exit: ContainerExit): boolean => {
    if (exit.isOomKilled) return true;
    if (exit.exitCode === 0 && !hasKillingProbe(pod, exit.container)) return false;
    return !(mayHaveRebooted && isNodeStarting(pod, exit)) && !isSidecarStarting(pod, exit);
  };
  return { known: { mayHaveRebooted, containers }, exits: isBeingRemoved(pod) ? [] : unexplained.filter(mayBeCrash) };
}

/**
 * Returns true if the container may have ended only because another workload was not there.
 * `changed` has the workloads of which a Pod has just been deleted or has just finished starting.
 */
export function mayHaveWaited(
  exit: ContainerExit,
  { workload, createdAt }: Pick<ObservedPod, "workload" | "createdAt">,
  site: { pods: readonly OtherPod[]; changed: readonly string[]; now: number },
): boolean {
  if (exit.isOomKilled) return false;
  // An application that has run for a while waits for no Job, and for no Pod that has long been
  // unready. Otherwise a frequent CronJob or one broken Pod would hide all crashes of a site.
  const isShort = isShortRun(exit);
  const mayBeNeeded = (other: string): boolean => other !== workload && (isShort || !isJob(other));
  const others = site.pods.filter((other) => mayBeNeeded(other.workload));
  return site.changed.some(mayBeNeeded) || mayWaitFor(others, workload, isShort ? createdAt : site.now, site.now);
}

function exitOf(status: JsonObject, times: number): ContainerExit {
  const exit = lastExitOf(status);
  const finishedAt = Date.parse(String(exit["finishedAt"]));
  return {
    container: String(status["name"]),
    times,
    exitCode: numberAt(exit, "exitCode"),
    isOomKilled: exit["reason"] === "OOMKilled",
    // A container that could not be started has no start time, or the beginning of 1970.
    startedAt: Date.parse(String(exit["startedAt"])) || finishedAt,
    finishedAt,
  };
}

/**
 * After a power cut, the containers have vanished. In an orderly shutdown they end with ordinary
 * exit codes, but the Pod's sandbox ends with them.
 */
function isReboot(pod: KubeObject, { container, finishedAt }: ContainerExit): boolean {
  const status = containerStatuses(pod).find(({ name }) => name === container) ?? {};
  if (VANISHED.has(lastExitOf(status)["reason"])) return true;
  const sandbox = sandboxOf(pod);
  // The sandbox also ends after a crash in a Pod that does not restart its containers.
  if (sandbox === null || objectAt(pod, "status")["phase"] === "Failed") return false;
  return !sandbox.isReady || sandbox.since > finishedAt;
}

function isNodeStarting(pod: KubeObject, exit: ContainerExit): boolean {
  const sandbox = sandboxOf(pod);
  return sandbox !== null && exit.finishedAt - sandbox.since < NODE_START_MS;
}

/** The containers of a Pod start together, so an application can be faster than its proxy. */
function isSidecarStarting(pod: KubeObject, { container, finishedAt }: ContainerExit): boolean {
  return containerStatuses(pod).some((other) => {
    const startedAt = Date.parse(String(objectAt(objectAt(other, "state"), "running")["startedAt"]));
    return other["name"] !== container && finishedAt - startedAt < NOTICE_MS;
  });
}

function sandboxOf(pod: KubeObject): { isReady: boolean; since: number } | null {
  const found = condition(objectAt(pod, "status"), "PodReadyToStartContainers");
  return found === undefined
    ? null
    : { isReady: isTrue(found), since: Date.parse(String(found["lastTransitionTime"])) };
}

/** The status has a reason if the kubelet has evicted the Pod, or has shut its node down. */
function isBeingRemoved(pod: KubeObject): boolean {
  const status = objectAt(pod, "status");
  const isDisrupted = status["reason"] !== undefined || isTrue(condition(status, "DisruptionTarget"));
  return isDisrupted || pod.metadata["deletionTimestamp"] !== undefined;
}

/** A program that the kubelet stops for such a probe often exits with the code 0. */
function hasKillingProbe(pod: KubeObject, container: string): boolean {
  const specs = ["initContainers", "containers"].flatMap((list) => objectsAt(objectAt(pod, "spec"), list));
  return specs.some((spec) => spec["name"] === container && ("livenessProbe" in spec || "startupProbe" in spec));
}

function isShortRun({ startedAt, finishedAt }: ContainerExit): boolean {
  return finishedAt - startedAt < SHORT_RUN_MS;
}
