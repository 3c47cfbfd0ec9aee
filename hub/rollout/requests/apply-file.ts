import { AppError, formatError } from "../../../shared/errors.ts";
import { withLocation } from "../../../shared/repository/open-rollout-file.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Fleet } from "../../fleet/site.ts";
import { factsOfBundle, type HubFacts } from "../facts/bundle-facts.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Run } from "../model/run.ts";
import { nextRunId } from "../model/run-id.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { supersededBy } from "./apply-verb.ts";
import { withoutEndOfRollout } from "./deleted-files.ts";
import { goesUp, isEarlier, isRevertInGit, revertedByFile, waitsForHotfix, whyNoRun } from "./file-change.ts";
import { startRun } from "./start-run.ts";
import { earlierSuccessors, isServing, successionOf } from "./succession.ts";

/**
 * Says what a changed rollout file means for its runs. `seen` is what the hub must remember about
 * the file.
 */
export type RolloutChange =
  | {
      kind: "start";
      seen: SeenRollout;
      target: Target;
      /** `reason` is set if a person starts a run from an unchanged file. */
      order: Pick<
        Run,
        "spec" | "startedBy" | "author" | "committedAt" | "isOfApply" | "hasWaited" | "reason" | "stopChecks"
      >;
      /** Is true if the file named a lower version before, whether or not that started a run. */
      wentUp: boolean;
      /** Returns the file and line of a JSON pointer. */
      where(pointer: string): string;
    }
  /** The file was broken or deleted, and matches its last run again. */
  | { kind: "restored"; seen: SeenRollout }
  /** The file is deleted or refused, so its runs pause. `code` is null for a deletion. */
  | { kind: "stopped"; seen: SeenRollout; message: string; code: AppError["code"] | null };

export function refusedChange(seen: SeenRollout, error: AppError): RolloutChange {
  const message = formatError(error);
  return { kind: "stopped", seen: { ...seen, refused: message }, message, code: error.code };
}

type Start = Extract<RolloutChange, { kind: "start" }>;

/** Holds the runs to store, with a new run last. If no run starts, `result` is not a `Start`. */
interface Applied {
  runs: Run[];
  result: RolloutChange;
}

export function withRuns(hub: HubFacts, runs: readonly Run[]): HubFacts {
  return { ...hub, runs: new Map([...hub.runs, ...runs.map((run) => [run.id, run] as const)]) };
}

export function applyChange(change: RolloutChange, before: HubFacts, fleet: Fleet, now: number): Applied {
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
 * A commit can rename and revert a file at once, as when it undoes a commit that has renamed the
 * file and released a version. This returns the runs of the renaming alone, so that the revert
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
  const old = predecessors.find(
    (run) => isServing(run, facts) && (isRevertInGit(run, target, history) || isHeldBack(run)),
  );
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
  const replaced = (run: Run) =>
    isRevertInGit(run, target, history) && !waitsForHotfix(run, { target, spec: order.spec }, history)
      ? revertedByFile(run, target, facts, fleet)
      : run;
  const refused = (result: RolloutChange) => ({ runs: last === undefined ? [] : [replaced(last)], result });
  // A file that started no run may have been reverted further than it goes up again now.
  const wasPassed = last?.alsoReverted.some((each) => isSameVersion(each.target, target)) === true;
  const asksForVersion =
    order.reason !== undefined ||
    goesUp(last, target, history) ||
    (change.wentUp &&
      (last !== undefined || own.length === 0) &&
      (wasPassed || !(last && isEarlier(last, target, history))));
  // Nobody has asked again for a version whose turn has come, and it may have been stopped since.
  const liftsStops = asksForVersion && order.hasWaited === undefined;
  const reason = asksForVersion || last === undefined ? null : whyNoRun(last, target, history);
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
