import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { NETWORK_BUNDLE, settingsId } from "../../shared/contract/documents/network-settings.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../shared/contract/documents/site-secrets.ts";
import type { SettingsReport } from "../../shared/contract/messages/site-network.ts";
import { messageOf } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import { HISTORY_FILE, readHistoryText } from "../network/history-file.ts";
import type { SettingsTrial } from "../network/settings-trial.ts";
import type { TrialParts } from "./start-settings-trial.ts";

/**
 * Holds what the agent stores and reports of its signed network settings. The code that tries them
 * is loaded only at a site that has some.
 */
export class SignedNetwork {
  /** The text of the history, which also goes into the backup. */
  history: string | undefined;
  report: SettingsReport | undefined;
  private readonly parts: TrialParts;
  private readonly onChange: () => void;
  private onDisk: string | undefined;
  private trial: Promise<SettingsTrial> | undefined;
  private isStopped = false;

  /** `onChange` is called when `history` or `report` has changed. */
  constructor(parts: TrialParts, onChange: () => void) {
    this.parts = parts;
    this.onChange = onChange;
    this.onDisk = readHistoryText(parts.config.dataDir);
    this.history = this.onDisk;
  }

  /** A site without a valid record keeps its settings. */
  follow(record: SiteRecord | null): void {
    const hasSettings = record !== null && settingsId(sealedValuesOf(record, NETWORK_BUNDLE)) !== "";
    // Without a hub, nothing could prove that settings work.
    if (this.isStopped || this.parts.config.adopt === "always") return;
    if (hasSettings || this.history !== undefined) this.trial ??= this.start();
    if (record !== null) void this.trial?.then((trial) => trial.onRecord(record));
  }

  /** Takes the history from the backup, if the disk has lost it. */
  restore(history: string, record: SiteRecord | null): void {
    if (this.history !== undefined) return;
    this.history = history;
    this.follow(record);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await (await this.trial)?.stop();
  }

  private async start(): Promise<SettingsTrial> {
    const { startSettingsTrial } = await import("./start-settings-trial.ts");
    return startSettingsTrial(this.history, this.parts, {
      save: (history) => this.save(JSON.stringify(history)),
      onReport: (report) => this.announce(report),
    });
  }

  private save(history: string): void {
    if (history === this.onDisk) return;
    this.history = history;
    try {
      writeDurably(join(this.parts.config.dataDir, HISTORY_FILE), history);
      this.onDisk = history;
    } catch (error) {
      this.parts.site.log.error({ words: messageOf(error) }, "cannot store the network settings");
    }
    this.onChange();
  }

  private announce(report: SettingsReport): void {
    const before = this.report;
    if (equalJson(report, before)) return;
    this.report = report;
    this.onChange();
    if (report.state === "in-use" || equalJson(report, before, ["text"])) return;
    const { store, clock, log } = this.parts.site;
    const words = `the site has given up its signed network settings, because ${report.text}`;
    log.warn({}, words);
    store.addEvents([{ at: formatTimestamp(clock.now()), kind: "source", code: "config", words }]);
  }
}
