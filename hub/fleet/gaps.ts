/** A gap is a time in which the hub could not hear its sites, because it or its broker was down. */
import type { Site, Span } from "./site.ts";
import { RECORD_MS } from "./trouble-record.ts";

const MAX_GAPS = 50;
/** After a long outage of the hub, a site may wait this long before it tries to connect again. */
const RECONNECT_MS = 300_000;

/** Adds the time from `since` until `now`. The gaps stay in order, and do not overlap. */
export function withGap(gaps: readonly Span[] = [], since: number, now: number): readonly Span[] {
  const recent = gaps.filter(([start, ms]) => start <= now && start + ms > now - RECORD_MS);
  const start = Math.min(since, recent.find(([other, ms]) => other + ms >= since)?.[0] ?? since);
  return [...recent.filter(([other]) => other < start), [start, now - start] as const].slice(-MAX_GAPS);
}

/**
 * Returns a site as a hub knows it at its start. A change of presence is not stored with the site,
 * so each site is missing until it is heard. `disconnectedAt` is from the log of its connections.
 */
export function missingAtStart(site: Site, disconnectedAt: number | undefined, now: number): Site {
  if (site.presence !== "online" || site.missingSince !== undefined) return site;
  const hasLeft = disconnectedAt !== undefined && disconnectedAt >= site.heardAt;
  return { ...site, missingSince: hasLeft ? Math.min(now, disconnectedAt) : now + RECONNECT_MS };
}
