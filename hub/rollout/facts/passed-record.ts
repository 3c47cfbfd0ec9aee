import { ownValue } from "../../../shared/own-value.ts";
import { earlierRecordAt } from "../../fleet/earlier-records.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { AnyRun } from "../model/archived-run.ts";
import type { BundleFacts } from "./bundle-facts.ts";

/** A revert or a step back in Git can undo several runs, and an earlier one then counts again. */
const KEPT_COMPLETIONS = 3;

/** Returns when the last runs of each rollout have completed, unless they were reverted. */
export function lastCompletions(runs: readonly AnyRun[]): number[] {
  return [...Map.groupBy(runs, ({ rollout }) => rollout).values()].flatMap((ofRollout) =>
    ofRollout
      .flatMap(({ stage, revert }) => (stage.kind === "completed" && revert === undefined ? stage.at : []))
      .toSorted((a, b) => b - a)
      .slice(0, KEPT_COMPLETIONS),
  );
}

/**
 * Returns the site record with the newest values that have passed the rollout's waves. Returns
 * undefined if no drive can bring that record, or if `--no-return` forbids it.
 */
export function passedRecord(
  member: FleetMember,
  rollout: string,
  { bundle, history }: BundleFacts,
): number | undefined {
  const { completedAt = 0 } = history.rollouts.get(rollout) ?? {};
  if (completedAt === 0) return undefined;
  const isUnchanged = (ownValue(member.site.valuesChangedAt, bundle) ?? 0) <= completedAt;
  const record = isUnchanged ? member.record : earlierRecordAt(member.site, bundle, completedAt);
  return record !== undefined && record >= (ownValue(member.recordFloors, bundle) ?? 0) ? record : undefined;
}
