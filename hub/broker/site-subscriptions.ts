import type { Client } from "aedes";
import { parseTopic, TOPIC_KINDS, topicOf } from "../../shared/contract/messages/protocol.ts";
import type { Deliveries } from "./deliveries.ts";
import { reachesRetiredSite } from "./topic-rules.ts";

/**
 * Delivers the hub's messages to the connected sites, and retains them in memory. Each site has one
 * subscription, so delivery is a simple lookup. aedes would match each message against all
 * subscriptions, and each new subscription against all retained messages.
 */
export class SiteSubscriptions {
  private readonly fleet: string;
  private readonly deliveries: Deliveries;
  private readonly isKnownSite: (site: string) => boolean;
  /** The subscribed client of each site. */
  private readonly clients = new Map<string, Client>();
  /** The retained message of each topic. */
  private readonly retained = new Map<string, Buffer>();

  constructor(fleet: string, deliveries: Deliveries, isKnownSite: (site: string) => boolean) {
    this.isKnownSite = isKnownSite;
    this.fleet = fleet;
    this.deliveries = deliveries;
  }

  /** The new connection replaces an older connection of the same site, which is closed. */
  subscribe(site: string, client: Client): void {
    if (client.closed) return;
    const older = this.clients.get(site);
    this.clients.set(site, client);
    if (older !== undefined && older !== client) older.close();
    for (const topic of TOPIC_KINDS.map((kind) => topicOf(this.fleet, site, kind))) {
      const payload = this.retained.get(topic);
      if (payload !== undefined) this.deliveries.send(client, { topic, payload, retain: true });
    }
  }

  has(site: string): boolean {
    return this.clients.get(site)?.closed === false;
  }

  /** Whether the site has a newer connection than `client`. */
  isReplaced(site: string, client: Client | null): boolean {
    const present = this.clients.get(site);
    return present !== undefined && present !== client;
  }

  unsubscribe(site: string, client: Client): void {
    if (this.clients.get(site) === client) this.clients.delete(site);
  }

  /**
   * For a retained message, this waits until a connected site has received it. It does not wait for
   * other messages.
   */
  async publish(topic: string, payload: Buffer, { retain }: { retain: boolean }): Promise<void> {
    const { site } = parseTopic(topic);
    const client = this.isKnownSite(site) || reachesRetiredSite(topic) ? this.clients.get(site) : undefined;
    if (!retain) {
      if (client !== undefined) this.deliveries.sendOnce(client, { topic, payload });
      return;
    }
    this.retained.set(topic, payload);
    if (client === undefined) return;
    this.deliveries.send(client, { topic, payload, retain: false });
    await this.deliveries.arrived(client);
  }
}
