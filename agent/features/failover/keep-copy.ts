import { type Backoff, backoffMs } from "../../../shared/backoff.ts";
import { formatError } from "../../../shared/errors.ts";
import { STATE_SECRET } from "../../../shared/kubernetes/agent-failover.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import type { Kube, WatchEvent } from "../../kube/kube.ts";
import type { ContentCopy } from "./content-copy.ts";
import { contentOf } from "./state-secret.ts";

/**
 * The first retries are quick, because the first pass often comes before the agent's node has its
 * own copy.
 */
const RETRY: Backoff = { firstMs: 250, maxMs: 15_000, jitter: "none" };
/** A watch of a dead API server stays silent, so each watch is short. */
const WATCH_MS = 60_000;
const WATCH_RETRY_MS = 2_000;
const VERIFY_EVERY_MS = 86_400_000;

interface CopyKeeperDeps {
  kube: Pick<Kube, "watch">;
  clock: Clock;
  log: Log;
  copy: Pick<ContentCopy, "sync" | "verify">;
}

/** Keeps the copy on this node in line with the list of content in the state Secret. */
export class CopyKeeper {
  /** This says why the copy is incomplete. It is null if the copy is complete. */
  problem: string | null = "the state of the site is not read yet";
  private readonly deps: CopyKeeperDeps;
  private wanted: readonly string[] | null = null;
  private wakeUp = (): void => {};
  private readonly stopped = new AbortController();

  constructor(deps: CopyKeeperDeps) {
    this.deps = deps;
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    await Promise.all([this.watch(), this.follow()]);
  }

  stop(): void {
    this.stopped.abort();
    this.wakeUp();
  }

  private async watch(): Promise<void> {
    const { kube, clock, log } = this.deps;
    const { apiVersion, kind, namespace, name } = STATE_SECRET;
    const onEvent = (event: WatchEvent): void => {
      if (event.type !== "added" && event.type !== "modified") return;
      const wanted = contentOf(event.object);
      // If the list did not fit into the Secret, the copy keeps the files that it has.
      if (wanted === null || wanted.join() === this.wanted?.join()) return;
      this.wanted = wanted;
      this.wakeUp();
    };
    while (!this.stopped.signal.aborted) {
      const ended = new AbortController();
      const cancel = clock.after(WATCH_MS, () => ended.abort());
      const signal = AbortSignal.any([this.stopped.signal, ended.signal]);
      try {
        await kube.watch({ apiVersion, kind }, { namespace, name, onEvent, signal });
      } catch (error) {
        log.warn({ words: formatError(error) }, `cannot read the Secret ${name}; trying again`);
        await sleep(clock, WATCH_RETRY_MS);
      }
      cancel();
    }
  }

  private async follow(): Promise<void> {
    const { copy, clock, log } = this.deps;
    let verifyAt = clock.monotonic();
    for (let retries = 0; !this.stopped.signal.aborted;) {
      const { wanted } = this;
      if (clock.monotonic() >= verifyAt) {
        await copy.verify();
        verifyAt = clock.monotonic() + VERIFY_EVERY_MS;
      }
      const problem = wanted === null ? this.problem : await copy.sync(wanted).catch(formatError);
      if (problem !== this.problem) log.info({}, problem ?? "the copy is complete");
      this.problem = problem;
      if (this.wanted === wanted) await this.pause(problem === null ? VERIFY_EVERY_MS : backoffMs(RETRY, retries));
      retries = this.wanted === wanted && problem !== null ? retries + 1 : 0;
    }
  }

  private async pause(ms: number): Promise<void> {
    if (this.stopped.signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.deps.clock.after(ms, resolve);
    this.wakeUp = resolve;
    await promise;
    cancel();
  }
}
