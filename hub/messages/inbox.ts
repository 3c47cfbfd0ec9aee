import type { Clock } from "../../shared/ports.ts";
import type { ReceivedMessage } from "./open-message.ts";

interface Waiting {
  message: ReceivedMessage;
  resolve(): void;
  reject(error: unknown): void;
}

/** A batch is accepted or rejected as a whole. */
export interface MessageBatch {
  messages: readonly ReceivedMessage[];
  accept(): void;
  reject(error: unknown): void;
}

export interface InboxOptions {
  clock: Pick<Clock, "monotonic" | "after">;
  /** Further messages wait for the next batch, so that timers and the API are not starved. */
  maxBatch?: number;
  /** Called when there is a batch to take. */
  onBatch(): void;
}

const MAX_BATCH = 500;
/** With this many messages, a batch is stored without waiting for more. */
const FULL_ENOUGH = 100;
/**
 * A transaction waits for the disk, however little it stores. After each batch, the inbox pauses
 * for this multiple of the time it took, so storing uses at most a tenth of the hub's time.
 */
const REST = 10;
const MAX_REST_MS = 50;

/**
 * Collects messages, so that one transaction stores many of them. After a quiet period, the first
 * message does not have to wait.
 */
export class Inbox {
  private readonly options: InboxOptions;
  private waiting: Waiting[] = [];
  /** Settles when other threads have verified all messages that have arrived so far. */
  private opened: Promise<void> = Promise.resolve();
  private isAnnounced = false;
  private nextAt = Number.NEGATIVE_INFINITY;
  private cancelTimer: (() => void) | null = null;

  constructor(options: InboxOptions) {
    this.options = options;
  }

  private get maxBatch(): number {
    return this.options.maxBatch ?? MAX_BATCH;
  }

  /** The promise settles when the message's batch is accepted or rejected. */
  push(message: ReceivedMessage): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.waiting.push({ message, resolve, reject });
    this.announce();
    return promise;
  }

  /** `opening` must never reject. */
  async pushOpened(opening: Promise<ReceivedMessage>): Promise<void> {
    const opened = this.opened;
    this.opened = opening.then(() => opened);
    return this.push(await opening);
  }

  /**
   * Calls `receive`, which takes one batch, until it has taken all messages that have arrived so
   * far.
   */
  async drain(receive: () => Promise<void>): Promise<void> {
    await this.opened;
    for (let count = this.waiting.length; count > 0; count -= this.maxBatch) await receive();
  }

  take(): MessageBatch {
    const { clock } = this.options;
    const takenAt = clock.monotonic();
    const batch = this.waiting.splice(0, this.maxBatch);
    const end = () => {
      const now = clock.monotonic();
      this.nextAt = now + Math.min(MAX_REST_MS, REST * (now - takenAt));
      this.isAnnounced = false;
      // Timers and requests get to run before the next batch.
      if (this.waiting.length > 0) setImmediate(() => this.announce());
    };
    return {
      messages: batch.map(({ message }) => message),
      accept: () => {
        end();
        for (const { resolve } of batch) resolve();
      },
      reject: (error) => {
        end();
        for (const { reject } of batch) reject(error);
      },
    };
  }

  /** Announces the waiting messages immediately. */
  flush(): void {
    this.nextAt = Number.NEGATIVE_INFINITY;
    this.announce();
  }

  private announce(): void {
    if (this.isAnnounced || this.waiting.length === 0) return;
    const restMs = this.nextAt - this.options.clock.monotonic();
    if (restMs > 0 && this.waiting.length < FULL_ENOUGH) {
      this.cancelTimer ??= this.options.clock.after(restMs, () => {
        this.cancelTimer = null;
        this.announce();
      });
      return;
    }
    this.cancelTimer?.();
    this.cancelTimer = null;
    this.isAnnounced = true;
    this.options.onBatch();
  }
}
