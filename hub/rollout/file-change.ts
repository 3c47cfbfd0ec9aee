import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { Fleet } from "../fleet/site.ts";
import type { BundleFacts } from "./bundle-facts.ts";
import { completedAt, type History, stopsOf } from "./history.ts";
import { withRevert } from "./revert.ts";
import { isAutomatic, isStopped, type Run } from "./run.ts";
import { describeStop } from "./run-status.ts";

/**
 * This file decides what it means when a rollout file names another target than the rollout's last
 * run.
 */

/**
 * Returns true if this target goes back from the last run, to a lower version or to earlier values.
 */
export function goesBack(last: Run, target: Target, history: History): boolean {
  if (last.target.bundle !== target.bundle) return false;
  if (last.target.digest !== target.digest) return compareVersionOrder(target.pair, last.target.pair) < 0;
  const version = versionKey(target);
  // Values that were only replaced by a Git commit are an ordinary choice, such as a number of
  // replicas, so choosing them again is not a return.
  const wasReplaced = history.stops.get(version)?.every(({ run }) => run.revert?.because.kind === "file") === true;
  const named = [...(history.rollouts.get(last.rollout)?.versions.keys() ?? [])];
  return !wasReplaced && named.includes(version) && named.indexOf(version) < named.indexOf(versionKey(last.target));
}

/**
 * Returns true if the file asks for a version that the last run did not have, without going back.
 */
export function goesUp(last: Run | undefined, target: Target, history: History): boolean {
  if (last?.target.bundle !== target.bundle || versionKey(last.target) === versionKey(target)) return false;
  return !goesBack(last, target, history) && !repeatsStopped(last, target, history);
}

/** Content that was stopped and has never completed stays stopped, even with other values. */
function repeatsStopped(last: Run, target: Target, history: History): boolean {
  if (last.target.digest !== target.digest || !isStopped(last)) return false;
  return last.target.values === target.values || completedAt(history, last.rollout, target) === undefined;
}

/** A file that goes back reverts the run that it replaces, even if the file cannot start a run. */
export function revertedByFile(last: Run, target: Target, facts: BundleFacts, fleet: Fleet): Run {
  const { revert } = last;
  const isReverted = revert?.covers === "rollout" && !isAutomatic(revert) && revert.isAborted !== true;
  if (isReverted && (revert.term === facts.hub.term || revert.because.kind === "file")) return last;
  const message = `the file went back to ${target.digest === last.target.digest ? "earlier values" : target.version}`;
  return withRevert(last, { because: { kind: "file", words: message }, covers: "rollout" }, facts, fleet);
}

/**
 * For a file that does not go up, returns the reason why it starts no run, or null if it starts
 * one.
 */
export function whyNoRun(last: Run, target: Target, history: History): string | null {
  const { rollout } = last;
  const fix = `name another version, or start it again: \`skerry rollout start ${rollout} --reason TEXT\``;
  if (repeatsStopped(last, target, history))
    return `${describeStop(last)}; an edit of another line does not start it again; ${fix}`;
  if (!goesBack(last, target, history)) return null;
  const isSuspect = target.digest !== last.target.digest && completedAt(history, rollout, target) === undefined;
  const versions = isSuspect ? [...history.stops.keys()] : [versionKey(target)];
  const stop = versions
    .flatMap((version) => stopsOf(history, version, rollout))
    .find(({ run }) => run.target.digest === target.digest);
  if (stop === undefined) return null;
  // Everybody who may see this rollout reads the reason, and the other one may be another team's.
  const how = stop.run.revert ? "reverted" : "aborted";
  const elsewhere = `${target.bundle} ${target.version} was ${how} in another rollout`;
  return `${stop.run.rollout === rollout ? describeStop(stop.run) : elsewhere}; a file that goes back to it starts no run; ${fix}`;
}
