import { AppError } from "../../shared/errors.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Fleet } from "../fleet/site.ts";
import { MIN_WITNESSES, SAME_WITHIN_MS, WRONG_BY_MS, type WrongClock, wrongClockOf } from "../fleet/wrong-clock.ts";

/** Without a sign of trouble, the clocks of all sites are compared only this often. */
const COMPARE_EVERY_MS = 10_000;

/**
 * Compares the hub's clock with those of the sites. Each site's time is carried forward with the
 * monotonic clock, so a jump of the hub's clock is noticed before it can open a window, and not
 * only with the next reports. Nothing is stored, because a hub that starts has a new clock.
 */
export class ClockWatch {
  private readonly clock: Clock;
  /** A clock's zero is the time that it showed when the hub's monotonic clock was at 0. */
  private readonly zeros = new Map<string, number>();
  private suspicion: (Omit<WrongClock, "aheadMs"> & { zero: number }) | null = null;
  private overruledMs: number | null = null;
  private compared: { at: number; ownZero: number } | null = null;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Call this when a message with the site's own time has just arrived. */
  noteTime(id: string, siteTime: number): void {
    this.zeros.set(id, siteTime - this.clock.monotonic());
    if (this.suspicion !== null || Math.abs(this.clock.now() - siteTime) > WRONG_BY_MS) this.compared = null;
  }

  /** Returns null if the hub trusts its clock, or if a person has overruled the suspicion. */
  wrongClock(members: Fleet): WrongClock | null {
    const at = this.clock.monotonic();
    const ownZero = this.clock.now() - at;
    const { compared } = this;
    if (compared === null || at - compared.at >= COMPARE_EVERY_MS || Math.abs(ownZero - compared.ownZero) > 1_000) {
      this.compared = { at, ownZero };
      this.compare(members, ownZero);
    }
    if (this.suspicion === null) return null;
    const { zero, ...counts } = this.suspicion;
    const aheadMs = ownZero - zero;
    const isOverruled = this.overruledMs !== null && Math.abs(aheadMs - this.overruledMs) <= SAME_WITHIN_MS;
    return isOverruled || Math.abs(aheadMs) <= WRONG_BY_MS ? null : { aheadMs, ...counts };
  }

  /**
   * Accepts the present difference, and no other one. Returns a function that takes this back.
   * Throws `usage` if the hub does not suspect its clock.
   */
  overrule(members: Fleet): () => void {
    const wrong = this.wrongClock(members);
    if (wrong === null) throw new AppError("usage", "the hub does not suspect its clock");
    const before = this.overruledMs;
    this.overruledMs = wrong.aheadMs;
    return () => void (this.overruledMs = before);
  }

  private compare(members: Fleet, ownZero: number): void {
    const aheadMs: number[] = [];
    for (const [id, zero] of this.zeros) {
      const member = members.get(id);
      if (member?.site.presence === "online" && member.retired !== true) aheadMs.push(ownZero - zero);
    }
    // The clock does not become right because its witnesses have gone offline.
    if (aheadMs.length < MIN_WITNESSES) return;
    const wrong = wrongClockOf(aheadMs);
    this.suspicion = wrong && { sites: wrong.sites, of: wrong.of, zero: ownZero - wrong.aheadMs };
    if (wrong === null) this.overruledMs = null;
  }
}
