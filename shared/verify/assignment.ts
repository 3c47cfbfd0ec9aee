import { validate } from "../contract/documents/validate.ts";
import { ASSIGN_MAX_BYTES, type AssignmentSet, assignmentSet } from "../contract/messages/assignment.ts";
import { BODY_MAX_BYTES, FRAME_NAMESPACE, topicOf } from "../contract/messages/protocol.ts";
import { openFrame } from "../crypto/signed-message.ts";
import { AppError } from "../errors.ts";
import { roleSigners, type TrustedRoot } from "./root.ts";

declare const verified: unique symbol;
export type VerifiedAssignment = AssignmentSet & { readonly [verified]: true };

/** `last` describes the last accepted assignment set. Its `key` identifies the signing key. */
export interface AssignmentContext {
  site: string;
  root: TrustedRoot;
  last: { term: number; number: number; key: string } | null;
}

/**
 * Verifies a received assignment set. Returns null for the last accepted set, which the broker
 * sends again after each connect. Throws `assignment` for an older set from the same key. Whether
 * an item may start is checked later, when it is about to start.
 */
export function verifyAssignment(
  frame: Uint8Array,
  context: AssignmentContext,
): { set: VerifiedAssignment; key: string } | null {
  const fleet = context.root.document.fleet;
  const topic = topicOf(fleet, context.site, "down/assign");
  const { keys } = roleSigners(context.root, "assign");
  const opened = openFrame({
    topic,
    namespace: FRAME_NAMESPACE["down/assign"],
    bytes: frame,
    maxBytes: ASSIGN_MAX_BYTES,
    maxInflated: BODY_MAX_BYTES,
    keys,
  });
  const set = validate(assignmentSet, opened.json, topic);
  if (set.fleet !== fleet)
    throw new AppError("fleet", `the assignment is for fleet ${set.fleet}, not ${fleet}`, { where: `${topic} /fleet` });
  if (set.site !== context.site)
    throw new AppError("assignment", `the assignment is for site ${set.site}, not ${context.site}`, {
      where: `${topic} /site`,
    });
  const { last } = context;
  if (last !== null && last.key === opened.key.spki) {
    const order = set.term - last.term || set.number - last.number;
    if (order === 0) return null;
    if (order < 0) {
      const message = `assignment ${set.term}.${set.number} is older than the accepted ${last.term}.${last.number}`;
      throw new AppError("assignment", message, { where: topic });
    }
  }
  return { set: set as VerifiedAssignment, key: opened.key.spki };
}
