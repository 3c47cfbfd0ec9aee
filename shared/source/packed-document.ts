import { BUNDLE_MAX_BYTES } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import { isJsonObject } from "../kubernetes/kube-object.ts";
import type { SignedDocument } from "../ports.ts";

/**
 * A document with its signatures in one file, so that no reader combines a new document with old
 * signatures:
 *
 *    u32 length of the document, big-endian | document | {"<key>":"<signature>"}
 */

const SIGNATURES_MAX_BYTES = 512 * 1024;
export const PACKED_DOCUMENT_MAX_BYTES = 4 + BUNDLE_MAX_BYTES + SIGNATURES_MAX_BYTES;

export function packDocument({ body, signatures }: SignedDocument): Buffer {
  const sorted = [...signatures].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Buffer.concat([uint32(body.length), body, Buffer.from(JSON.stringify(Object.fromEntries(sorted)))]);
}

/** The result is not verified. Throws `malformed`. */
export function unpackDocument(frame: Buffer): SignedDocument {
  const [body, rest] = splitAtLength(frame);
  const parsed = parse(rest);
  if (!isJsonObject(parsed)) throw formatError();
  const signatures = Object.entries(parsed).map(([key, armored]): [string, string] => {
    if (typeof armored !== "string") throw formatError();
    return [key, armored];
  });
  return { body, signatures: new Map(signatures) };
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Splits a buffer into its first, length-prefixed part and the rest. Throws `malformed`. */
export function splitAtLength(frame: Buffer): [Buffer, Buffer] {
  const size = frame.length < 4 ? -1 : frame.readUInt32BE(0);
  if (size < 0 || size > frame.length - 4) throw formatError();
  return [frame.subarray(4, 4 + size), frame.subarray(4 + size)];
}

function parse(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch (cause) {
    throw formatError(cause);
  }
}

function formatError(cause?: unknown): AppError {
  return new AppError("malformed", "this is not a document with its signatures", { cause });
}
