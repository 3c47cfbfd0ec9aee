import { AppError } from "../../shared/errors.ts";
import { lowerFirst } from "../../shared/findings/status/headline.ts";
import { isVerbAllowed, type RunVerb } from "../../shared/run-verbs.ts";
import { acceptEntry, entriesToAccept } from "../features/crashes/accept-crashes.ts";
import type { BundleCrashes } from "../features/crashes/crash-entry.ts";
import { isSameVersion } from "../fleet/commits.ts";
import { isRecent, isRepeated, type PastRequest, withRequest } from "../fleet/requests.ts";
import type { CommandOutcome, RunCommand } from "../people/commands.ts";
import { isPausing, isStop } from "../rollout/facts/blockers.ts";
import { type BundleFacts, factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import { isRollbackRun, keepsVersions } from "../rollout/model/purpose.ts";
import { hasPause, isUnrevertedRollbackRun, type Run } from "../rollout/model/run.ts";
import { withRuns } from "../rollout/requests/apply-file.ts";
import { applyVerb, resumeCatchUp, resumeInSpiteOfTrouble, supersededBy } from "../rollout/requests/apply-verb.ts";
import { withEndOfRollout } from "../rollout/requests/deleted-files.ts";
import { changeSinceSeen, outdatedError } from "../rollout/requests/seen-state.ts";
import { startRunOfRecords } from "../rollout/requests/start-run.ts";
import { runToApprove } from "../rollout/requests/takeover.ts";
import { upgradeWaits, withoutUpgradeWaits } from "../rollout/requests/upgrade-waits.ts";
import { refusalReason, revertedInGitText, whyNotNow } from "../rollout/requests/verb-rules.ts";
import { describePause, rowOf } from "../rollout/status/reasons.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import { startNotices } from "./apply-changes.ts";
import type { AuditedCommand } from "./audit-entries.ts";
import type { DecisionInput } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";
import { restartRollout } from "./rollout-changes.ts";
import { afterCommandBy } from "./site-commands.ts";

export interface PlannedCommand {
  /**
   * This is null if the command was already carried out, and is only repeated because its answer
   * was lost.
   */
  input: DecisionInput | null;
  /** These rows are stored together with the decision. */
  more?: Batch;
  /**
   * Returns the resulting run once the decision is stored. If no run started, it throws the reason.
   */
  result(): Run & Pick<CommandOutcome, "ended">;
}

/**
 * Plans what a person's command does in the current state. Throws `not-found` for an unknown run,
 * and `usage` with the reason if the run does not allow the verb.
 */
export function planCommand(command: RunCommand, state: EngineState, now: number): PlannedCommand {
  const archived = state.archive.get(command.run);
  if (archived !== undefined) {
    throw new AppError("usage", `rollout ${archived.rollout} has a newer run`, { where: archived.id });
  }
  const run = state.runs.get(command.run);
  if (run === undefined) throw new AppError("not-found", `there is no run ${command.run}`);
  const { verb } = command;
  if (verb === "start") return planStart(run, command, state, now);
  if (verb === "approve")
    return planVerb(runToApprove(run, command.site, state.runs.values()), { ...command, verb }, state, now);
  return planVerb(verb === "revert" ? lastWithItsVersion(run, state) : run, { ...command, verb }, state, now);
}

/** A revert is about the version, so it must still work if the file was edited just before. */
function lastWithItsVersion(run: Run, { runs }: Pick<EngineState, "runs">): Run {
  const isSame = (other: Run) =>
    other.rollout === run.rollout &&
    keepsVersions(other) === keepsVersions(run) &&
    isSameVersion(other.target, run.target);
  const last = [...runs.values()].findLast(isSame) ?? run;
  // A revert of a rollback run lets sites go on to its version, which is the opposite of the
  // request.
  if (isUnrevertedRollbackRun(last) && !isRollbackRun(run))
    throw new AppError("usage", revertedInGitText(last), { where: run.id });
  return last;
}

function planVerb(run: Run, command: RunCommand & { verb: RunVerb }, state: EngineState, now: number): PlannedCommand {
  const { verb, who, reason, wave, site } = command;
  const result = () => state.runs.get(run.id) ?? run;
  // The term is part of the request, because a restored hub may know the same request from its
  // backup.
  const what = JSON.stringify([verb, reason, wave, site, state.meta.term]) + (command.id ?? "");
  const request = { who, what, at: now };
  // A pause that is requested again after it has ended must take effect again.
  if (verb !== "pause" && isRepeated(run.requests, request)) return { input: null, result };
  const facts = factsOfBundle(run.target.bundle, state.hubFacts(), now);
  refuseIfOutdated(run, command, facts, state);
  const refusal = refusalReason(run, command, facts.runs.get(run.id)?.blockers ?? []);
  if (verb === "abort" && facts.runs.get(run.id)?.rollout.isDeleted && run.superseded === undefined) {
    // A run that is under way is aborted, too. The version of a completed run is not stopped.
    const last = refusal === null ? applyVerb(run, command, facts, state.members).run : run;
    const runs = [{ ...withEndOfRollout(last, now), requests: withRequest(run.requests, request) }];
    const notices = [notice(now, "run", `rollout ${run.rollout} ended by ${who}: ${reason}`, { who })];
    return { input: { runs, notices, command: auditedCommand(command) }, result };
  }
  if (refusal !== null) {
    // If the run itself has no pause to end, `resume` is for trouble, late sites and crashes.
    const resumed = verb === "resume" ? resumeWaits(run, command, request, facts, state) : null;
    if (resumed === null) throw new AppError("usage", refusal, { where: run.id });
    const { ended, ...planned } = resumed;
    return { ...planned, result: () => ({ ...result(), ended }) };
  }
  const applied = applyVerb(run, command, facts, state.members);
  if (verb === "pause" && applied.run === run) return { input: null, result };
  const notices = applied.news === null ? [] : [notice(now, "run", `${applied.news} by ${who}: ${reason}`, { who })];
  const runs = [{ ...applied.run, requests: withRequest(run.requests, request) }];
  const endsRestore = hasPause(run, "restore") && !hasPause(applied.run, "restore");
  const endsCrashPause = verb === "resume" && hasPause(run, "crashes") && !hasPause(applied.run, "crashes");
  const crashes = endsCrashPause ? acceptedCrashes(run, command, facts, state) : null;
  const ended = pausesEndedBy(command, applied.run, facts);
  const audited = { ...auditedCommand({ ...command, run: run.id }), ended };
  return {
    input: { runs, notices, ...(crashes && { crashes }), command: audited },
    more: {
      ...(endsRestore && endRestore(state)),
      ...(site !== undefined && { sites: afterCommandBy(who, state.site(site)) }),
    },
    result: () => ({ ...result(), ...(ended.length > 0 && { ended }) }),
  };
}

function refuseIfOutdated(run: Run, command: RunCommand, facts: BundleFacts, state: EngineState): void {
  const blockers = facts.runs.get(run.id)?.blockers ?? [];
  const change = changeSinceSeen(command, {
    run,
    blockers,
    file: state.rollouts.get(run.rollout),
    members: state.members,
  });
  if (change !== null) throw outdatedError(change);
}

/** Names the pauses that no longer hold the run once it has become `after`. */
function pausesEndedBy({ verb, isLimited }: RunCommand, after: Run, facts: BundleFacts): string[] {
  if (verb !== "resume" && verb !== "promote" && verb !== "retry") return [];
  const pausesIn = ({ runs }: BundleFacts) => runs.get(after.id)?.blockers.filter(isPausing) ?? [];
  const left = pausesIn(factsOfBundle(facts.bundle, withRuns(facts.hub, [after]), facts.now));
  return pausesIn(facts)
    .filter(({ id }) => left.every((other) => other.id !== id))
    .map(({ reason }) => {
      // The figures of a reason may name another rollout, or fields of the version's content.
      const isHidden = isLimited === true && !("who" in reason);
      return `the pause ${isHidden ? `because ${lowerFirst(rowOf(reason).meaning)}` : describePause(reason, { partial: true })}`;
    });
}

/**
 * Ends the pause of the catching up and the waits after an upgrade, and accepts trouble and
 * crashes. Returns null if the rollout has none of these.
 */
function resumeWaits(
  run: Run,
  command: RunCommand,
  request: PastRequest,
  facts: BundleFacts,
  state: EngineState,
): (Pick<PlannedCommand, "input" | "more"> & { ended: string[] }) | null {
  const { hub, now } = facts;
  const { who, reason } = command;
  const stable = resumeCatchUp(run.rollout, facts);
  const waits = upgradeWaits(hub, now).filter(({ rollout }) => rollout === run.rollout);
  const crashes = acceptedCrashes(run, command, facts, state);
  const accepted = resumeInSpiteOfTrouble(stable?.id === run.id ? stable : run, now);
  const endings = [
    accepted && { wait: "the wait for sites in trouble", news: `${run.id}: the trouble so far was accepted` },
    crashes && { wait: "the warning about crashes", news: `${run.id}: the crashes so far were accepted` },
    stable && { wait: "the pause of the catching up", news: `${stable.id}: the catching up was resumed` },
    waits[0] && { wait: "the wait after the upgrade", news: `${run.id}: the wait after the upgrade was ended` },
  ].filter((ending) => ending != null);
  if (endings.length === 0) return null;
  const asked = {
    ...(accepted ?? (stable?.id === run.id ? stable : run)),
    requests: withRequest(run.requests, request),
  };
  const ended = endings.map(({ wait }) => wait);
  const notices = endings.map(({ news }) => notice(now, "run", `${news} by ${who}: ${reason}`, { who }));
  return {
    input: {
      runs: stable === null ? [asked] : [stable, asked],
      notices,
      ...(crashes && { crashes }),
      command: { ...auditedCommand(command), ended },
    },
    more: { sites: withoutUpgradeWaits(waits, hub) },
    ended,
  };
}

/** Returns the bundle's entries after the acceptance, or null if the command accepts nothing. */
function acceptedCrashes(
  run: Run,
  { lacksSites }: RunCommand,
  facts: BundleFacts,
  { crashes }: EngineState,
): BundleCrashes | null {
  const accepted = lacksSites === true ? [] : entriesToAccept(run, crashes);
  if (accepted.length === 0) return null;
  const { bundle } = facts;
  const entries = (crashes.get(bundle) ?? []).map((entry) =>
    accepted.includes(entry) ? acceptEntry(entry, facts) : entry,
  );
  return { bundle, entries };
}

/** Runs the version of the rollout's file again, in a new run. */
function planStart(run: Run, command: RunCommand, state: EngineState, now: number): PlannedCommand {
  const { who, reason } = command;
  const { rollout } = run;
  const lastRun = () => [...state.runs.values()].findLast((other) => other.rollout === rollout) ?? run;
  const last = lastRun();
  const facts = factsOfBundle(last.target.bundle, state.hubFacts(), now);
  const blockers = facts.runs.get(last.id)?.blockers ?? [];
  const mayStart =
    (isVerbAllowed("start", last.phase.kind) && whyNotNow("start", last, blockers) === null) ||
    (command.recordsOnly === true && blockers.some(isStop));
  const isOwn =
    last.startedBy === who && last.reason === reason && keepsVersions(last) === (command.recordsOnly === true);
  if (isOwn && isRecent(last.startedAt, now) && (last.id !== run.id || !mayStart))
    return { input: null, result: () => last };
  if (last.id !== run.id) {
    throw new AppError("usage", `rollout ${rollout} has a newer run: ${last.id}`, { where: run.id });
  }
  refuseIfOutdated(last, command, facts, state);
  if (!mayStart) {
    const records = command.recordsOnly ? ". It delivers the newest site records itself, wave by wave" : "";
    throw new AppError("usage", `no new run can start, because ${last.id} has not ended${records}`, { where: last.id });
  }
  const start = command.recordsOnly
    ? runOfRecords(last, command, facts, state)
    : { changes: [restartRollout(rollout, { who, reason }, state)] };
  return {
    input: { ...start, command: auditedCommand(command) },
    more: endRestore(state),
    result: () => {
      const started = lastRun();
      if (started.id !== last.id) return started;
      const refused = state.rollouts.get(rollout)?.refused;
      throw new AppError("usage", `rollout ${rollout} does not start: ${refused}`, { where: rollout });
    },
  };
}

function runOfRecords(last: Run, command: RunCommand, facts: BundleFacts, { members }: EngineState): DecisionInput {
  try {
    const run = startRunOfRecords(last, command, facts, [...members.values()]);
    return { runs: [supersededBy(last, run), run], notices: startNotices(run) };
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    throw new AppError("usage", `rollout ${last.rollout} does not start: ${cause.message}`, { where: last.id, cause });
  }
}

function auditedCommand({ verb, run, site, who, reason, origin }: RunCommand): AuditedCommand {
  const effect = verb === "approve" ? `the takeover of ${site} is approved` : `${site} is taken out of the run`;
  const result = site === undefined ? {} : { result: effect };
  return { action: verb, target: `run ${run}`, who, reason, origin, ...result };
}

/**
 * After a restore, the first run that a person resumes also ends the pause for all new runs. Throws
 * `unreachable` until the hub has read the whole fleet repository, because rollouts that were
 * stopped since the backup would otherwise start from the backup's state.
 */
export function endRestore({
  meta,
  rolloutFiles,
  rollouts,
}: Pick<EngineState, "meta" | "rolloutFiles" | "rollouts">): Batch {
  if (meta.restored === null) return {};
  const isUnread = [...rollouts.values()].some(({ refused, waitsFor }) => refused !== null && waitsFor === "files");
  if (rolloutFiles !== null && !isUnread) return { meta: { ...meta, restored: null } };
  throw new AppError("unreachable", "this hub was restored, and has not read the whole fleet repository since", {
    fix: "try again in a moment",
  });
}
