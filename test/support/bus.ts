import { type ReconnectDelays } from "../../agent/hub-link/backoff.ts";
import type { Link, LinkEvents } from "../../agent/hub-link/link.ts";
import { type Connection, type ConnectionEvents, keepConnected } from "../../agent/hub-link/reconnect.ts";
import type { Bus, BusEvents } from "../../hub/broker/bus.ts";
import { keyedQueue } from "../../hub/broker/keyed-queue.ts";
import { publishViolation } from "../../hub/broker/topic-rules.ts";
import { PACKET_MAX_BYTES, topicOf } from "../../shared/contract/messages/protocol.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Random } from "../../shared/ports.ts";

/**
 * MQTT between a hub and its sites, without sockets. Topic rules and reconnects are the product's
 * own. Messages arrive in later microtasks, in order; only the delays between connection attempts
 * need the clock.
 */
export interface InMemoryNetwork {
  /** Starts the broker. A broker that starts again after `close` has no retained messages. */
  start(events: BusEvents): Bus;
  link(
    options: { site: string; clock: Clock; random: Random; backoff: ReconnectDelays; will: Uint8Array },
    events: LinkEvents,
  ): Link;
  /** Closes the connection of a site without a goodbye. */
  cut(site: string): void;
}

interface Client extends ConnectionEvents {
  site: string;
  will: Uint8Array;
}

interface Broker {
  events: BusEvents;
  retained: Map<string, Uint8Array>;
  clients: Map<string, Client>;
}

export function inMemoryNetwork({ fleet, allows }: { fleet: string; allows(site: string): boolean }): InMemoryNetwork {
  let running: Broker | undefined;
  const queue = keyedQueue();

  function isSubscribed(site: string, topic: string): boolean {
    return topic.startsWith(`skerry/1/${fleet}/${site}/down/`) || topic.startsWith(`skerry/1/${fleet}/all/`);
  }

  /** Closes a connection from the broker's side, and publishes its will while the broker runs. */
  function disconnect(broker: Broker, client: Client, because: string): void {
    if (broker.clients.get(client.site) !== client) return;
    broker.clients.delete(client.site);
    queueMicrotask(() => client.onEnd(because));
    const topic = topicOf(fleet, client.site, "presence");
    queue(client.site, async () => {
      if (running === broker)
        await broker.events.onMessage({ topic, client: client.site, frame: client.will }).catch(() => undefined);
    });
  }

  function open(site: string, will: Uint8Array, on: ConnectionEvents): Connection {
    const bytes = { up: 0, down: 0 };
    const pending = new Set<(error: AppError) => void>();
    const broker = running;
    let ended: string | undefined;
    const client: Client = {
      site,
      will,
      onUp: on.onUp,
      onMessage(topic, frame) {
        bytes.down += topic.length + frame.byteLength;
        if (ended === undefined) on.onMessage(topic, frame);
      },
      onEnd(because) {
        if (ended !== undefined) return;
        ended = because;
        for (const reject of pending) reject(new AppError("unreachable", because));
        on.onEnd(because);
      },
    };
    queueMicrotask(() => {
      if (broker === undefined || running !== broker) return client.onEnd("nobody listens there");
      bytes.up += site.length + will.byteLength;
      if (!allows(site)) {
        broker.events.onViolation({
          client: site,
          message: formatError(new AppError("sender", `site ${site} is not known to this hub`)),
        });
        return client.onEnd("the hub refused this site");
      }
      const before = broker.clients.get(site);
      if (before !== undefined) disconnect(broker, before, "another connection took its place");
      broker.clients.set(site, client);
      bytes.down += 1;
      client.onUp();
      for (const [topic, frame] of broker.retained)
        if (isSubscribed(site, topic)) queueMicrotask(() => client.onMessage(topic, frame));
    });

    function publish(topic: string, frame: Uint8Array): Promise<void> {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      if (broker === undefined || ended !== undefined) {
        reject(new AppError("unreachable", ended ?? "nobody listens there"));
        return promise;
      }
      pending.add(reject);
      bytes.up += topic.length + frame.byteLength;
      const message = publishViolation(fleet, site, { topic });
      if (message !== undefined) {
        broker.events.onViolation({
          client: site,
          message: formatError(new AppError("sender", `site ${site} ${message}`)),
        });
        disconnect(broker, client, "the other side closed the connection");
        return promise;
      }
      queue(site, async () => {
        if (running !== broker || broker.clients.get(site) !== client) return;
        try {
          await broker.events.onMessage({ topic, client: site, frame });
          pending.delete(reject);
          if (ended === undefined) resolve();
          else reject(new AppError("unreachable", ended));
        } catch {
          disconnect(broker, client, "the other side closed the connection");
        }
      });
      return promise;
    }

    function end(because: string): void {
      if (broker !== undefined && broker.clients.get(site) === client) disconnect(broker, client, because);
      else queueMicrotask(() => client.onEnd(because));
    }

    return { publish, bytes, drop: end, leave: () => end("this side closed the connection") };
  }

  return {
    start(events) {
      const broker: Broker = { events, retained: new Map(), clients: new Map() };
      running = broker;
      return {
        url: "mqtt://memory",
        async publish(topic, frame, { retain }) {
          if (frame.byteLength + topic.length + 4 > PACKET_MAX_BYTES) {
            throw new AppError("too-large", `a frame of ${frame.byteLength} bytes`, { where: topic });
          }
          if (running !== broker) throw new AppError("unreachable", "the broker is closed", { where: topic });
          if (retain) broker.retained.set(topic, frame);
          for (const client of broker.clients.values()) {
            if (isSubscribed(client.site, topic)) queueMicrotask(() => client.onMessage(topic, frame));
          }
        },
        async close() {
          if (running === broker) running = undefined;
          for (const client of broker.clients.values())
            queueMicrotask(() => client.onEnd("the other side closed the connection"));
          broker.clients.clear();
        },
      };
    },
    link({ site, will, ...options }, events) {
      return keepConnected({ fleet, site, ...options }, (on) => open(site, will, on), events);
    },
    cut(site) {
      const client = running?.clients.get(site);
      if (running !== undefined && client !== undefined) disconnect(running, client, "the connection was cut");
    },
  };
}
