import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { type SiteEvent } from "../../shared/contract/messages/event.ts";
import {
  type Ack,
  type Answer,
  type Ask,
  ack,
  ask,
  BODY_MAX_BYTES,
  FRAME_NAMESPACE,
  type Hello,
  identify,
  PACKET_MAX_BYTES,
  type TopicKind,
  topicOf,
} from "../../shared/contract/messages/protocol.ts";
import { type TrustMessage, trustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import type { Report } from "../../shared/contract/messages/report.ts";
import { encodeFrame, type FrameFormat, openFrame, openUnsigned } from "../../shared/crypto/signed-message.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { roleSigners, type TrustedRoot } from "../../shared/verify/root.ts";

export interface Sender {
  fleet: string;
  site: string;
  key: PrivateKey;
  format: FrameFormat;
}

type Outgoing =
  | { kind: "up/hello"; body: Hello }
  | { kind: "up/report"; body: Report }
  | { kind: "up/event"; body: { boot: string; events: readonly SiteEvent[] } }
  | { kind: "up/answer"; body: Answer }
  | { kind: "presence"; body: { online: boolean; boot: string } };

export function signFrame({ fleet, site, key, format }: Sender, message: Outgoing): Uint8Array {
  return encodeFrame({
    topic: topicOf(fleet, site, message.kind),
    namespace: FRAME_NAMESPACE[message.kind],
    json: stringifySorted(message.body),
    format,
    key,
  });
}

/** Throws a refusal unless a hub that the root names has signed the message. */
export function openAck(frame: Uint8Array, site: string, root: TrustedRoot): Ack {
  return validate(ack, fromHub(frame, site, "down/ack", root), topicOf(root.document.fleet, site, "down/ack"));
}

export function openAsk(frame: Uint8Array, site: string, root: TrustedRoot): Ask {
  return validate(ask, fromHub(frame, site, "down/ask", root), topicOf(root.document.fleet, site, "down/ask"));
}

/**
 * The message has no signature, because the documents in it are signed themselves. Throws a refusal
 * if the format is invalid.
 */
export function openTrust(bytes: Uint8Array, { fleet, site }: Pick<Sender, "fleet" | "site">): TrustMessage {
  const topic = topicOf(fleet, site, "down/trust");
  return validate(
    trustMessage,
    openUnsigned({ topic, bytes, maxBytes: PACKET_MAX_BYTES, maxInflated: BODY_MAX_BYTES }),
    topic,
  );
}

export function openIdentify(bytes: Uint8Array, { fleet, site }: Pick<Sender, "fleet" | "site">): { id: string } {
  const topic = topicOf(fleet, site, "down/identify");
  const limits = { maxBytes: PACKET_MAX_BYTES, maxInflated: BODY_MAX_BYTES };
  return validate(identify, openUnsigned({ topic, bytes, ...limits }), topic);
}

function fromHub(bytes: Uint8Array, site: string, kind: TopicKind, root: TrustedRoot): unknown {
  const topic = topicOf(root.document.fleet, site, kind);
  const { keys } = roleSigners(root, "assign");
  return openFrame({
    topic,
    namespace: FRAME_NAMESPACE[kind],
    bytes,
    maxBytes: PACKET_MAX_BYTES,
    maxInflated: BODY_MAX_BYTES,
    keys,
  }).json;
}
