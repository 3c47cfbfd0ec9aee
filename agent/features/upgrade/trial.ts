import { type Backoff, backoffMs } from "../../../shared/backoff.ts";
import { formatError } from "../../../shared/errors.ts";
import type { Clock, Log } from "../../../shared/ports.ts";

/**
 * Returns why the check does not succeed now, or null if it succeeds. It may also throw to fail.
 */
export type TrialCheck = () => Promise<string | null>;

const RETRY: Backoff = { firstMs: 2_000, maxMs: 60_000, jitter: "none" };

interface TrialDeps {
  clock: Clock;
  log: Log;
  /** Tells the acting agent why the trial is not over. */
  say(message: string): Promise<unknown>;
}

/**
 * Runs the trial of a new agent next to the acting agent, and repeats each check until it succeeds.
 * The acting agent decides when the time is up.
 */
export class Trial {
  /** This says what the trial waits for. It is null after the last check has passed. */
  message: string | null = "the trial begins";
  private readonly deps: TrialDeps;
  private isStopped = false;
  private wakeUp = () => {};
  private readonly running: Promise<void>;

  constructor(checks: readonly TrialCheck[], deps: TrialDeps) {
    this.deps = deps;
    this.running = this.run(checks);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.wakeUp();
    await this.running;
  }

  private async run(checks: readonly TrialCheck[]): Promise<void> {
    for (const check of checks) await this.repeat(check);
    if (this.isStopped) return;
    this.message = null;
    this.deps.log.info({}, "trial passed; waiting for the old agent to hand over");
  }

  private async repeat(check: TrialCheck): Promise<void> {
    const { log, say } = this.deps;
    for (let retries = 0; !this.isStopped; retries += 1) {
      const problem = await check().catch(formatError);
      if (problem === null) return;
      this.message = problem;
      log.warn({ words: problem }, "trial not passed yet; trying again");
      await say(problem);
      await this.pause(backoffMs(RETRY, retries));
    }
  }

  private async pause(ms: number): Promise<void> {
    if (this.isStopped) return;
    await new Promise<void>((resolve) => {
      const cancel = this.deps.clock.after(ms, resolve);
      this.wakeUp = () => {
        cancel();
        resolve();
      };
    });
  }
}
