import * as z from "zod/mini";
import { count, dnsLabel, shortDigest } from "../documents/schema-types.ts";

/**
 * How often the containers of a bundle crash at a site. All numbers are totals, so a lost or
 * repeated report changes nothing. All times are durations in seconds at the moment of the report,
 * because the clock of a site may be wrong.
 */

/**
 * `OOMKilled` means that the container was killed for its memory, and `ProbeFailed` that the
 * kubelet stopped it because its liveness probe or its startup probe failed. `Error` is every other
 * crash.
 */
export const CRASH_REASONS = ["Error", "OOMKilled", "ProbeFailed"] as const;
export type CrashReason = (typeof CRASH_REASONS)[number];

const crashPeriod = z.strictObject({
  crashes: count,
  /** The number of hours of the period in which there was a crash. */
  hours: count,
  /** For how many seconds of the period the agent has counted. */
  watched: count,
});

const lastCrash = z.strictObject({
  /** A name such as `apps/v1 Deployment shop/till`. */
  workload: z.string().check(z.maxLength(400)),
  container: dnsLabel,
  reason: z.enum(CRASH_REASONS),
  exitCode: z.int(),
  /** The seconds since the crash. */
  ago: count,
  /** The version that crashed. It is absent if that is the running version with its values. */
  digest: z.optional(shortDigest),
});

/** The counts are those of the version and the values that the report names for the bundle. */
export const reportedCrashes = z.strictObject({
  /** The seconds since the site started the version, or since the agent began to count. */
  age: count,
  /** The version already ran when the agent began to count, so its start is unknown. */
  ranBefore: z.optional(z.literal(true)),
  /** All crashes of the version, and for how many seconds the agent has counted them. */
  total: count,
  watched: count,
  /** The last 24 hours, or the time since the update if that is shorter. */
  day: crashPeriod,
  /** Up to seven days before the update, without versions that were rolled back or reverted. */
  before: crashPeriod,
  /** The last crash of the bundle. That of another version is reported for seven days. */
  last: z.optional(lastCrash),
});

export type CrashPeriod = z.infer<typeof crashPeriod>;
export type LastCrash = z.infer<typeof lastCrash>;
export type ReportedCrashes = z.infer<typeof reportedCrashes>;

const REASON_TEXT: Readonly<Record<CrashReason, string>> = {
  Error: "ended with an error",
  OOMKilled: "was killed for its memory",
  ProbeFailed: "was killed by its liveness or startup probe",
};

/** Returns a text such as `container till was killed for its memory (OOMKilled, exit code 137)`. */
export function describeCrash({ container, reason, exitCode }: Omit<LastCrash, "workload" | "ago">): string {
  return `container ${container} ${REASON_TEXT[reason]} (${reason}, exit code ${exitCode})`;
}
