import * as z from "zod/mini";
import { parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import {
  count,
  dnsLabel,
  sha256,
  shortDigest,
  shortenDigest,
  siteId,
  textPattern,
  version,
  versionOrder,
} from "../contract/documents/schema-types.ts";
import { validate } from "../contract/documents/validate.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError, messageOf } from "../errors.ts";
import { compressZstd, decompressZstd } from "../files/zstd.ts";
import type { SignedDocument } from "../ports.ts";
import { PACKED_DOCUMENT_MAX_BYTES, packDocument, unpackDocument } from "./packed-document.ts";
import { deltaName } from "./source.ts";

/**
 * The files of a mirror, which any web server may serve (docs/reference/mirror-rules.md). Programs
 * read the `.zst` files; the `.json` and `.sig` files next to them are copies for people. All
 * content is untrusted. Names and versions become part of a path only through `pathPart`, which
 * checks them.
 */

const shortId = textPattern("must be 12 digits from 0 to 9 and a to f", /^[0-9a-f]{12}$/);

/**
 * The index is the file that sites poll. It takes half a kilobyte for 10 bundles and 16 groups of
 * site records.
 */
const index = z.strictObject({
  /**
   * For each bundle: the newest version, the first half of its digest, and the number of deltas
   * that lead to it.
   */
  bundles: z.record(dnsLabel, z.tuple([version, shortDigest, count])),
  /**
   * Sites are grouped by the first hex digit of the SHA-256 of their id. A group's value changes
   * whenever one of its records does.
   */
  sites: z.record(textPattern("must be one digit from 0 to 9 or a to f", /^[0-9a-f]$/), shortId),
  /** The number of the newest root, and an id that changes with any root or fleet head. */
  trust: z.optional(z.tuple([count, shortId])),
});
export type MirrorIndex = z.infer<typeof index>;
export const INDEX_MAX_BYTES = 1024 * 1024;

/** The versions of a bundle, newest first. */
const versionList = z.array(z.strictObject({ digest: sha256, pair: versionOrder, version }));
export type VersionList = z.infer<typeof versionList>;

/** Each function throws `malformed` if its name, version or digest is not valid. */
export const mirrorPath = {
  index: "index.zst",
  root: (number: number) => `root/${pathPart(count, number)}.zst`,
  head: "head.zst",
  record: (site: string) => `sites/${pathPart(siteId, site)}.zst`,
  versions: (bundle: string) => `bundles/${pathPart(dnsLabel, bundle)}.zst`,
  folder: (bundle: string, wanted: string) => `bundles/${pathPart(dnsLabel, bundle)}/${pathPart(version, wanted)}`,
  manifest: (bundle: string, wanted: string) => `${mirrorPath.folder(bundle, wanted)}/bundle.zst`,
  allFiles: (bundle: string, wanted: string) => `${mirrorPath.folder(bundle, wanted)}/all.zst`,
  delta: (bundle: string, wanted: string, from: string) =>
    `${mirrorPath.folder(bundle, wanted)}/${deltaName(pathPart(sha256, from))}`,
  blob: (hash: string) => `blobs/${pathPart(sha256, hash)}.zst`,
};

function pathPart<T>(kind: z.ZodMiniType<T>, value: T): T {
  if (kind.safeParse(value).success) return value;
  throw new AppError("malformed", `${JSON.stringify(value)} cannot be part of a path`);
}

/** Returns the path of the readable `.json` copy of a `.zst` file. */
export function humanReadablePath(path: string): string {
  return path.replace(/\.zst$/, ".json");
}

/** Identifies a file's content, so that a site can ask whether its copy is still current. */
export function fileId(bytes: Uint8Array): string {
  return shortenDigest(sha256Hex(bytes));
}

/** Throws `malformed`. */
export function readIndex(bytes: Uint8Array): MirrorIndex {
  return read(index, bytes, mirrorPath.index);
}

export function readVersionList(bytes: Uint8Array, where: string): VersionList {
  return read(versionList, bytes, where);
}

function read<T>(kind: z.ZodMiniType<T>, bytes: Uint8Array, where: string): T {
  try {
    return validate(kind, parseCanonicalJson(decompressZstd(bytes, INDEX_MAX_BYTES), where, INDEX_MAX_BYTES), where);
  } catch (cause) {
    const reason = messageOf(cause);
    throw new AppError("malformed", `the mirror's ${where} is malformed: ${reason}`, { where, cause });
  }
}

export function packSignedDocument(document: SignedDocument): Buffer {
  return compressZstd(packDocument(document));
}

/** Throws `malformed` or `too-large`. */
export function unpackSignedDocument(bytes: Uint8Array): SignedDocument {
  return unpackDocument(decompressZstd(bytes, PACKED_DOCUMENT_MAX_BYTES));
}

/**
 * Returns the largest size that a zstd frame of `size` bytes can have. Incompressible data grows a
 * little, and the frame has a header.
 */
export function packedMaxBytes(size: number): number {
  return size + Math.ceil(size / 128) + 1024;
}
