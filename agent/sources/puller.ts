import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { isWriteRefused } from "../../shared/database/sqlite.ts";
import { AppError, type ErrorCode, formatError, subcodeOf } from "../../shared/errors.ts";
import { requestedWaitMs } from "../../shared/http/retry-after.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import type { Source } from "../../shared/source/source.ts";
import type { AgentStore } from "../store/store.ts";
import { acceptRelayedTrust } from "./accept-trust.ts";
import { missingDigests } from "./accept-version.ts";
import { staleSince } from "./freeze-detection.ts";
import { type PullResult, pull } from "./pull.ts";
import { afterFailure, HEALTHY, resetBackoff, type SourceHealth, type SourceStatus } from "./source-health.ts";
import type { SiteIdentity, Trust } from "./trust.ts";

export interface PullerDeps {
  /** The sources are asked in this order. */
  sources: readonly Source[];
  store: AgentStore;
  identity: SiteIdentity;
  clock: Clock;
  random: Random;
  log: Log;
  pollMs: number;
  /** Returns true if the site is connected to a hub that announces new documents and versions. */
  hubTellsNews(): boolean;
  isClockSynced(): boolean;
  trust(): Trust;
  /** Digests that are assigned or running, by bundle. */
  neededDigests(): ReadonlyMap<string, readonly string[]>;
  onTrustChange(trust: Trust): void;
  /** This is also called after a poll that was skipped. */
  onRoundEnd(): void;
}

/** Limits the rounds that a hub can request. */
const ROUND_LIMIT = { rounds: 10, inMs: 5_000 };
/**
 * Anybody with access to the broker can relay documents, so messages that bring nothing new are
 * rate-limited. The last message is processed later.
 */
const RELAY_LIMIT = { useless: 6, inMs: 60_000 };
/** GitLab bans an address that repeats wrong credentials quickly. */
const DENIED_WAIT_MS = 60_000;
/** The hub is not trusted, so its silence replaces polls only for this long. */
const MAX_SILENCE_MS = 6 * 3_600_000;
/**
 * This is the default of `poll`. Polls at a shorter interval are never skipped, because people who
 * set one want each of these polls.
 */
const MIN_SKIPPED_POLL_MS = 5 * 60_000;

/**
 * Polls the sources, one round at a time. A round ends with the first source that has everything
 * that the site needs. Polls are skipped while the hub announces nothing new. After an
 * announcement, the next poll still takes place at its usual time, so that the sites of a fleet do
 * not all download at once.
 */
export class Puller {
  private readonly deps: PullerDeps;
  private readonly sourceHealth = new Map<Source, SourceHealth>();
  /** `at` is the time of the wall clock in ms. */
  private readonly lastAttempts = new Map<Source, { at: number; problem?: string }>();
  private round: Promise<void> | null = null;
  private isRequested = false;
  private isStopped = false;
  private lastSuccessAt: number | null = null;
  /**
   * The monotonic time, in ms, when the last round started. It is null if that round was
   * incomplete, or if something new has been announced since.
   */
  private upToDateAt: number | null = null;
  private lastMissing = "";
  private pendingRelay: TrustMessage | null = null;
  /** The monotonic times, in ms, of the last relayed messages that brought nothing new. */
  private uselessRelaysAt: readonly number[] = [];
  /** The monotonic times, in ms, at which the last rounds started. */
  private roundsStartedAt: readonly number[] = [];
  private cancelPoll = () => {};
  private cancelRelay = () => {};

  constructor(deps: PullerDeps) {
    this.deps = deps;
  }

  /**
   * Starts a round now, or after the current round. Unreachable sources are retried without their
   * backoff.
   */
  pullNow(): void {
    for (const source of this.deps.sources) this.sourceHealth.set(source, resetBackoff(this.healthOf(source)));
    this.expectNews();
    this.cancelPoll();
    if (this.round !== null) this.isRequested = true;
    else this.schedule(this.throttleDelay());
  }

  /** The sources may have something new, so the next poll is not skipped. */
  expectNews(): void {
    this.upToDateAt = null;
  }

  /**
   * Starts one round for each new set of missing digests. After that the normal polls look for
   * them.
   */
  fetchMissing(digests: readonly string[]): void {
    const missing = digests.toSorted().join();
    if (missing === this.lastMissing) return;
    this.lastMissing = missing;
    // After an outage, a source counts as unreachable until the running round has ended. That round
    // began before the assignment came, and does not look for these versions.
    const mayAnswer = this.round !== null || this.deps.sources.some((source) => this.healthOf(source).state === "well");
    if (missing !== "" && mayAnswer) this.pullNow();
  }

  /**
   * Processes documents from the hub. It waits for the current pull, because a pull works with the
   * trust that it had at its start.
   */
  acceptRelayed(message: TrustMessage): void {
    this.pendingRelay = message;
    if (this.round !== null) return;
    this.processRelay();
    this.deps.onRoundEnd();
  }

  /**
   * Pulls once from a source that is not configured. Throws the errors of the source, and `digest`
   * for invalid content.
   */
  async pullOnce(source: Source, needed = this.deps.neededDigests()): Promise<void> {
    while (this.round !== null) await this.round;
    this.cancelPoll();
    const pulling = this.pullFrom(source, needed);
    const ignore = (): void => {};
    this.round = pulling.then(ignore, ignore);
    try {
      await pulling;
    } finally {
      this.round = null;
      this.processRelay();
      this.expectNews();
      this.schedule(0);
    }
  }

  /**
   * `lastSuccessAt` is the wall-clock time, in ms, of the last successful pull since the agent
   * started.
   */
  sourceStatus(): { sources: SourceStatus[]; lastSuccessAt: number | null } {
    const sources = this.deps.sources.map((source) => {
      const { at, problem } = this.lastAttempts.get(source) ?? {};
      const askedAt = at === undefined ? null : formatTimestamp(at);
      return { address: source.address, state: this.healthOf(source).state, askedAt, ...(problem && { problem }) };
    });
    return { sources, lastSuccessAt: this.lastSuccessAt };
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.cancelPoll();
    this.cancelRelay();
    await this.round;
  }

  private schedule(inMs: number): void {
    if (this.isStopped) return;
    this.cancelPoll = this.deps.clock.after(inMs, () => {
      this.round = this.runRound();
    });
  }

  private async runRound(): Promise<void> {
    const { log, onRoundEnd } = this.deps;
    try {
      await this.pollIfDue();
    } catch (error) {
      this.expectNews();
      // The usual cause is a full disk. The next round fetches again what could not be stored.
      log.error({ words: formatError(error) }, "source poll failed");
    }
    this.round = null;
    this.processRelay();
    const { isRequested } = this;
    this.isRequested = false;
    this.schedule(isRequested ? this.throttleDelay() : this.nextPollDelay());
    onRoundEnd();
  }

  private async pollIfDue(): Promise<void> {
    const { sources, clock } = this.deps;
    if (this.maySkipPoll()) return;
    this.upToDateAt = clock.monotonic();
    this.roundsStartedAt = [...this.roundsStartedAt, this.upToDateAt].slice(-ROUND_LIMIT.rounds);
    for (const source of sources) {
      if (this.isStopped) return;
      if (this.healthOf(source).retryAt > clock.monotonic()) continue;
      if (await this.tryPull(source)) return;
      this.processRelay();
    }
    this.expectNews();
  }

  private maySkipPoll(): boolean {
    const { store, clock, pollMs, hubTellsNews, isClockSynced, trust } = this.deps;
    if (this.upToDateAt === null || pollMs < MIN_SKIPPED_POLL_MS || !hubTellsNews()) return false;
    // The next poll may come a tenth later than `pollMs`.
    if (clock.monotonic() + 1.1 * pollMs > this.upToDateAt + MAX_SILENCE_MS) return false;
    const content = { versions: store.versions(), refusals: store.refusals() };
    const mayBeWithheld = staleSince(trust(), content, { now: clock.now(), synced: isClockSynced() }) !== null;
    return !mayBeWithheld && this.isContentComplete();
  }

  private processRelay(): void {
    const { store, identity, clock, log, trust, onTrustChange } = this.deps;
    const message = this.pendingRelay;
    if (message === null || this.isStopped) return;
    this.cancelRelay();
    const first = this.uselessRelaysAt.at(-RELAY_LIMIT.useless);
    const delay = first === undefined ? 0 : first + RELAY_LIMIT.inMs - clock.monotonic();
    if (delay > 0) {
      this.cancelRelay = clock.after(delay, () => this.acceptRelayed(message));
      return;
    }
    this.pendingRelay = null;
    // Under another root or record, the site may accept other versions.
    if (message.roots.length > 0 || message.record !== undefined) this.expectNews();
    const before = trust();
    let next = before;
    try {
      next = acceptRelayedTrust({ store, source: "hub", now: clock.now(), count: 0 }, identity, before, message);
    } catch (error) {
      // The usual cause is a full disk. The hub sends the documents again after a reconnect, and
      // the sources have them too.
      log.error({ words: formatError(error) }, "cannot store documents from the hub");
    }
    if (next !== before) onTrustChange(next);
    else this.uselessRelaysAt = [...this.uselessRelaysAt, clock.monotonic()].slice(-RELAY_LIMIT.useless);
  }

  /** Returns true if no other source needs to be asked. */
  private async tryPull(source: Source): Promise<boolean> {
    try {
      const { hasRefusals, trust } = await this.pullFrom(source);
      this.markHealthy(source);
      return !hasRefusals && trust.record !== null && this.isContentComplete();
    } catch (error) {
      if (isWriteRefused(error)) {
        // The source has answered, and the fault is at this site.
        this.lastAttempts.set(source, { at: this.deps.clock.now() });
        throw error;
      }
      const { message, code } =
        error instanceof AppError ? error : { message: String(error), code: "internal" as const };
      this.deps.log.debug({ source: source.address, words: formatError(error) }, "pull failed");
      const deniedMs = subcodeOf(error) === "access-denied" ? Math.min(DENIED_WAIT_MS, this.deps.pollMs) : 0;
      this.markFailed(source, code, message, Math.max(deniedMs, requestedWaitMs(error)));
      return false;
    }
  }

  private async pullFrom(source: Source, neededDigests = this.deps.neededDigests()): Promise<PullResult> {
    const { clock, trust, isClockSynced } = this.deps;
    const result = await pull({
      ...this.deps,
      source,
      trust: trust(),
      neededDigests,
      clock: { now: clock.now(), synced: isClockSynced() },
    });
    if (result.badContent !== null) throw result.badContent;
    return result;
  }

  private isContentComplete(): boolean {
    const { store, neededDigests } = this.deps;
    return missingDigests(store.versions(), [...neededDigests().values()].flat()).length === 0;
  }

  private markHealthy(source: Source): void {
    const before = this.healthOf(source);
    this.sourceHealth.set(source, HEALTHY);
    this.lastSuccessAt = this.deps.clock.now();
    this.lastAttempts.set(source, { at: this.lastSuccessAt });
    if (before.state !== "well") this.recordEvent(source, "available again", undefined);
  }

  /** Records an event when the state changes, and not for every failure. */
  private markFailed(source: Source, code: ErrorCode, message: string, waitMs: number): void {
    const { clock, random, pollMs, log } = this.deps;
    const before = this.healthOf(source);
    const next = afterFailure(before, { code, now: clock.monotonic(), random: random(), pollMs, waitMs });
    this.sourceHealth.set(source, next);
    this.lastAttempts.set(source, { at: clock.now(), problem: message });
    if (before.state === next.state) return;
    const isSetAside = next.state === "set-aside";
    if (isSetAside)
      log.error({ source: source.address, code, words: message }, "source set aside: it sent invalid content");
    this.recordEvent(source, isSetAside ? `set aside: ${message}` : message, code);
  }

  private recordEvent(source: Source, message: string, code: ErrorCode | undefined): void {
    const at = formatTimestamp(this.deps.clock.now());
    const eventMessage = `${source.address}: ${message}`;
    this.deps.store.addEvents([{ at, kind: "source", words: eventMessage, ...(code === undefined ? {} : { code }) }]);
  }

  private healthOf(source: Source): SourceHealth {
    return this.sourceHealth.get(source) ?? HEALTHY;
  }

  private throttleDelay(): number {
    const first = this.roundsStartedAt.at(-ROUND_LIMIT.rounds);
    return first === undefined ? 0 : Math.max(0, first + ROUND_LIMIT.inMs - this.deps.clock.monotonic());
  }

  /** If no source is healthy, the next round starts when the first retry is due. */
  private nextPollDelay(): number {
    const { sources, clock, pollMs, random } = this.deps;
    const delay = pollMs * (0.9 + 0.2 * random());
    if (sources.some((source) => this.healthOf(source).state === "well")) return delay;
    const retries = sources.map((source) => this.healthOf(source).retryAt - clock.monotonic());
    return Math.max(0, Math.min(...retries));
  }
}
