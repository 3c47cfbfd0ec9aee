import type { Clock } from "../ports.ts";

/**
 * The pause after a run is at most this long, because a long run spends most of its time waiting
 * for the cluster.
 */
const MAX_PAUSE_MS = 100;

/**
 * Runs a task on request, one run at a time. Requests during a run cause one more run. Each run is
 * followed by a pause of the same length, so that a stream of changes is handled in few runs, and
 * the rest of the process gets CPU time.
 */
export class SerialRunner {
  private readonly clock: Clock;
  private readonly task: () => Promise<void>;
  private running: Promise<void> | null = null;
  private isRequested = false;
  private isStopped = false;
  /** A monotonic time in ms. */
  private pauseUntil = Number.NEGATIVE_INFINITY;
  private endPause = () => {};
  private cancelTimer = () => {};

  constructor(clock: Clock, task: () => Promise<void>) {
    this.clock = clock;
    this.task = task;
  }

  /** Requests a run. */
  wake(): void {
    if (this.isStopped) return;
    this.isRequested = true;
    // The run is deferred, so that changes from the same network packet are handled in one run.
    this.running ??= Promise.resolve().then(() => this.runRequested());
  }

  /**
   * Requests a run after `ms`. This replaces the previous timer, and the next run cancels the
   * timer.
   */
  wakeIn(ms: number): void {
    if (this.isStopped) return;
    this.cancelTimer();
    this.cancelTimer = this.clock.after(ms, () => this.wake());
  }

  /** Returns true while a run is requested or under way. */
  isBusy(): boolean {
    return this.running !== null;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.cancelTimer();
    this.endPause();
    await this.running;
  }

  private async runRequested(): Promise<void> {
    while (this.isRequested) {
      await this.pause();
      if (this.isStopped) break;
      this.isRequested = false;
      this.cancelTimer();
      const startedAt = this.clock.monotonic();
      await this.task();
      const endedAt = this.clock.monotonic();
      this.pauseUntil = endedAt + Math.min(endedAt - startedAt, MAX_PAUSE_MS);
    }
    // There must be no `await` between the last check of `isRequested` and this line, or a request
    // could be lost.
    this.running = null;
  }

  private async pause(): Promise<void> {
    const wait = this.pauseUntil - this.clock.monotonic();
    if (wait <= 0) return;
    await new Promise<void>((resolve) => {
      const cancel = this.clock.after(wait, resolve);
      this.endPause = () => {
        cancel();
        resolve();
      };
    });
  }
}
