import * as z from "zod/mini";
import { AppError } from "../../errors.ts";
import {
  bootNonce,
  count,
  dnsLabel,
  positiveInteger,
  shortDigest,
  textPattern,
  timestamp,
  version,
} from "../documents/schema-types.ts";
import { diff } from "./diff.ts";
import { logQuery, siteLogs } from "./site-logs.ts";
import { siteObjects } from "./site-objects.ts";
import { operationRequest, operationResult } from "./site-operation.ts";

/** Defines the MQTT 3.1.1 topics, `skerry/1/<fleet>/<site>/...`, and the small messages. */

export const TOPIC_KINDS = [
  "up/hello",
  "up/report",
  "up/event",
  "up/answer",
  "up/file",
  "presence",
  "down/assign",
  "down/ack",
  "down/ask",
  "down/trust",
  "down/identify",
  "down/hello",
  "down/news",
  "down/gone",
  "down/file",
] as const;
export type TopicKind = (typeof TOPIC_KINDS)[number];

/** SSHSIG namespaces. They keep a broker from passing one kind of message off as another. */
export const FRAME_NAMESPACE: Readonly<Record<TopicKind, string>> = {
  "up/hello": "skerry-hello@v1",
  "up/report": "skerry-report@v1",
  "up/event": "skerry-event@v1",
  "up/answer": "skerry-answer@v1",
  presence: "skerry-presence@v1",
  "down/assign": "skerry-assign@v1",
  "down/ack": "skerry-ack@v1",
  "down/ask": "skerry-ask@v1",
  // This message is not signed as a whole, because each document in it has its own signatures. See
  // `relayed-documents.ts`.
  "down/trust": "skerry-trust@v1",
  // This message is not signed, because a site must also answer a hub whose key it does not know
  // yet.
  "down/identify": "skerry-identify@v1",
  // This message is empty and not signed. A hub that uses an external broker sends it after a
  // start, to ask for a new hello.
  "down/hello": "skerry-hello@v1",
  // This message is empty and not signed. It only keeps a site from skipping its next poll.
  "down/news": "skerry-news@v1",
  // This message is empty and not signed. An external broker sends it to all sites when it loses
  // the hub.
  "down/gone": "skerry-gone@v1",
  // These messages are not signed. `mirror-file.ts` explains why.
  "up/file": "skerry-file@v1",
  "down/file": "skerry-file@v1",
};

/**
 * An agent offers these ALPN names in the TLS handshake for its WebSocket. No server ever selects
 * `skerry-site`, which only tells a busy hub that this client can wait.
 */
export const SITE_ALPN = "skerry-site";
export const WEB_SOCKET_ALPN = ["http/1.1", SITE_ALPN];

/** The size limits for a packet, before and after its sender is authenticated. */
export const UNAUTHENTICATED_PACKET_MAX_BYTES = 1024;
export const PACKET_MAX_BYTES = 256 * 1024;
/** The size limit for a body after decompression. */
export const BODY_MAX_BYTES = 1024 * 1024;

export function topicOf(fleet: string, site: string, kind: TopicKind): string {
  return `skerry/1/${fleet}/${site}/${kind}`;
}

/** Throws `malformed` for any other topic. */
export function parseTopic(topic: string): { fleet: string; site: string; kind: TopicKind } {
  const [product, protocol, fleet, site] = topic.split("/", 4);
  const kindText = topic.slice(`${product}/${protocol}/${fleet}/${site}/`.length);
  const kind = TOPIC_KINDS.find((known) => known === kindText);
  if (product !== "skerry" || protocol !== "1" || fleet === undefined || site === undefined || kind === undefined) {
    throw new AppError("malformed", "this is not a topic of Skerry", { where: topic.slice(0, 200) });
  }
  return { fleet, site, kind };
}

/** A signed message as it was received. */
const frame = textPattern("must be base64", /^[A-Za-z0-9+/]+={0,2}$/);
/** The hub's last messages to the site, with their signatures, which the site cannot forge. */
const hubFrames = z.object({ assign: z.optional(frame), ack: z.optional(frame) });

/** A site sends a hello after each connect. It shows the hub whether either side has lost data. */
export const hello = z.object({
  boot: bootNonce,
  agent: version,
  assignment: z.optional(z.tuple([positiveInteger, positiveInteger])),
  /** The highest report and event numbers that a hub *acknowledged*, or 0 if there are none yet. */
  report: count,
  event: count,
  /** The numbers of the site's current root and record, or 0 if it has none yet. */
  root: count,
  record: count,
  /** Proves `assignment`, `report` and `event` to a hub that has lost its data. */
  shown: z.optional(hubFrames),
  /**
   * The site's time, if nothing has changed since the report with the number `report`. The site
   * then sends no report for this connection, unless the hub asks for one.
   */
  unchangedAt: z.optional(timestamp),
});
export type Hello = z.infer<typeof hello>;

/**
 * Confirms which reports and events the hub has stored, so that the site can delete them. `term`
 * distinguishes a restored hub from its earlier state.
 */
export const ack = z.strictObject({
  boot: bootNonce,
  term: positiveInteger,
  report: count,
  event: count,
  full: z.optional(z.boolean()),
});
export type Ack = z.infer<typeof ack>;

/**
 * Presence is only a hint, because the site signs its offline message when it connects, and the
 * broker sends it later.
 */
export const presence = z.object({ online: z.boolean(), boot: bootNonce });
export type Presence = z.infer<typeof presence>;

/** A request to one site, with a deadline in RFC 3339. */
export const ask = z.discriminatedUnion("what", [
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("sync") }),
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("diagnostics") }),
  /** Requests the site's objects with their health. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("objects") }),
  /** Follows each hello, and gets no answer. From then on, the hub tells the site of news. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("announce"), hub: version }),
  /** Requests logs. Only the agent process with this `boot` answers, and only once. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("logs"), boot: bootNonce, query: logQuery }),
  /** Requests an operation. Only the agent process with this `boot` carries it out, once. */
  z.strictObject({
    id: dnsLabel,
    deadline: z.string(),
    what: z.literal("repair"),
    boot: bootNonce,
    request: operationRequest,
  }),
  /** Requests the changes of a prepared version, by the hash that the site reported. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("diff"), diff: shortDigest }),
]);
export type Ask = z.infer<typeof ask>;
export const ISSUER_MAX_LENGTH = 300;
export const answer = z.object({
  id: dnsLabel,
  boot: bootNonce,
  /** Absent if the site does not have the requested diff. The receiver must check its hash. */
  diff: z.optional(diff),
  /** Present only in answers to `objects`. */
  objects: z.optional(siteObjects),
  /** Present only in answers to `logs`. */
  logs: z.optional(siteLogs),
  /** Present only in answers to `repair`. */
  repair: z.optional(operationResult),
  /**
   * The issuer of the certificate that a TLS-inspecting proxy presents to the site. It is present
   * only in answers to `identify`.
   */
  proxy: z.optional(z.string().check(z.maxLength(ISSUER_MAX_LENGTH))),
});
export type Answer = z.infer<typeof answer>;

/**
 * With this message, the hub asks a new connection to prove which site it is. The signed answer
 * repeats the id.
 */
export const identify = z.strictObject({ id: dnsLabel });
