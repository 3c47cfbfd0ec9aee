import { duration, durationMs, formatTimestamp, timestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";

const DATE = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d)?(Z|[+-]\d\d:\d\d))?$/;
const LAST = Date.parse("9999-01-01T00:00:00Z");

/**
 * Returns the UTC time that a flag names. The text may be a day, which begins at midnight UTC, a
 * time with its zone, or a duration from now. Throws `usage` for anything else.
 */
export function freezeTime(flag: string, text: string, now: number): string {
  const [, day, time = "00:00", seconds = ":00", zone = "Z"] = DATE.exec(text) ?? [];
  const local = `${day}T${time}${seconds}`;
  // The date is validated first, because `Date.parse` would read 30 February as a day in March.
  const ofDate = timestamp.safeParse(`${local}Z`).success ? Date.parse(local + zone) : Number.NaN;
  const at = duration.safeParse(text).success ? now + durationMs(text) : ofDate;
  if (at < LAST) return formatTimestamp(at);
  throw new AppError("usage", `${flag} ${text} is not a day, a time with its zone, or a duration`, {
    fix: "write 2026-12-24 (midnight UTC), 2026-12-24T18:00+01:00 or 12h",
  });
}
