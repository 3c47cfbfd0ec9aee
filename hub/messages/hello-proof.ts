import { validate } from "../../shared/contract/documents/validate.ts";
import {
  type Ack,
  ack,
  BODY_MAX_BYTES,
  FRAME_NAMESPACE,
  type Hello,
  PACKET_MAX_BYTES,
  topicOf,
} from "../../shared/contract/messages/protocol.ts";
import { openFrame } from "../../shared/crypto/signed-message.ts";
import { AppError } from "../../shared/errors.ts";
import { verifyAssignment } from "../../shared/verify/assignment.ts";
import { roleSigners, type TrustedRoot } from "../../shared/verify/root.ts";

/** A hello includes messages that a hub signed for this site. They prove what the site was told. */

/** Throws a refusal unless the hello proves the assignment set that it names. */
export function requireAssignmentProof({ assignment = [0, 0], shown }: Hello, site: string, root: TrustedRoot): void {
  const problem = `the site names assignment ${assignment.join(".")}, which is not stored here`;
  const set = verifyAssignment(proofBytes(shown?.assign, problem), { site, root, last: null })?.set;
  if (set?.term === assignment[0] && set.number === assignment[1]) return;
  throw new AppError("assignment", `${problem}, and proves only ${set?.term}.${set?.number}`);
}

/**
 * Returns the last acknowledgement that the site received. Throws a refusal unless a hub signed it.
 */
export function openAckProof({ report, event, shown }: Hello, site: string, root: TrustedRoot): Ack {
  const problem = `the site names report ${report} and event ${event} as acknowledged, which are not stored here`;
  const topic = topicOf(root.document.fleet, site, "down/ack");
  const { json } = openFrame({
    topic,
    namespace: FRAME_NAMESPACE["down/ack"],
    bytes: proofBytes(shown?.ack, problem),
    maxBytes: PACKET_MAX_BYTES,
    maxInflated: BODY_MAX_BYTES,
    keys: roleSigners(root, "assign").keys,
  });
  return validate(ack, json, topic);
}

function proofBytes(frame: string | undefined, problem: string): Uint8Array {
  if (frame === undefined) throw new AppError("assignment", `${problem}, and does not prove it`);
  return Buffer.from(frame, "base64");
}
