import { duration, durationMs, timestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";

/**
 * Reads a time, a duration before now, or a day in the reader's zone, of which it takes one edge.
 */
export function pastTime(flag: string, text: string, now: number, edge: "start" | "end" = "start"): number {
  if (timestamp.safeParse(text).success) return Date.parse(text);
  if (duration.safeParse(text).success) return now - durationMs(text);
  if (timestamp.safeParse(`${text}T00:00:00Z`).success)
    return Date.parse(`${text}T${edge === "end" ? "24" : "00"}:00:00`);
  throw new AppError("usage", `${flag} ${text} is not a duration, a day or a time`, {
    fix: "write 12h, 7d, 2026-01-31 or 2026-01-31T18:00:00Z",
  });
}
