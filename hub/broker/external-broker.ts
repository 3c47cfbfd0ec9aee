import { backoffMs } from "../../shared/backoff.ts";
import { PACKET_MAX_BYTES, topicOf } from "../../shared/contract/messages/protocol.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import { type BrokerAccount, BrokerConnection } from "./broker-connection.ts";
import type { Bus, BusEvents, ConnectionProofs, SiteConnection } from "./bus.ts";
import { keyedQueue } from "./keyed-queue.ts";
import { SiteConnections } from "./site-connections.ts";
import { reachesRetiredSite } from "./topic-rules.ts";

export interface ExternalBrokerOptions extends BrokerAccount {
  /** Called for each new connection. Its result replaces the fixed credentials. */
  credentials?(): Omit<BrokerAccount, "url">;
  fleet: string;
  /** Without this option, sites are not challenged to prove their identity. */
  proofs?: ConnectionProofs;
  /** Returns all sites that have a record. */
  sites(): Iterable<string>;
  /** Whether the site is online according to its last signed presence message. */
  isOnline(site: string): boolean;
  /** The hub cannot close the connection of a retired site, so it ignores that connection. */
  isRetired?(site: string): boolean;
  /** While this returns false, the hub does not reconnect. By default, it is always the leader. */
  isLeading?(): boolean;
  clock: Clock;
  random: Random;
  log: Log;
  /** The longest delay before the second attempt to connect. The default is 1 s. */
  backoffMs?: number;
}

export interface ExternalBroker extends Bus {
  /** Closes the connection, so that another hub can take over the session at the broker. */
  disconnect(): void;
  /** Returns the connections by site. The value is null if the site has not proved its identity. */
  connections(): ReadonlyMap<string, SiteConnection | null>;
  /** Says why the last attempt to connect failed, or returns null if it succeeded. */
  failure(): string | null;
  /** Whether the hub has been connected to the broker for a while. */
  isStable(): boolean;
}

const MAX_BACKOFF_MS = 30_000;
/** A connection that ends sooner than this counts as a failure. */
const STABLE_MS = 10_000;
/**
 * A site that says hello again also sends everything that it has queued, so no more sites are asked
 * while this many messages are waiting.
 */
const BUSY_MESSAGES = 100;
const ASKED_PER_BATCH = 50;
const ASK_INTERVAL_MS = 50;
/**
 * A broker node that is killed loses the messages that it has acknowledged but not yet delivered.
 */
const MAYBE_LOST_MS = 60_000;
/**
 * RabbitMQ never acknowledges a message for a site whose node has died. Such a site is not
 * connected, and gets what it needs after its next hello.
 */
const ACKNOWLEDGE_MS = 5_000;
const EMPTY = Buffer.alloc(0);

/**
 * Connects the hub as a client to an MQTT broker or cluster, which holds the connections of the
 * sites. The hub does not rely on anything that the broker remembers. It resends its retained
 * messages itself when a site says hello, and asks all sites for a hello if the broker may have
 * lost their messages. Returns before it is connected, and keeps reconnecting until `close`.
 */
export function externalBroker(options: ExternalBrokerOptions, events: BusEvents): ExternalBroker {
  const { url, fleet, proofs, clock, random, log, backoffMs: firstMs = 1_000, isRetired = () => false } = options;
  const connections = proofs && new SiteConnections(proofs, clock);
  /** The retained messages, by site and then by topic. */
  const retained = new Map<string, Map<string, Buffer>>();
  /** When each site was last sent a retained message, in monotonic ms. */
  const sentAt = new Map<string, number>();
  /** The sites that must be asked to say hello again. */
  const unheard = new Set<string>();
  /**
   * The sites that have sent nothing since the broker was unreachable. A broker that crashes does
   * not announce that its sites are offline.
   */
  let silent = new Set<string>();
  let failure: string | null = null;
  const runInOrder = keyedQueue();
  let waitingMessages = 0;
  let connection: BrokerConnection;
  let failures = 0;
  let upSince: number | null = null;
  let endedAt = Number.POSITIVE_INFINITY;
  let wasConnected = false;
  let closing = false;
  let cancelAttempt = (): void => {};
  let cancelQuestions = (): void => {};

  function open(): void {
    // All hubs use the same client id, so a hub that takes over gets the session, and the broker
    // closes the previous hub's connection.
    const clientId = `skerry_hub_${fleet}`;
    const filters = [`skerry/1/${fleet}/+/up/#`, `skerry/1/${fleet}/+/presence`];
    const { user, password, ca } = options.credentials?.() ?? options;
    const current = new BrokerConnection(
      { url, user, password, ca, clientId, filters, willTopic: topicOf(fleet, "all", "down/gone") },
      { onUp, onEnd, onMessage: (topic, frame) => receive(current, topic, frame) },
    );
    connection = current;
  }

  function onUp(hasSession: boolean): void {
    log.info({ url }, "connected to the broker");
    upSince = clock.monotonic();
    if (!hasSession || !wasConnected || failure !== null) for (const site of options.sites()) unheard.add(site);
    wasConnected = true;
    failure = null;
    for (const [site, at] of sentAt) if (at > endedAt - MAYBE_LOST_MS) unheard.add(site);
    askForHello();
  }

  function isStable(): boolean {
    return upSince !== null && clock.monotonic() - upSince > STABLE_MS;
  }

  function onEnd(reason: string): void {
    cancelQuestions();
    if (closing) return;
    if (upSince !== null || failures === 0) log.warn({ url }, `no connection to the broker, retrying: ${reason}`);
    failures = isStable() ? 0 : failures + 1;
    if (upSince === null) {
      failure = `${reason} (${new URL(url).host})`;
      silent = new Set(options.sites());
    } else endedAt = clock.monotonic();
    upSince = null;
    cancelAttempt = clock.after(
      backoffMs({ firstMs, maxMs: MAX_BACKOFF_MS, jitter: "full" }, failures, random()),
      reopen,
    );
  }

  function reopen(): void {
    if (options.isLeading?.() === false) cancelAttempt = clock.after(firstMs, reopen);
    else open();
  }

  function receive(from: BrokerConnection, topic: string, frame: Uint8Array): Promise<void> {
    const site = siteOf(topic);
    if (isRetired(site)) return Promise.resolve();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    silent.delete(site);
    waitingMessages += 1;
    runInOrder(site, async () => {
      try {
        if (from.hasEnded) throw new AppError("unreachable", "the connection has ended");
        const isAnswer = connections?.takeAnswer(site, { topic, frame }) === true;
        if (!isAnswer) await events.onMessage({ topic, client: site, frame });
        if (topic === topicOf(fleet, site, "up/hello")) welcome(site);
        resolve();
      } catch (error) {
        // The connection ends immediately, so that no later message is stored before this one.
        from.end(`a message was not stored: ${formatError(error)}`);
        reject(error);
      }
      waitingMessages -= 1;
    });
    return promise;
  }

  /** Sends the retained messages and a challenge to a site that has just connected. */
  function welcome(site: string): void {
    unheard.delete(site);
    const messages = [...(retained.get(site) ?? [])];
    if (connections !== undefined) {
      const { topic, frame } = connections.question(site);
      messages.push([topic, Buffer.from(frame)]);
    }
    Promise.all(messages.map(([topic, frame]) => connection.publish(topic, frame))).catch(() => unheard.add(site));
  }

  function askForHello(): void {
    const asked = waitingMessages > BUSY_MESSAGES ? [] : [...unheard].slice(0, ASKED_PER_BATCH);
    for (const site of asked) {
      unheard.delete(site);
      if (isRetired(site)) continue;
      connection.publish(topicOf(fleet, site, "down/hello"), EMPTY).catch(() => unheard.add(site));
    }
    cancelQuestions = unheard.size === 0 ? () => {} : clock.after(ASK_INTERVAL_MS, askForHello);
  }

  const isConnected = (site: string): boolean => options.isOnline(site) && !silent.has(site) && !isRetired(site);
  open();
  return {
    url,
    disconnect: () => connection.end("the lease of this hub has ended"),
    // Without the broker, the hub would not notice that a site disconnects, so it lists no
    // connections.
    connections: () => (upSince === null || connections === undefined ? new Map() : connections.list(isConnected)),
    failure: () => failure,
    isStable,
    async publish(topic, frame, { retain }) {
      if (frame.byteLength + topic.length + 4 > PACKET_MAX_BYTES) {
        throw new AppError("too-large", `a frame of ${frame.byteLength} bytes; a packet takes ${PACKET_MAX_BYTES}`, {
          where: topic,
        });
      }
      const payload = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
      const site = siteOf(topic);
      if (retain) {
        retained.set(site, (retained.get(site) ?? new Map<string, Buffer>()).set(topic, payload));
        sentAt.set(site, clock.monotonic());
      }
      if (isRetired(site) && !reachesRetiredSite(topic)) return;
      await withTimeout(connection.publish(topic, payload), { clock, ms: ACKNOWLEDGE_MS, whenLate: () => {} });
    },
    async close() {
      closing = true;
      cancelAttempt();
      cancelQuestions();
      connection.end("the hub stops");
    },
  };
}

function siteOf(topic: string): string {
  return topic.split("/", 4).at(-1) ?? "";
}
