import type { BundleFile } from "../contract/documents/bundle-manifest.ts";
import type { SignedDocument } from "../ports.ts";

/**
 * A place from which documents and bundles are pulled. Everything that a source returns is
 * untrusted and must be verified. The contract tests are in `test/contract/source`. Calls throw
 * `AppError` with `unreachable` (try again), `not-found`, `malformed` (a hostile or broken source)
 * or `too-large`.
 */
export interface Source {
  /** The address without credentials, for logs and messages. */
  readonly address: string;
  /**
   * Polls the source with one small request that downloads no content. Returns an opaque id for
   * each ref: `trust`, `sites-<h>`, `bundles/<name>`, `main`, and `deltas/<name>` if the source has
   * deltas. An unchanged id means that nothing has changed. With `only`, refs that have none of
   * these prefixes may be left out.
   */
  heads(only?: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Returns the roots with a number above `after`, in ascending order. `head` is from `trust`. */
  roots(head: string, after: number): Promise<SignedDocument[]>;
  /** Returns the fleet head (`head.json`), or null if there is none. `head` is from `trust`. */
  fleetHead(head: string): Promise<SignedDocument | null>;
  /** Returns a site's record, or null if there is none. `head` is from the site's `sites-<h>`. */
  record(head: string, site: string): Promise<SignedDocument | null>;
  /**
   * Returns the versions at a head of `bundles/<name>`, newest first. Their names are not verified.
   * The content behind an id never changes.
   */
  versions(head: string): Promise<VersionRef[]>;
  manifest(ref: VersionRef): Promise<SignedDocument>;
  /**
   * Yields the files of a version in chunks, in the given order. The caller stops at the first byte
   * beyond a file's `size`. Throws `not-found` for a missing file.
   */
  blobs(ref: VersionRef, wanted: readonly BundleFile[]): AsyncIterable<BlobChunk>;
  /**
   * Returns the delta (`shared/source/bundle-delta.ts`) from the version with the digest `from` to
   * the newest version, or null if there is none. `head` is from `deltas/<name>`. A delta has at
   * most `DELTA_MAX_BYTES`.
   */
  delta(head: string, from: string): Promise<Uint8Array | null>;
  /** Opens a file of an image (`shared/images/image-layout.ts`). Git sources have no images. */
  imageFile?: OpenFile;
  close(): Promise<void>;
}

/**
 * Opens a file in a mirror, or returns null if it does not exist. Reading throws `too-large` after
 * `maxBytes`, because an endless zstd frame may unpack to nothing. The caller must read at least
 * the first chunk. `start` skips that many bytes, and is only for files that never change.
 */
export type OpenFile = (path: string, maxBytes: number, start?: number) => Promise<AsyncIterable<Uint8Array> | null>;

export interface VersionRef {
  /** The branch, which has the form `bundles/<name>`. */
  branch: string;
  /** An opaque id, which is a Git commit or a digest. */
  id: string;
  /** The version's name. It is not verified, and is only for display. */
  version: string;
  /** The author that the Git commit names, which proves nothing. Other sources leave it out. */
  author?: { name: string; email: string };
  /** Only commits of `main` have these. */
  links?: CommitLinks;
}

export interface CommitLinks {
  /** This is the last commit of the branch that the commit merges. */
  merged?: string | undefined;
  /** Lists the commits that a merge has brought, newest first. */
  brought?: { id: string; subject: string }[];
  /** Says what a merge is about, if its subject only names a branch. */
  title?: string | undefined;
  /** This is the beginning of the message below its subject, in which people name tickets. */
  body?: string | undefined;
  /** Lists the commits that have caused this commit's changes of rollout files. */
  causes: [rollout: string, commit: string][];
}

export interface BlobChunk {
  path: string;
  bytes: Uint8Array;
  /** An empty file consists of a single chunk that has no bytes and is the last. */
  last: boolean;
}

/** A site reads only this many bundles, because anybody who can write to a source can add more. */
export const MAX_BUNDLES = 256;

/**
 * If the Git server allows no partial clones, the hub reads this much of a compressed commit of
 * `main`, and half as much of one file.
 */
export const MAIN_MAX_BYTES: number = 64 * 1024 * 1024;
export const MAIN_LIMITS =
  "without partial clones, main may have 100,000 files with 64 MiB in all, and 32 MiB each; " +
  "set uploadpack.allowFilter on the Git server, delete large files with a new commit, or move them to Git LFS";

/**
 * Returns the branch that holds a site's record. There are 16 such branches, chosen by the first
 * hex digit of the SHA-256 of the site's id.
 */
export function recordBranch(siteSha256: string): string {
  return `sites-${siteSha256.slice(0, 1)}`;
}

/** Returns the file name of the delta from the version with this digest to the newest version. */
export function deltaName(from: string): string {
  return `from-${from.slice(0, 32)}.zst`;
}
