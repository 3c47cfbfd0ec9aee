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

/** Returns how much of this time the hub could not hear its sites. */
export function timeInGaps(gaps: readonly Span[], from: number, until: number): number {
  return gaps.reduce((sum, [since, ms]) => sum + Math.max(0, Math.min(until, since + ms) - Math.max(from, since)), 0);
}

/** No site can connect during a gap, so a silence counts as if it had begun that much later. */
export function countedFrom(since: number, { gaps = [] }: { gaps?: readonly Span[] }, now: number): number {
  return Math.min(now, since + timeInGaps(gaps, since, now));
}

interface LastSigns {
  /** This is from the log of the site's connections. */
  disconnectedAt?: number | undefined;
  /** The previous hub knew of a connection until this time. */
  connectedUntil?: number | undefined;
}

/**
 * Returns a site as a hub knows it at its start. A change of presence is not stored with the site,
 * so each site is missing until it is heard.
 */
export function missingAtStart(site: Site, { disconnectedAt = -1, connectedUntil = 0 }: LastSigns, now: number): Site {
  if (site.presence !== "online") return site;
  const hasLeft = disconnectedAt >= site.heardAt;
  const offlineAt = Math.min(now, hasLeft ? disconnectedAt : connectedUntil);
  return { ...site, offlineAt, missingSince: site.missingSince ?? (hasLeft ? offlineAt : now + RECONNECT_MS) };
}
