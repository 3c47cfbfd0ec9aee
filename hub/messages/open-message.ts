import { compile, lazy } from "zod/mini";
import { validate } from "../../shared/contract/documents/validate.ts";
import { type EventBatch, eventBatch } from "../../shared/contract/messages/event.ts";
import {
  type Answer,
  answer,
  BODY_MAX_BYTES,
  FRAME_NAMESPACE,
  type Hello,
  hello,
  PACKET_MAX_BYTES,
  type Presence,
  parseTopic,
  presence,
  type TopicKind,
} from "../../shared/contract/messages/protocol.ts";
import { type Report, report } from "../../shared/contract/messages/report.ts";
import { openFrame, openFrameInBackground } from "../../shared/crypto/signed-message.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import { sharingParts } from "../fleet/share-parts.ts";

/**
 * Every view of the fleet shows a report's entries, so a single report must not make views slow.
 */
const MAX_REPORT_ENTRIES = 1_000;
/**
 * Most messages are of these kinds, and a compiled schema checks them several times faster. Each is
 * compiled for its first message, which a standby and the admin commands never get.
 */
const COMPILED = { report: lazy(() => compile(report)), eventBatch: lazy(() => compile(eventBatch)) };
/** A short report has no crash counts, so it would be a poor model for others. */
const SHARE = { withCrashes: sharingParts(), others: sharingParts() };

/** A message as it came from the broker, before verification. */
export interface IncomingMessage {
  topic: string;
  /** The client id of the connection. */
  client: string;
  frame: Uint8Array;
}

/** A message that is valid and signed by its site. */
export type VerifiedMessage = { site: string } & (
  | { kind: "hello"; body: Hello }
  | { kind: "report"; body: Report }
  | { kind: "event"; body: EventBatch }
  | { kind: "answer"; body: Answer }
  | { kind: "presence"; body: Presence }
);

export interface KnownSenders {
  fleet: string;
  /** Returns the report keys in a site's record, or undefined if the site has no record. */
  keysOf(site: string): readonly PublicKey[] | undefined;
}

/** A verified message from a client, or the reason why the message was refused. */
export type ReceivedMessage = { client: string } & ({ message: VerifiedMessage } | { error: unknown });

/** Throws a refusal. The frame is inflated and parsed only after its signature was verified. */
export function openMessage(incoming: IncomingMessage, senders: KnownSenders): VerifiedMessage {
  const sent = requireSender(incoming, senders);
  return verifiedMessage(sent, openFrame(sent.frame).json);
}

/**
 * Works like `openMessage`, but verifies the signature in another thread, and returns a refusal
 * instead of throwing it.
 */
export async function receiveMessage(incoming: IncomingMessage, senders: KnownSenders): Promise<ReceivedMessage> {
  const { client } = incoming;
  try {
    const sent = requireSender(incoming, senders);
    return { client, message: verifiedMessage(sent, (await openFrameInBackground(sent.frame)).json) };
  } catch (error) {
    return { client, error };
  }
}

function requireSender({ topic, client, frame }: IncomingMessage, senders: KnownSenders) {
  const { fleet, site, kind } = parseTopic(topic);
  if (fleet !== senders.fleet) throw new AppError("fleet", `the message is for fleet ${fleet}`, { where: topic });
  if (client !== site) {
    throw new AppError("sender", `client ${client.slice(0, 80)} sends a message of site ${site}`, { where: topic });
  }
  const keys = senders.keysOf(site);
  if (keys === undefined) {
    throw new AppError("sender", `site ${site} has no signed record`, {
      where: topic,
      fix: "sign a site record for it and publish it",
    });
  }
  const namespace = FRAME_NAMESPACE[kind];
  const limits = { maxBytes: PACKET_MAX_BYTES, maxInflated: BODY_MAX_BYTES };
  return { site, kind, frame: { topic, namespace, bytes: frame, ...limits, keys } };
}

function verifiedMessage({ site, kind, frame }: ReturnType<typeof requireSender>, json: unknown): VerifiedMessage {
  return { site, ...parseBody(kind, json, frame.topic) } as VerifiedMessage;
}

function parseBody(kind: TopicKind, json: unknown, topic: string) {
  switch (kind) {
    case "up/hello":
      return { kind: "hello", body: validate(hello, json, topic) };
    case "up/report":
      return { kind: "report", body: withSharedParts(limited(validate(COMPILED.report, json, topic), topic)) };
    case "up/event":
      return { kind: "event", body: validate(COMPILED.eventBatch, json, topic) };
    case "up/answer":
      return { kind: "answer", body: validate(answer, json, topic) };
    case "presence":
      return { kind: "presence", body: validate(presence, json, topic) };
    default:
      throw new AppError("sender", "sites may not send messages of this kind", { where: topic });
  }
}

function withSharedParts(body: Report): Report {
  return SHARE[body.items.some(({ crashes }) => crashes !== undefined) ? "withCrashes" : "others"](body);
}

function limited(body: Report, topic: string): Report {
  const entries = body.items.length + (body.refused?.length ?? 0) + (body.prepared?.length ?? 0);
  if (entries <= MAX_REPORT_ENTRIES) return body;
  throw new AppError("too-large", `the report names ${entries} versions; the limit is ${MAX_REPORT_ENTRIES}`, {
    where: topic,
    fix: "give this site fewer bundles",
  });
}
