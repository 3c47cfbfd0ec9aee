import { SITE_OUTCOMES } from "../../../shared/contract/documents/rollout.ts";
import { exceeds } from "../../../shared/waves/percent.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { ReconnectStatus } from "../../fleet/reconnects.ts";
import type { Fleet } from "../../fleet/site.ts";
import { type Blocker, isOfFleet, isStop } from "../facts/blockers.ts";
import { type BundleFacts, isFromBackup, type RunFacts } from "../facts/bundle-facts.ts";
import { preparesFirst } from "../facts/dry-run.ts";
import { stopsOf } from "../facts/history.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import type { Completion, RunOutlook, SiteSummary } from "../model/outlook.ts";
import { hasSafeguard } from "../model/purpose.ts";
import type { Reason, ReasonKind } from "../model/reason.ts";
import { enterWave, hasPause, openWave, type Revert, type Run, withPause } from "../model/run.ts";
import { NEVER_COUNTED, UPDATING } from "../model/site-progress.ts";
import { withRevert } from "../requests/record-revert.ts";
import { isPause, reasonOf } from "../status/reasons.ts";
import { countByDrive } from "./drive-gate.ts";
import type { Gate } from "./gate.ts";
import { reasonsAgainstEnd, reasonsAgainstEntry } from "./gate-list.ts";
import { readyGate } from "./ready-gate.ts";
import { offlineGate } from "./wave-gate.ts";
import { waveSites } from "./wave-sites.ts";

/**
 * Holds either the run with one more fact, such as the next open wave, or the outlook with which
 * the run waits.
 */
export type Transition = { run: Run } | RunOutlook;

export interface GateContext {
  facts: BundleFacts;
  fleet: Fleet;
  /**
   * Describes the sites that a hub waits for after its start. No gate is evaluated until they are
   * back.
   */
  reconnecting: ReconnectStatus | null;
}

const NOT_BACK = SITE_OUTCOMES.filter((outcome) => outcome !== "reverted");

/** These waits count no sites of a wave, so it does not matter which sites are excused. */
const WITHOUT_WAVE_COUNTS: ReadonlySet<ReasonKind> = new Set(["preparing", "approval", "takeovers", "after", "queued"]);

/** Begins the run, or returns null if it may not begin yet. No report from a site is needed. */
export function begin({ run, blockers }: RunFacts, { facts, reconnecting }: GateContext): Run | null {
  const { now } = facts;
  const mayBegin = run.stage.kind === "planned" && blockers.length === 0 && reconnecting === null;
  if (!mayBegin || reasonsAgainstEntry(run, 0, now).length > 0) return null;
  return preparesFirst(run) ? { ...run, begunAt: now, stage: { kind: "preparing" } } : enterWave(run, 0, now);
}

/** The run must be neither aborted nor superseded, and the caller must have tried `begin` first. */
export function passGate(seen: RunFacts, counts: SiteCounts, context: GateContext): Transition {
  const { run, blockers } = seen;
  const { stage, revert } = run;
  const { facts, reconnecting } = context;
  const restore = run.pauses.find(({ kind }) => kind === "restore");
  if (revert !== undefined) {
    const isDone = revert.finishedAt !== undefined && counts.count(null, NOT_BACK, ["rollback"]) === 0;
    if (restore === undefined || isDone || !isFromBackup(revert.term, run.rollout, facts))
      return followRevert(run, revert, counts, context);
    return { heldBy: [reasonOf(restore)], siteSummary: excusedSites(run, counts) };
  }
  if (stage.kind === "completed" && restore === undefined)
    return { heldBy: [], siteSummary: completedSites(seen, counts, facts) };
  // Failures count during a pause too, but not after a restore, when the reports may be outdated.
  const judged = restore === undefined && reconnecting === null ? judge(seen, counts, context) : [];
  if ("run" in judged) return judged;
  const paused = afterPauses(run, judged.filter(isPause), context);
  if (paused !== run) return { run: paused };
  const heldBy = [
    ...reasonsOfBlockers(blockers),
    ...(reconnecting === null ? judged.filter((reason) => !isPause(reason)) : afterStart(seen, counts, context)),
  ];
  const [first] = heldBy;
  if (first === undefined) return { run: enterWave(run, (openWave(run) ?? -1) + 1, facts.now) };
  const excused = WITHOUT_WAVE_COUNTS.has(first.kind) ? {} : excusedSites(run, counts);
  if (!isPause(first)) return { heldBy, siteSummary: excused };
  const finishing = counts.sample(null, ["applying", "verifying"]);
  const keeping = sitesKeeping(run, counts, facts);
  return { heldBy, siteSummary: { ...excused, ...(finishing.count > 0 && { finishing }), ...keeping } };
}

/** The gates of a wave's entry are asked once everything before that wave is done. */
function judge(seen: RunFacts, counts: SiteCounts, context: GateContext): ReturnType<Gate> {
  const { run, blockers } = seen;
  const before = judgeStage(seen, counts, context);
  if ("run" in before || before.length > 0) return before;
  const reasons = reasonsAgainstEntry(run, (openWave(run) ?? -1) + 1, context.facts.now);
  return blockers.length > 0 ? reasons.filter((reason) => !isPause(reason)) : reasons;
}

function judgeStage({ run, blockers }: RunFacts, counts: SiteCounts, { facts, fleet }: GateContext): ReturnType<Gate> {
  const { stage } = run;
  const isBlocked = blockers.length > 0;
  if (stage.kind === "rolling") return reasonsAgainstEnd({ run, open: stage.wave, counts, facts, fleet, isBlocked });
  if (stage.kind === "planned" || isBlocked || countByDrive(run, counts, facts) !== null) return [];
  return [...offlineGate({ run, counts, isBlocked }), ...readyGate(run, counts)];
}

/**
 * A run that needed only an approval before the hub started still needs it, whichever sites return.
 */
function afterStart(seen: RunFacts, counts: SiteCounts, context: GateContext): Reason[] {
  const { run } = seen;
  const { stage, phase, plan } = run;
  const { reconnected: counted, of, missing } = context.reconnecting as ReconnectStatus;
  const first = missing.map((site) => ({ site, outcome: "offline" as const, code: null }));
  const wave = plan.waves[openWave(run) ?? -1]?.name ?? null;
  const wait: Reason = { kind: "reconnecting", wave, sites: { count: of - counted, first }, counted, of, needed: of };
  const wasAtGate = stage.kind === "planned" || (phase.kind === "rolling" && phase.step === "gating");
  const judged = wasAtGate ? judge(seen, counts, context) : [];
  return "run" in judged || judged[0]?.kind !== "approval" ? [wait] : [judged[0], wait];
}

function reasonsOfBlockers(blockers: readonly Blocker[]): Reason[] {
  const reasons = blockers.map(({ reason }) => reason);
  const waits = reasons.filter((reason) => !isPause(reason));
  // A run that waits for a rollout in `after` can continue by itself, even if that rollout has
  // stopped the version.
  const pauses = reasons.filter(isPause).filter(({ kind }) => kind !== "stopped" || waits[0]?.kind !== "after");
  return [...pauses, ...waits];
}

function excusedSites({ plan }: Run, counts: SiteCounts): Pick<SiteSummary, "excused"> {
  const excused = plan.waves.flatMap((_, index) => waveSites(index, counts).excused.map(({ site }) => site));
  return excused.length === 0 ? {} : { excused };
}

/** Reverts the run if its file asks for that after failures, and otherwise pauses it. */
function afterPauses(run: Run, pauses: readonly Reason[], { facts, fleet }: GateContext): Run {
  // A wave that only pauses the run must not hide a later one whose failures would revert it.
  const [failure, verdict] = [pauses.find((each) => exceedsFailureRule(each, run)), pauses[0]];
  const { then } = run.spec.failure;
  if (failure === undefined || then === "pause" || !hasSafeguard(run, "automaticRevert"))
    return verdict === undefined || hasPause(run, "gate")
      ? run
      : withPause(run, { kind: "gate", verdict: failure ?? verdict });
  const covers = then === "revertWave" ? run.plan.waves.findIndex(({ name }) => name === failure.wave) : "changed";
  return withRevert(run, { because: failure, covers }, facts, fleet);
}

/**
 * If an open wave cannot pass, there is no need to wait for its other sites once the failures
 * exceed the limit for the whole wave. Their share cannot get lower.
 */
function exceedsFailureRule(reason: Reason, { spec }: Run): boolean {
  if (reason.kind !== "cannot-pass") return reason.kind === "failures" || reason.kind === "stayed-broken";
  return exceeds(reason.sites.count, spec.failure.over, reason.counted);
}

/** Lists the sites that stay on a reverted version because the revert does not cover them. */
function sitesKeeping({ target, rollout }: Run, counts: SiteCounts, { history }: BundleFacts) {
  const isReverted = stopsOf(history, versionKey(target), rollout).some(({ run }) => run.revert !== undefined);
  const keeping = isReverted ? counts.sample(null, ["succeeded"], ["out"]) : undefined;
  return keeping !== undefined && keeping.count > 0 ? { keeping } : {};
}

function followRevert(run: Run, revert: Revert, counts: SiteCounts, { facts }: GateContext): Transition {
  if (revert.finishedAt === undefined && counts.count(null, ["pending", ...UPDATING], ["rollback"]) === 0) {
    return { run: { ...run, revert: { ...revert, finishedAt: facts.now } } };
  }
  const left = counts.list(null, ["ineligible"], ["stays"]).map(({ site }) => site);
  const rolledBack = counts.count(null, ["reverted"], ["rollback"]);
  const behind = counts.sample(null, NOT_BACK, ["rollback"]);
  const rollback = {
    because: revert.because,
    back: rolledBack,
    of: rolledBack + behind.count + left.length,
    behind,
    left,
    jobs: revert.jobs,
  };
  return { heldBy: [], siteSummary: { rollback, ...sitesKeeping(run, counts, facts) } };
}

function completedSites({ run, blockers }: RunFacts, counts: SiteCounts, facts: BundleFacts): SiteSummary {
  const healthy = counts.count(null, ["succeeded"]);
  const unfinished = SITE_OUTCOMES.filter((outcome) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
  const behind = counts.sample(null, unfinished);
  const isHeldBack = behind.count > 0 && blockers.some(isOfFleet);
  const stop = blockers.find(isStop);
  const byDrive = countByDrive(run, counts, facts);
  const completion: Completion = {
    healthy,
    of: healthy + behind.count,
    behind,
    ...(byDrive && { byDrive }),
    ...(isHeldBack && { fleetPaused: true }),
    ...(stop && { stopped: stop.reason }),
  };
  return { completion, ...excusedSites(run, counts), ...(stop && sitesKeeping(run, counts, facts)) };
}
