import type { EventEmitter } from "node:events";
import { createServer } from "node:net";
import type { Duplex } from "node:stream";
import { Aedes, type AuthenticateError, type Client, type PublishPacket } from "aedes";
import { AppError, formatError, type RefusalCode } from "../../shared/errors.ts";
import "../../shared/contract/messages/packet-numbers.ts";
import {
  encodeFileAnswer,
  type FileAnswer,
  type FileRequest,
  readFileRequest,
  USE_HTTPS,
} from "../../shared/contract/messages/mirror-file.ts";
import { PACKET_MAX_BYTES, topicOf } from "../../shared/contract/messages/protocol.ts";
import type { Log } from "../../shared/ports.ts";
import { listen } from "../tls/listen.ts";
import { remoteAddressOf } from "../tls/remote-address.ts";
import { Admission } from "./admission.ts";
import type { Bus, BusEvents, ConnectionProofs, SiteConnection } from "./bus.ts";
import { Deliveries } from "./deliveries.ts";
import { GuardedSocket } from "./guarded-socket.ts";
import { keyedQueue } from "./keyed-queue.ts";
import { NO_ROUTING } from "./no-routing.ts";
import { OpenQuestion } from "./open-question.ts";
import { SiteSubscriptions } from "./site-subscriptions.ts";
import { connectViolation, publishViolation, siteFilter, subscribeViolation, UNKNOWN_SITE } from "./topic-rules.ts";

export interface BrokerOptions {
  host: string;
  /**
   * With 0, a free port is chosen (see `Bus.url`). With null, sites connect only through `accept`.
   */
  port: number | null;
  fleet: string;
  isKnownSite(site: string): boolean;
  /** Whether the site has connected too often. By default, no site has to wait. */
  mustWait?(site: string): boolean;
  /** Without this option, sites are not asked to prove their identity. */
  proofs?: ConnectionProofs;
  /** Reads a file from the mirror for a site. Without this option, sites use HTTPS. */
  readFile?(request: FileRequest, site: string): FileAnswer;
  /**
   * While this returns false, connections are refused. By default, the hub is always the leader.
   */
  isLeading?(): boolean;
  log: Log;
  /** The time limit from the TCP connection to the end of CONNECT. The default is 30 s. */
  connectTimeoutMs?: number;
}

/**
 * aedes sends heartbeats to other brokers, and there are none. Four times this value must fit into
 * a timer's 31 bits.
 */
const HEARTBEAT_MS = 86_400_000;
/** The CONNACK code "bad user name or password". The site then tries a higher connection number. */
const BAD_PASSWORD = 4;
const NO_PASSWORD = "connects without a password; upgrade its agent";
/** The CONNACK code "identifier rejected". Agents wait longer after it. */
const ID_REJECTED = 2;
/** The CONNACK code "server unavailable". */
const UNAVAILABLE = 3;
/** The CONNACK code "not authorized". */
const NOT_AUTHORIZED = 5;
/** After this many messages, publishing yields to the event loop. */
const PUBLISHED_PER_BATCH = 500;
/**
 * An agent requests one file at a time, but its next request may arrive before the callback for the
 * last file has run.
 */
const MAX_WAITING_FILES = 8;

export interface Broker extends Bus {
  /** Ends the connections of all sites. */
  disconnect(): void;
  /**
   * Ends the connections of these sites, and refuses the next login of each. An agent then tries
   * the next address in its root.
   */
  sendAway(sites: readonly string[]): void;
  /** Whether messages for this site reach it through this broker. */
  hasSite(site: string): boolean;
  /** Calls `begin` when the hub has time for the TLS handshake of a site. */
  admitHandshake(socket: Duplex, begin: () => void): void;
  /** Takes over a connection from a TLS listener. */
  accept(stream: Duplex, remote: string, hasTls?: boolean): void;
  /** Returns the connections by site. The value is null if the site has not proved its identity. */
  connections(): ReadonlyMap<string, SiteConnection | null>;
}

interface Session {
  socket: GuardedSocket;
  /** The client id from CONNECT, or the remote address until CONNECT has arrived. */
  client: string;
  /** Why CONNECT is refused. */
  refused?: string;
  hasTls: boolean;
  /** The number of requested mirror files that have not been sent yet. */
  waitingFiles: number;
  /** This is null if the site was admitted without a proof, and undefined until it is admitted. */
  connection?: SiteConnection | null;
  /** The challenge for a site that has sent a valid password. It is set until the site answers. */
  question?: OpenQuestion;
  will?: unknown;
  /** The total size of the messages that the hub has not stored yet. */
  waitingBytes: number;
  /** Set after a violation, or after a message could not be stored. Either ends the connection. */
  failed: boolean;
}

/**
 * An MQTT 3.1.1 broker in this process, between the hub and its sites. It has no persistent
 * sessions, routes nothing from site to site, and loses its retained messages with the process.
 * Throws `config` when it cannot listen.
 */
export async function embeddedBroker(options: BrokerOptions, events: BusEvents): Promise<Broker> {
  const { host, fleet, log, proofs } = options;
  const sessions = new WeakMap<object, Session>();
  const open = new Set<GuardedSocket>();
  const sentAway = new Set<string>();
  const deliveries = new Deliveries();
  const subscriptions = new SiteSubscriptions(fleet, deliveries, (site) => options.isKnownSite(site));
  const runInOrder = keyedQueue();
  const yieldToEventLoop = sharedYield();
  const admission = new Admission();
  let published = 0;
  let connections = 0;
  let closing = false;

  function sessionOf(client: Client | null): Session {
    const session = client === null ? undefined : sessions.get(client.conn);
    if (session === undefined) throw new AppError("internal", "the connection has no session");
    return session;
  }

  /** Returns the error with which aedes closes the connection. */
  function reportViolation(session: Session, code: RefusalCode, violation: string): Error {
    const sender = session.client === session.socket.remote ? "a client" : `site ${JSON.stringify(session.client)}`;
    const error = new AppError(code, `${sender} ${violation}`, { where: session.socket.remote });
    session.failed = true;
    if (!closing) events.onViolation({ client: session.client, code, message: formatError(error) });
    return error;
  }

  /** aedes acknowledges the message after `done`, when the hub has stored it. */
  function deliver(session: Session, packet: PublishPacket, done: (error?: Error | null) => void): void {
    // The id is read now, because a second CONNECT could change it before the message is stored.
    const { client } = session;
    const isWill = packet === session.will;
    // A site says that it is online for brokers that retain its will. Its hello tells the hub.
    if (!isWill && packet.topic.endsWith("/presence")) return done();
    const { frame } = messageOf(packet);
    session.waitingBytes += frame.byteLength;
    admission.messageCame();
    if (session.waitingBytes > PACKET_MAX_BYTES) session.socket.pauseReading();
    runInOrder(client, async () => {
      let failure: Error | null = null;
      try {
        // This lets the hub get all messages of one event loop iteration together, and store them
        // in one transaction.
        await yieldToEventLoop();
        // The will of a failed connection is still delivered, unless the hub itself is shutting
        // down.
        if (closing || (session.failed && !isWill)) throw new AppError("unreachable", "the connection has ended");
        await events.onMessage({ topic: packet.topic, client, frame });
      } catch (error) {
        failure = error instanceof Error ? error : new Error(String(error));
        if (!closing && !session.failed) {
          log.warn(
            { site: client, topic: packet.topic },
            `a message was not stored and is not acknowledged: ${formatError(error)}`,
          );
        }
        session.failed = true;
      }
      session.waitingBytes -= frame.byteLength;
      admission.messageStored();
      if (session.waitingBytes <= PACKET_MAX_BYTES) session.socket.resumeReading();
      setImmediate(done, failure);
    });
  }

  function sendFile(session: Session, client: Client, packet: PublishPacket, done: (error?: Error) => void): void {
    if (session.waitingFiles === MAX_WAITING_FILES)
      return done(reportViolation(session, "too-large", "asks for files faster than it reads them"));
    const request = session.hasTls && session.connection ? readFileRequest(messageOf(packet).frame) : null;
    const payload = encodeFileAnswer((request && options.readFile?.(request, session.client)) ?? USE_HTTPS);
    session.waitingFiles += 1;
    // The acknowledgement and the file leave in one TLS record. aedes writes the acknowledgement at
    // once, and the file in the next iteration of the event loop.
    session.socket.cork();
    deliveries.sendOnce(client, { topic: topicOf(fleet, session.client, "down/file"), payload }, () => {
      session.waitingFiles -= 1;
    });
    setImmediate(() => session.socket.uncork());
    done();
  }

  const broker = new Aedes({
    mq: NO_ROUTING,
    heartbeatInterval: HEARTBEAT_MS,
    connectTimeout: options.connectTimeoutMs ?? 30_000,
    preConnect(client, packet, done) {
      const session = sessionOf(client);
      session.client = packet.clientId;
      session.will = packet.will;
      // The client id is made unique. Otherwise aedes would close an older connection with the same
      // id before the new connection has proved anything.
      connections += 1;
      packet.clientId = `${packet.clientId} ${connections}`;
      const refused = connectViolation(fleet, { ...packet, clientId: session.client });
      if (refused !== undefined) session.refused = refused;
      // There are no persistent sessions.
      packet.clean = true;
      done(null, true);
    },
    authenticate(client, _user, password, done) {
      const session = sessionOf(client);
      let returnCode = NOT_AUTHORIZED;
      if (session.refused === undefined && !options.isKnownSite(session.client)) {
        session.refused = UNKNOWN_SITE;
      }
      if (session.refused === undefined && proofs !== undefined) {
        const problem = password == null ? NO_PASSWORD : proofs.passwordProblem(session.client, String(password));
        if (problem !== null) [session.refused, returnCode] = [problem, BAD_PASSWORD];
        else if (!session.socket.destroyed)
          session.question = new OpenQuestion(session.client, proofs, () => session.socket.destroy());
      }
      if (session.refused === undefined && options.mustWait?.(session.client) === true) {
        const error = new AppError("sender", "the site must wait");
        return done(Object.assign(error, { returnCode: ID_REJECTED }) satisfies AuthenticateError, false);
      }
      if (session.refused === undefined && sentAway.delete(session.client)) {
        const error = new AppError("unreachable", "the site should try its next address");
        return done(Object.assign(error, { returnCode: UNAVAILABLE }) satisfies AuthenticateError, false);
      }
      if (session.refused === undefined) {
        if (session.question === undefined) {
          session.connection = null;
          session.socket.maxPacketBytes = PACKET_MAX_BYTES;
        }
        done(null, true);
        return;
      }
      const error = reportViolation(session, "sender", session.refused);
      done(Object.assign(error, { returnCode }) satisfies AuthenticateError, false);
    },
    authorizePublish(client, packet, done) {
      // aedes would keep a copy of a retained message, which nobody reads.
      packet.retain = false;
      const session = sessionOf(client);
      // A site can be retired while it is connected.
      const violation = options.isKnownSite(session.client)
        ? publishViolation(fleet, session.client, packet)
        : UNKNOWN_SITE;
      if (violation !== undefined) {
        done(reportViolation(session, "sender", violation));
        return;
      }
      const { question } = session;
      const isWill = packet === session.will;
      // The will is dropped because the site may still be online. Either the site never proved this
      // connection, or it has a newer connection.
      if (isWill && (question !== undefined || subscriptions.isReplaced(session.client, client))) return done();
      if (client !== null && packet.topic.endsWith("/up/file")) return sendFile(session, client, packet, done);
      if (question === undefined) return deliver(session, packet, done);
      const answer = question.readAnswer(messageOf(packet));
      if (answer === null) question.postpone(() => deliver(session, packet, done));
      else {
        session.connection = answer;
        delete session.question;
        session.socket.maxPacketBytes = PACKET_MAX_BYTES;
        // The acknowledgements and the retained assignment leave in one TLS record.
        session.socket.cork();
        if (client !== null) subscriptions.subscribe(session.client, client);
        setImmediate(() => session.socket.uncork());
        question.answered();
        done();
      }
    },
    authorizeSubscribe(client, subscription, done) {
      const session = sessionOf(client);
      const violation = options.isKnownSite(session.client)
        ? subscribeViolation(fleet, session.client, subscription.topic)
        : UNKNOWN_SITE;
      if (violation === undefined) done(null, subscription);
      else done(reportViolation(session, "sender", violation));
    },
  });
  await broker.listen();
  // Without a listener, an error would end the process. The types of aedes lack the event.
  const emitter: EventEmitter = broker;
  emitter.on("error", (error: Error) => log.error({ error: error.message }, "the broker failed"));
  broker.on("clientError", (client, error) => {
    log.debug({ site: client.id, error: error.message }, "the connection of a site failed");
  });

  broker.on("ack", (_, client) => deliveries.acknowledge(client));
  broker.on("clientDisconnect", (client) => deliveries.end(client));

  broker.on("subscribe", (added, client) => {
    const session = sessionOf(client);
    if (!added.some(({ topic }) => topic === siteFilter(fleet, session.client))) return;
    if (session.question === undefined) subscriptions.subscribe(session.client, client);
    else deliveries.send(client, session.question.message());
  });
  broker.on("unsubscribe", (filters, client) => {
    const { client: site } = sessionOf(client);
    if (filters.includes(siteFilter(fleet, site))) subscriptions.unsubscribe(site, client);
  });

  function accept(stream: Duplex, remote: string, hasTls = true): void {
    // A handshake can end after the hub has begun to stop.
    if (closing || options.isLeading?.() === false) stream.destroy();
    else admission.admit(stream, () => begin(stream, remote, hasTls));
  }

  function begin(stream: Duplex, remote: string, hasTls: boolean): void {
    const socket = new GuardedSocket(stream, remote, (violation) => reportViolation(session, "too-large", violation));
    const session: Session = {
      socket,
      client: remote,
      hasTls,
      waitingBytes: 0,
      waitingFiles: 0,
      failed: false,
    };
    sessions.set(socket, session);
    open.add(socket);
    socket.on("close", () => {
      session.question?.close();
      open.delete(socket);
    });
    broker.handle(socket);
  }
  const server = createServer({ noDelay: true }, (tcp) => accept(tcp, remoteAddressOf(tcp), false));
  const port = options.port === null ? null : await listen(server, { host, port: options.port, key: "mqtt" }, log);

  return {
    accept,
    hasSite: (site) => subscriptions.has(site),
    admitHandshake: (socket, begin) => admission.admitHandshake(socket, begin),
    disconnect() {
      for (const socket of open) socket.destroy();
    },
    sendAway(sites) {
      for (const site of sites) sentAway.add(site);
      for (const socket of open) if (sentAway.has(sessions.get(socket)?.client ?? "")) socket.destroy();
    },
    connections() {
      const found = new Map<string, SiteConnection | null>();
      for (const socket of open) {
        const { client, connection } = sessions.get(socket) ?? {};
        if (client !== undefined && connection !== undefined) found.set(client, connection);
      }
      return found;
    },
    url: port === null ? "" : `mqtt://${host.includes(":") ? `[${host}]` : host}:${port}`,
    async publish(topic, frame, { retain }) {
      if (frame.byteLength + topic.length + 4 > PACKET_MAX_BYTES) {
        throw new AppError("too-large", `a frame of ${frame.byteLength} bytes; a packet takes ${PACKET_MAX_BYTES}`, {
          where: topic,
        });
      }
      if (closing) throw new AppError("unreachable", "the broker is closed", { where: topic });
      const payload = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
      const received = subscriptions.publish(topic, payload, { retain });
      published += 1;
      if (published % PUBLISHED_PER_BATCH === 0) await yieldToEventLoop();
      await received;
    },
    async close() {
      closing = true;
      admission.close();
      const stopped = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const socket of open) socket.destroy();
      await new Promise<void>((resolve) => broker.close(resolve));
      await stopped;
    },
  };
}

function messageOf({ topic, payload }: PublishPacket): { topic: string; frame: Uint8Array } {
  return { topic, frame: typeof payload === "string" ? Buffer.from(payload) : payload };
}

/**
 * Returns a function whose callers all continue together, in the next iteration of the event loop.
 */
function sharedYield(): () => Promise<void> {
  let next: Promise<void> | null = null;
  return () => {
    next ??= new Promise((resolve) => {
      setImmediate(() => {
        next = null;
        resolve();
      });
    });
    return next;
  };
}
