import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { condition, isTrue, numberAt } from "../../shared/health/conditions.ts";
import {
  containerStatuses,
  describeExit,
  isDown,
  lastExitOf,
  runsForever,
  wasRestartedWithPod,
} from "../../shared/health/pod-problem.ts";
import {
  type JsonObject,
  type KubeObject,
  type ObservedPod,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { type ContainerExit, crashReason, type Excuse } from "./crash-reason.ts";
import { isJob, mayWaitFor, type OtherPod } from "./observe-pod.ts";
import { type RestartingFields, restartingFields } from "./planned-restarts.ts";

/** An application that gives up waiting for something usually does so within this time. */
const SHORT_RUN_MS = 300_000;
/** After a reboot, applications fail for a while because DNS and Services do not work yet. */
const NODE_START_MS = 180_000;
/** An application needs a moment to notice that another workload has gone, or has become ready. */
export const NOTICE_MS = 30_000;
/** The container runtime gives these reasons if a container has vanished, as in a reboot. */
const VANISHED: ReadonlySet<unknown> = new Set(["Unknown", "ContainerStatusUnknown"]);

interface KnownContainer {
  /** The id of the last container that has ended. */
  id: string;
  ends: number;
  /** The spec with which the container runs, or will start. */
  fields: RestartingFields;
}

/** What must be remembered of a Pod, so that each end of a container is seen only once. */
export interface KnownExits {
  /** This is also true if the Pod had restarted before the agent first saw it. */
  mayHaveRebooted: boolean;
  /**
   * The kubelet can report a new Pod's sandbox as ready only after a container has already ended.
   * So only a later sandbox shows a reboot.
   */
  hadSandbox: boolean;
  /** The key is the name of the container. */
  containers: ReadonlyMap<string, KnownContainer>;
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
    const name = String(status["name"]);
    const { container, exit } = followContainer(pod, status, containers.get(name));
    containers.set(name, container);
    if (exit !== null) exits.push(exit);
  }
  const hadSandbox = known?.hadSandbox === true || sandboxOf(pod)?.isReady === true;
  if (known === undefined) return { known: { mayHaveRebooted: exits.length > 0, hadSandbox, containers }, exits: [] };
  if (exits.length === 0) exits.push(...missedExit(pod, mostEnds(containers) - mostEnds(known.containers)));
  const unexplained = exits.filter((exit) => exit.isOomKilled || !isReboot(pod, exit, known));
  const mayHaveRebooted = known.mayHaveRebooted || unexplained.length < exits.length;
  const possible = isBeingRemoved(pod) ? [] : unexplained.filter((exit) => mayBeCrash(pod, exit));
  for (const exit of possible) exit.ownExcuse = ownExcuseOf(pod, exit, mayHaveRebooted);
  return { known: { mayHaveRebooted, hadSandbox, containers }, exits: possible };
}

/**
 * Says whether the container may have ended only because something else was not there. `changed`
 * has the workloads of which a Pod has just been deleted or has just finished starting.
 */
export function excuseOf(
  exit: ContainerExit,
  { workload, createdAt }: Pick<ObservedPod, "workload" | "createdAt">,
  site: { pods: readonly OtherPod[]; changed: readonly string[]; now: number },
): Excuse | null {
  if (exit.isOomKilled) return null;
  // An application that has run for a while waits for no Job, and for no Pod that has long been
  // unready. Otherwise a frequent CronJob or one broken Pod would hide all crashes of a site.
  const isShort = isShortRun(exit);
  const mayBeNeeded = (other: string): boolean => other !== workload && (isShort || !isJob(other));
  const others = site.pods.filter((other) => mayBeNeeded(other.workload));
  if (mayWaitFor(others, workload, isShort ? createdAt : site.now, site.now)) return "starting";
  return exit.ownExcuse ?? (site.changed.some(mayBeNeeded) ? "just-changed" : null);
}

function followContainer(
  pod: KubeObject,
  status: JsonObject,
  before: KnownContainer | undefined,
): { container: KnownContainer; exit: ContainerExit | null } {
  const wanted = restartingFields(pod, specOf(pod, String(status["name"])), before?.fields);
  const last = before ?? { id: "", ends: 0, fields: wanted };
  const fields = "running" in objectAt(status, "state") ? last.fields : wanted;
  const { containerID, finishedAt, exitCode } = lastExitOf(status);
  if (exitCode === undefined) return { container: { ...last, fields }, exit: null };
  const ends = numberAt(status, "restartCount") + Number(isDown(pod, status));
  const id = String(containerID ?? finishedAt ?? ends);
  if (id === last.id) return { container: { id, ends: Math.max(last.ends, ends), fields }, exit: null };
  const container = { id, ends, fields: wanted };
  if (wasRestartedWithPod(status)) return { container, exit: null };
  const exit = exitOf(pod, status, Math.max(1, ends - last.ends));
  return { container, exit: { ...exit, isSpecChanged: !equalJson(last.fields, wanted) } };
}

/**
 * If the kubelet restarts all containers, the status no longer says which one has crashed. `times`
 * is the number of such restarts whose cause the agent has not seen.
 */
function missedExit(pod: KubeObject, times: number): ContainerExit[] {
  const status = containerStatuses(pod).find(wasRestartedWithPod);
  return status === undefined || times <= 0 ? [] : [exitOf(pod, status, times)];
}

function mostEnds(containers: KnownExits["containers"]): number {
  return Math.max(0, ...containers.values().map(({ ends }) => ends));
}

function exitOf(pod: KubeObject, status: JsonObject, times: number): ContainerExit {
  const exit = lastExitOf(status);
  const finishedAt = Date.parse(String(exit["finishedAt"]));
  return {
    container: String(status["name"]),
    times,
    exitCode: numberAt(exit, "exitCode"),
    message: describeExit(status),
    isOomKilled: exit["reason"] === "OOMKilled",
    shouldKeepRunning: runsForever(pod, status),
    isSpecChanged: false,
    // A container that could not be started has no start time, or the beginning of 1970.
    startedAt: Date.parse(String(exit["startedAt"])) || finishedAt,
    finishedAt,
    ownExcuse: null,
  };
}

/** Only the kubelet's events show that a probe has stopped a program that then exits with 0. */
function mayBeCrash(pod: KubeObject, exit: ContainerExit): boolean {
  const spec = specOf(pod, exit.container);
  const hasKillingProbe = "livenessProbe" in spec || "startupProbe" in spec;
  return hasKillingProbe || crashReason(exit, "", []) !== null;
}

function ownExcuseOf(pod: KubeObject, exit: ContainerExit, mayHaveRebooted: boolean): Excuse | null {
  if (exit.isOomKilled) return null;
  if (mayHaveRebooted && isNodeStarting(pod, exit)) return "starting";
  return isSidecarStarting(pod, exit) ? "just-changed" : null;
}

/**
 * After a power cut, the containers have vanished. In an orderly shutdown they end with ordinary
 * exit codes, but the Pod's sandbox ends with them.
 */
function isReboot(pod: KubeObject, { container, finishedAt }: ContainerExit, { hadSandbox }: KnownExits): boolean {
  const status = containerStatuses(pod).find(({ name }) => name === container) ?? {};
  if (VANISHED.has(lastExitOf(status)["reason"])) return true;
  const sandbox = sandboxOf(pod);
  // The sandbox also ends after a crash in a Pod that does not restart its containers.
  if (sandbox === null || !hadSandbox || objectAt(pod, "status")["phase"] === "Failed") return false;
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

function specOf(pod: KubeObject, container: string): JsonObject {
  const specs = ["initContainers", "containers"].flatMap((list) => objectsAt(objectAt(pod, "spec"), list));
  return specs.find(({ name }) => name === container) ?? {};
}

function isShortRun({ startedAt, finishedAt }: ContainerExit): boolean {
  return finishedAt - startedAt < SHORT_RUN_MS;
}
