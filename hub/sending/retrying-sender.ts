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
  /** Returns the fields that identify the item in the log. */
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
 * was sent but not recorded as sent is sent again.
 */
export class RetryingSender<T> {
  readonly deliveries: Deliveries = { sentAt: null, failure: null };
  readonly #options: SenderOptions<T>;
  #failures = 0;
  #running: Promise<void> | null = null;
  #cancel: (() => void) | null = null;
  #stopped = false;

  constructor(options: SenderOptions<T>) {
    this.#options = options;
  }

  sendSoon(): void {
    if (this.#running === null && this.#cancel === null) this.#schedule(DEBOUNCE_MS);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancel?.();
    await this.#running;
  }

  #schedule(ms: number): void {
    if (this.#stopped) return;
    this.#cancel = this.#options.clock.after(ms, () => {
      this.#cancel = null;
      this.#running = this.#sendAll().then((failure) => {
        this.#running = null;
        this.deliveries.failure = failure?.message ?? null;
        const { random, unsent, maxBackoffMs = MAX_BACKOFF_MS } = this.#options;
        const retries = this.#failures;
        const backoff: Backoff = { firstMs: MIN_BACKOFF_MS, maxMs: maxBackoffMs, jitter: "half" };
        this.#failures = failure === null ? 0 : this.#failures + 1;
        if (failure !== null) this.#schedule(Math.max(failure.retryAfterMs, backoffMs(backoff, retries, random())));
        else if (unsent().length > 0) this.#schedule(DEBOUNCE_MS);
      });
    });
  }

  /**
   * Returns null if all items were sent. A server that asks the hub to wait gets nothing more in
   * the meantime.
   */
  async #sendAll(): Promise<Failure | null> {
    const { what, effect, unsent, send, onSent, describe, clock, journal, log } = this.#options;
    let failure: Failure | null = null;
    for (const item of unsent()) {
      if (this.#stopped) break;
      try {
        journal(effect, "before");
        await send(item);
        this.deliveries.sentAt = clock.now();
        journal(effect, "after");
        await onSent(item);
      } catch (error) {
        log.warn(describe(item), `sending ${what} failed: ${formatError(error)}`);
        failure = { message: messageOf(error), retryAfterMs: error instanceof ServerRefusal ? error.retryAfterMs : 0 };
        if (failure.retryAfterMs > 0) break;
      }
    }
    return failure;
  }
}
