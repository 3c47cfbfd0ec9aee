/**
 * Many shops switch off at night and on Sundays. A silence is usual if the site had it yesterday or
 * a week ago, and it is no fault until it outlasts its usual end.
 */

import { ownValue } from "../../../shared/own-value.ts";
import { countedFrom } from "../../fleet/gaps.ts";
import type { EndedFault, TroubleTimes } from "../../fleet/trouble-times.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** Shops do not close and open on the minute, and summer time moves their hours. */
const MAX_SLACK_MS = 70 * MINUTE_MS;
const MIN_SLACK_MS = 10 * MINUTE_MS;
/** `usualEndOf` needs the faults that have ended within this time. */
export const HISTORY_MS = 21 * DAY_MS;

/** Returns when a silence that begins at `since` usually ends, given the site's earlier faults. */
export function usualEndOf(faults: readonly EndedFault[], since: number): number | undefined {
  const silences = faults.filter(({ cause }) => cause === "offline");
  // If the site was silent for another reason at that time, the day or the week before decides.
  const last = (...periods: number[]): number | undefined => {
    for (const days of periods) {
      const [end, then] = [endLike(silences, since, days), since - days * DAY_MS];
      if (end !== undefined || !silences.some((each) => each.since <= then && then < each.until)) return end;
    }
    return undefined;
  };
  const [latest = 0, second] = [7, 14, 21]
    .flatMap((days) => endLike(silences, since, days) ?? [])
    .toSorted((a, b) => b - a);
  // Of several weeks, two must agree, so that a holiday does not excuse a dead shop a week later.
  // They do if one was a little early and the other a little late.
  const weekly =
    second === undefined ? last(7, 14, 21) : latest - second <= 2 * slackFor(second - since) ? latest : second;
  return Math.max(last(1, 2, 3) ?? 0, weekly ?? 0) || undefined;
}

/** Returns when the silence ends if it goes like the one that the site had `days` earlier. */
function endLike(silences: readonly EndedFault[], since: number, days: number): number | undefined {
  const then = since - days * DAY_MS;
  for (const earlier of silences.filter(({ isLate }) => !isLate)) {
    const { until } = silences.find((rest) => rest.isLate && rest.since === earlier.until) ?? earlier;
    const slack = slackFor(until - earlier.since);
    if (then < earlier.since - slack || then >= until) continue;
    const isSameHour = (then - earlier.since + slack) % DAY_MS <= 2 * slack;
    // A shop may close later than usual, but a closed Sunday does not excuse Monday at noon.
    const isClosed = earlier.isUsual && then < earlier.until && (days >= 7 || earlier.until - earlier.since < DAY_MS);
    if (isSameHour || isClosed) return until + days * DAY_MS;
  }
  return undefined;
}

/** A router that restarts each night must not excuse a whole hour. */
function slackFor(lengthMs: number): number {
  return Math.max(MIN_SLACK_MS, Math.min(MAX_SLACK_MS, lengthMs));
}

/** Returns undefined unless the site's noted silence began as a usual one. */
export function usualSilence(
  times: TroubleTimes,
  site: string,
  now: number,
): { end: number; isLate: boolean } | undefined {
  const [since, end] = [ownValue(times.silences, site), ownValue(times.usualEnds, site)];
  if (since === undefined || end === undefined) return undefined;
  return { end, isLate: now - countedFrom(end, times, now) >= slackFor(end - since) };
}
