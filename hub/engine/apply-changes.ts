import { AppError } from "../../shared/errors.ts";
import { withLocation } from "../common/repository/open-rollout-file.ts";
import { releaseName } from "../common/texts/labels.ts";
import { approvalWarnings } from "../common/waves/approvals.ts";
import { isSameVersion } from "../fleet/commits.ts";
import type { Fleet } from "../fleet/site.ts";
import { factsOfBundle, type HubFacts } from "../rollout/facts/bundle-facts.ts";
import { jobsOfReturn, keepsVersions } from "../rollout/model/purpose.ts";
import type { Run } from "../rollout/model/run.ts";
import { nextRunId } from "../rollout/model/run-id.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import { supersededBy } from "../rollout/requests/apply-verb.ts";
import { withoutEndOfRollout } from "../rollout/requests/deleted-files.ts";
import { goesUp, isEarlier, revertedByFile, stepsBack, whyNoRun } from "../rollout/requests/file-change.ts";
import { startRun } from "../rollout/requests/start-run.ts";
import { earlierSuccessors, isServing, successionOf } from "../rollout/requests/succession.ts";
import { describeJobs } from "../rollout/status/run-status.ts";
import { notice } from "../store/notice.ts";
import type { Notice } from "../store/store.ts";
import { type RolloutChange, refusedChange } from "./rollout-changes.ts";

export interface AppliedChanges {
  hub: HubFacts;
  /** The hub must remember these facts about the files. */
  rollouts: readonly SeenRollout[];
  notices: readonly Notice[];
}

/** Turns changed rollout files into facts: new runs, reverts, and files that are refused. */
export function applyChanges(
  changes: readonly RolloutChange[],
  hub: HubFacts,
  fleet: Fleet,
  now: number,
): AppliedChanges {
  let applied: AppliedChanges = { hub, rollouts: [], notices: [] };
  for (const change of changes) {
    const { runs, result } = applyChange(change, applied.hub, fleet, now);
    const { seen } = result;
    const before = applied.hub.files.get(seen.name);
    // A refused file is tried again whenever the fleet repository changes.
    const isRepeated = result.kind === "stopped" && before?.sha256 === seen.sha256 && before.refused === seen.refused;
    const refusal =
      result.kind === "stopped" && !isRepeated
        ? [notice(now, "refused", `rollout ${seen.name}: ${result.message}`, result)]
        : [];
    applied = {
      hub: {
        ...withRuns(applied.hub, runs),
        files: new Map(applied.hub.files).set(seen.name, seen),
      },
      rollouts:
        isRepeated && before.move?.number === seen.move?.number ? applied.rollouts : [...applied.rollouts, seen],
      notices: [...applied.notices, ...refusal, ...(result.kind === "start" ? startNotices(runs.at(-1) as Run) : [])],
    };
  }
  return applied;
}

type Start = Extract<RolloutChange, { kind: "start" }>;

/** Holds the runs to store, with a new run last. If no run starts, `result` is not a `Start`. */
interface Applied {
  runs: Run[];
  result: RolloutChange;
}

function withRuns(hub: HubFacts, runs: readonly Run[]): HubFacts {
  return { ...hub, runs: new Map([...hub.runs, ...runs.map((run) => [run.id, run] as const)]) };
}

function applyChange(change: RolloutChange, before: HubFacts, fleet: Fleet, now: number): Applied {
  const { seen } = change;
  const hub = { ...before, files: new Map(before.files).set(seen.name, seen) };
  const last = [...hub.runs.values()].findLast(({ rollout }) => rollout === seen.name);
  if (seen.sha256 === null) {
    const runs = last ? earlierSuccessors(factsOfBundle(last.target.bundle, hub, now), [...fleet.values()]) : [];
    return { runs, result: change };
  }
  // The deletion may have been a mistake, so a rollout that has ended comes back with its file.
  const revived = [withoutEndOfRollout(last) ?? []].flat();
  if (change.kind !== "start") return { runs: revived, result: change };
  const earlier = [...revived, ...renamedFirst(change, withRuns(hub, revived), fleet, now)];
  const { runs, result } = start(change, withRuns(hub, earlier), fleet, now);
  return { runs: [...earlier, ...runs], result };
}

/**
 * A commit can rename a file and step back at once, as when it undoes a commit that has renamed the
 * file and released a version. This returns the runs of the renaming alone, so that the step back
 * reverts and is refused exactly as in the old file.
 */
function renamedFirst(change: Start, hub: HubFacts, fleet: Fleet, now: number): Run[] {
  const { seen, target, order } = change;
  const facts = factsOfBundle(target.bundle, hub, now);
  const { history } = facts;
  const { isNew, predecessors } = successionOf({ rollout: seen.name, spec: order.spec, target }, facts, [
    ...fleet.values(),
  ]);
  if (!isNew || predecessors.some((run) => isSameVersion(run.target, target))) return [];
  const isHeldBack = (run: Run) => !goesUp(run, target, history) && whyNoRun(run, target, history) !== null;
  const old = predecessors.find((run) => isServing(run, facts) && (stepsBack(run, target, history) || isHeldBack(run)));
  if (old === undefined) return [];
  const spec = { ...order.spec, version: old.spec.version, values: old.spec.values };
  return start({ ...change, target: old.target, order: { ...order, spec } }, hub, fleet, now).runs;
}

function start(change: Start, hub: HubFacts, fleet: Fleet, now: number): Applied {
  const { seen, target, order } = change;
  const { name: rollout, commit } = seen;
  const facts = factsOfBundle(target.bundle, hub, now);
  const { history } = facts;
  const own = [...hub.runs.values()].filter((run) => run.rollout === rollout);
  const members = [...fleet.values()];
  const { isNew, predecessors } = successionOf({ rollout, spec: order.spec, target }, facts, members);
  // If a file gets its old name back, its own runs are older than those that it inherits.
  const last = isNew && predecessors.length > 0 ? undefined : own.findLast((run) => !keepsVersions(run));
  const replaced = (run: Run) => (stepsBack(run, target, history) ? revertedByFile(run, target, facts, fleet) : run);
  const refused = (result: RolloutChange) => ({ runs: last === undefined ? [] : [replaced(last)], result });
  // A file that started no run may have stepped back further than it goes up again now.
  const wasPassed = last?.alsoReverted.some((each) => isSameVersion(each.target, target)) === true;
  const liftsStops =
    order.reason !== undefined ||
    goesUp(last, target, history) ||
    (change.wentUp &&
      (last !== undefined || own.length === 0) &&
      (wasPassed || !(last && isEarlier(last, target, history))));
  const reason = liftsStops || last === undefined ? null : whyNoRun(last, target, history);
  if (reason !== null)
    return refused({ kind: "stopped", seen: { ...seen, refused: reason }, message: reason, code: null });
  const id = nextRunId(rollout, own.at(-1));
  // The seed depends on the file alone, so `skerry rollout plan` shows the same plan.
  const seed = seen.sha256 ?? commit;
  try {
    const run = startRun({ ...order, id, rollout, commit, target, seed, liftsStops }, facts, members);
    const ended = own.map((each) => (each.superseded === undefined ? supersededBy(each, run) : each));
    return { runs: [...ended.map((each) => (each.id === last?.id ? replaced(each) : each)), run], result: change };
  } catch (error) {
    const refusal = withLocation(error, change.where);
    if (!(refusal instanceof AppError)) throw refusal;
    return refused(refusedChange(seen, refusal));
  }
}

export function startNotices(run: Run): Notice[] {
  const { id, spec, plan, startedAt, startedBy } = run;
  const warnings = approvalWarnings(spec, plan).map((warning) => notice(startedAt, "run", `${id}: ${warning}`));
  return [notice(startedAt, "run", describeStart(run), { who: startedBy }), ...warnings];
}

/** Returns a text such as `pos-2 planned: pos 1.1.0 for 3 sites in 2 waves; committed by ada`. */
function describeStart(run: Run): string {
  const { id, target, plan, sites, startedBy, reason } = run;
  const { waves, left } = plan;
  const excluded = left.length === 0 ? "" : `, ${left.length} left out`;
  const count = `${sites.size} ${sites.size === 1 ? "site" : "sites"}`;
  const size = `${count} in ${waves.length} ${waves.length === 1 ? "wave" : "waves"}`;
  const starter = startedBy === undefined ? "" : `; ${reason === undefined ? "committed" : "started"} by ${startedBy}`;
  const why = reason === undefined ? "" : `: ${reason}`;
  const what = keepsVersions(run) ? "new site records" : releaseName(target);
  return `${id} planned: ${what} for ${size}${excluded}${starter}${why}${describeJobs(jobsOfReturn(run))}`;
}
