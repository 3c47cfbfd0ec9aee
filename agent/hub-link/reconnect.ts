import { USE_HTTPS } from "../../shared/contract/messages/mirror-file.ts";
import { PACKET_MAX_BYTES, parseTopic, type TopicKind, topicOf } from "../../shared/contract/messages/protocol.ts";
import type { SiteNetwork } from "../../shared/contract/messages/site-network.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import type { Clock, Random } from "../../shared/ports.ts";
import { nextDelay, type ReconnectDelays, TAKEOVER_MS, TAKEOVER_ROUND_MS, takeoverDelay } from "./backoff.ts";
import { FileRequests } from "./file-requests.ts";
import type { Link, LinkEvents } from "./link.ts";

/** One attempt at a connection, from the first packet to its end. */
export interface Connection {
  /** Rejects with `unreachable` when the connection ends before the broker's acknowledgement. */
  publish(topic: string, frame: Uint8Array, retain: boolean): Promise<void>;
  readonly bytes: { up: number; down: number };
  readonly proxyIssuer?: string | undefined;
  readonly network?: SiteNetwork;
  /** This is true if the hub has announced that it accepts `up/file` on this connection. */
  readonly offersFiles?: boolean;
  /** Closes the connection at once. `onEnd` is then called with this reason. */
  drop(reason: string): void;
  /**
   * Sends pending data, then ends the connection without a DISCONNECT, so that the broker publishes
   * the will.
   */
  leave(): void;
}

export interface ConnectionEvents {
  onUp(): void;
  onMessage(topic: string, frame: Uint8Array): void;
  /**
   * This is called exactly once, as the last event, and not before `open` returns. `mustWait` means
   * that the hub is reachable, but refuses this site for now.
   */
  onEnd(reason: string, mustWait?: boolean): void;
}

export interface ReconnectOptions {
  fleet: string;
  site: string;
  clock: Clock;
  random: Random;
  backoff: ReconnectDelays;
  /** Whether the next attempt is the first of a round over all routes. By default, each one is. */
  beginsRound?(): boolean;
}

/**
 * MQTT adds these bytes to topic and payload, for the length of the topic and for the packet id.
 */
const OVERHEAD = 2 + 2;
/** A site that the hub refuses for now waits this many times its longest delay. */
const LONG_WAIT = 10;

/**
 * Keeps one connection open until `close` is called. `onDisconnect` gets the reason whenever a
 * connection ends or an attempt fails. Unknown topics are ignored, because a newer hub may use
 * them.
 */
export function keepConnected(
  options: ReconnectOptions,
  open: (events: ConnectionEvents) => Connection,
  events: LinkEvents,
): Link {
  const { fleet, site, clock, random } = options;
  const pastBytes = { up: 0, down: 0 };
  let current: Connection | undefined;
  let files: FileRequests | undefined;
  let upSince: number | undefined;
  let failures = 0;
  let dialedAt = 0;
  let lostAt: number | undefined;
  let isRenewing = false;
  let hurriesUntil = Number.NEGATIVE_INFINITY;
  let closing: { promise: Promise<void>; resolve: () => void } | undefined;
  let cancelAttempt = clock.after(nextDelay(0, random(), options.backoff), dial);

  function dial(): void {
    isRenewing = false;
    dialedAt = clock.monotonic();
    current = open({ onUp, onMessage, onEnd });
  }

  function onUp(): void {
    upSince = clock.monotonic();
    const connection = current;
    if (connection?.offersFiles === true)
      files = new FileRequests(clock, (frame) => connection.publish(topicOf(fleet, site, "up/file"), frame, false));
    events.onConnect();
  }

  function onMessage(topic: string, frame: Uint8Array): void {
    const kind = kindOf(topic);
    if (kind === undefined || closing !== undefined) return;
    try {
      if (kind === "down/file") files?.onAnswer(frame);
      else events.onMessage(kind, frame, topic);
    } catch (error) {
      // The process must not crash here, because the broker would send the same retained frame
      // after a restart.
      current?.drop(`cannot process the message on ${topic}: ${messageOf(error)}`);
    }
  }

  function kindOf(topic: string): TopicKind | undefined {
    try {
      const parsed = parseTopic(topic);
      return parsed.fleet === fleet ? parsed.kind : undefined;
    } catch {
      return undefined;
    }
  }

  function onEnd(reason: string, mustWait = false): void {
    pastBytes.up += current?.bytes.up ?? 0;
    pastBytes.down += current?.bytes.down ?? 0;
    current = undefined;
    files?.end();
    files = undefined;
    const upMs = upSince === undefined ? undefined : clock.monotonic() - upSince;
    // A broker may accept connections and drop them at once, which must not reset the backoff.
    const wasStable = upMs !== undefined && upMs > nextDelay(failures, 1, options.backoff);
    failures = wasStable ? 0 : failures + 1;
    if (upMs !== undefined && (lostAt === undefined || upMs > TAKEOVER_ROUND_MS)) lostAt = clock.monotonic();
    upSince = undefined;
    if (closing === undefined)
      cancelAttempt = clock.after(delayAfter(upMs) + (mustWait ? LONG_WAIT * options.backoff.maxMs : 0), dial);
    events.onDisconnect(reason);
    closing?.resolve();
  }

  /** `upMs` says how long the last connection lasted, and is undefined after a failed attempt. */
  function delayAfter(upMs: number | undefined): number {
    if (isRenewing) return 0;
    const { backoff, beginsRound = () => true } = options;
    const [now, chance] = [clock.monotonic(), random()];
    // A hub that lets an attempt wait, or drops a connection at once, does not need more attempts.
    const isHubBusy = upMs === undefined ? now - dialedAt > TAKEOVER_ROUND_MS : upMs < backoff.baseMs;
    const expectsStandby = lostAt !== undefined && now - lostAt < TAKEOVER_MS && !isHubBusy;
    const longest =
      expectsStandby || now < hurriesUntil ? takeoverDelay(beginsRound(), chance, backoff) : backoff.maxMs;
    // The whole fleet may have lost its hub, so the reconnects are spread again.
    const spread = upMs === undefined ? 0 : nextDelay(0, chance, backoff);
    return Math.max(spread, Math.min(longest, nextDelay(failures, chance, backoff)));
  }

  return {
    async publish(kind, frame, { retain = false } = {}) {
      const topic = topicOf(fleet, site, kind);
      if (OVERHEAD + topic.length + frame.byteLength > PACKET_MAX_BYTES) {
        throw new AppError(
          "too-large",
          `the message has ${frame.byteLength} bytes, and a packet at most ${PACKET_MAX_BYTES}`,
          {
            where: topic,
          },
        );
      }
      if (current === undefined || upSince === undefined) {
        throw new AppError("unreachable", "not connected to the hub", { where: topic });
      }
      await current.publish(topic, frame, retain);
      files?.onAcknowledged();
    },
    renew(forMs) {
      if (closing !== undefined) return;
      hurriesUntil = Math.max(hurriesUntil, clock.monotonic() + forMs);
      isRenewing = upSince !== undefined;
      if (isRenewing) current?.leave();
      else if (current === undefined) {
        cancelAttempt();
        dial();
      }
    },
    askForFile: async (request) => files?.ask(request) ?? USE_HTTPS,
    get connected() {
      return upSince !== undefined;
    },
    get bytes() {
      return { up: pastBytes.up + (current?.bytes.up ?? 0), down: pastBytes.down + (current?.bytes.down ?? 0) };
    },
    get proxyIssuer() {
      return current?.proxyIssuer;
    },
    get isDirect() {
      // Only the hub itself offers the files of its mirror.
      return current?.offersFiles === true;
    },
    get network() {
      return current?.network;
    },
    close() {
      if (closing === undefined) {
        closing = Promise.withResolvers<void>();
        cancelAttempt();
        if (current === undefined) closing.resolve();
        else current.leave();
      }
      return closing.promise;
    },
  };
}
