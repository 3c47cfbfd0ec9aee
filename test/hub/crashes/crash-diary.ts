import type { CrashPeriod, ReportedCrashes } from "../../../shared/contract/messages/crashes.ts";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export const OOM = {
  workload: "apps/v1 Deployment shop/till",
  container: "till",
  reason: "OOMKilled",
  exitCode: 137,
} as const;

interface Stay {
  version: string;
  from: number;
  until: number;
}

/**
 * Knows when each version ran at a site and when it crashed, and derives the counts of a report
 * from that. Times are in ms.
 */
export class CrashDiary {
  /** Is true if the first version already ran when the agent began to count. */
  ranBefore = false;
  readonly #times: number[] = [];
  #stays: Stay[] = [];

  /** The times must be added in their order. */
  crash(at: number): void {
    this.#times.push(at);
  }

  /** A site that goes back to a version forgets the versions after it. */
  run(version: string, at: number): void {
    const last = this.#stays.at(-1);
    if (last?.version === version) return;
    if (last !== undefined) last.until = at;
    const earlier = this.#stays.findLastIndex((stay) => stay.version === version);
    if (earlier !== -1) this.#stays = this.#stays.slice(0, earlier + 1);
    this.#stays.push({ version, from: at, until: Number.POSITIVE_INFINITY });
  }

  counts(now: number): ReportedCrashes {
    const own = this.#stays.filter(({ version }) => version === this.#stays.at(-1)?.version);
    const start = own[0]?.from ?? now;
    const whole = this.#period(own, start, now);
    const last = this.#times.findLast((at) => at <= now);
    return {
      age: seconds(now - start),
      ...(this.ranBefore && own[0] === this.#stays[0] && { ranBefore: true }),
      total: whole.crashes,
      watched: whole.watched,
      day: this.#period(own, now - DAY_MS, now),
      before: this.#period(
        this.#stays.filter((stay) => !own.includes(stay)),
        start - 7 * DAY_MS,
        start,
      ),
      ...(last !== undefined && { last: { ...OOM, ago: seconds(now - last) } }),
    };
  }

  #period(stays: readonly Stay[], from: number, until: number): CrashPeriod {
    const parts = stays.map((stay) => [Math.max(from, stay.from), Math.min(until, stay.until)] as const);
    const times = this.#times.filter((at) => parts.some(([begin, end]) => at > begin && at <= end));
    return {
      crashes: times.length,
      hours: new Set(times.map((at) => Math.floor(at / HOUR_MS))).size,
      watched: parts.reduce((sum, [begin, end]) => sum + seconds(Math.max(0, end - begin)), 0),
    };
  }
}

function seconds(ms: number): number {
  return Math.floor(ms / 1000);
}
