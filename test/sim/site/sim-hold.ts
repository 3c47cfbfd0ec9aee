import { HoldTracker } from "../../../agent/features/hold/hold-tracker.ts";
import type { AgentStore, HoldRequest } from "../../../agent/store/store.ts";
import { quiet } from "../../support/quiet-log.ts";
import type { SimContext } from "../sim-context.ts";
import type { Version } from "../versions.ts";

/** The agent may notice the end of a hold this late. */
const LOOK_MS = 10_000;
/** A killed agent may lose this much of the time that it was held. */
const CHARGE_MS = 60_000;
/** After a start the agent may not know the Lease yet. */
const START_MS = 30_000;

/** The limit if nothing runs. */
const AT_MOST_MS = 60_000;

/** The longest hold that the running versions allow, ms. */
export function holdAtMost(cache: AgentStore, versions: ReadonlyMap<string, Version>): number {
  return Math.max(
    AT_MOST_MS,
    ...cache.bundleStates().map(({ running }) => versions.get(running.digest)?.holdAtMostMs ?? 0),
  );
}

/**
 * The hold requests at a site: files on its disk, and a Lease in its cluster. Both survive the
 * agent.
 */
export class SimHold {
  private readonly context: SimContext;
  private requests: (HoldRequest & { since: number })[] = [];
  private requestCount = 0;
  /**
   * Since when the site may have been held without a break, and how often the agent was killed
   * since.
   */
  private sinceFirst = 0;
  private kills = 0;
  /** Since when it has certainly been held, and how long the agent ran before its last start. */
  private since = 0;
  private ranMs = 0;
  private startedAt: number | null = null;
  private leaseSeen = false;
  private look = (): void => {};

  constructor(context: SimContext) {
    this.context = context;
  }

  ask(by: HoldRequest["by"], forMs: number | null): void {
    const { now } = this.context.queue;
    this.takeBack(by);
    // The agent may have seen the end of a request with a time limit, and then starts a new hold.
    if (this.requests.every((ask) => ask.forMs !== null)) this.resetShortest();
    // Only an agent that runs is certain to see the break.
    const { startedAt } = this;
    if (startedAt !== null && this.requests.every((ask) => this.isSurelyOver(ask, startedAt))) this.resetLongest();
    this.requestCount += 1;
    this.requests.push({
      by,
      id: by === "file" ? "file" : String(this.requestCount),
      reason: "busy",
      forMs,
      since: now,
    });
    this.look();
  }

  takeBack(by: HoldRequest["by"] | null): void {
    const before = this.requests.length;
    this.requests = this.requests.filter((ask) => by !== null && ask.by !== by);
    if (this.requests.length === before) return;
    if (this.startedAt !== null && this.requests.length === 0) this.reset();
    // An agent that starts reads its files before it sees a new Lease, so it may see a break.
    const isLeaseUnseen = this.startedAt === null || !this.leaseSeen;
    if (isLeaseUnseen && this.requests.every((ask) => ask.by === "lease")) this.resetShortest();
    this.look();
  }

  /** For one agent process. */
  started(store: AgentStore, options: { maxHoldMs(): number; onChange(): void }): HoldTracker {
    const { context } = this;
    this.startedAt = context.queue.now;
    this.leaseSeen = false;
    const clock = {
      now: () => context.queue.now,
      monotonic: () => context.queue.now,
      after: (ms: number, run: () => void) => {
        let isCancelled = false;
        // Without a hold, the timer would only slow the simulation down.
        if (this.requests.length > 0 || store.maintenanceHold() !== null)
          context.queue.after(ms, () => {
            if (!isCancelled) run();
          });
        return () => {
          isCancelled = true;
        };
      },
    };
    context.queue.after(context.random.delay(1_000), () => {
      if (this.look !== look) return;
      this.leaseSeen = true;
      this.look();
    });
    const requestFromLease = () =>
      this.leaseSeen ? (this.requests.find(({ by }) => by === "lease") ?? null) : ("unseen" as const);
    const holding = new HoldTracker({
      ...options,
      store,
      clock,
      log: quiet,
      requestsFromFiles: () => this.requests.filter(({ by }) => by !== "lease"),
      requestFromLease,
    });
    const look = () => holding.check();
    this.look = look;
    return holding;
  }

  killed(): void {
    this.ranMs = this.requests.length === 0 ? 0 : this.ran();
    this.startedAt = null;
    this.kills += 1;
    this.look = () => {};
  }

  lostDisk(): void {
    this.requests = this.requests.filter(({ by }) => by === "lease");
    this.reset();
  }

  /** The agent knows a request, and the time limit has certainly not passed. */
  certainly(atMostMs: number): boolean {
    const { now } = this.context.queue;
    const lost = this.kills * CHARGE_MS;
    const isIn = ({ by, forMs, since }: HoldRequest & { since: number }) =>
      (by !== "lease" || this.leaseSeen) && (forMs === null || now - since + lost < forMs);
    return this.requests.some(isIn) && now - this.sinceFirst + lost < atMostMs;
  }

  /** The time limit of the request passed while the agent was running. */
  private isSurelyOver({ forMs, since }: HoldRequest & { since: number }, startedAt: number): boolean {
    return forMs !== null && startedAt <= since && this.context.queue.now - since >= forMs + 2 * LOOK_MS;
  }

  /** The site has been held for longer than allowed while the agent was running. */
  isOver(atMostMs: number): boolean {
    const { now } = this.context.queue;
    const isNew = this.startedAt === null || now - this.startedAt < START_MS;
    return !isNew && (this.requests.length === 0 || this.ran() > atMostMs + 2 * LOOK_MS);
  }

  private ran(): number {
    const { startedAt, since } = this;
    const now = this.context.queue.now;
    return this.ranMs + (startedAt === null ? 0 : now - Math.max(startedAt, since));
  }

  private reset(): void {
    this.resetLongest();
    this.resetShortest();
  }

  private resetLongest(): void {
    this.sinceFirst = this.context.queue.now;
    this.kills = 0;
  }

  private resetShortest(): void {
    this.since = this.context.queue.now;
    this.ranMs = 0;
  }
}
