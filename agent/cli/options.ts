import { InvalidArgumentError, Option } from "commander";
import { duration, durationMs } from "../../shared/documents/schema-types.ts";

export function configOption(): Option {
  return new Option("--config <file>", "configuration file of the agent (YAML)").makeOptionMandatory();
}

/** Returns the duration in ms. */
export function parseDuration(text: string): number {
  const ms = duration.safeParse(text).success ? durationMs(text) : 0;
  if (ms > 0) return ms;
  throw new InvalidArgumentError("Use a duration such as 90s, 15m, 2h or 1d12h.");
}
