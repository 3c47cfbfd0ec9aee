import { type BundleFile, type BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import { compressZstdInBackground, decompressZstd } from "../files/zstd.ts";
import type { SignedDocument } from "../ports.ts";
import { PACKED_DOCUMENT_MAX_BYTES, packDocument, splitAtLength, uint32, unpackDocument } from "./packed-document.ts";

/**
 * A delta leads a site from its version of a bundle to the newest one. It is two zstd frames (RFC
 * 8878), each compressed with old content as its dictionary:
 *
 *    u32 length of the first frame, big-endian
 *    frame: bundle.json with its signatures        dictionary: the old bundle.json
 *    frame: the changed files, in its order        dictionary: the old files at their paths
 *
 * There are two, so that the manifest can be verified before the files are unpacked. Every file
 * must still have its signed digest; after any error, the site fetches the whole version instead.
 */

/** If a delta would be larger, the site fetches the whole version instead. */
export const DELTA_MAX_BYTES = 1024 * 1024;
/** The size limit for the dictionary and for the unpacked files, which are in memory together. */
export const DELTA_FILES_MAX_BYTES = 16 * 1024 * 1024;

/** Returns the content of a file in the old version, or null if that version has no such file. */
export type OldFile = (path: string) => Uint8Array | null;

/** Returns the files of `next` whose content is not in the old version. */
export function changedFiles(old: BundleManifest, next: BundleManifest): BundleFile[] {
  const oldHashes = new Set(old.files.map((file) => file.sha256));
  return next.files.filter((file) => !oldHashes.has(file.sha256));
}

/**
 * Returns null if the delta would be too large. `changed` holds the content of `changedFiles`, in
 * the same order.
 */
export async function createDelta(
  old: { body: Uint8Array; file: OldFile },
  next: { document: SignedDocument; changed: readonly { path: string; bytes: Uint8Array }[] },
): Promise<Buffer | null> {
  const { document, changed } = next;
  const dictionary = dictionaryOf(changed, old.file);
  const files = Buffer.concat(changed.map(({ bytes }) => bytes));
  if (Math.max(dictionary.length, files.length) > DELTA_FILES_MAX_BYTES) return null;
  const first = await compressZstdInBackground(packDocument(document), old.body);
  const second = await compressZstdInBackground(files, dictionary);
  const frame = Buffer.concat([uint32(first.length), first, second]);
  return frame.length > DELTA_MAX_BYTES ? null : frame;
}

/** Returns the new manifest with its signatures, unverified. Throws `malformed` or `too-large`. */
export function readDeltaManifest(frame: Uint8Array, oldBody: Uint8Array): SignedDocument {
  const [first] = splitFrames(frame);
  return unpackDocument(decompressZstd(first, PACKED_DOCUMENT_MAX_BYTES, oldBody));
}

/**
 * Returns the unverified content of the `changed` files, in the same order. Throws `malformed` or
 * `too-large`.
 */
export function readDeltaFiles(frame: Uint8Array, changed: readonly BundleFile[], old: OldFile): Uint8Array[] {
  const total = changed.reduce((sum, { size }) => sum + size, 0);
  const dictionary = total > DELTA_FILES_MAX_BYTES ? null : dictionaryOf(changed, old);
  if (dictionary === null || dictionary.length > DELTA_FILES_MAX_BYTES) {
    throw new AppError("too-large", `the delta needs more than ${DELTA_FILES_MAX_BYTES} bytes of files`);
  }
  const [, second] = splitFrames(frame);
  const unpacked = decompressZstd(second, total, dictionary);
  if (unpacked.length !== total)
    throw new AppError("malformed", "the delta has fewer bytes than the manifest announces");
  let at = 0;
  return changed.map(({ size }) => {
    at += size;
    return unpacked.subarray(at - size, at);
  });
}

function dictionaryOf(changed: readonly { path: string }[], old: OldFile): Buffer {
  return Buffer.concat(changed.flatMap(({ path }) => old(path) ?? []));
}

function splitFrames(frame: Uint8Array): [Buffer, Buffer] {
  return splitAtLength(Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength));
}
