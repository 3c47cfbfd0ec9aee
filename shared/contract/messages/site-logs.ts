import * as z from "zod/mini";
import { count, dnsLabel, positiveInteger, textPattern, timestamp, version } from "../documents/schema-types.ts";

/**
 * The size limit for all logs in one answer. JSON escapes can triple their length, and the answer
 * must still fit into a packet.
 */
export const LOGS_MAX_BYTES = 64 * 1024;
export const MAX_LOGS = 6;
export const MAX_LOG_LINES = 1000;
export const DEFAULT_LOG_LINES = 100;

/** Selects the logs that a person wants. A field that is left out matches everything. */
export const logQuery = z.strictObject({
  workload: z.optional(
    textPattern("must be a workload such as till or deployment/till", /^(?:[A-Za-z]{1,63}\/)?[a-z0-9.-]{1,253}$/),
  ),
  namespace: z.optional(dnsLabel),
  bundles: z.optional(z.array(dnsLabel)),
  pod: z.optional(textPattern("must be the name of a Pod", /^[a-z0-9.-]{1,253}$/)),
  container: z.optional(dnsLabel),
  /**
   * `previous` selects each container's run before its last restart. `failed` selects the lines
   * that the site kept when it gave up on a version, and `crashed` those of the last container that
   * crashed.
   */
  of: z._default(z.enum(["current", "previous", "failed", "crashed"]), "current"),
  lines: z._default(positiveInteger.check(z.lte(MAX_LOG_LINES)), DEFAULT_LOG_LINES),
});
export type LogQuery = z.infer<typeof logQuery>;

export const containerLog = z.object({
  bundle: dnsLabel,
  /** The workload's name, such as `apps/v1 Deployment shop/till`. */
  workload: z.string(),
  /** This is null if a failed workload had no Pod. */
  pod: z.nullable(z.string()),
  container: z.nullable(z.string()),
  /** Present only for lines that the site kept when a version failed. */
  failed: z.optional(z.object({ version, at: timestamp })),
  /** Present only for lines that the site kept when the container crashed. */
  crashed: z.optional(z.object({ version, at: timestamp })),
  /** Warnings from Kubernetes, and the reasons why lines are missing. */
  notes: z.array(z.string()),
  lines: z.array(z.string()).check(z.maxLength(MAX_LOG_LINES)),
});
export type ContainerLog = z.infer<typeof containerLog>;

/**
 * `more` counts the containers that were left out. `missing` says why there are no logs, and what
 * to do.
 */
export const siteLogs = z.union([
  z.object({ logs: z.array(containerLog).check(z.maxLength(MAX_LOGS)), more: count }),
  z.object({ missing: z.string() }),
]);
export type SiteLogs = z.infer<typeof siteLogs>;

/** Returns a text such as `Deployment shop/till, Pod till-x2v7k, container web`. */
export function describeLog({ bundle, workload, pod, container, failed, crashed }: ContainerLog): string {
  const parts = [
    workload.replace(/^\S+ /, ""),
    pod && `Pod ${pod}`,
    container && `container ${container}`,
    failed && `kept when ${bundle} ${failed.version} failed at ${failed.at}`,
    crashed && `kept when ${bundle} ${crashed.version} crashed at ${crashed.at}`,
  ];
  return parts.filter(Boolean).join(", ");
}
