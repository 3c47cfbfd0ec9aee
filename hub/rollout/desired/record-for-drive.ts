import { ownValue } from "../../../shared/own-value.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { DriveEntry, FleetMember } from "../../fleet/site.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { holdOfBundle, valuesSince } from "../facts/evidence.ts";
import { comesAfter } from "../facts/lineage.ts";
import { passedRecord } from "../facts/passed-record.ts";
import { type Move, runOfEntry } from "./drive-outcome.ts";

/** Says what the usual rules give the site, which know only the reports that have arrived. */
interface ByRules {
  rollout: string;
  record: number;
  lastMove: Move | undefined;
  back: boolean;
  /** The run leaves the site this record, because its newer values were reverted. */
  kept?: number | undefined;
}

/**
 * Returns the site record that the site would have if it had been connected all the time.
 * `reverted` lists what earlier drives have brought with a newer record that the site must leave.
 */
export function recordForDrive(
  member: FleetMember,
  { rollout, record: wanted, lastMove, back, kept }: ByRules,
  facts: BundleFacts,
): { record: number; reverted: DriveEntry[] } {
  const { proven = [] } = facts.history.rollouts.get(rollout) ?? {};
  const entries = ownValue(member.site.onDrives, facts.bundle) ?? [];
  const passed = kept ?? passedRecord(member, rollout, facts);
  // A later run has not released the entry's values if it has left the sites an earlier record.
  const wasReleasedAgain = (entry: DriveEntry): boolean =>
    entry.record <= (passed ?? entry.record) && proven.some((run) => comesAfter(run, entry.run));
  const isGood = (entry: DriveEntry): boolean =>
    runOfEntry(entry, facts)?.revert === undefined || wasReleasedAgain(entry);
  // With `back`, a site takes an older record too, which must not undo an unreported rotation.
  const good = Math.max(0, ...entries.filter(isGood).map(({ record }) => record));
  const getsNewest = lastMove?.reason === "admitted" && kept === undefined;
  if (passed === undefined || getsNewest || holdOfBundle(member.site, facts.bundle) !== null)
    return { record: back ? Math.max(wanted, good) : wanted, reverted: [] };
  const reverted = entries.filter(({ record }) => record > Math.max(passed, good));
  if (!back && reverted.length === 0) return { record: wanted, reverted };
  // The rules name the newest record if they do not know what the site had.
  const has = (list: readonly { record?: number }[]) => list.some(({ record }) => record === wanted);
  const isKept = has(commitsOf(member.site, facts.bundle)) && !has(reverted);
  // A newer record with the same values may have labels that were reverted.
  const hasValues = isKept && wanted >= valuesSince({ member, bundle: facts.bundle });
  return { record: Math.max(hasValues ? 0 : passed, good, isKept ? wanted : 0), reverted };
}
