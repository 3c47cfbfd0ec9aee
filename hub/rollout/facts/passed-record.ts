import { ownValue } from "../../../shared/own-value.ts";
import { earlierRecordAt } from "../../fleet/earlier-records.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { type AnyRun, oldestFirst } from "../model/archived-run.ts";
import type { BundleFacts } from "./bundle-facts.ts";

/** A revert, also one in Git, can undo several runs, and an earlier one then counts again. */
const KEPT_COMPLETIONS = 3;

/** Returns the times for which `passedRecord` may ask which record a site had. */
export function lastCompletions(runs: readonly AnyRun[]): number[] {
  return [...Map.groupBy(runs, ({ rollout }) => rollout).values()].flatMap((ofRollout) => {
    const all = completionsAmong(ofRollout);
    const oldest = all.filter(({ run }) => run.revert === undefined).at(-KEPT_COMPLETIONS)?.at ?? 0;
    return all.flatMap(({ run, at }) => (at < oldest ? [] : [at, run.revert?.at ?? at]));
  });
}

/**
 * Returns the site record with which the rollout's completed runs and their reverts have left a
 * connected site. Returns undefined if no drive can bring it, or if `--no-return` forbids it.
 */
export function passedRecord(member: FleetMember, rollout: string, facts: BundleFacts): number | undefined {
  const { bundle, history, hub } = facts;
  const { completedAt = 0 } = history.rollouts.get(rollout) ?? {};
  if (completedAt === 0) return undefined;
  const changedAt = ownValue(member.site.valuesChangedAt, bundle) ?? 0;
  const recordAt = (time: number) => (changedAt <= time ? member.record : earlierRecordAt(member.site, bundle, time));
  const reverted = completionsAmong(
    [...hub.archive.values(), ...hub.runs.values()].filter((run) => run.rollout === rollout && run.revert),
  ).filter(({ at }) => at > completedAt);
  const completed = hub.runs
    .values()
    .find((run) => run.rollout === rollout && run.stage.kind === "completed" && run.stage.at === completedAt);
  // That run has left the site an earlier record if the newest values were reverted.
  let record = ownValue(completed?.plan.kept, member.id)?.record ?? recordAt(completedAt);
  for (const [index, { run }] of reverted.entries()) {
    const before = reverted[index - 1];
    // A site keeps the records of its last two commits. If it went from one reverted version
    // straight to another, it has lost the record for its rollback, and got the newest one.
    const isInFirstWave = "sites" in run ? run.sites.get(member.id)?.wave === 0 : run.waves.length === 1;
    const wentStraight = isInFirstWave && run.startedAt <= (before?.run.revert?.at ?? 0);
    if (before && run.revert && wentStraight && recordAt(before.at) !== record) record = recordAt(run.revert.at);
  }
  return record !== undefined && record >= (ownValue(member.recordFloors, bundle) ?? 0) ? record : undefined;
}

function completionsAmong(runs: readonly AnyRun[]): { run: AnyRun; at: number }[] {
  return oldestFirst(runs).flatMap((run) => (run.stage.kind === "completed" ? { run, at: run.stage.at } : []));
}
