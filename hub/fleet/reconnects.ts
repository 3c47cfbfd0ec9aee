import type { Site } from "./site.ts";
import { rememberRestart } from "./trouble-record.ts";

/** A site reconnects all the time if it has connected this often within `PERIOD_MS`. */
const CONNECTS = 10;
const PERIOD_MS = 3_600_000;
/** The warning ends when the site has made no new connection for this long. */
const CALM_MS = 900_000;
/**
 * Hellos do not count for this long after the hub's start. All sites return then, some need several
 * attempts, and an external broker delivers the hellos that it has kept.
 */
const HUB_START_MS = 300_000;

/** Returns the site's state after a hello, which an agent sends at each connect. */
export function recordConnect(site: Site, now: number, hubUptimeMs: number): Site {
  if (hubUptimeMs < HUB_START_MS) return site;
  const recent = (site.connects ?? []).filter((at) => at <= now && now - at < PERIOD_MS);
  return { ...site, connects: [...recent, now].slice(-CONNECTS) };
}

/** Returns the mean time between the connects of a site that reconnects all the time, or null. */
export function reconnectSeconds({ connects = [] }: Site, now: number): number | null {
  const [first = 0, last = 0] = [connects[0], connects.at(-1)];
  if (connects.length < CONNECTS || Math.abs(now - last) >= CALM_MS) return null;
  return Math.ceil((last - first) / (CONNECTS - 1) / 1000);
}

/** An upgrade of the agent or of its machine takes fewer restarts than this. */
const RESTARTS = 4;

/** `before` is the site before the hello that has led to `site`. */
export function recordRestart(site: Site, before: Site, now: number): Site {
  if (before.boot === null || before.boot === site.boot) return site;
  return rememberRestart({ ...site, restarts: [...(site.restarts ?? []), now].slice(-RESTARTS) }, before, now);
}

/** Returns the mean time between the starts of an agent that keeps restarting, or null. */
export function restartSeconds({ restarts = [], cloned }: Site, now: number): number | null {
  const [first = 0, last = 0] = [restarts[0], restarts.at(-1)];
  const isLoop = restarts.length === RESTARTS && first <= last && last - first < (RESTARTS - 1) * CALM_MS;
  if (!isLoop || cloned !== undefined || Math.abs(now - last) >= CALM_MS) return null;
  return Math.ceil((last - first) / (RESTARTS - 1) / 1000);
}

/**
 * Says how many of the sites that were connected before the hub started are back, and names the
 * first few that are still missing.
 */
export interface ReconnectStatus {
  reconnected: number;
  of: number;
  missing: readonly string[];
}
