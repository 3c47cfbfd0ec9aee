/**
 * A site's way through a run is a state machine. Its states are the outcomes that people see, and
 * `site-event.ts` finds the event. `docs/develop/architecture.md` has a diagram.
 */

import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Assigned } from "../../fleet/site.ts";
import type { Desired } from "../desired/desired-version.ts";
import type { RollbackPlan } from "../desired/revert-destination.ts";
import { preparesFirst } from "../facts/dry-run.ts";
import { hasAcknowledged, type SiteState } from "../facts/evidence.ts";
import { stopsReaching } from "../facts/history.ts";
import { offlineWithoutAnswerAt } from "../facts/offline.ts";
import { guardsOwnValues } from "../model/own-values.ts";
import { hasSafeguard } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import { isStopped, lastOpenedWave } from "../model/run.ts";
import { exposureOf, PENDING, pendingProgress, type SiteProgress, type SiteVerdict } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { excludesSite, verdictOfWait } from "../status/site-waits.ts";
import { withVerdict } from "./deadline.ts";
import { assignedAs, followAssignment, onItsWay } from "./follow-assignment.ts";
import { withHealthMarks } from "./health-marks.ts";
import { readiness } from "./readiness.ts";
import type { SiteContext } from "./site-context.ts";
import { type EventName, type SiteEvent, siteEvent } from "./site-event.ts";

interface Situation {
  before: SiteProgress;
  event: SiteEvent;
  site: SiteState;
  desired: Desired;
  context: SiteContext;
}

type Move = (situation: Situation) => SiteProgress;

/** A failure still counts after the site has lost its assignment. */
const FAILURE_COUNTS = { failed: keepResult, reverted: keepResult };

/** Says for each event what happens to a site with a certain outcome, and to all `others`. */
const TRANSITIONS: Record<EventName, Partial<Record<SiteOutcome, Move>> & { others: Move }> = {
  mustRollBack: { others: rollBack },
  leftVersion: { others: followWithoutGates },
  wentOn: { others: markRolledBack },
  rollbackTakenOver: { reverted: stay, others: startOver },

  over: { others: stay },
  finishesLate: { succeeded: stay, ineligible: stay, others: followWithoutGates },
  noCatchUp: {
    preparing: withdraw,
    notified: withdraw,
    offline: withdraw,
    applying: withdraw,
    verifying: withdraw,
    timedOut: withdraw,
    others: stay,
  },

  admitted: { others: update },

  barred: { others: showReason },
  cloned: { others: hold },
  hasBegun: { others: follow },
  hasOldValues: { others: keepSlot },
  queued: { ...FAILURE_COUNTS, succeeded: keepSuccess, timedOut: keepTimeout, others: wait },
  moved: { ...FAILURE_COUNTS, succeeded: keepSuccess, others: wait },
  excluded: { others: wait },
  blocked: { ...FAILURE_COUNTS, timedOut: keepTimeout, others: wait },
  waits: { ...FAILURE_COUNTS, others: wait },
};

/** Returns `before` itself if nothing has changed. */
export function nextProgress(
  before: SiteProgress,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const event = siteEvent(before, site, desired, context);
  const moves = TRANSITIONS[event.name];
  return (moves[before.outcome] ?? moves.others)({ before, event, site, desired, context });
}

function stay({ before }: Situation): SiteProgress {
  return before;
}

function startOver({ before, site, desired, context }: Situation): SiteProgress {
  return nextProgress(pendingProgress(before.wave, context.now), site, desired, context);
}

function rollBack({ before, site, desired, context }: Situation): SiteProgress {
  const [plan, { now }] = [desired.rollbackPlan as RollbackPlan, context];
  const anew = { ...pendingProgress(before.wave, now), ...exposureOf(before) };
  if (plan.kind === "stays") {
    const { code, why } = plan;
    if (before.rollbackTo === null && before.why === why) return before;
    return { ...anew, outcome: "ineligible", code, why, rollbackTo: null };
  }
  const { version, digest, values } = plan.target;
  const isSame = before.rollbackTo?.digest === digest && before.rollbackTo.values === values;
  const progress = isSame ? before : { ...anew, rollbackTo: { version, digest, values } };
  const verdict =
    plan.waits === null
      ? onItsWay(progress, desired.revision as Revision, "rollback", site, context)
      : verdictOfWait(plan.waits);
  return withVerdict(progress, verdict, site, context);
}

function markRolledBack({ before, site, context }: Situation): SiteProgress {
  return withVerdict(before, assignedAs("reverted"), site, context);
}

/** No gate judges the site any more, so it needs no marks for its health. */
function followWithoutGates({ before, site, context }: Situation): SiteProgress {
  return withVerdict(before, followAssignment(before, site.sent as Assigned, site, context), site, context);
}

function withdraw({ before, site, context }: Situation): SiteProgress {
  return withVerdict(before, PENDING, site, context);
}

/** The remaining moves concern sites that a gate may judge. */
function forGates({ before, site, context }: Situation, verdict: SiteVerdict): SiteProgress {
  return withHealthMarks(before, verdict, site, context);
}

function update(situation: Situation): SiteProgress {
  const { before, site, desired, context } = situation;
  return forGates(situation, onItsWay(before, desired.revision as Revision, undefined, site, context));
}

function follow(situation: Situation): SiteProgress {
  const { before, site, context } = situation;
  return forGates(situation, followAssignment(before, site.sent as Assigned, site, context));
}

/** The result of the update will not count, but it uses a slot of the pace until it ends. */
function keepSlot(situation: Situation): SiteProgress {
  const outcome = situation.site.item?.state === "applying" ? "applying" : "verifying";
  return forGates(situation, { outcome, code: null });
}

function hold(situation: Situation): SiteProgress {
  return forGates(situation, verdictOfWait({ reason: "held" }));
}

function keepResult(situation: Situation): SiteProgress {
  return forGates(situation, { ...situation.before, isAssigned: true });
}

/** A success with a version that has been stopped since is no success any more. */
function keepSuccess(situation: Situation): SiteProgress {
  const { run, facts } = situation.context;
  const isStopped = stopsReaching(facts.history, versionKey(run.target), run.rollout).length > 0;
  return isStopped ? wait(situation) : keepResult(situation);
}

/** The site loses its assignment, so that it gets the whole deadline again after the pause. */
function keepTimeout(situation: Situation): SiteProgress {
  return forGates(situation, { outcome: "timedOut", code: situation.before.code });
}

function showReason(situation: Situation): SiteProgress {
  return forGates(situation, verdictOfWait(situation.event.waits as Wait));
}

function wait(situation: Situation): SiteProgress {
  return forGates(situation, whileWaiting(situation));
}

/** A site shows what it waits for once its turn has come. Until then it prepares, or is pending. */
function whileWaiting(situation: Situation): SiteVerdict {
  const { before, event, site, context } = situation;
  const [{ run }, waits] = [context, event.waits as Wait];
  const waiting = verdictOfWait(hasMissedStep(situation) ? { ...waits, reason: "offline" } : waits);
  const isPlanned = run.stage.kind === "planned";
  // Before the run begins, it is too early to tell that a site is ahead.
  if (excludesSite(waits) && !(isPlanned && waits.reason === "ahead")) return waiting;
  // A site stops reporting its takeover when its window closes, but people approve it by day.
  if (guardsOwnValues(before) && event.isServing && !isStopped(run))
    return verdictOfWait({ reason: "own-values", why: before.why });
  const meetsFrom = waits.reason !== "step" && waits.reason !== "no-step";
  const asksToPrepare = preparesFirst(run) && meetsFrom && !isPlanned && run.revert === undefined;
  if (asksToPrepare && event.isServing && before.retriedAt === undefined) {
    // A site that loses its assignment prepares again.
    const ready = readiness(before.assignedAt === null ? before : { ...before, outcome: "pending" }, site, context);
    return ready.outcome === "ready" && waiting !== PENDING ? waiting : ready;
  }
  const isWaveClosed = isPlanned || (before.wave > lastOpenedWave(run) && !preparesFirst(run));
  return isWaveClosed && hasSafeguard(run, "waves") ? PENDING : waiting;
}

/** A site that does not answer when it gets a step is offline in the run that it climbs to, too. */
function hasMissedStep({ event, site: { member, sent }, context: { facts, timeouts, now } }: Situation): boolean {
  if (sent === undefined || sent.run !== event.waits?.step || hasAcknowledged(member.site, sent)) return false;
  const assignedAt = facts.runs.get(sent.run)?.run.sites.get(member.id)?.assignedAt ?? now;
  return now >= offlineWithoutAnswerAt(member.site, assignedAt, timeouts.offlineAfter);
}
