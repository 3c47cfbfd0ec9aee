import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { topicOf } from "../../shared/contract/messages/protocol.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import type { Bus } from "../broker/bus.ts";
import type { SiteAssignment } from "../store/store.ts";

export interface OutboxOptions {
  fleet: string;
  bus: Bus;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
}

/**
 * At most this many sets are published at the same time. A set that still waits in the outbox is
 * replaced when somebody pauses the run, so the site gets only the newer set.
 */
const ON_THE_WAY = 35;
const RETRY: Backoff = { firstMs: 1_000, maxMs: 60_000, jitter: "full" };

/**
 * Publishes the newest stored assignment set of each site. A set that fails is retried forever,
 * with exponential backoff and full jitter. It delays no other set, because other sites may be at a
 * broker that works. After a restart, all sets are published again.
 */
export class Outbox {
  private readonly options: OutboxOptions;
  private readonly waiting = new Map<string, SiteAssignment>();
  /** These sets wait for the next retry. */
  private readonly failed = new Map<string, SiteAssignment>();
  private failures = 0;
  private running: Promise<void> | null = null;
  private released: Promise<void> = Promise.resolve();
  private cancelRetry: (() => void) | null = null;
  private stopped = false;

  constructor(options: OutboxOptions) {
    this.options = options;
  }

  enqueue(sets: Iterable<SiteAssignment>): void {
    for (const set of sets) {
      this.failed.delete(set.site);
      this.waiting.set(set.site, set);
    }
    this.start();
  }

  /** Publishes nothing until the returned function is called. */
  hold(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    const { released } = this;
    this.released = promise.then(() => released);
    return resolve;
  }

  /** Resolves when the sets that are on the way have been published. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.cancelRetry?.();
    await this.running;
  }

  private start(): void {
    if (this.running !== null || this.stopped || this.waiting.size === 0) return;
    this.running = this.publishWaiting().finally(() => {
      this.running = null;
      this.start();
    });
  }

  private async publishWaiting(): Promise<void> {
    // The iterator also yields the sites that are added while it runs.
    const sites = this.waiting.keys();
    const publishNext = async () => {
      for (const site of sites) {
        await this.released;
        const set = this.waiting.get(site);
        if (set === undefined) continue;
        try {
          await this.publish(set);
        } catch (error) {
          if (this.waiting.get(site) === set) this.failed.set(site, set);
          if (this.cancelRetry === null) this.retryLater(error);
        }
        const newer = this.waiting.get(site);
        this.waiting.delete(site);
        // The newer set goes to the end of the map, where the iterator finds it again.
        if (newer !== undefined && newer !== set) this.waiting.set(site, newer);
        if (this.stopped) return;
      }
    };
    await Promise.all(Array.from({ length: ON_THE_WAY }, publishNext));
    if (this.failed.size === 0) this.failures = 0;
  }

  private retryLater(error: unknown): void {
    const { clock, random, log } = this.options;
    const delay = backoffMs(RETRY, this.failures, random());
    this.failures += 1;
    log.warn({ waiting: this.waiting.size }, `cannot publish assignments, retrying: ${formatError(error)}`);
    if (this.stopped) return;
    this.cancelRetry = clock.after(delay, () => {
      this.cancelRetry = null;
      this.enqueue([...this.failed.values()]);
    });
  }

  private async publish({ site, frame }: SiteAssignment): Promise<void> {
    const { bus, fleet, journal } = this.options;
    journal("bus.publish", "before");
    await bus.publish(topicOf(fleet, site, "down/assign"), frame, { retain: true });
    journal("bus.publish", "after");
  }
}
