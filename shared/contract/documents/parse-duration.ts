import { AppError } from "../../errors.ts";
import { duration, durationMs } from "./schema-types.ts";

/** Reads the value of an option such as `--for 2h`, in ms. Throws `usage` unless it is above 0. */
export function parseDuration(text: string): number {
  const ms = duration.safeParse(text).success ? durationMs(text) : 0;
  if (ms > 0) return ms;
  throw new AppError("usage", `${text} is not a duration`, { fix: "use a duration such as 90s, 15m, 2h or 1d12h" });
}
