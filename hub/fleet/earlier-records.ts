/**
 * A connected site fetches each of its records while that record is the newest. A site that is
 * served by drive misses most of them, so the hub keeps those that have passed the waves.
 */
import { ownValue } from "../../shared/own-value.ts";
import type { EarlierRecord, Site } from "./site.ts";

/** Any site that is not connected may get a drive. Most of them have their record already. */
export function mayNeedByDrive({ presence, report, onDrives }: Site, record: number): boolean {
  if (presence === "online") return false;
  return report === null || report.imported === true || onDrives !== undefined || report.body.record < record;
}

/**
 * Keeps the records that the site had at these times of completed runs. `site` must not have the
 * changes of the next record yet.
 */
export function withEarlierRecord(site: Site, replaced: EarlierRecord, completions: readonly number[]): Site {
  const all = [...(site.earlierRecords ?? []), { ...replaced, valuesChangedAt: site.valuesChangedAt ?? {} }];
  const needed = new Set(completions.map((time) => all.find(({ replacedAt }) => replacedAt > time)));
  return { ...site, earlierRecords: all.filter((each) => needed.has(each)) };
}

/**
 * Returns the number of a replaced record with the values that the bundle had at this time. Returns
 * undefined if the hub has none.
 */
export function earlierRecordAt({ earlierRecords }: Site, bundle: string, time: number): number | undefined {
  const found = earlierRecords?.find(({ replacedAt }) => replacedAt > time);
  if (found === undefined) return undefined;
  return (ownValue(found.valuesChangedAt, bundle) ?? 0) <= time ? found.number : undefined;
}
