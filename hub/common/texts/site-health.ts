import { isHealthy } from "../../../shared/messages/report.ts";
import type { BundleState, BundleView, HealthCounts, SiteView } from "../contract/fleet.ts";

/**
 * Health answers the first question in an incident: do the site's applications work right now? It
 * differs from the site's condition, which is `failed` even after a successful rollback.
 */
export type Health = "healthy" | "updating" | "unhealthy" | "silent";

type SiteFacts = Pick<SiteView, "condition" | "cause" | "connection" | "stale">;

interface RunningBundle extends Partial<Pick<BundleView, "healthyFor" | "wanted">> {
  state: BundleState;
  objects?: BundleView["objects"] | undefined;
}

/** With these causes, the reports of a site do not prove that anything works there. */
const AGENT_PROBLEMS: ReadonlySet<string | undefined> = new Set(["cloned", "storage", "cycle"]);

/** Returns null for a retired site, which is not counted. A dry run is not an assignment. */
export function healthOf(
  site: SiteFacts,
  bundles: readonly RunningBundle[],
  hasAssignment: boolean = bundles.some(({ wanted }) => wanted != null),
): Health | null {
  const { condition, cause, connection, stale } = site;
  if (condition === "retired") return null;
  if (stale || connection === "offline" || connection === "never" || condition === "unknown") return "silent";
  if (condition === "unhealthy" || AGENT_PROBLEMS.has(cause?.code) || bundles.some(isBroken)) return "unhealthy";
  // The site has refused its first version, so no application runs there.
  if (condition === "failed" && hasAssignment && bundles.every(({ state }) => state === "none")) return "unhealthy";
  return bundles.some(isUpdating) ? "updating" : "healthy";
}

function isUpdating({ state }: RunningBundle): boolean {
  return state === "applying" || state === "verifying";
}

function isBroken({ state, objects = null, healthyFor = 0 }: RunningBundle): boolean {
  if (state === "committed" || state === "reverted") return !isHealthy({ objects, healthyFor });
  return state === "reverting" || state === "failed" || state === "stuck";
}

export function countHealth(all: Iterable<Health | null>): HealthCounts {
  const counts = { sites: 0, unhealthy: 0, silent: 0, updating: 0 };
  for (const health of all) {
    if (health === null) continue;
    counts.sites += 1;
    if (health !== "healthy") counts[health] += 1;
  }
  return counts;
}

export function fleetHealth(sites: readonly SiteView[]): HealthCounts {
  return countHealth(sites.map((site) => healthOf(site, site.bundles)));
}

export const NONE_UNHEALTHY = "No site is unhealthy";

/** For example: `2 of 40 sites are unhealthy, and 1 is silent.` */
export function describeHealth({ sites, unhealthy, silent, updating }: HealthCounts): string {
  const are = (count: number) => (count === 0 ? "none is" : `${count.toLocaleString("en")} ${isOrAre(count)}`);
  const first = unhealthy === 0 ? NONE_UNHEALTHY : `${sitesOf(unhealthy, sites)} ${isOrAre(unhealthy)} unhealthy`;
  const second = `${unhealthy === 0 && silent > 0 ? `${sitesOf(silent, sites)} ${isOrAre(silent)}` : are(silent)} silent`;
  return updating === 0 ? `${first}, and ${second}.` : `${first}, ${second}, and ${are(updating)} updating.`;
}

/** For example: `2 of 40 sites`. */
export function sitesOf(count: number, all: number): string {
  return `${count.toLocaleString("en")} of ${all.toLocaleString("en")} sites`;
}

export function isOrAre(count: number): string {
  return count === 1 ? "is" : "are";
}
