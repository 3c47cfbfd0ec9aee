import * as z from "zod/mini";
import { AGENT_NAMESPACE } from "./root.ts";
import { dnsLabel, duration, durationMs, positiveInteger, textPattern } from "./schema-types.ts";
import { uniqueBy } from "./unique.ts";

const MAX_CHECKS = 16;
/** By default, Prometheus scrapes its targets once a minute. */
const SCRAPE_MS = 60_000;
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5, y: 31536e6 };

const query = z
  .strictObject({
    query: z.string().check(z.minLength(1), z.maxLength(2000)),
    min: z.optional(z.number()),
    max: z.optional(z.number()),
    allowNoData: z.optional(z.boolean()),
  })
  .check(
    z.refine(({ min, max }) => (min ?? max) !== undefined, "must have min, max, or both"),
    z.refine(({ min = -Infinity, max = Infinity }) => min <= max, { message: "must not be above max", path: ["min"] }),
  );

const healthCheck = z
  .strictObject({
    name: dnsLabel,
    service: z.optional(
      textPattern(
        "must be the namespace and name of a Service, such as shop/till",
        /^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}$/,
      ).check(z.refine((text) => !text.startsWith(`${AGENT_NAMESPACE}/`), "must not be in the agent's namespace")),
    ),
    port: z.optional(z.union([positiveInteger, dnsLabel], "must be the number or name of a port of the Service")),
    http: z.optional(
      z.strictObject({
        path: textPattern("must be a path such as /healthz, in ASCII and without spaces", /^\/[!-~]{0,999}$/),
      }),
    ),
    prometheus: z.optional(query),
    hub: z.optional(z.strictObject({})),
    initialDelay: z.optional(duration),
    interval: z.optional(
      duration.check(z.refine((text) => durationMs(text) >= 1e3 && durationMs(text) <= 36e5, "must be from 1s to 1h")),
    ),
    failureThreshold: z.optional(positiveInteger),
  })
  .check(
    z.refine(
      ({ http, prometheus, hub }) => [http, prometheus, hub].filter(Boolean).length === 1,
      "must have exactly one of http, prometheus and hub",
    ),
    z.refine(({ hub, service, port }) => Boolean(hub ?? (service && port)), "must have a service and a port"),
    z.refine((check) => !check.hub || Object.keys(check).length === 2, "must have only a name next to hub"),
  );

/** The requests that a site sends to find out whether a version works. */
export const healthChecks = z.array(healthCheck).check(
  z.maxLength(MAX_CHECKS),
  uniqueBy<{ name: string }>("check", ({ name }) => name),
);

export type Check = z.infer<typeof healthCheck>;
/** A check of the application, which asks a Service. */
export type HealthCheck = Check & { service: string; port: number | string };
export type PrometheusQuery = z.infer<typeof query>;

export function asksService(check: Check): check is HealthCheck {
  return check.hub === undefined;
}

/** Returns the check that the site still reaches its hub after an update. */
export function hubCheckOf(checks: readonly Check[] = []): Check | undefined {
  return checks.find(({ hub }) => hub !== undefined);
}

/** By default, a query is delayed until its range contains no samples from the previous version. */
export function initialDelayMs({ initialDelay, prometheus }: HealthCheck): number {
  if (initialDelay !== undefined) return durationMs(initialDelay);
  return prometheus === undefined ? 0 : Math.max(SCRAPE_MS, lookBackMs(prometheus.query));
}

/**
 * Returns how far a query looks back: its longest range, such as `[5m]`, plus the range of its
 * longest subquery.
 */
export function lookBackMs(promql: string): number {
  const code = promql.replaceAll(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#.*/g, "");
  const longest = (ranges: RegExp): number =>
    Math.max(0, ...[...code.matchAll(ranges)].map(([range]) => rangeMs(range)));
  return longest(/\[[\w\s]+\]/g) + longest(/\[[\w\s]+:/g);
}

function rangeMs(range: string): number {
  const parts = [...range.matchAll(/(\d+)(ms|[smhdwy])?/g)];
  return parts.reduce((sum, [, count, unit = "s"]) => sum + Number(count) * (UNIT_MS[unit] ?? 0), 0);
}
