import type { Connection, ConnectionEvents } from "../../../../agent/hub-link/reconnect.ts";
import type { Bus, BusEvents } from "../../../../hub/broker/bus.ts";
import { parseTopic } from "../../../../shared/contract/messages/protocol.ts";
import type { Schedule } from "./sim-time.ts";

/** One way, ms. */
const LATENCY_MS = 20;
/** The cluster of docs/reference/brokers.md gives the hub only this many unacknowledged messages. */
const PREFETCH = 500;

interface Session {
  site: string;
  on: ConnectionEvents;
}

/** An MQTT cluster that takes no time of the hub: it keeps one retained set for each site. */
export class SimBus implements Bus {
  readonly url = "mqtt://simulated";
  /** Packets, and their bytes. */
  readonly up = { messages: 0, bytes: 0 };
  readonly down = { messages: 0, bytes: 0 };
  hub: Pick<BusEvents, "onMessage"> | null = null;
  readonly #atSites: Schedule;
  readonly #atHub: Schedule;
  readonly #sessions = new Map<string, Session>();
  readonly #retained = new Map<string, { topic: string; frame: Uint8Array }>();
  readonly #queued: (() => Promise<void>)[] = [];
  #unacknowledged = 0;

  constructor({ atSites, atHub }: { atSites: Schedule; atHub: Schedule }) {
    this.#atSites = atSites;
    this.#atHub = atHub;
  }

  connect(site: string, on: ConnectionEvents): Connection {
    const session = { site, on };
    this.#atSites(4 * LATENCY_MS, () => {
      if (this.hub === null) return on.onEnd("no hub");
      this.#sessions.set(site, session);
      on.onUp();
      const retained = this.#retained.get(site);
      if (retained !== undefined) this.#send(session, retained.topic, retained.frame);
    });
    return {
      bytes: { up: 0, down: 0 },
      publish: (topic, frame) => this.#take(session, topic, frame),
      drop: (reason) => this.#end(session, reason),
      leave: () => this.#end(session, "left"),
    };
  }

  async publish(topic: string, frame: Uint8Array, { retain }: { retain: boolean }): Promise<void> {
    const { site } = parseTopic(topic);
    if (retain) this.#retained.set(site, { topic, frame });
    const session = this.#sessions.get(site);
    if (session !== undefined) this.#send(session, topic, frame);
  }

  /** The hub was killed, and the cluster with it. */
  async close(): Promise<void> {
    this.hub = null;
    for (const session of this.#sessions.values()) this.#end(session, "killed");
  }

  #take({ site: client }: Session, topic: string, frame: Uint8Array): Promise<void> {
    this.up.messages += 1;
    this.up.bytes += frame.length;
    return new Promise((resolve, reject) => {
      const deliver = async () => {
        if (this.hub === null) return reject(new Error("no hub"));
        await this.hub.onMessage({ topic, client, frame }).then(() => this.#atSites(LATENCY_MS, resolve), reject);
      };
      this.#atHub(LATENCY_MS, () => {
        this.#queued.push(deliver);
        this.#deliverQueued();
      });
    });
  }

  #deliverQueued(): void {
    if (this.#unacknowledged === PREFETCH) return;
    for (const deliver of this.#queued.splice(0, PREFETCH - this.#unacknowledged)) {
      this.#unacknowledged += 1;
      void deliver().then(() => {
        this.#unacknowledged -= 1;
        if (this.#queued.length > 0) this.#atHub(0, () => this.#deliverQueued());
      });
    }
  }

  #send(session: Session, topic: string, frame: Uint8Array): void {
    this.down.messages += 1;
    this.down.bytes += frame.length;
    this.#atSites(LATENCY_MS, () => {
      if (this.#sessions.get(session.site) === session) session.on.onMessage(topic, frame);
    });
  }

  #end(session: Session, reason: string): void {
    if (this.#sessions.get(session.site) !== session) return;
    this.#sessions.delete(session.site);
    this.#atSites(0, () => session.on.onEnd(reason));
  }
}
