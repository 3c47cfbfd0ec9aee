import type { TimelineEntry } from "../contract/api/timeline.ts";
import { formatDuration } from "../format-duration.ts";
import { formatTime } from "./time-text.ts";

/** For example: `for 3 h, until 05:10`. It is empty for an entry about a single moment. */
export function lengthText({ at, until }: Pick<TimelineEntry, "at" | "until">, now: number): string {
  if (until === undefined) return "";
  const [start, end] = [Date.parse(at), until === null ? now : Date.parse(until)];
  if (until === null) return start > now ? "without an end" : `for ${formatDuration((end - start) / 1000)} so far`;
  return `for ${formatDuration(Math.max(0, end - start) / 1000)}, until ${formatTime(until, now)}`;
}
