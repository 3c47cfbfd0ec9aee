import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { formatError, messageOf } from "../../shared/errors.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import { ServerRefusal } from "./server-refusal.ts";

export interface SenderOptions<T> {
  /** Names what is sent in log messages, such as `the commit status`. */
  what: string;
  /** The name of the effect in the journal. */
  effect: string;
  unsent(): readonly T[];
  send(item: T): Promise<void>;
  /** Records that the item was sent. */
  onSent(item: T): Promise<void>;
  /** Returns the fields that identify the item, also in the log. */
  describe(item: T): object;
  /** The default is 10 minutes. */
  maxBackoffMs?: number | undefined;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
}

/** Says how a sender has fared since it was created. */
export interface Deliveries {
  /** The wall-clock time at which the server last accepted an item. */
  sentAt: number | null;
  /** Says why an item of the last round was not accepted. The address is left out as a secret. */
  failure: string | null;
}

interface Failure {
  message: string;
  retryAfterMs: number;
}

/** Changes within this time are sent together. */
const DEBOUNCE_MS = 1_000;
const MIN_BACKOFF_MS = 5_000;
const MAX_BACKOFF_MS = 600_000;

/**
 * Sends items to a third-party server, and retries failures indefinitely with backoff. An item that
 * was sent but not recorded as sent is sent again. A new item does not wait for the backoff of
 * others, because the server may refuse only those.
 */
export class RetryingSender<T> {
  readonly deliveries: Deliveries = { sentAt: null, failure: null };
  readonly #options: SenderOptions<T>;
  /** These items wait for `#retryAt`. All times are monotonic. */
  readonly #refused = new Set<string>();
  #retryAt = 0;
  /** The server has asked for no requests until then. */
  #quietUntil = 0;
  #failures = 0;
  #running: Promise<void> | null = null;
  #next: { at: number; cancel(): void } | null = null;
  #stopped = false;

  constructor(options: SenderOptions<T>) {
    this.#options = options;
  }

  sendSoon(): void {
    if (this.#running === null) this.#schedule(this.#options.clock.monotonic() + DEBOUNCE_MS);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#next?.cancel();
    await this.#running;
  }

  /** Keeps a round that is planned for an earlier time. */
  #schedule(wanted: number): void {
    const { clock } = this.#options;
    const at = Math.max(wanted, this.#quietUntil);
    if (this.#stopped || (this.#next !== null && this.#next.at <= at)) return;
    this.#next?.cancel();
    const cancel = clock.after(Math.max(0, at - clock.monotonic()), () => {
      this.#next = null;
      this.#running = this.#round(at >= this.#retryAt);
    });
    this.#next = { at, cancel };
  }

  async #round(isComplete: boolean): Promise<void> {
    const { clock, random, maxBackoffMs = MAX_BACKOFF_MS } = this.#options;
    if (isComplete) this.#refused.clear();
    const failure = await this.#sendAll();
    const now = clock.monotonic();
    this.#running = null;
    this.#quietUntil = now + (failure?.retryAfterMs ?? 0);
    if (isComplete) {
      const backoff: Backoff = { firstMs: MIN_BACKOFF_MS, maxMs: maxBackoffMs, jitter: "half" };
      this.deliveries.failure = failure?.message ?? null;
      if (failure !== null) this.#retryAt = now + backoffMs(backoff, this.#failures, random());
      this.#failures = failure === null ? 0 : this.#failures + 1;
    }
    if (this.#refused.size > 0) this.#schedule(this.#retryAt);
    if (this.#due().length > 0) this.sendSoon();
  }

  #due(): T[] {
    return this.#options.unsent().filter((item) => !this.#refused.has(this.#keyOf(item)));
  }

  #keyOf(item: T): string {
    return JSON.stringify(this.#options.describe(item));
  }

  /**
   * Returns null if all items were sent. A server that asks the hub to wait gets nothing more in
   * the meantime.
   */
  async #sendAll(): Promise<Failure | null> {
    const { what, effect, send, onSent, describe, clock, journal, log } = this.#options;
    let failure: Failure | null = null;
    for (const item of this.#due()) {
      if (this.#stopped) break;
      try {
        journal(effect, "before");
        await send(item);
        this.deliveries.sentAt = clock.now();
        journal(effect, "after");
        await onSent(item);
      } catch (error) {
        this.#refused.add(this.#keyOf(item));
        log.warn(describe(item), `sending ${what} failed: ${formatError(error)}`);
        failure = { message: messageOf(error), retryAfterMs: error instanceof ServerRefusal ? error.retryAfterMs : 0 };
        if (failure.retryAfterMs > 0) break;
      }
    }
    return failure;
  }
}
