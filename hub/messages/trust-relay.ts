import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type TopicKind, topicOf } from "../../shared/contract/messages/protocol.ts";
import { formatError } from "../../shared/errors.ts";
import type { Journal, Log } from "../../shared/ports.ts";
import type { Bus } from "../broker/bus.ts";
import { type TrustDocuments, type TrustVersions, trustFrame } from "./trust-frame.ts";

export interface TrustRelayOptions {
  fleet: string;
  bus: Bus;
  journal: Journal;
  log: Log;
  /** Returns the hub's current documents for the site. */
  trustDocuments(site: string): TrustDocuments;
}

interface KnownSite {
  versions: TrustVersions;
  /** The document numbers of site and hub at the last transfer, or null if it must be repeated. */
  sent: string | null;
}

/**
 * An MQTT cluster may take seconds to accept a message, and the other sites must not wait for it.
 */
const SITES_AT_ONCE = 35;

/**
 * Sends newer roots, records and heads to sites, and notifies sites of new versions of their
 * bundles. The relay stores nothing, because a site names its documents and polls whenever it
 * connects. A site that refuses a document gets it again only after its next connect.
 */
export class TrustRelay {
  private readonly options: TrustRelayOptions;
  private readonly sites = new Map<string, KnownSite>();
  private readonly waiting = new Set<string>();
  /** The sites that have not been notified of new versions yet. */
  private readonly untold = new Set<string>();
  private readonly running = new Set<Promise<void>>();
  private stopped = false;

  constructor(options: TrustRelayOptions) {
    this.options = options;
  }

  onTrustVersions(site: string, versions: TrustVersions, isNewConnection: boolean): void {
    // Anything that was sent over the previous connection may have been lost.
    const known = isNewConnection ? undefined : this.sites.get(site);
    if (known !== undefined && known.sent !== null && equalJson(known.versions, versions)) return;
    this.sites.set(site, { versions, sent: known?.sent ?? null });
    this.enqueue([site]);
  }

  onDocumentsChanged(): void {
    this.enqueue(this.sites.keys());
  }

  onNewVersions(sites: readonly string[]): void {
    const known = sites.filter((site) => this.sites.has(site));
    for (const site of known) this.untold.add(site);
    this.enqueue(known);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.all(this.running);
  }

  private enqueue(sites: Iterable<string>): void {
    for (const site of sites) this.waiting.add(site);
    while (this.running.size < SITES_AT_ONCE && this.waiting.size > 0 && !this.stopped) {
      const sending = this.drain().finally(() => {
        this.running.delete(sending);
        this.enqueue([]);
      });
      this.running.add(sending);
    }
  }

  private async drain(): Promise<void> {
    for (const site of this.waiting) {
      if (this.stopped) return;
      this.waiting.delete(site);
      await this.sendDocuments(site);
      if (this.untold.delete(site) && !(await this.send(site, "down/news", new Uint8Array()))) this.untold.add(site);
    }
  }

  private async sendDocuments(site: string): Promise<void> {
    const known = this.sites.get(site);
    if (known === undefined) return;
    const { versions } = known;
    const documents = this.options.trustDocuments(site);
    const { roots, record, head } = documents;
    const newest = [roots.at(-1)?.number, record?.number, head?.number];
    const numbers = [versions.root, versions.record, versions.head, ...newest].join();
    if (numbers === known.sent) return;
    known.sent = numbers;
    const frame = trustFrame(versions, documents);
    if (frame === null || (await this.send(site, "down/trust", frame))) return;
    const current = this.sites.get(site);
    if (current !== undefined) current.sent = null;
  }

  /** Returns whether the broker has accepted the message. */
  private async send(site: string, kind: TopicKind, frame: Uint8Array): Promise<boolean> {
    const { fleet, bus, journal, log } = this.options;
    try {
      journal("bus.trust", "before");
      await bus.publish(topicOf(fleet, site, kind), frame, { retain: false });
      journal("bus.trust", "after");
      return true;
    } catch (error) {
      log.debug({ site }, `sending ${kind} failed: ${formatError(error)}`);
      return false;
    }
  }
}
