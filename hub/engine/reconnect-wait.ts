import type { ReconnectStatus } from "../fleet/reconnects.ts";
import type { FleetMember } from "../fleet/site.ts";

const FIRST_WAIT_MS = 60_000;
/**
 * Each returning site extends the wait by this time, up to `MAX_AHEAD_MS` from now. So the wait
 * lasts while a large fleet is coming back, and a few late sites cannot prolong it.
 */
const MS_PER_SITE = 50;
const MAX_AHEAD_MS = 30_000;

/**
 * After a start, nothing new begins until the previously connected sites have reported, or hardly
 * any more of them arrive. These sites know what the hub has told them, so they can prove that its
 * store is an older copy.
 */
export class ReconnectWait {
  private until: number;
  private readonly total: number;
  private readonly missing: Set<string>;

  /** `now` comes from the monotonic clock. */
  constructor(members: Iterable<FleetMember>, now: number) {
    const connected = [...members].filter((member) => member.site.presence === "online" && member.retired !== true);
    this.missing = new Set(connected.map(({ id }) => id));
    this.total = this.missing.size;
    this.until = now + FIRST_WAIT_MS;
  }

  siteReturned(site: string, now: number): void {
    if (!this.missing.delete(site) || now >= this.until) return;
    this.until = Math.max(this.until, Math.min(this.until + MS_PER_SITE, now + MAX_AHEAD_MS));
  }

  /** Returns null once the wait is over. */
  status(now: number): ReconnectStatus | null {
    if (this.missing.size === 0 || now >= this.until) return null;
    const [first, second, third] = this.missing;
    const missing = [first, second, third].filter((site) => site !== undefined);
    return { reconnected: this.total - this.missing.size, of: this.total, missing };
  }

  /** Returns the time until the wait ends, or 0 if it is already over. */
  remainingMs(now: number): number {
    return this.status(now) === null ? 0 : this.until - now;
  }
}
