import { isSettled } from "../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import { type ImageState, isMissing, PRESENT } from "../features/images/image-state.ts";
import type { OpenJob } from "../plan/apply-plan.ts";
import type { BundleState } from "../store/store.ts";
import { type Blocked, blocked } from "./blocked.ts";
import { type GiveUpReason, isSameRevision } from "./bundle-state.ts";
import type { DesiredState } from "./desired-state.ts";
import { isUpgrade } from "./job-records.ts";
import { forbiddenRollback, isBeforeUpgrade } from "./refuse-downgrade.ts";
import { firstBlocker, type Start, type StartContext } from "./start-checks.ts";

/** The next step for one bundle. */
export type Decision =
  | Blocked
  | Start
  /** All objects are applied. Their health is watched from now on. */
  | { do: "verify" }
  /** An irreversible phase has taken effect. This is stored before anything else happens. */
  | { do: "pass"; phase: string }
  | { do: "commit" }
  | ({ do: "give-up" } & GiveUpReason);

type Failure = Decision & { do: "give-up" };

export interface DecisionInput extends StartContext {
  /** This is null if nothing is assigned or adopted. */
  desired: DesiredState | null;
  /** The state of the desired revision's images. */
  images?: ImageState;
  progress: UpdateProgress;
}

/**
 * The progress of the running revision. Times are measured by the monotonic clock of this process.
 */
export interface UpdateProgress {
  isApplied: boolean;
  /** Describes an object that the API server refuses, and that no retry can apply. */
  permanentFailure: { code: ErrorCode; message: string } | null;
  /** Why an object is not applied yet. */
  lastFailure: string | null;
  /** Describes a failed object in a phase that later phases wait for. */
  failedPhase: string | null;
  /** A Job that disappeared before its result was seen. */
  unknownJob: string | null;
  /** The last irreversible phase that is complete, or in which a Job has changed data. */
  passed: string | null;
  openJob?: OpenJob | null;
  health: HealthVerdict;
  healthyForMs: number;
  elapsedMs: number;
  requiredHealthyMs: number;
  deadlineMs: number;
}

export function decide(input: DecisionInput): Decision {
  const { bundleState, progress } = input;
  if (bundleState === null) return checkStart(input) ?? blocked("nothing-assigned");
  if (isNewIrreversiblePhase(bundleState, progress)) return { do: "pass", phase: progress.passed };
  const start = afterOpenJob(checkStart(input), bundleState, input);
  if (start !== null && start.do !== "stay") return start;
  const next = withUsedRetry(checkProgress(bundleState, progress), bundleState, input.desired);
  if (next.do === "give-up") return awaitingOpenJob(withoutForbiddenRollback(next, bundleState), progress);
  if (next.do !== "stay" || next.reason === "moving") return next;
  return start ?? next;
}

/**
 * Starting another revision deletes the open Job, so the site would never learn the Job's result.
 * Therefore a downgrade must wait, and before any other revision starts, the phase counts as
 * passed.
 */
function afterOpenJob(
  start: Blocked | Start | null,
  { running, committed, passed }: BundleState,
  { desired, progress: { openJob } }: DecisionInput,
): Decision | null {
  if (start?.do !== "start" || openJob == null || passed?.version === running.version) return start;
  const { object, phase } = openJob;
  if (desired?.origin === "adopted" || !isBeforeUpgrade(start.state, running, committed)) return { do: "pass", phase };
  const job = `${object} of the irreversible phase ${phase} of ${running.version}`;
  return blocked("no-return", `refusing downgrade: ${job} may still succeed`);
}

function awaitingOpenJob(failure: Failure, { openJob, elapsedMs, deadlineMs }: UpdateProgress): Decision {
  if (openJob == null) return failure;
  return openJob.isFailing && elapsedMs < deadlineMs ? blocked("moving") : { ...failure, awaitedJob: openJob.object };
}

function withoutForbiddenRollback(failure: Failure, { running, committed }: BundleState): Failure {
  const reason = committed === null ? null : forbiddenRollback(running, committed);
  return reason === null ? failure : { ...failure, message: `${failure.message}; ${reason}`, needsPerson: true };
}

/**
 * An assignment that had `retry` before the failure does not count as a request to retry after it.
 */
function withUsedRetry(next: Decision, { running }: BundleState, desired: DesiredState | null): Decision {
  const isAsked = desired?.retry === true && isSameRevision(running, desired);
  return next.do === "give-up" && isAsked ? { ...next, usedRetry: desired.run } : next;
}

/** Returns null if no other revision is desired. */
function checkStart({ desired, images = PRESENT, ...site }: DecisionInput): Blocked | Start | null {
  if (desired === null) return null;
  const { bundleState } = site;
  const failed = bundleState?.failed.find((revision) => isSameRevision(revision, desired));
  // A bundle that is stuck in a rollback has not failed, and continues on its own.
  const isOver = bundleState?.state === "failed" || (bundleState?.state === "stuck" && failed !== undefined);
  if (bundleState !== null && isSameRevision(bundleState.running, desired) && !isOver) return null;
  if (failed !== undefined && (!desired.retry || failed.retried === desired.run)) return blocked("failed-before");
  // A rollback to the committed revision never waits for images, because it is the way out of a
  // failure.
  const waitsForImages =
    isMissing(images) && !(bundleState?.committed && isSameRevision(bundleState.committed, desired));
  // Disk pressure also closes a node, but the state of the images says more about it.
  const checked = images.needsDiskSpace ? { ...site, unplacedPods: null } : site;
  if (waitsForImages) return firstBlocker(desired, checked) ?? blocked("downloading", images.message);
  return firstBlocker(desired, site) ?? start(desired, site, failed !== undefined);
}

function start(desired: DesiredState, site: StartContext, isRetry: boolean): Blocked | Start {
  const { onDisk, values, given, record, run } = desired;
  if (onDisk === null) return blocked("not-on-disk");
  const { digest, version, pair, floor, recordFloor = 0 } = onDisk;
  const state = { digest, version, pair, floor, values, given, record, ...(recordFloor > 0 && { recordFloor }) };
  const up = isUpgrade(site.bundleState, site.versionMarks, state, site.isRemoved);
  return { do: "start", state, run, up, reason: isRetry ? "retry" : desired.origin };
}

function checkProgress(state: BundleState, progress: UpdateProgress): Decision {
  switch (state.state) {
    case "applying":
      return checkApplying(progress);
    case "verifying":
      return checkVerifying(progress);
    case "reverting":
      return isHealthyLongEnough(progress) ? { do: "commit" } : checkHealthDeadline(progress);
    case "stuck":
      return checkStuck(state, progress);
    case "failed":
    case "committed":
    case "reverted":
      return blocked("settled");
  }
}

function checkApplying(progress: UpdateProgress): Decision {
  const { failedPhase, isApplied, lastFailure, elapsedMs, deadlineMs } = progress;
  const failure = checkFailures(progress);
  if (failure !== null) return failure;
  if (failedPhase !== null) return giveUp("unhealthy", failedPhase);
  if (isApplied) return { do: "verify" };
  if (elapsedMs < deadlineMs) return blocked("moving");
  return giveUp("kube", `not applied before the deadline${lastFailure === null ? "" : `: ${lastFailure}`}`);
}

function checkVerifying(progress: UpdateProgress): Decision {
  const { health } = progress;
  if (isHealthyLongEnough(progress)) return { do: "commit" };
  const failure = checkFailures(progress);
  if (failure !== null) return failure;
  return health.health === "failed" ? giveUp("unhealthy", health.reason) : checkHealthDeadline(progress);
}

function checkStuck(state: BundleState, progress: UpdateProgress): Decision {
  const { health, failedPhase } = progress;
  if (isHealthyLongEnough(progress)) return { do: "commit" };
  if (health.health !== "failed" || !hasAwaitedJobFailed(state)) return blocked("settled");
  return giveUp("unhealthy", failedPhase ?? health.reason);
}

/**
 * Returns true if the site was stuck only because a Job could still succeed, and that Job has
 * failed. The site can then roll back after all.
 */
function hasAwaitedJobFailed({ up, passed, jobs = [], running, committed }: BundleState): boolean {
  if (up !== true || passed !== undefined) return false;
  if (committed !== null && (isSameRevision(committed, running) || forbiddenRollback(running, committed) !== null))
    return false;
  const own = jobs.filter(({ digest }) => digest === running.digest);
  return own.every(({ result }) => result !== null) && own.some(({ result }) => result === "failed");
}

function checkFailures({ unknownJob, permanentFailure }: UpdateProgress): Decision | null {
  if (unknownJob !== null) return { ...giveUp("not-found", unknownJob), needsPerson: true };
  return permanentFailure === null ? null : giveUp(permanentFailure.code, permanentFailure.message);
}

function checkHealthDeadline(progress: UpdateProgress): Decision {
  const { health, lastFailure, elapsedMs, deadlineMs, healthyForMs, requiredHealthyMs } = progress;
  if (elapsedMs < deadlineMs) return blocked("moving");
  const [held, required] = [healthyForMs, requiredHealthyMs].map((ms) => Math.floor(ms / 1000));
  const tooShort = `healthy, but not for long enough: ${held} of ${required} s; if it starts slowly, raise health.deadline`;
  const reason = lastFailure ?? (health.health === "healthy" ? tooShort : health.reason);
  return { ...giveUp("unhealthy", `not healthy before the deadline: ${reason}`), isLate: true };
}

function giveUp(code: ErrorCode, message: string): Failure {
  return { do: "give-up", code, message, needsPerson: false };
}

/** Only an upgrade runs Jobs, so only an upgrade can complete an irreversible phase. */
function isNewIrreversiblePhase(
  state: BundleState,
  progress: UpdateProgress,
): progress is UpdateProgress & { passed: string } {
  const { up, running, passed } = state;
  if (up !== true || isSettled(state) || progress.passed === null) return false;
  return passed?.version !== running.version || passed.phase !== progress.passed;
}

function isHealthyLongEnough({ isApplied, health, healthyForMs, requiredHealthyMs }: UpdateProgress): boolean {
  return isApplied && health.health === "healthy" && healthyForMs >= requiredHealthyMs;
}
