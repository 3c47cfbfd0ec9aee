import { signal } from "@preact/signals";
import { formatTimestamp } from "../../../../shared/contract/documents/schema-types.ts";
import { formatDuration } from "../../../../shared/format-duration.ts";
import { ago } from "../../../../shared/texts/labels.ts";

/** Follows the hub's clock, because the browser's clock may be wrong. */
const now = signal(Date.now());
let offset = 0;

setInterval(() => {
  now.value = Date.now() + offset;
}, 1000);

/** The hub rounds down to the second, so half a second is added. */
export function setHubTime(text: string): void {
  offset = Date.parse(text) + 500 - Date.now();
  now.value = Date.now() + offset;
}

/** Returns the hub's time in ms. A component that calls this is not drawn again every second. */
export function hubNow(): number {
  return now.peek();
}

/** Shows a text that depends on the hub's time in ms, and keeps it up to date. */
export function Counting({ text }: { text(now: number): string }) {
  return <>{text(now.value)}</>;
}

/** Returns when a day such as `2026-12-30` begins and ends in the browser's time zone. */
export function dayBounds(day: string | null): { since: string; until: string } | null {
  const start = new Date(`${day}T00:00`);
  if (Number.isNaN(start.getTime())) return null;
  const end = new Date(start.getFullYear(), start.getMonth(), start.getDate() + 1);
  return { since: formatTimestamp(start.getTime()), until: formatTimestamp(end.getTime()) };
}

/** Returns these times as parameters for the API. */
export function dayParameters(day: string): string | null {
  const bounds = dayBounds(day);
  return bounds && `since=${bounds.since}&until=${bounds.until}`;
}

const FIELDS = { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" } as const;
const MINUTE = new Intl.DateTimeFormat("en-GB", FIELDS);
const WITH_YEAR = new Intl.DateTimeFormat("en-GB", { ...FIELDS, year: "numeric" });
const HALF_A_YEAR_MS = 180 * 86_400_000;

function minuteText(at: string): string {
  const time = Date.parse(at);
  return (Math.abs(hubNow() - time) < HALF_A_YEAR_MS ? MINUTE : WITH_YEAR).format(time);
}

/** Shows a text such as `28 Dec, 02:07` in the browser's time zone, and the exact time on hover. */
export function Time({ at }: { at: string }) {
  return (
    <time dateTime={at} title={at}>
      {minuteText(at)}
    </time>
  );
}

const SECOND = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const HALF_A_DAY_MS = 12 * 3_600_000;

/** Shows a time in ms such as `02:07:31`, or with its date once that could be misread. */
export function Second({ at }: { at: number }) {
  const exact = formatTimestamp(at);
  return (
    <time dateTime={exact} title={exact}>
      {now.value - at < HALF_A_DAY_MS ? SECOND.format(at) : minuteText(exact)}
    </time>
  );
}

/** Shows a text such as `12 s ago` that keeps counting, and the exact time on hover. */
export function TimeAgo({ at }: { at: string }) {
  return (
    <time dateTime={at} title={at}>
      {ago((now.value - Date.parse(at)) / 1000)}
    </time>
  );
}

/** Shows a text such as `3 h` that keeps counting, and the beginning on hover. */
export function Elapsed({ since }: { since: string }) {
  return (
    <time dateTime={since} title={`since ${minuteText(since)}`}>
      {formatDuration(Math.max(0, now.value - Date.parse(since)) / 1000)}
    </time>
  );
}
