/** Senders choose the names under which they are counted, so the number of names needs a limit. */
const MAX_KINDS = 10_000;

/** Allows `max` events of each kind per period. A period begins with its first event. */
export class RateLimit {
  private readonly max: number;
  private readonly periodMs: number;
  private readonly periods = new Map<string, { start: number; count: number }>();

  constructor(max: number, periodMs: number) {
    this.max = max;
    this.periodMs = periodMs;
  }

  /** Counts an event, and returns whether it is within the limit. `now` is monotonic time. */
  allows(now: number, kind = ""): boolean {
    return this.count(now, kind) <= this.max;
  }

  /** Counts an event, and returns how many events of its kind the current period has had. */
  count(now: number, kind: string): number {
    const period = this.periods.get(kind);
    if (period !== undefined && now - period.start < this.periodMs) return ++period.count;
    // Deleting before inserting keeps the map sorted by start, so the first entry is the oldest.
    this.periods.delete(kind);
    const [oldest = ""] = this.periods.keys();
    if (this.periods.size >= MAX_KINDS) this.periods.delete(oldest);
    this.periods.set(kind, { start: now, count: 1 });
    return 1;
  }
}
