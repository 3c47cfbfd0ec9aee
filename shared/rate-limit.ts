/** Senders choose their names, so the memory for them needs a limit. */
const MAX_KINDS = 10_000;

/** Allows `max` events of each kind in a period, which begins with the first of them. */
export class RateLimit {
  private readonly max: number;
  private readonly periodMs: number;
  private readonly periods = new Map<string, { start: number; count: number }>();

  constructor(max: number, periodMs: number) {
    this.max = max;
    this.periodMs = periodMs;
  }

  /** Counts an event. `now` is monotonic. */
  allows(now: number, kind = ""): boolean {
    return this.count(now, kind) <= this.max;
  }

  /** Counts an event, and returns its number in the period. */
  count(now: number, kind: string): number {
    const period = this.periods.get(kind);
    if (period !== undefined && now - period.start < this.periodMs) return ++period.count;
    // So the map stays in the order of the starts, and the first entry is the oldest.
    this.periods.delete(kind);
    const [oldest = ""] = this.periods.keys();
    if (this.periods.size >= MAX_KINDS) this.periods.delete(oldest);
    this.periods.set(kind, { start: now, count: 1 });
    return 1;
  }
}
