import type { FleetMember } from "../fleet/site.ts";
import type { ReconnectStatus } from "../rollout/reconnect-status.ts";

const MAX_WAIT_MS = 60_000;
const SITES_NAMED = 3;

/**
 * After a start, nothing new begins until the previously connected sites have reported, or a minute
 * has passed. These sites know what the hub has told them, so they can prove that its store is an
 * older copy.
 */
export class ReconnectWait {
  private readonly until: number;
  private readonly total: number;
  private readonly missing: Set<string>;

  /** `now` comes from the monotonic clock. */
  constructor(members: Iterable<FleetMember>, now: number) {
    const connected = [...members].filter((member) => member.site.presence === "online" && member.retired !== true);
    this.missing = new Set(connected.map(({ id }) => id));
    this.total = this.missing.size;
    this.until = now + MAX_WAIT_MS;
  }

  siteReturned(site: string): void {
    this.missing.delete(site);
  }

  /** Returns null once the wait is over. */
  status(now: number): ReconnectStatus | null {
    if (this.missing.size === 0 || now >= this.until) return null;
    const missing = [...this.missing].slice(0, SITES_NAMED);
    return { reconnected: this.total - this.missing.size, of: this.total, missing };
  }

  /** Returns the time until the wait ends, or infinity if it is already over. */
  remainingMs(now: number): number {
    return this.status(now) === null ? Number.POSITIVE_INFINITY : this.until - now;
  }
}
