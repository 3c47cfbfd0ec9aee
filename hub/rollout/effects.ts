import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import { isReportOf, isSettled } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { Fleet, FleetMember } from "../fleet/site.ts";
import { openWave } from "./phase.ts";
import type { Effect, Phase, Run } from "./run.ts";
import { describePause, describeRollback } from "./run-status.ts";
import { needsBack } from "./sites/direction.ts";
import { failureOf, hasAcknowledged, itemOf } from "./sites/evidence.ts";
import { currentAssignment, isAssigning, isTakenOver, returnsFromCommit, targetFor } from "./sites/outcome.ts";
import { canPrepare, canPrepareOrPaused, preparesFirst } from "./sites/readiness.ts";
import type { SiteProgress } from "./sites/site-progress.ts";

const STOPPED: ReadonlySet<Phase["kind"]> = new Set(["aborted", "superseded", "reverting", "reverted"]);
/** The run has no place for these sites, so they need not prepare. */
const LEFT_OUT: ReadonlySet<SiteOutcome> = new Set(["ahead", "skipped", "ineligible"]);
/** These sites lose an assignment that they have not acknowledged, also while the run goes on. */
const WITHDRAWN: ReadonlySet<SiteOutcome> = new Set(["held", "deferred", "skipped"]);

/** What has to change in the site's assignments until they are as the run wants them. */
export function effectsAt(run: Run, index: number, fleet: Fleet): Effect[] {
  const progress = run.sites.at(index);
  const member = fleet.get(run.sites.idAt(index));
  if (member === undefined) return [];
  if (isAssigning(run, progress) && progress.assignedAt !== null) return assignEffects(run, member, progress);
  return [...prepareEffects(run, member, progress), ...withdrawEffects(run, member, progress)];
}

function assignEffects(run: Run, member: FleetMember, progress: SiteProgress): Effect[] {
  if (currentAssignment(run, member, progress) !== undefined || isTakenOver(run, member, progress)) return [];
  const assign = { kind: "assign", ...subject(run, member), target: targetFor(run, progress) } as const;
  if (progress.returnTo !== undefined) {
    return [{ ...assign, back: returnsFromCommit(run), returnsWith: progress.record ?? member.record }];
  }
  const retry = retryOf(run, member, progress);
  return [{ ...assign, back: needsBack(run, member), ...(retry !== undefined && { retry }) }];
}

function prepareEffects(run: Run, member: FleetMember, progress: SiteProgress): Effect[] {
  const { bundle } = run.target;
  const request = ownValue(member.prepares, bundle);
  const isAsked = request?.run === run.id;
  const retry = retryOf(run, member, progress) === undefined ? {} : ({ retry: true } as const);
  if (shouldPrepare(run, progress)) {
    const isCurrent = isAsked && request.record === member.record && request.retry === retry.retry;
    return isCurrent ? [] : [{ kind: "prepare", ...subject(run, member), target: run.target, ...retry }];
  }
  const isLeftOut = progress.notReady !== true && LEFT_OUT.has(progress.outcome);
  const isOver = !canPrepareOrPaused(run.phase) || isLeftOut;
  return isAsked && isOver ? [{ kind: "unprepare", ...subject(run, member) }] : [];
}

function withdrawEffects(run: Run, member: FleetMember, progress: SiteProgress): Effect[] {
  // The return of a single site is no part of the run that it names.
  if (ownValue(member.assigned, run.target.bundle)?.keptFrom !== undefined) return [];
  const isRunning = isAssigning(run, progress);
  const isWithdrawn = !isRunning || shouldPrepare(run, progress) || WITHDRAWN.has(progress.outcome);
  if (isWithdrawn && isUnused(run, member)) return [{ kind: "withdraw", ...subject(run, member) }];
  // A site that waits for its return must not begin the reverted version meanwhile.
  const hasReturn = isRunning && ownValue(member.assigned, run.target.bundle)?.isReturn === true;
  const isStopped = !hasReturn && STOPPED.has(run.phase.kind);
  // A site that is held from the hub does not know that.
  const isHeldFromHub = progress.outcome === "held" && member.site.hold !== undefined;
  return (isStopped || isHeldFromHub) && mayStillBegin(run, member) ? [{ kind: "end", ...subject(run, member) }] : [];
}

function subject({ id, target }: Run, { id: site }: FleetMember): { run: string; site: string; bundle: string } {
  return { run: id, site, bundle: target.bundle };
}

/** When a person asked for another try. `start` does so for sites where the version had failed. */
function retryOf(run: Run, { site, record }: FleetMember, { retriedAt, askedAgain }: SiteProgress): number | undefined {
  const hadFailed = run.reason !== undefined && failureOf(itemOf(site, run.target.bundle), { ...run.target, record });
  return retriedAt ?? askedAgain ?? (hadFailed ? run.startedAt : undefined);
}

/**
 * The site acknowledged the assignment and did not settle on it. If its update failed, or it loses
 * its disk, it would begin the assignment again.
 */
function mayStillBegin({ id, target, takesBack }: Run, { site, assigned }: FleetMember): boolean {
  const assignment = ownValue(assigned, target.bundle);
  if (assignment?.run !== id || assignment.ended !== undefined) return false;
  const item = itemOf(site, target.bundle);
  // A machine that has lost its disk gets again what its site had committed.
  if (item === undefined) return assignment.repeatsReport !== true || takesBack === true;
  return !isSettled(item) || !isReportOf(item, assignment);
}

/** The site neither acknowledged this run's assignment nor runs the same version anyway. */
function isUnused({ id, target }: Run, { site, assigned }: FleetMember): boolean {
  const assignment = ownValue(assigned, target.bundle);
  if (assignment?.run !== id || hasAcknowledged(site, assignment)) return false;
  const item = itemOf(site, target.bundle);
  if (item !== undefined) return !isReportOf(item, assignment);
  // A machine that has lost its disk needs what its site had committed.
  const committed = commitsOf(site, target.bundle).at(-1);
  return committed === undefined || versionKey(committed) !== versionKey(assignment);
}

function shouldPrepare(run: Run, { outcome, assignedAt, notReady }: SiteProgress): boolean {
  if (!preparesFirst(run) || !canPrepare(run.phase) || assignedAt !== null) return false;
  return notReady === true || outcome === "preparing" || outcome === "ready" || outcome === "offline";
}

const FAILED: Partial<Record<SiteOutcome, string>> = {
  failed: "failed",
  reverted: "failed and was rolled back",
  timedOut: "timed out",
};

/** Events for people: each new phase, wave and failed site once. */
export function noticesOf(before: Run, after: Run): Effect[] {
  const failures = after.sites.changedSince(before.sites).flatMap((index): Effect[] => {
    const { outcome, code, returnTo, notReady } = after.sites.at(index);
    const failure = notReady === true ? "is not ready" : FAILED[outcome];
    const isRolledBack = returnTo !== undefined && outcome === "reverted";
    const previous = index < before.sites.size ? before.sites.at(index).outcome : undefined;
    if (failure === undefined || isRolledBack || previous === outcome) return [];
    const site = after.sites.idAt(index);
    return [{ kind: "notice", words: `${after.id}: ${after.target.version} ${failure}`, site, code }];
  });
  const news = describePhaseChange(before, after);
  if (news === null) return failures;
  const words = after.spec.lane === "emergency" ? `EMERGENCY ${news}` : news;
  const who = actorOf(after.phase);
  return [...failures, { kind: "notice", words, site: null, code: null, ...(who !== null && { who }) }];
}

/** The person who brought the run into this phase. */
function actorOf(phase: Phase): string | null {
  if (phase.kind === "aborted") return phase.who;
  return "because" in phase && phase.because.kind === "person" ? phase.because.who : null;
}

function describePhaseChange(before: Run, after: Run): string | null {
  const { id, phase, plan, target } = after;
  if (before.phase === phase) return null;
  const isNew = before.phase.kind !== phase.kind;
  switch (phase.kind) {
    case "planned":
      return null;
    case "preparing":
      return before.phase.kind === "planned" ? `${id}: sites prepare ${target.version}` : null;
    case "rolling":
      return openWave(before) === phase.wave ? null : `${id}: wave ${plan.waves[phase.wave]?.name} opened`;
    case "paused":
      return `${id} paused: ${describePause(phase.because)}`;
    case "reverting":
      return `${id} ${describeRollback(phase, after)}`;
    case "reverted":
      return isNew ? `${id} reverted` : null;
    case "completed":
      return `${id} completed`;
    case "aborted":
      return `${id} aborted by ${phase.who}: ${phase.reason}`;
    case "superseded":
      return isNew ? `${id} superseded by ${phase.by}` : null;
  }
}
