import { formatTimestamp, shortenDigest } from "../../shared/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import { type CrashReason, describeCrash, type ReportedCrashes } from "../../shared/messages/crashes.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { AgentStore, BundleState } from "../store/store.ts";
import type { CrashFile } from "./crash-file.ts";
import {
  type Crash,
  type CrashHistory,
  type CrashLog,
  NO_CRASHES,
  reportedCrashesOf,
  withCrash,
  withLog,
  withRunningVersion,
  withWatchedTime,
} from "./crash-history.ts";

/**
 * New crashes are stored and reported at most this often, because disks wear out and links cost.
 */
const BATCH_MS = 60_000;
/** Without crashes, only the watched time changes. A power cut loses at most this much of it. */
const IDLE_SAVE_MS = 3_600_000;

export interface FoundCrash extends Omit<Crash, "at"> {
  bundle: string;
  /** The number of crashes that this one stands for. */
  times: number;
  log: CrashLog | null;
}

export interface CountedBundle {
  state: BundleState;
  /** This is false if the agent would not see a crash of the bundle. */
  canCount: boolean;
}

interface CrashCounterDeps {
  file: CrashFile;
  store: Pick<AgentStore, "addEvents">;
  clock: Clock;
  log: Log;
  counters: { crashes: Map<CrashReason, number> };
  isClockSynced(): boolean;
  /** This is called when the counts have changed, so that a report is due. */
  onChange(): void;
}

/** Keeps the crash history of each bundle, in memory and on disk. */
export class CrashCounter {
  private readonly deps: CrashCounterDeps;
  private readonly histories = new Map<string, CrashHistory>();
  private counted: ReadonlySet<string> = new Set();
  /**
   * The monotonic time in ms at which the site's own time scale began, or null before the first
   * use.
   */
  private origin: number | null = null;
  private watchedUntil = 0;
  private isAgentNew = true;
  private waiting: (FoundCrash & { at: number })[] = [];
  /** This is set for a minute after crashes were counted. */
  private cancelBatch: (() => void) | null = null;
  private cancelIdleSave = (): void => {};

  constructor(deps: CrashCounterDeps) {
    this.deps = deps;
  }

  /** Must be called after each reconcile cycle, with all bundles that run. */
  update(bundles: readonly CountedBundle[]): void {
    const now = this.advance();
    const { isAgentNew } = this;
    const changed = bundles.filter(({ state }) => {
      const history = this.historyOf(state.bundle);
      return withRunningVersion(history, state, { now, isAgentNew }) !== history;
    });
    // The last crashes of a version belong to the past of the next one.
    if (changed.length > 0) this.countWaiting();
    for (const { state } of changed)
      this.histories.set(state.bundle, withRunningVersion(this.historyOf(state.bundle), state, { now, isAgentNew }));
    this.counted = new Set(bundles.filter(({ canCount }) => canCount).map(({ state }) => state.bundle));
    this.isAgentNew = false;
    if (changed.length > 0) this.save();
  }

  add(crashes: readonly FoundCrash[]): void {
    const at = this.advance();
    this.waiting.push(...crashes.map((crash) => Object.assign({ at }, crash)));
    if (this.cancelBatch === null) this.finishBatch();
  }

  /** Returns undefined if the agent cannot count the crashes of the bundle. */
  reported(bundle: string): ReportedCrashes | undefined {
    if (!this.counted.has(bundle)) return undefined;
    const now = this.advance();
    return reportedCrashesOf(this.historyOf(bundle), now);
  }

  lastLog(bundle: string): CrashLog | null {
    return this.historyOf(bundle).log ?? null;
  }

  stop(): void {
    this.cancelBatch?.();
    this.countWaiting();
    if (this.histories.size > 0) this.save();
    this.cancelIdleSave();
  }

  private historyOf(bundle: string): CrashHistory {
    return this.histories.get(bundle) ?? NO_CRASHES;
  }

  /** Adds the time that has passed to the counted bundles, and returns the site's own time. */
  private advance(): number {
    this.origin ??= this.load();
    const now = Math.floor((this.deps.clock.monotonic() - this.origin) / 1000);
    if (now > this.watchedUntil)
      for (const bundle of this.counted)
        this.histories.set(bundle, withWatchedTime(this.historyOf(bundle), this.watchedUntil, now));
    this.watchedUntil = now;
    return now;
  }

  /**
   * Returns the origin of the time scale. Only a synchronised clock can tell for how long no agent
   * ran, so the file is not read before the agent has checked its clock.
   */
  private load(): number {
    const { file, clock, isClockSynced } = this.deps;
    const { now = 0, syncedTime = null, bundles = {} } = file.load() ?? {};
    for (const [bundle, history] of Object.entries(bundles)) this.histories.set(bundle, history);
    const pauseMs = syncedTime !== null && isClockSynced() ? Math.max(0, clock.now() - syncedTime) : 0;
    this.scheduleIdleSave();
    return Math.floor(clock.monotonic()) - now * 1000 - pauseMs;
  }

  private finishBatch(): void {
    this.cancelBatch = null;
    if (this.waiting.length === 0) return;
    this.countWaiting();
    this.save();
    this.cancelBatch = this.deps.clock.after(BATCH_MS, () => this.finishBatch());
    this.deps.onChange();
  }

  private countWaiting(): void {
    const { crashes } = this.deps.counters;
    for (const { bundle, times, log, ...crash } of this.waiting) {
      const { history, isFirstOfHour } = withCrash(this.historyOf(bundle), crash, times);
      this.histories.set(bundle, log === null ? history : withLog(history, log));
      crashes.set(crash.reason, (crashes.get(crash.reason) ?? 0) + times);
      if (isFirstOfHour) this.recordEvent(bundle, crash);
    }
    this.waiting = [];
  }

  private recordEvent(bundle: string, crash: Crash): void {
    const { store, clock, log } = this.deps;
    const details = { bundle, object: crash.workload.slice(0, 400), words: describeCrash(crash) };
    log.warn(details, "crashed");
    try {
      const at = formatTimestamp(clock.now());
      store.addEvents([{ at, kind: "crashed", digest: shortenDigest(crash.digest), ...details }]);
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot store the event about a crash");
    }
  }

  private save(): void {
    const { file, clock, isClockSynced } = this.deps;
    const now = this.advance();
    file.save({ now, syncedTime: isClockSynced() ? clock.now() : null, bundles: Object.fromEntries(this.histories) });
    this.scheduleIdleSave();
  }

  private scheduleIdleSave(): void {
    this.cancelIdleSave();
    this.cancelIdleSave = this.deps.clock.after(IDLE_SAVE_MS, () => this.save());
  }
}
