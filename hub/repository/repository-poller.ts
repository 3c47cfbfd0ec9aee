import { formatError } from "../../shared/errors.ts";
import { requestedWaitMs } from "../../shared/http/retry-after.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { RepositoryState } from "./repository-state.ts";

export interface PolledRepository {
  /**
   * Returns null if nothing changed. `onRead` may get the new state before sites can download its
   * content.
   */
  poll(onRead: (state: RepositoryState) => Promise<void>): Promise<RepositoryState | null>;
}

export interface PollerOptions {
  repository: PolledRepository;
  /** The time from the end of one poll to the start of the next. */
  everyMs: number;
  clock: Clock;
  log: Log;
  /** The versions of `state` may not be in the mirror yet. */
  onRead(state: RepositoryState): Promise<void>;
  /**
   * `state` is null if nothing changed. `message` says that the repository has become unreachable
   * or reachable again, and is otherwise null.
   */
  onPoll(state: RepositoryState | null, message: string | null): Promise<void>;
}

/** A push may change several branches, each with its own webhook. */
const DEBOUNCE_MS = 1_000;

/** Polls the fleet repository at intervals, and soon after a webhook. */
export class RepositoryPoller {
  private readonly options: PollerOptions;
  private hasFailed = false;
  /** The server has asked the hub to wait until this monotonic time. */
  private notBefore = 0;
  private isPollDue = false;
  private isPolling = false;
  private stopped = false;
  private cancel = (): void => {};

  constructor(options: PollerOptions) {
    this.options = options;
  }

  start(): void {
    this.isPolling = true;
    this.isPollDue = false;
    void this.poll().then(() => {
      this.isPolling = false;
      // The poll may have missed a push that came while it was running.
      if (!this.stopped) this.schedule(this.isPollDue ? DEBOUNCE_MS : this.options.everyMs);
    });
  }

  pollSoon(): void {
    if (this.isPollDue || this.stopped) return;
    this.isPollDue = true;
    if (!this.isPolling) this.schedule(DEBOUNCE_MS);
  }

  /** The result of a poll that is still running is dropped. */
  stop(): void {
    this.stopped = true;
    this.cancel();
  }

  private schedule(ms: number): void {
    this.cancel();
    const { clock, everyMs } = this.options;
    this.cancel = clock.after(Math.max(Math.min(ms, everyMs), this.notBefore - clock.monotonic()), () => this.start());
  }

  private async poll(): Promise<void> {
    const { repository, log, onRead, onPoll } = this.options;
    let state: RepositoryState | null = null;
    let failure: string | null = null;
    try {
      state = await repository.poll(async (read) => (this.stopped ? undefined : onRead(read)));
    } catch (error) {
      failure = formatError(error);
      this.notBefore = this.options.clock.monotonic() + requestedWaitMs(error);
    }
    if (this.stopped) return;
    const hasChanged = (failure !== null) !== this.hasFailed;
    this.hasFailed = failure !== null;
    const message =
      failure === null ? "the fleet repository is reachable again" : `reading the fleet repository failed: ${failure}`;
    if (hasChanged) log[this.hasFailed ? "warn" : "info"]({}, message);
    await onPoll(state, hasChanged ? message : null);
  }
}
