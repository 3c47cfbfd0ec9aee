import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { Fleet } from "../fleet/site.ts";
import type { BundleFacts } from "./bundle-facts.ts";
import { completedAt, type History, stopsOf } from "./history.ts";
import { withRevert } from "./revert.ts";
import { isAutomatic, type Run } from "./run.ts";
import { describeStop } from "./run-status.ts";

/** What it means that a rollout file names another target than the last run of its rollout. */

/** Whether a file with this target goes back from the last run: down, or to earlier values. */
export function goesBack(last: Run, target: Target, history: History): boolean {
  if (last.target.bundle !== target.bundle) return false;
  if (last.target.digest !== target.digest) return compareVersionOrder(target.pair, last.target.pair) < 0;
  const version = versionKey(target);
  // Values that only a commit has replaced are an ordinary choice, as a number of replicas is.
  const wasReplaced = history.stops.get(version)?.every(({ run }) => run.revert?.because.kind === "file") === true;
  const named = [...(history.rollouts.get(last.rollout)?.versions.keys() ?? [])];
  return !wasReplaced && named.includes(version) && named.indexOf(version) < named.indexOf(versionKey(last.target));
}

/** Whether the file asks for a version that the last run did not have, and does not go back. */
export function goesUp(last: Run | undefined, target: Target, history: History): boolean {
  if (last?.target.bundle !== target.bundle || versionKey(last.target) === versionKey(target)) return false;
  return !goesBack(last, target, history) && !repeatsStopped(last, target, history);
}

/** Other values do not make content good that was stopped, and has never completed. */
function repeatsStopped(last: Run, target: Target, history: History): boolean {
  if (last.target.digest !== target.digest || (last.revert ?? last.abort) === undefined) return false;
  return last.target.values === target.values || completedAt(history, last.rollout, target) === undefined;
}

/** A file that goes back reverts what it replaces, whether or not it can start a run itself. */
export function revertedByFile(last: Run, target: Target, facts: BundleFacts, fleet: Fleet): Run {
  const { revert } = last;
  const isReverted = revert?.covers === "rollout" && !isAutomatic(revert) && revert.isAborted !== true;
  if (isReverted && (revert.term === facts.hub.term || revert.because.kind === "file")) return last;
  const words = `the file went back to ${target.digest === last.target.digest ? "earlier values" : target.version}`;
  return withRevert(last, { because: { kind: "file", words }, covers: "rollout" }, facts, fleet);
}

/** Why a file that does not go up starts no run; null if it starts one. */
export function whyNoRun(last: Run, target: Target, history: History): string | null {
  const { rollout } = last;
  const fix = `name another version, or start it again: \`skerry rollout start ${rollout}\``;
  if (!goesBack(last, target, history)) {
    const isStopped = repeatsStopped(last, target, history);
    return isStopped ? `${describeStop(last)}; an edit of another line does not start it again; ${fix}` : null;
  }
  const isSuspect = target.digest !== last.target.digest && completedAt(history, rollout, target) === undefined;
  const versions = isSuspect ? [...history.stops.keys()] : [versionKey(target)];
  const stop = versions
    .flatMap((version) => stopsOf(history, version, rollout))
    .find(({ run }) => run.target.digest === target.digest);
  return stop === undefined ? null : `${describeStop(stop.run)}; a file that goes back to it starts no run; ${fix}`;
}
