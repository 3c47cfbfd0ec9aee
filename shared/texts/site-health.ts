import type { BundleState, BundleView, HealthCounts } from "../contract/api/fleet.ts";
import { isHealthy } from "../contract/messages/report.ts";

/**
 * Health answers the first question in an incident: do the site's applications work right now? A
 * site that has rolled back is therefore healthy.
 */
export type Health = "healthy" | "updating" | "unhealthy" | "offline" | "unknown";

interface RunningBundle extends Partial<Pick<BundleView, "healthyFor">> {
  state: BundleState;
  objects?: BundleView["objects"] | undefined;
}

function isUpdating({ state }: RunningBundle): boolean {
  return state === "applying" || state === "verifying";
}

/** During an update or a rollback, a site refuses restarts, suspensions and actions. */
export function isMoving(bundle: RunningBundle): boolean {
  return isUpdating(bundle) || bundle.state === "reverting";
}

export function isBroken({ state, objects = null, healthyFor = 0 }: RunningBundle): boolean {
  if (state === "committed" || state === "reverted") return !isHealthy({ objects, healthyFor });
  return state === "reverting" || state === "failed" || state === "stuck";
}

export function countHealth(all: Iterable<Health | null>): HealthCounts {
  const counts = { sites: 0, unhealthy: 0, offline: 0, unknown: 0, updating: 0 };
  for (const health of all) {
    if (health === null) continue;
    counts.sites += 1;
    if (health !== "healthy") counts[health] += 1;
  }
  const { sites, unhealthy, offline, unknown, updating } = counts;
  return { sites, unhealthy, silent: offline + unknown, updating, ...(unknown > 0 && { unknown }) };
}

export const NONE_UNHEALTHY = "No site is unhealthy";

/**
 * For example: `2 of 40 sites are unhealthy, and 1 is offline.` If sites have failed, the sentence
 * does not say that none is unhealthy, because people would take that to mean that all is well.
 */
export function describeHealth({ sites, unhealthy, silent, updating, unknown = 0, failed = 0 }: HealthCounts): string {
  const are = (count: number) => (count === 0 ? "none is" : `${count.toLocaleString("en")} ${isOrAre(count)}`);
  const problems = [
    { count: unhealthy, words: `${isOrAre(unhealthy)} unhealthy` },
    { count: failed, words: `${failed === 1 ? "has" : "have"} failed` },
  ]
    .filter(({ count }) => count > 0)
    .map(({ count, words }, index) => `${index === 0 ? sitesOf(count, sites) : count.toLocaleString("en")} ${words}`);
  const isWell = problems.length === 0;
  const offline = silent - unknown;
  const clauses = [
    ...(isWell ? [NONE_UNHEALTHY] : problems),
    `${isWell && offline > 0 ? `${sitesOf(offline, sites)} ${isOrAre(offline)}` : are(offline)} offline`,
    ...(updating === 0 ? [] : [`${are(updating)} updating`]),
    ...(unknown === 0 ? [] : [`the state of ${unknown.toLocaleString("en")} is unknown`]),
  ];
  return `${clauses.slice(0, -1).join(", ")}, and ${clauses.at(-1)}.`;
}

/** For example: `2 of 40 sites`. */
export function sitesOf(count: number, all: number): string {
  return `${count.toLocaleString("en")} of ${all.toLocaleString("en")} sites`;
}

export function isOrAre(count: number): string {
  return count === 1 ? "is" : "are";
}
