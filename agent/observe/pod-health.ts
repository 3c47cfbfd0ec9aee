import { failed, progressing } from "../../shared/health/conditions.ts";
import { isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import {
  formatRef,
  type LiveView,
  type ObservedObject,
  type ObservedPod,
  type PodProblem,
} from "../../shared/kubernetes/kube-object.ts";
import { NO_ROOM } from "../../shared/kubernetes/pod-room.ts";
import type { HealthRules } from "../../shared/render/health-rules.ts";
import { LOOP_ENDS_MS } from "./crash-reason.ts";
import { awaitedNode } from "./down-nodes.ts";
import { hasCurrentTemplate, hasPods, isJob } from "./observe-pod.ts";

/**
 * With the kubelet's backoff, a container that exits at once needs about 45 s for this many
 * crashes.
 */
const LOOP_CRASHES = 4;
/**
 * This many crashes must happen while nothing else is starting. The first crash after a database
 * became ready may still come from an earlier attempt.
 */
const LOOP_CRASHES_ALONE = 2;
/**
 * A Pod that cannot start is the likely cause of crashes, and crashes are the likely cause of
 * failing probes.
 */
const CAUSES_FIRST: readonly (PodProblem["kind"] | undefined)[] = ["blocked", "crashed", "unready", undefined];

type NamedVerdict = readonly [name: string, verdict: HealthVerdict];

/** A workload that is not healthy, or has crashed during the update. */
export interface Suspect {
  name: string;
  workload: ObservedObject;
  verdict: HealthVerdict;
  pod: ObservedPod | null;
  problem: PodProblem | null;
  lacksRoom?: true;
}

export interface PodHealth {
  health: NamedVerdict[];
  /** The likeliest cause of a failure comes first. */
  suspects: Suspect[];
  /** The monotonic time in ms of the last crash in a current Pod, or -Infinity. */
  crashedAt: number;
  /** The monotonic times in ms at which workloads become healthy if nothing else happens. */
  recoveryTimes: number[];
  /** Maps a workload to the node that is down, if the workload waits for nothing else. */
  awaited: ReadonlyMap<string, string>;
}

/** These are monotonic times in ms. */
interface Times {
  /** When the update began, or Infinity if there is no update. */
  startedAt: number;
  /** When the bundle's last suspension ended, or Infinity while it lasts. */
  suspendedUntil?: number | undefined;
  now: number;
}

/** Refines the health of workloads by looking at their current Pods. */
export function withPodHealth(
  verdicts: readonly NamedVerdict[],
  live: LiveView,
  rules: HealthRules,
  { startedAt, suspendedUntil = Number.NEGATIVE_INFINITY, now }: Times,
): PodHealth {
  const recoveryTimes: number[] = [];
  const suspects: Suspect[] = [];
  const awaited = new Map<string, string>();
  const hasLostNode = Number.isFinite(startedAt) && (live.nodeDownAt ?? Number.NEGATIVE_INFINITY) >= startedAt;
  // The end of a suspension undoes what people have changed, which may have caused the crashes.
  const wasUndone = (pod: ObservedPod): boolean => pod.crashedAt <= suspendedUntil && suspendedUntil <= now;
  const isUnstable = (pod: ObservedPod): boolean => isBetweenCrashes(pod, now) && !wasUndone(pod);
  let crashedAt = Number.NEGATIVE_INFINITY;
  const health = verdicts.map(([name, reported]): NamedVerdict => {
    const workload = live.objects.get(name);
    const byStatus = withoutEarlierFailure([name, reported], workload, startedAt);
    const installation = failingInstallation([name, byStatus], workload, live, startedAt);
    if (installation !== null) {
      suspects.push(installation);
      return [name, installation.verdict];
    }
    if (workload === undefined || !hasPods(workload.ref)) return [name, byStatus];
    const all = live.pods?.get(name) ?? [];
    const pods = currentPods(workload, all, startedAt);
    const hasRule = rules.has(`${workload.ref.apiVersion} ${workload.ref.kind}`);
    // The progress deadline of a Deployment keeps running while a node is down, so only the
    // bundle's deadline counts in that case.
    const isLate = byStatus.health === "failed" && workload.ref.kind === "Deployment" && !hasRule;
    const own = isLate && hasLostNode ? progressing(byStatus.reason) : byStatus;
    // A new agent never waits for a node, because it has to start on the node where the old agent
    // runs.
    const mayWait = (own.health === "progressing" || isLate) && !isAgentDeployment(workload.ref);
    const node = mayWait ? awaitedNode(workload, { all, current: pods }, live.downNodes ?? []) : null;
    if (node !== null) {
      awaited.set(name, node);
      return [name, progressing(`waits for node ${node}, which is not ready`)];
    }
    // Crashes do not count for a Job, which has its own limit of attempts.
    const counted = hasRule || isJob(name) ? [] : pods;
    crashedAt = Math.max(crashedAt, ...counted.map((pod) => pod.crashedAt));
    // During an update, `holdFor` decides how long a Pod must run.
    const unstable = Number.isFinite(startedAt) ? undefined : counted.find(isUnstable);
    if (unstable !== undefined && own.health !== "failed") {
      recoveryTimes.push(unstable.crashedAt + LOOP_ENDS_MS);
      return [name, progressing(`keeps crashing: CrashLoopBackOff: ${unstable.crashes?.message}`)];
    }
    if (own.health === "healthy" && !counted.some((pod) => pod.crashedAt >= startedAt)) return [name, own];
    const looping = counted.find((pod) => isInCrashLoop(pod, startedAt));
    const found = worstOf(looping === undefined ? pods : [looping], workload, startedAt);
    const verdict = hasRule ? own : verdictOf(own, found, looping !== undefined);
    suspects.push({ name, workload, verdict, ...found, ...(lacksRoom(name, live) && { lacksRoom: true }) });
    return [name, verdict];
  });
  return {
    health,
    suspects: suspects.toSorted((a, b) => severityOf(b) - severityOf(a) || byCause(a, b)),
    crashedAt,
    recoveryTimes,
    awaited,
  };
}

/**
 * A failure from before the update says nothing about the new version, which may add what was
 * missing. Such an object has time until the deadline. A failed Job never recovers.
 */
function withoutEarlierFailure(
  [name, verdict]: NamedVerdict,
  object: ObservedObject | undefined,
  startedAt: number,
): HealthVerdict {
  if (verdict.health !== "failed" || isJob(name) || !Number.isFinite(startedAt)) return verdict;
  return (object?.failedSince ?? startedAt) < startedAt ? progressing(verdict.reason) : verdict;
}

/**
 * Returns true if a workload's new Pod finds no room, while the workload keeps an old Pod for
 * it. If a node is down, the room may return with the node.
 */
export function lacksRoom(name: string, { objects, pods, downNodes = [] }: LiveView): boolean {
  const workload = objects.get(name);
  if (workload?.needsSpareRoom !== true) return false;
  const present = (pods?.get(name) ?? []).filter(({ deleting, hasEnded }) => !deleting && !hasEnded);
  const placed = present.filter(({ node }) => node !== undefined);
  if (workload.podRefusal === "quota") return placed.some((pod) => !hasCurrentTemplate(pod, workload));
  const waitsForOldPod = (pod: ObservedPod): boolean =>
    findsNoRoom(pod) && placed.some((old) => old.revision !== pod.revision);
  return downNodes.length === 0 && present.some(waitsForOldPod);
}

export function findsNoRoom({ problem }: ObservedPod): boolean {
  return NO_ROOM.test(problem?.message ?? "");
}

/** Only the Pod of its Job shows why a HelmChart or HelmChartConfig is not installed. */
function failingInstallation(
  [name, own]: NamedVerdict,
  chart: ObservedObject | undefined,
  { helmJobs, pods }: LiveView,
  startedAt: number,
): Suspect | null {
  const job = chart?.helmJob && helmJobs?.objects.get(formatRef(chart.helmJob.ref));
  if (job === undefined || own.health === "healthy") return null;
  const found = worstOf(currentPods(job, pods?.get(formatRef(job.ref)) ?? [], startedAt), job, startedAt);
  // Helm's own error says more than the exit code of its container.
  if (own.quotesHelm) {
    const problem = { kind: "crashed", container: null, message: own.reason } as const;
    return { name, workload: job, verdict: own, pod: found.pod, problem };
  }
  return job.verdict.health === "healthy"
    ? null
    : { name, workload: job, verdict: verdictOf(own, found, false), ...found };
}

type Finding = Pick<Suspect, "pod" | "problem">;

/**
 * Leaves out Pods that were evicted before the update, because they stay in the cluster next to
 * their replacements.
 */
function currentPods(workload: ObservedObject, pods: readonly ObservedPod[], startedAt: number): ObservedPod[] {
  return pods.filter(
    (pod) =>
      hasCurrentTemplate(pod, workload) &&
      !pod.deleting &&
      (!pod.hasEnded || isJob(pod.workload) || pod.createdAt >= startedAt),
  );
}

/**
 * Only Pods that this process saw the update create can be in a crash loop. The update may fix an
 * older Pod, and after a reboot everything crashes until the node is up. Such Pods have time until
 * the deadline.
 */
function isInCrashLoop({ createdAt, problem, crashes, crashesAlone }: ObservedPod, startedAt: number): boolean {
  const isOften = (crashes?.count ?? 0) >= LOOP_CRASHES && crashesAlone >= LOOP_CRASHES_ALONE;
  return isOften && createdAt >= startedAt && problem?.kind === "crashed";
}

/**
 * If each short run counted as healthy, the hub's deadline and alerts would start again each time.
 */
function isBetweenCrashes({ crashes, crashedAt }: ObservedPod, now: number): boolean {
  return (crashes?.unexcused ?? 0) >= LOOP_CRASHES && now < crashedAt + LOOP_ENDS_MS;
}

/** Among equally bad Pods it returns the newest, which is the last attempt of a Job. */
function worstOf(pods: readonly ObservedPod[], { ref }: ObservedObject, startedAt: number): Finding {
  const findings = pods.toReversed().flatMap((pod): Finding[] => {
    const problem = problemOf(pod, startedAt);
    // A new agent reports by itself why it is not ready.
    if (problem?.kind === "unready" && isAgentDeployment(ref)) return [{ pod, problem: null }];
    return problem === null && pod.isReady && !isJob(pod.workload) ? [] : [{ pod, problem }];
  });
  return findings.toSorted(byCause)[0] ?? { pod: null, problem: null };
}

/** Between two crashes, a Pod looks as if it were starting or healthy. */
function problemOf({ problem, crashes, crashedAt }: ObservedPod, startedAt: number): PodProblem | null {
  if (crashes === null || crashedAt < startedAt || (problem !== null && problem.kind !== "unready")) return problem;
  const { container, message } = crashes;
  if (problem === null) return { kind: "crashed", container, message: `${message} and was restarted` };
  return { ...problem, message: `${problem.message}, after ${message}` };
}

function verdictOf(own: HealthVerdict, { pod, problem }: Finding, isLooping: boolean): HealthVerdict {
  if (pod === null || problem === null || pod.isReady) return own;
  const reason = `is not ready: ${problem.message}`;
  if (isLooping) return failed(reason);
  // Judged by its status alone, a Pod without a controller would fail at its first backoff.
  const mayRecover = pod.workload.startsWith("v1 Pod ") && !pod.hasEnded;
  return own.health === "progressing" || mayRecover ? progressing(reason) : own;
}

function severityOf({ verdict }: Suspect): number {
  return ["healthy", "progressing", "failed"].indexOf(verdict.health);
}

function byCause(a: Finding, b: Finding): number {
  return CAUSES_FIRST.indexOf(a.problem?.kind) - CAUSES_FIRST.indexOf(b.problem?.kind);
}
