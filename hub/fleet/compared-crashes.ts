import { allCrashes, type CrashSeries, type ReportedCrashes } from "../../shared/contract/messages/crashes.ts";

const DAY = 86_400;
/** A version must crash this many times as often as the past predicts. */
export const FACTOR = 4;

/** Returns the counts by which the hub judges the version that a site runs. */
export function comparedCrashes(crashes: ReportedCrashes): CrashSeries {
  return countsFurtherFailures(crashes) ? allCrashes(crashes) : crashes;
}

/**
 * Whether failed Jobs, evictions and the Pods of operators say something about the version. The
 * site must have counted them before the update too, for about as long as it has since, unless it
 * has no longer past at all. Failures that happen each day anyway would only hide other crashes.
 */
export function countsFurtherFailures({ further, before: whole }: ReportedCrashes): boolean {
  if (further === undefined || further.ranBefore) return false;
  const { day, before } = further;
  if (before.watched < 0.9 * Math.min(whole.watched, day.watched)) return false;
  const rate = before.crashes / Math.max(1, before.watched);
  return rate * DAY < 1 || day.crashes > FACTOR * Math.max(1, rate * day.watched);
}
