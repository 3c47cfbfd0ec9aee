import { backoffMs } from "../../shared/backoff.ts";
import {
  describeSettings,
  type NetworkSettings,
  settingsId,
} from "../../shared/contract/documents/network-settings.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { MAX_SETTINGS_TEXT, type SettingsReport } from "../../shared/contract/messages/site-network.ts";
import { messageOf } from "../../shared/errors.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import {
  alternatives,
  routeOf,
  type SealedSettings,
  type SettingsHistory,
  withRecord,
  withUsed,
} from "./settings-history.ts";

/** Says how far the link to the hub has come. */
export interface LinkProgress {
  /** This is true once the present connection has brought a signed answer of the hub. */
  isAnswered: boolean;
  /** The failed attempts for each hub, since the last answer or since the link was opened. */
  failures: number;
  problem: string | null;
}

export interface SettingsTrialDeps {
  clock: Clock;
  random: Random;
  log: Log;
  /** The time between two looks at the link, and the shortest time that settings get. */
  intervalMs: number;
  /** Throws if the settings are not valid. */
  unseal(settings: SealedSettings): NetworkSettings;
  /** Opens the link again with these settings. Everything else uses them too. */
  connectWith(settings: NetworkSettings): void;
  /** Returns null while the agent may not connect. */
  progress(): LinkProgress | null;
  /** Says which server the site would lose with these settings, without changing anything. */
  findLostServer(settings: NetworkSettings, signal: AbortSignal): Promise<string | null>;
  /** This is called with each look at the link, so a write that has failed is repeated. */
  save(history: SettingsHistory): void;
  onReport(report: SettingsReport): void;
}

/** The link needs several attempts until it has tried all of its transports. */
const MAX_FAILURES = 6;
const MAX_ANSWER_MS = 5 * 60_000;
/** While it waits for an answer, the agent looks at the link this often in each interval. */
const LOOKS = 6;
/** The longest waits, in intervals, until settings that have failed are tried again. */
const LONGEST_WAIT = { online: 60, offline: 10 };

/**
 * Tries signed network settings, and keeps them only if the hub answers with them. While the hub
 * does not answer, it tries all other settings that the site knows. Settings are stored as used
 * only after an answer, so an agent that is killed in between starts with the old ones.
 */
export class SettingsTrial {
  private readonly deps: SettingsTrialDeps;
  private readonly stopping = new AbortController();
  private readonly running: Promise<void>;
  private history: SettingsHistory;
  /** The backoff begins anew with each situation. `at` is a monotonic time in ms. */
  private retry = { situation: "", count: 0, at: 0 };
  private wake = (): void => {};

  constructor(history: SettingsHistory, deps: SettingsTrialDeps) {
    this.history = history;
    this.deps = deps;
    this.running = this.run();
  }

  onRecord(record: Pick<SiteRecord, "number" | "values">): void {
    this.history = withRecord(this.history, record);
    this.deps.save(this.history);
    this.wake();
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    this.wake();
    await this.running;
  }

  private async run(): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted) {
      const before = this.history;
      try {
        await this.step();
      } catch (error) {
        if (!signal.aborted) this.deps.log.error({ words: messageOf(error) }, "cannot try the network settings");
      }
      this.deps.save(this.history);
      if (this.history === before) await this.sleep(this.deps.intervalMs);
    }
  }

  private async step(): Promise<void> {
    const { clock, random, intervalMs } = this.deps;
    const outage = await this.waitForAnswer();
    const { wanted, used } = this.history;
    const state = outage === null ? "online" : "offline";
    const situation = [state, settingsId(wanted), settingsId(used)].join();
    if (situation !== this.retry.situation) this.retry = { situation, count: 0, at: 0 };
    if (clock.monotonic() < this.retry.at) return;
    if (outage !== null) await this.findAlternative(outage);
    else if (settingsId(wanted) !== settingsId(used)) await this.tryWanted();
    else this.report(wanted, "in-use", describeSettings(this.deps.unseal(wanted)));
    const { count } = this.retry;
    const backoff = { firstMs: intervalMs, maxMs: LONGEST_WAIT[state] * intervalMs, jitter: "half" } as const;
    this.retry = { situation, count: count + 1, at: clock.monotonic() + backoffMs(backoff, count, random()) };
  }

  /** Most mistakes show in the check of the servers, for which the site stays connected. */
  private async tryWanted(): Promise<void> {
    const { wanted, used } = this.history;
    const lost = routeOf(wanted) === routeOf(used) ? null : await this.findLostServer(wanted);
    if (lost !== null) return this.report(wanted, "given-up", lost);
    const problem = await this.tryLink(wanted);
    if (problem === null) return this.keep(wanted);
    this.connectWithUsed();
    this.report(wanted, "given-up", problem);
  }

  private async findAlternative(outage: string): Promise<void> {
    const { wanted, used } = this.history;
    const others = alternatives(this.history);
    for (const other of others) {
      if ((await this.tryLink(other)) !== null) continue;
      // The hub itself may have been down until now, which says nothing against the used settings.
      const mayWork = (await this.findLostServer(used)) === null;
      if (mayWork && (await this.tryLink(used)) === null) return;
      if (mayWork) this.deps.connectWith(this.deps.unseal(other));
      if (settingsId(used) === settingsId(wanted)) this.report(wanted, "given-up", outage);
      return this.keep(other);
    }
    if (others.length > 0) this.connectWithUsed();
  }

  private keep(settings: SealedSettings): void {
    this.history = withUsed(this.history, settings);
  }

  private connectWithUsed(): void {
    this.deps.connectWith(this.deps.unseal(this.history.used));
  }

  private async findLostServer(settings: SealedSettings): Promise<string | null> {
    try {
      return await this.deps.findLostServer(this.deps.unseal(settings), this.stopping.signal);
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Returns null if the hub answers with these settings, and otherwise the reason. */
  private async tryLink(sealed: SealedSettings): Promise<string | null> {
    this.stopping.signal.throwIfAborted();
    try {
      const settings = this.deps.unseal(sealed);
      this.deps.log.info({ settings: describeSettings(settings) }, "trying other network settings");
      this.deps.connectWith(settings);
    } catch (error) {
      return messageOf(error);
    }
    return await this.waitForAnswer();
  }

  /** Returns null as soon as the hub has answered, or else the reason. Throws after `stop`. */
  private async waitForAnswer(): Promise<string | null> {
    const { clock, intervalMs } = this.deps;
    for (let since = clock.monotonic(); ; await this.sleep(intervalMs / LOOKS)) {
      this.stopping.signal.throwIfAborted();
      const link = this.deps.progress();
      if (link === null) since = clock.monotonic();
      else if (link.isAnswered) return null;
      else if (clock.monotonic() - since >= (link.failures >= MAX_FAILURES ? intervalMs : MAX_ANSWER_MS))
        return `the hub did not answer with them${link.problem === null ? "" : ` (${link.problem})`}`;
    }
  }

  private report(settings: SealedSettings, state: SettingsReport["state"], text: string): void {
    this.deps.onReport({ id: settingsId(settings), state, text: text.slice(0, MAX_SETTINGS_TEXT).toWellFormed() });
  }

  private async sleep(ms: number): Promise<void> {
    if (this.stopping.signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.wake = resolve;
    await promise.finally(this.deps.clock.after(ms, resolve));
  }
}
