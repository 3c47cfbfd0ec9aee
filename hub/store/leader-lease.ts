import { AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { Bus } from "../broker/bus.ts";
import { isAway } from "./retry-while-away.ts";
import type { Batch, Store, Writer } from "./store.ts";

export interface LeaseOptions {
  store: Store;
  /** Identifies this process. */
  holder: string;
  /** How long the lease is valid without a renewal. */
  ms: number;
  clock: Clock;
  log: Log;
  /** This is called after each attempt that finds the store in use by another hub. */
  onStandby?(): void;
}

export interface LeaseEvents {
  onRenewalFailed(): void;
  /** Another hub may be the leader now. If none is, a later renewal makes the lease valid again. */
  onExpired(): void;
}

const RETRY_MS = 1_000;
/**
 * A failed commit is reported for at least this long, unless another commit succeeds. On a full
 * disk, the small write of a renewal may still work while every commit fails.
 */
const COMMIT_FAILURE_MS = 60_000;

/**
 * Opens the store. Waits while the store's server is unreachable, and while older hubs use a
 * database that has to be upgraded. Returns null if `signal` aborted the wait.
 */
export async function openStore(
  open: () => Store | Promise<Store>,
  { clock, log, onStandby }: Pick<LeaseOptions, "clock" | "log" | "onStandby">,
  signal: AbortSignal,
): Promise<Store | null> {
  let lastReason = "";
  while (!signal.aborted) {
    try {
      return await open();
    } catch (error) {
      if (!(error instanceof AppError) || !["busy", "unreachable"].includes(error.code)) throw error;
      const reason = formatError(error);
      if (reason !== lastReason && error.code === "busy")
        log.info({}, "an older hub uses this database: standing by until it has stopped");
      else if (reason !== lastReason) log.warn({}, `waiting for the database: ${reason}`);
      lastReason = reason;
      if (error.code === "busy") onStandby?.();
    }
    await sleep(clock, signal);
  }
  return null;
}

/**
 * Waits until the store's lease is free, and takes it. Returns null if `signal` aborted the wait.
 */
export async function acquireLease(options: LeaseOptions, signal: AbortSignal): Promise<LeaderLease | null> {
  const { store, holder, ms, clock, log } = options;
  for (let isStandingBy = false; !signal.aborted; isStandingBy = true) {
    const requestedAt = clock.monotonic();
    const writer = await store.acquireLease(holder, ms).catch((error: unknown) => {
      // The other hub may hold a lock on the file, if it was suspended during a write.
      const isRepeated = error instanceof AppError && error.code === "storage" && isStandingBy;
      if (!isRepeated && !isAway(error)) throw error;
      log.warn({}, `requesting the lease failed: ${formatError(error)}`);
      return null;
    });
    if (writer !== null) return new LeaderLease(options, writer, requestedAt + ms);
    if (!isStandingBy) log.info({}, "another hub has the lease of this store: standing by");
    options.onStandby?.();
    await sleep(clock, signal);
  }
  return null;
}

function sleep(clock: Clock, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const cancel = clock.after(RETRY_MS, end);
    signal.addEventListener("abort", end);
  });
}

/**
 * The leader's lease, which is renewed after each third of its duration. If a renewal is late,
 * nothing is published until it succeeds. The lease is lost only when another hub has taken it.
 */
export class LeaderLease {
  /**
   * Resolves when another hub has taken the lease, or when the store's state differs from the
   * hub's.
   */
  readonly lost: Promise<void>;
  readonly #options: LeaseOptions;
  readonly #writer: Writer;
  #resolveLost: () => void = () => {};
  #isLost = false;
  /** A monotonic time that is never later than the lease's end in the store. */
  #validUntil: number;
  #cancel = (): void => {};
  #events: LeaseEvents | null = null;
  #cancelExpiry = (): void => {};
  /**
   * The last failed write. A successful renewal clears it only after the monotonic time `until`.
   */
  #failure: { message: string; until: number } | null = null;

  constructor(options: LeaseOptions, writer: Writer, until: number) {
    this.#options = options;
    this.#writer = writer;
    this.#validUntil = until;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.lost = promise;
    this.#resolveLost = resolve;
    this.#renewAfter(until - options.ms);
  }

  get epoch(): number {
    return this.#writer.epoch;
  }

  isValid(): boolean {
    return !this.#isLost && this.#options.clock.monotonic() < this.#validUntil;
  }

  /** Returns the reason why the last write failed, or null if writes work. */
  writeFailure(): string | null {
    return this.#failure?.message ?? null;
  }

  watch(events: LeaseEvents): void {
    this.#events = events;
  }

  async commit(effect: string, batch: Batch): Promise<void> {
    try {
      await this.#detectLoss(this.#writer.commit(effect, batch));
      this.#failure = null;
    } catch (error) {
      this.#failure = { message: formatError(error), until: this.#options.clock.monotonic() + COMMIT_FAILURE_MS };
      throw error;
    }
  }

  /** Wraps a bus so that it refuses to publish while the lease is not valid. */
  fence(bus: Bus): Bus {
    return {
      ...bus,
      publish: async (...message) => {
        if (!this.isValid()) throw new AppError("fenced", "the lease has expired: nothing is published without it");
        await bus.publish(...message);
      },
    };
  }

  async release(): Promise<void> {
    this.#cancelExpiry();
    this.#cancel();
    if (!this.#isLost)
      await this.#writer.release().catch((error: unknown) => {
        // If the store is unreachable, the lease simply expires.
        if (!isAway(error)) throw error;
      });
    this.#isLost = true;
  }

  /** The wait counts from the last request, because a busy hub may need seconds for a renewal. */
  #renewAfter(lastRequestedAt: number): void {
    const { clock, log, ms } = this.#options;
    this.#cancel = clock.after(Math.max(lastRequestedAt + ms / 3 - clock.monotonic(), 0), () => {
      const requestedAt = clock.monotonic();
      this.#watchExpiry();
      this.#detectLoss(this.#writer.renew(ms))
        .then(
          () => {
            this.#validUntil = requestedAt + ms;
            if (this.#failure !== null && this.#failure.until <= requestedAt) this.#failure = null;
          },
          (error: unknown) => {
            this.#failure = { message: formatError(error), until: this.#failure?.until ?? requestedAt };
            log.warn({}, `renewing the lease failed: ${formatError(error)}`);
            this.#events?.onRenewalFailed();
          },
        )
        .finally(() => {
          if (!this.#isLost) this.#renewAfter(requestedAt);
        });
    });
  }

  /**
   * A timer detects the expiry, because a renewal may never return. After a suspend, the renewal
   * gets a short grace period, because it usually succeeds.
   */
  #watchExpiry(): void {
    const events = this.#events;
    if (events === null) return;
    const { clock, ms } = this.#options;
    this.#cancelExpiry();
    this.#cancelExpiry = clock.after(Math.max(this.#validUntil - clock.monotonic(), 0) + ms / 10, () => {
      if (!this.isValid()) events.onExpired();
    });
  }

  async #detectLoss(write: Promise<void>): Promise<void> {
    try {
      await write;
    } catch (error) {
      if (error instanceof AppError && error.code === "fenced" && !this.#isLost) {
        this.#options.log.warn({}, `the lease is lost: ${error.message}`);
        this.#isLost = true;
        this.#cancel();
        this.#resolveLost();
      }
      throw error;
    }
  }
}
