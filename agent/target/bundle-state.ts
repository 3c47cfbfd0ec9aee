import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import { copyOf } from "../plan/object-history.ts";
import type { BundleState, BundleVersions, FailedRevision, FailureCause, Revision } from "../store/store.ts";
import { memoryForNextUpdate, withoutFieldsEndedByCommit } from "./field-lifetimes.ts";
import { jobRecordsAtStart } from "./job-records.ts";

/**
 * These functions are the transitions of a bundle's state. The caller stores each result before
 * anything else happens.
 */

/** A hub can assign new values without end, so only the last failures are kept. */
const MAX_FAILED_REVISIONS = 64;
/** The hub remembers the last eight commits of a site, so it asks for no older version. */
const MAX_PAST_VERSIONS = 7;

export interface GiveUpReason {
  code: ErrorCode;
  message: string;
  /**
   * This is true if the agent cannot tell what was done, so that the site stays as it is until a
   * person decides.
   */
  needsPerson: boolean;
  /**
   * If this is true, the revision fails even if it is committed, because it contains an agent that
   * cannot run the site.
   */
  undoesCommit?: boolean;
  /** A Job of an irreversible phase that may still succeed. The site waits for its result. */
  awaitedJob?: string;
  cause?: FailureCause;
  /** Names the object or check that was not healthy. `isLate` means that the deadline passed. */
  unhealthy?: string;
  isLate?: true;
  /**
   * The run whose assignment already asked for a retry when the revision failed. Only a later run
   * can retry the revision.
   */
  usedRetry?: string;
}

export function isSameRevision(a: Pick<Revision, "digest" | "values" | "record">, b: typeof a): boolean {
  return a.digest === b.digest && a.values === b.values && a.record === b.record;
}

/**
 * `run` is the rollout run that asks for the update. `up` is true if the version is higher than the
 * committed version.
 */
export function startUpdate(
  before: BundleState | null,
  bundle: string,
  { state: running, run, up }: { state: Revision; run: string; up: boolean },
  since: string,
): BundleState {
  const started: BundleState = {
    ...versionsAtStart(before, { bundle, running, state: "applying", since }, run),
    ...(before && memoryForNextUpdate(before)),
    ...jobRecordsAtStart(before, running, up),
  };
  return !up && before !== null && isPrevious(running, before) ? { ...started, isRevert: true } : started;
}

function versionsAtStart(
  before: BundleState | null,
  update: Pick<BundleVersions, "bundle" | "running" | "state" | "since">,
  run: string,
): BundleVersions {
  if (before === null) return { ...update, committed: null, previous: null, failed: [] };
  const { committed, previous, earlier, past } = before;
  const failed = before.failed.map((revision) =>
    isSameRevision(update.running, revision) ? { ...revision, retried: run } : revision,
  );
  return { ...update, committed, previous, failed, ...(earlier && { earlier }), ...(past && { past }) };
}

/**
 * Returns true if the site will know all that it had before the version that starts now. After the
 * loss of its disk, only its version marks show that the bundle ran here. The agent's own objects
 * come from `skerry-agent install`, and are never given back.
 */
export function canUndo(bundle: string, before: BundleState | null, hasVersionMarks: boolean): boolean {
  return before === null ? !hasVersionMarks && bundle !== "agent" : before.canUndo === true;
}

export function isPrevious(revision: Pick<Revision, "digest" | "values" | "record">, state: BundleState): boolean {
  const { committed, previous } = state;
  if (previous !== null && isSameRevision(previous, revision)) return true;
  return revision.digest !== committed?.digest && revision.digest === previousVersion(state)?.digest;
}

export function startVerifying(before: BundleState, since: string): BundleState {
  return { ...before, state: before.state === "reverting" ? "reverting" : "verifying", since };
}

/** After this transition, there is no automatic rollback until a version is committed. */
export function passIrreversiblePhase(before: BundleState, phase: string): BundleState {
  const { version, pair } = before.running;
  return { ...before, passed: { version, pair, phase } };
}

/** Call this when the running revision has been healthy for long enough. */
export function commit(before: BundleState, since: string): BundleState {
  const rest = withoutFieldsEndedByCommit(before);
  const { running, committed } = before;
  if (before.state === "reverting") return { ...rest, state: "reverted", since };
  const failed = before.failed.filter((revision) => !isSameRevision(running, revision)).map(withoutCause);
  const previous = committed !== null && !isSameRevision(committed, running) ? committed : before.previous;
  const { earlier: _earlier, ...next } = { ...rest, since, failed, committed: running, previous };
  const earlier = previous?.digest === running.digest ? previousVersion(before) : null;
  return {
    ...next,
    state: "committed",
    ...(earlier && { earlier: { ...earlier, record: running.record } }),
    ...(committed !== null && committed.digest !== running.digest && { past: pastVersions(before, committed) }),
  };
}

/** The version that the site leaves is kept even if it is below the floor. */
function pastVersions({ past = [], running }: BundleState, { digest, pair, record }: Revision) {
  const allowed = past.filter(
    (each) => each.digest !== running.digest && compareVersionOrder(each.pair, running.floor) >= 0,
  );
  return [...allowed, { digest, pair, record }].slice(-MAX_PAST_VERSIONS);
}

/** Returns the version that was committed before the committed one, whatever values came since. */
function previousVersion({ committed, previous, earlier }: BundleState): Revision | null {
  return earlier ?? (previous?.digest === committed?.digest ? null : previous);
}

/**
 * Gives up the running revision, and rolls back to the committed revision. There is no rollback if
 * nothing is committed, after an irreversible phase, or if a person must decide.
 */
export function giveUp(state: BundleState, reason: GiveUpReason, since: string): BundleState {
  const { spentMs: _, ...before } = state;
  const { running, committed, passed: irreversiblePhase } = before;
  // A rollback that fails has no other target. The site keeps trying, and the committed revision
  // does not count as failed.
  const isCommitted = committed !== null && isSameRevision(committed, running);
  if (isCommitted && reason.undoesCommit === true) return giveUp({ ...before, committed: null }, reason, since);
  if (isCommitted || before.state === "reverting" || before.state === "reverted")
    return { ...before, state: "stuck", since };
  const failed = withFailure(before, reason);
  if (reason.needsPerson || reason.awaitedJob !== undefined || irreversiblePhase !== undefined)
    return { ...before, state: "stuck", since, failed };
  if (committed === null)
    return { ...before, state: "failed", since, failed, ...(mayGiveBack(before) && { givesBack: true }) };
  const { awaitsHub: _hub, ...rest } = before;
  return { ...rest, running: committed, state: "reverting", since, failed, up: false };
}

/**
 * Almost every bundle names a namespace that exists, which replaces no application. If a copy is
 * lost, the version stays whole, because half of each application would run neither.
 */
function mayGiveBack({ canUndo: knowsAll, takeovers = [] }: BundleState): boolean {
  const replaced = takeovers.filter(({ object }) => !object.startsWith("Namespace "));
  return knowsAll === true && replaced.length > 0 && replaced.every((takeover) => copyOf(takeover) !== null);
}

function withFailure({ running, failed }: BundleState, reason: GiveUpReason): BundleState["failed"] {
  const { code, message, cause, usedRetry, unhealthy, isLate } = reason;
  const { digest, values, record } = running;
  const before = failed.find((revision) => isSameRevision(running, revision));
  const run = usedRetry ?? before?.retried;
  const retried = run === undefined ? {} : { retried: run };
  const others = failed.filter((revision) => revision !== before).map(withoutCause);
  const details = { ...(cause && { cause }), ...(unhealthy && { unhealthy }), ...(isLate && { isLate }) };
  const entry = { digest, values, record, code, words: message, ...retried, ...details };
  return [...others, entry].slice(-MAX_FAILED_REVISIONS);
}

function withoutCause(failed: FailedRevision): FailedRevision {
  const { cause: _, ...revision } = failed;
  return revision;
}

/**
 * Returns true during an update or rollback that will end by its deadline. A suspension does not
 * interrupt it.
 */
export function isMoving(state: BundleState): boolean {
  return isUpdating(state) && state.state !== "stuck";
}

export function isUpdating({ state }: BundleState): boolean {
  return ["applying", "verifying", "reverting", "stuck"].includes(state);
}

/** Returns true if the running revision is the target of a rollback or a revert. */
export function isRollingBack({ up, running, committed, previous }: BundleState): boolean {
  if (up === true || committed === null) return false;
  return (
    running.digest !== committed.digest || [committed, previous].some((each) => each && isSameRevision(each, running))
  );
}
