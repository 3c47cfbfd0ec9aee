import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { FRAME_NAMESPACE, type TopicKind, topicOf } from "../../shared/contract/messages/protocol.ts";
import { encodeFrame } from "../../shared/crypto/signed-message.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { ChangedSet } from "../assignments/assignment-sets.ts";
import type { SiteAssignment } from "../store/store.ts";

const SIGNED_PER_BATCH = 250;

export interface Signer {
  fleet: string;
  /** A key of the root's role `assign`. */
  key: PrivateKey;
}

export interface SignedFrame {
  topic: string;
  frame: Uint8Array;
}

/** Signing thousands of sets takes seconds, so the hub handles other work in between. */
export async function signAssignments(signer: Signer, sets: readonly ChangedSet[]): Promise<SiteAssignment[]> {
  const signed: SiteAssignment[] = [];
  for (const { site, set, assigned } of sets) {
    const { frame } = signFrame(signer, site, "down/assign", set);
    signed.push({ site, set, assigned, frame: copyFromPool(frame) });
    if (signed.length % SIGNED_PER_BATCH === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  return signed;
}

export function signFrame({ fleet, key }: Signer, site: string, kind: TopicKind, body: object): SignedFrame {
  const topic = topicOf(fleet, site, kind);
  const namespace = FRAME_NAMESPACE[kind];
  return { topic, frame: encodeFrame({ topic, namespace, json: stringifySorted(body), format: "deflate", key }) };
}

/** A small Buffer would keep its whole pool of 64 KB in memory. */
function copyFromPool(bytes: Uint8Array): Buffer {
  return Buffer.from(Uint8Array.from(bytes).buffer);
}
