import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { BODY_MAX_BYTES, PACKET_MAX_BYTES } from "../../shared/contract/messages/protocol.ts";
import { type TrustMessage, toRelay } from "../../shared/contract/messages/relayed-documents.ts";
import { encodeUnsigned } from "../../shared/crypto/signed-message.ts";
import type { SignedDocument } from "../../shared/ports.ts";

/** The numbers of the documents that a site has, or 0 for a document that it lacks. */
export interface TrustVersions {
  root: number;
  record: number;
  head: number;
}

export interface NumberedDocument {
  number: number;
  document: SignedDocument;
}

/** The newest documents for a site. */
export interface TrustDocuments {
  /** The roots, oldest first and without gaps. */
  roots: readonly NumberedDocument[];
  /**
   * This is null if the record is not valid under the newest root, because the site would refuse
   * it.
   */
  record: NumberedDocument | null;
  head: NumberedDocument | null;
}

/** Leaves space for the MQTT header, topic and packet id around the frame. */
const PACKET_OVERHEAD = 512;

/**
 * Packs as many of the site's missing documents as fit into one packet, in the order in which the
 * site needs them: roots, its record, the head. The rest follows after the site's next report.
 * Returns null if nothing is missing.
 */
export function trustFrame(versions: TrustVersions, { roots, record, head }: TrustDocuments): Uint8Array | null {
  const missing = roots.filter(({ number }) => number > versions.root).map(({ document }) => toRelay(document));
  // After a new root, a record may have been signed again without getting a new number.
  const needsRecord = record !== null && (record.number > versions.record || missing.length > 0);
  const newRecord = needsRecord ? { record: toRelay(record.document) } : {};
  const newHead = head !== null && head.number > versions.head ? { head: toRelay(head.document) } : {};
  const candidates: TrustMessage[] = [
    { roots: missing, ...newRecord, ...newHead },
    { roots: missing, ...newRecord },
    ...missing.map((_, index) => ({ roots: missing.slice(0, missing.length - index) })),
    { roots: [], ...newHead },
  ];
  for (const candidate of candidates) {
    const frame = isEmpty(candidate) ? null : encodeIfFits(candidate);
    if (frame !== null) return frame;
  }
  return null;
}

function isEmpty({ roots, record, head }: TrustMessage): boolean {
  return roots.length === 0 && record === undefined && head === undefined;
}

function encodeIfFits(message: TrustMessage): Uint8Array | null {
  const json = stringifySorted(message);
  if (Buffer.byteLength(json) > BODY_MAX_BYTES) return null;
  const frame = encodeUnsigned(json, "deflate");
  return frame.length > PACKET_MAX_BYTES - PACKET_OVERHEAD ? null : frame;
}
