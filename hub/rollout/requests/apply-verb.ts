import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { Fleet } from "../../fleet/site.ts";
import { isGuardedTakeover } from "../desired/wait-for-takeover.ts";
import { type Blocker, isResumable } from "../facts/blockers.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { nextRetry, siteState } from "../facts/evidence.ts";
import { withStopsAccepted } from "../facts/stopped-versions.ts";
import { stopsBy } from "../facts/stops.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { withConfirmation } from "../model/purpose.ts";
import {
  enterWave,
  hasPause,
  isUnrevertedRollbackRun,
  openWave,
  type Run,
  servesOnlyLateSites,
  withLateSites,
  withoutPauses,
  withPause,
  withTroubleAccepted,
} from "../model/run.ts";
import { exposureOf, pendingProgress, type SiteProgress } from "../model/site-progress.ts";
import { isPausedByFailures, reasonOf, withAccepted } from "../status/reasons.ts";
import { withApproval } from "./approvals.ts";
import { scopeOfPerson, withRevert } from "./record-revert.ts";
import { withoutRestorePause } from "./start-run.ts";
import { approvesTakeovers, unapprovedSites, withApprovedTakeovers } from "./takeover.ts";
import { canRetry, type VerbCommand, waitsForTrouble } from "./verb-rules.ts";

export interface Applied {
  /** This is the same object as before if the command has changed nothing. */
  run: Run;
  /**
   * Describes the command for the event log. It is null if the event of a new phase will do that.
   */
  news: string | null;
}

/**
 * Adds or removes the one fact that a command stands for. The caller has already checked the
 * command with `refusalReason`.
 */
export function applyVerb(run: Run, command: VerbCommand, facts: BundleFacts, fleet: Fleet): Applied {
  const { id } = run;
  const { who, reason, site = "" } = command;
  const { now } = facts;
  const because = reasonOf({ kind: "person", who, reason });
  const blockers = facts.runs.get(id)?.blockers ?? [];
  // `promote` and `retry` end the pause of a gate. Without such a pause, they act like `resume`.
  const pastItsGate = () =>
    hasPause(run, "gate") ? withoutGatePause(run, now) : withoutFirstBlocker(run, blockers, command, facts, fleet);
  // A limited role must not narrow a stop that already reaches all rollouts.
  const isLocal = command.lacksSites === true && stopsBy(run)[0]?.isLocal !== false;
  const reach = isLocal ? { isLocal } : {};
  switch (command.verb) {
    case "pause": {
      const pause = { kind: "person", who, reason } as const;
      if (run.pauses.some((each) => equalJson(each, pause))) return { run, news: null };
      const isShown = blockers[0]?.kind !== "person";
      return { run: withPause(run, pause), news: isShown ? null : `${id} paused` };
    }
    case "resume": {
      const resumed = withoutFirstBlocker(run, blockers, command, facts, fleet);
      // Sites that crash also fail their gate, so these two pauses are one decision for a person.
      const endsFailures = isPausedByFailures(run) && !hasPause(resumed, "gate");
      return { run: endsFailures ? withoutPauses(resumed, "crashes") : resumed, news: `${id} resumed` };
    }
    case "approve": {
      if (approvesTakeovers(run, command)) {
        const sites = site === "" ? unapprovedSites(run) : [site];
        return {
          run: withApprovedTakeovers(run, sites, fleet, now),
          news: `${id}: the takeover of ${listFirst(sites, 10)} approved`,
        };
      }
      const approved = withApproval(run, command, now);
      const wave = command.wave === undefined ? "the first wave" : `wave ${command.wave}`;
      return { run: approved, news: approved === run ? null : `${id}: ${wave} approved` };
    }
    case "promote":
      return { run: promoted(pastItsGate(), now), news: `${id} promoted` };
    case "skip": {
      const before = run.sites.get(site);
      if (before === undefined || before.outcome === "skipped") return { run, news: null };
      const sites = run.sites.with([[site, { ...pendingProgress(before.wave, now), outcome: "skipped" }]]);
      return { run: { ...run, sites }, news: `${id}: ${site} skipped` };
    }
    case "retry": {
      const failed = [...run.sites].filter(([, progress]) => canRetry(progress));
      const sites = run.sites.with(
        failed.map(([each, progress]) => [each, retried(run, progress, each, facts, fleet)]),
      );
      const news = `${id}: retry of ${failed.map(([each]) => each).join(", ")}`;
      return { run: { ...pastItsGate(), sites }, news };
    }
    case "revert":
      if (isUnrevertedRollbackRun(run)) {
        const purpose = withConfirmation(run.purpose, facts.hub.term);
        return { run: { ...run, purpose }, news: `${id}: the rollback continued` };
      }
      return {
        run: withRevert(
          run,
          {
            ...(run.revert?.covers === "rollout" ? { because, covers: "rollout" } : scopeOfPerson(run, because)),
            ...reach,
          },
          facts,
          fleet,
        ),
        news: run.superseded === undefined ? null : `${id} reverted`,
      };
    case "abort": {
      const rest = { ...withoutUnaccepted(run, now), purpose: withConfirmation(run.purpose, null) };
      const revert = run.revert && { revert: { ...run.revert, isAborted: true } as const };
      return { run: { ...rest, ...revert, abort: { who, reason, at: now, ...reach } }, news: null };
    }
  }
}

/** Opens the next wave. The trouble that the person has seen must not stop the run again. */
function promoted(run: Run, now: number): Run {
  const open = openWave(run);
  if (open === null) return enterWave(run, 0, now);
  return enterWave({ ...withTroubleAccepted(run, now), promotedWaves: [...run.promotedWaves, open] }, open + 1, now);
}

/**
 * Ends all blockers of the first kind that pauses the run. Other kinds must be ended separately.
 */
function withoutFirstBlocker(
  run: Run,
  blockers: readonly Blocker[],
  { lacksSites }: VerbCommand,
  facts: BundleFacts,
  fleet: Fleet,
): Run {
  const kind = blockers.find(isResumable)?.kind;
  if (kind === undefined) return run;
  if (kind === "restore") return withoutRestorePause(run, facts, fleet);
  if (kind === "gate") return withoutGatePause(run, facts.now);
  if (kind === "person" || kind === "crashes") return withoutPauses(run, kind);
  if (kind === "stopped-change") return withStopsAccepted(run, facts.history, facts.now, lacksSites === true);
  const ids = blockers.filter((blocker) => blocker.kind === kind).map(({ id }) => id);
  return { ...run, passes: [...run.passes, ...ids] };
}

function withoutGatePause(run: Run, now: number): Run {
  const verdicts = run.pauses.flatMap((pause) => (pause.kind === "gate" ? pause.verdict : []));
  return withoutPauses(withAccepted(run, verdicts, now), "gate");
}

function retried(run: Run, before: SiteProgress, id: string, facts: BundleFacts, fleet: Fleet): SiteProgress {
  const [{ wave, notReady, askedAgain = 0, isBroken, unhealthyBefore }, { now, bundle }] = [before, facts];
  const member = fleet.get(id);
  if (notReady === true || (member && isGuardedTakeover(run, siteState(member, bundle), facts)))
    return { ...pendingProgress(wave, now), askedAgain: Math.max(now, askedAgain + 1) };
  const retriedAt = member ? nextRetry(siteState(member, bundle), now) : now;
  const marks = { ...(isBroken && { isBroken }), ...(unhealthyBefore && { unhealthyBefore }) };
  return { ...pendingProgress(wave, now), retriedAt, ...marks, ...exposureOf(before) };
}

export function supersededBy(run: Run, { id, startedAt }: { id: string | null; startedAt: number }): Run {
  return { ...withoutUnaccepted(run, startedAt), superseded: { by: id, at: startedAt } };
}

/**
 * A run that ends keeps its outcomes, but sites that have not accepted the version become pending
 * again.
 */
function withoutUnaccepted(run: Run, now: number): Run {
  if (run.abort !== undefined) return run;
  const waiting = [...run.sites].filter(
    ([, { outcome, rollbackTo, updatedAt }]) =>
      rollbackTo === undefined && updatedAt === undefined && (outcome === "notified" || outcome === "offline"),
  );
  const pending = (before: SiteProgress) => ({ ...pendingProgress(before.wave, now), ...exposureOf(before) });
  return { ...run, sites: run.sites.with(waiting.map(([site, before]) => [site, pending(before)])) };
}

/** Returns null unless the run waits for trouble that a person can accept. */
export function resumeInSpiteOfTrouble(run: Run, now: number): Run | null {
  return waitsForTrouble(run) ? withTroubleAccepted(run, now) : null;
}

/**
 * Returns the run of the stable version or of a step after a person has resumed the catching up, or
 * null if it is not paused. The failures until now no longer count.
 */
export function resumeCatchUp(rollout: string, { runs, history, now }: BundleFacts): Run | null {
  const { stables = [], proven = [] } = history.rollouts.get(rollout) ?? {};
  const liveRuns = (all: readonly AnyRun[]) => all.flatMap(({ id }) => runs.get(id)?.run ?? []);
  const serving = [...liveRuns(stables), ...liveRuns(proven).filter(servesOnlyLateSites)];
  const paused = serving.find(({ lateSites }) => lateSites.pause !== null);
  return paused === undefined ? null : withLateSites(paused, { pause: null, resumedAt: now });
}
