import * as z from "zod/mini";
import {
  bootNonce,
  count,
  dnsLabel,
  positiveInteger,
  shortDigest,
  textPattern,
  version,
} from "../documents/schema-types.ts";
import { AppError } from "../errors.ts";
import { diff } from "./diff.ts";
import { logQuery, siteLogs } from "./site-logs.ts";
import { siteObjects } from "./site-objects.ts";
import { repairRequest, repairResult } from "./site-repair.ts";

/** Topics and small messages over MQTT 3.1.1, in `skerry/1/<fleet>/<site>/...`. */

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
  // Not signed as a whole: each document in it has its own signatures (`relayed-documents.ts`).
  "down/trust": "skerry-trust@v1",
  // Not signed either: a site also answers a hub whose key it does not know yet.
  "down/identify": "skerry-identify@v1",
  // Not signed, and empty: a hub behind another broker has started, and asks for a new hello.
  "down/hello": "skerry-hello@v1",
  // Not signed, and empty: it only keeps a site from skipping its next poll.
  "down/news": "skerry-news@v1",
  // Not signed: see `mirror-file.ts`.
  "up/file": "skerry-file@v1",
  "down/file": "skerry-file@v1",
};

/**
 * What an agent offers in the TLS handshake for its WebSocket. No server chooses the second name:
 * it tells a busy hub that this client can wait.
 */
export const SITE_ALPN = "skerry-site";
export const WEB_SOCKET_ALPN = ["http/1.1", SITE_ALPN];

/** Limits in bytes, before and after the sender is authenticated. */
export const UNAUTHENTICATED_PACKET_MAX_BYTES = 1024;
export const PACKET_MAX_BYTES = 256 * 1024;
/** Limit on an inflated body. */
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
const hubFrames = z.strictObject({ assign: z.optional(frame), ack: z.optional(frame) });

/** Sent after each connect. It shows the hub whether it, or the site, has lost data. */
export const hello = z.strictObject({
  boot: bootNonce,
  agent: version,
  assignment: z.optional(z.tuple([positiveInteger, positiveInteger])),
  /** Highest numbers that a hub *acknowledged*; 0 before the first. */
  report: count,
  event: count,
  /** Numbers of the current documents; 0 before the first. */
  root: count,
  record: count,
  /** Proves `assignment`, `report` and `event` to a hub that has lost its data. */
  shown: z.optional(hubFrames),
});
export type Hello = z.infer<typeof hello>;

/**
 * Confirms what the hub has committed, so that the site can delete it. `term` distinguishes a
 * restored hub from its earlier state.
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
 * Only a hint: the broker sends the offline message for the site, which signs it when it connects.
 */
export const presence = z.strictObject({ online: z.boolean(), boot: bootNonce });
export type Presence = z.infer<typeof presence>;

/** A request to one site, with a deadline in RFC 3339. */
export const ask = z.discriminatedUnion("what", [
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("sync") }),
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("diagnostics") }),
  /** Requests the objects with their health. Agents of 0.1.0 do not know it. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("objects") }),
  /**
   * Follows the hello of an agent from 0.3.0 on, and has no answer. It is not a field of `ack`,
   * because a site shows its last `ack` to an older hub, too.
   */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("announce"), hub: version }),
  /** From 0.3.0 on. Only this start of the agent answers it, and only once. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("logs"), boot: bootNonce, query: logQuery }),
  /** From 0.4.0 on. Only this start of the agent carries it out, and only once. */
  z.strictObject({
    id: dnsLabel,
    deadline: z.string(),
    what: z.literal("repair"),
    boot: bootNonce,
    request: repairRequest,
  }),
  /** Requests the changes of a prepared version, by the hash that the site reported. */
  z.strictObject({ id: dnsLabel, deadline: z.string(), what: z.literal("diff"), diff: shortDigest }),
]);
export type Ask = z.infer<typeof ask>;
export const ISSUER_MAX_LENGTH = 300;
export const answer = z.strictObject({
  id: dnsLabel,
  boot: bootNonce,
  /** Absent where the site no longer has it. The receiver must check its hash. */
  diff: z.optional(diff),
  /** Only in answers to `objects`, which hubs of 0.1.0 never ask. */
  objects: z.optional(siteObjects),
  /** Only in answers to `logs`. */
  logs: z.optional(siteLogs),
  /** Only in answers to `repair`. */
  repair: z.optional(repairResult),
  /**
   * Issuer of the certificate with which a proxy opens TLS on the way. Only in answers to
   * `identify`, because hubs of 0.1.0 do not know it, and never send that.
   */
  proxy: z.optional(z.string().check(z.maxLength(ISSUER_MAX_LENGTH))),
});
export type Answer = z.infer<typeof answer>;

/** The hub asks a new connection to prove which site it is: the signed answer has the same id. */
export const identify = z.strictObject({ id: dnsLabel });
