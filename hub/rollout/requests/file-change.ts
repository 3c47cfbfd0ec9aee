import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { parseBundleVersion } from "../../../shared/semver.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Fleet } from "../../fleet/site.ts";
import { selects } from "../desired/membership.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { siteState } from "../facts/evidence.ts";
import { completedAt, completionsOf, type History, stopsOf, stopsReaching } from "../facts/history.ts";
import { comesAfter } from "../facts/lineage.ts";
import type { RolloutRecord } from "../facts/rollout-record.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { type Reason, WHOLE_RUN } from "../model/reason.ts";
import { isAutomatic, isStopped, type RevertAuthor, type Run } from "../model/run.ts";
import { pendingProgress } from "../model/site-progress.ts";
import { describeStop } from "../status/run-status.ts";
import { withRevert } from "./record-revert.ts";

/**
 * This file decides what it means when a rollout file names another target than the rollout's last
 * run.
 */

/**
 * Returns true if the file names a hotfix, for which the last run only waits. A file that comes
 * back to the hotfix reverts, even if Git has brought the line `keep` back too.
 */
export function waitsForHotfix(last: Run, { target, spec }: Pick<Run, "target" | "spec">, history: History): boolean {
  const runs = history.rollouts.get(last.rollout)?.versions.values() ?? [];
  return (
    keptVersions(spec).includes(last.target.version) && [...runs].every((run) => run.target.digest !== target.digest)
  );
}

/** A revert in Git names a lower version number, or earlier values that had completed. */
export function isRevertInGit(last: Run, target: Target, history: History): boolean {
  if (!isEarlier(last, target, history)) return false;
  const { completed, versions } = history.rollouts.get(last.rollout) as RolloutRecord;
  if (last.target.digest === target.digest) return completed.has(versionKey(target));
  if ([last.target, target].every(({ version }) => parseBundleVersion(version) !== null)) return true;
  // Names such as Git hashes cannot show that a completed version was a hotfix. Its sites therefore
  // keep it when the file names content that is new to the rollout.
  const isNew = ![...versions.values()].some((run) => run.target.digest === target.digest);
  return !(isNew && completed.has(versionKey(last.target)));
}

/** Returns true for a lower version, and for values that the file has had before the last run's. */
export function isEarlier(last: AnyRun, target: Target, history: History): boolean {
  const [version, lastVersion] = [versionKey(target), versionKey(last.target)];
  if (last.target.bundle !== target.bundle || version === lastVersion) return false;
  if (last.target.digest !== target.digest) return compareVersions(target, last.target) < 0;
  if (completionsOf(history, target).some(({ rollout }) => rollout === last.rollout)) return true;
  // Values that were only replaced by a Git commit are an ordinary choice, such as a number of
  // replicas, so the file may choose them again.
  if (stopsReaching(history, version, last.rollout).every(({ run }) => run.revert?.because.kind === "file"))
    return false;
  const versions = [...(history.rollouts.get(last.rollout)?.versions.keys() ?? [])];
  return versions.slice(0, versions.indexOf(lastVersion)).includes(version);
}

/** Returns true if the file asks for a later version or later values than the last run had. */
export function goesUp(last: Run | undefined, target: Target, history: History): boolean {
  if (last?.target.bundle !== target.bundle || versionKey(last.target) === versionKey(target)) return false;
  return !isEarlier(last, target, history) && !repeatsStopped(last, target, history);
}

/** Content that was stopped and has never completed stays stopped, even with other values. */
function repeatsStopped(last: Run, target: Target, history: History): boolean {
  if (last.target.digest !== target.digest || !isStopped(last)) return false;
  return last.target.values === target.values || completedAt(history, last.rollout, target) === undefined;
}

/**
 * A revert in Git reverts the run that it replaces and every version that it passes, even if
 * the file cannot start a run.
 */
export function revertedByFile(replaced: Run, target: Target, facts: BundleFacts, fleet: Fleet): Run {
  const passed = passedVersions(replaced, target, facts.history);
  const isSameContent = target.digest === replaced.target.digest;
  const message = `the file was reverted to ${isSameContent ? "earlier values" : target.version}`;
  const because: Reason = { kind: "file", ...WHOLE_RUN, message };
  const last = passed.length === 0 ? replaced : withPassed(replaced, passed, fleet, { because, at: facts.now });
  const { revert } = last;
  // A version that a person or a failure has stopped stays stopped for all rollouts.
  const isLocal = isSameContent && (!isStopped(last) || (revert ?? last.abort)?.isLocal === true);
  const isReverted = revert?.covers === "rollout" && !isAutomatic(revert) && revert.isAborted !== true;
  const isCurrent = isReverted && (revert.term === facts.hub.term || revert.because.kind === "file");
  if (isCurrent && isLocal === (revert.isLocal === true)) return last;
  return withRevert(last, { because, covers: "rollout", ...(isLocal && { isLocal }) }, facts, fleet);
}

/** A site that has moved here with a passed version joins the run, so that the revert covers it. */
export function withPassed(run: Run, passed: Run["alsoReverted"], fleet: Fleet, by: RevertAuthor): Run {
  const joining = [...fleet.values()]
    .filter(({ id }) => run.spec.late !== "ignore" && !run.sites.has(id))
    .map((member) => siteState(member, run.target.bundle))
    .filter((site) => selects(run, site) && passed.some(({ target }) => isSameVersion(site.item, target)));
  const progress = pendingProgress(run.plan.waves.length - 1, by.at);
  const sites = run.sites.with(joining.map(({ member }) => [member.id, progress]));
  const added = run.revert === undefined ? passed : passed.map((each) => ({ ...each, by }));
  return { ...run, sites, alsoReverted: [...run.alsoReverted, ...added] };
}

/** Lists the versions between the target and the last run that are not reverted yet. */
export function passedVersions(last: Run, target: Target, history: History): Run["alsoReverted"] {
  const { versions, reverted, completed } = history.rollouts.get(last.rollout) as RolloutRecord;
  const own = completed.has(versionKey(target)) ? versions.get(versionKey(target)) : undefined;
  return [...versions].flatMap(([version, run]) => {
    const { id, target: other } = run;
    // Values that were stopped only in this rollout are stopped everywhere once their content is.
    const stops = history.stops.get(version)?.filter(({ rollouts }) => rollouts.includes(last.rollout));
    const widens = other.digest !== target.digest && stops?.at(-1)?.isLocal === true;
    if (id === last.id || (reverted.has(version) && !widens)) return [];
    if (other.digest !== target.digest)
      return compareVersions(other, target) > 0 && compareVersions(other, last.target) <= 0 ? [{ target: other }] : [];
    // The rollout may have gone back from the target to these values, and then they are not passed.
    const isPassed = own !== undefined && comesAfter(run, own.id) && isEarlier(run, target, history);
    return isPassed ? [{ target: other, isLocal: true }] : [];
  });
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
  if (!isEarlier(last, target, history)) return null;
  const isSuspect = target.digest !== last.target.digest && completedAt(history, rollout, target) === undefined;
  const versions = isSuspect ? [...history.stops.keys()] : [versionKey(target)];
  const stop = versions
    .flatMap((version) => stopsOf(history, version, rollout))
    .find((each) => each.target.digest === target.digest);
  if (stop === undefined) return null;
  // Everybody who may see this rollout reads the reason, and the other one may be another team's.
  const how = stop.run.revert ? "reverted" : "aborted";
  const elsewhere = `${target.bundle} ${target.version} was ${how} in another rollout`;
  return `${stop.rollouts.includes(rollout) ? describeStop({ ...stop.run, target }) : elsewhere}; a file that names it again starts no run; ${fix}`;
}
