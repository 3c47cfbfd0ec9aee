import type { VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { AppError, isRefusal } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { Source, VersionRef } from "../../shared/source/source.ts";
import { type VerifiedManifest, verifyManifest } from "../../shared/verify/bundle.ts";
import { addChunk, finishFile, startFile, type VerifiedFile } from "../../shared/verify/bundle-file.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import {
  documentDigest,
  storeFiles,
  storeVersion,
  type VerificationContext,
  verifyVersion,
  versionsOnDisk,
} from "./accept-version.ts";
import { type RefusalSink, recordRefusal, wasRefused } from "./record-refusal.ts";
import type { Trust } from "./trust.ts";

/** How many of the newest versions are fetched when the site has none of the bundle. */
const INITIAL_VERSIONS = 2;
/**
 * Each transaction writes several pages and syncs the disk, so small files are collected until they
 * have this size together. After a power cut, a site downloads at most one batch again.
 */
const BATCH_BYTES = 128 * 1024;

export interface BundlePull {
  refusals: RefusalSink;
  verification: VerificationContext;
  source: Source;
  trust: Trust;
  bundle: string;
}

/**
 * Fetches all new versions at a head of `bundles/<name>`, and the versions in `missing` however old
 * they are. Records what is refused. Returns the first error that proves that the source delivers
 * other bytes than were signed.
 */
export async function pullVersions(work: BundlePull, head: string, missing: Set<string>): Promise<AppError | null> {
  const { refusals, source, trust, bundle } = work;
  const onDisk = new Set(versionsOnDisk(refusals.store, bundle).map(({ digest }) => digest));
  let newVersionsLeft = onDisk.size === 0 ? INITIAL_VERSIONS : Number.POSITIVE_INFINITY;
  let badContent: AppError | null = null;
  // The newest version comes first, so all versions after the first known version are old.
  for (const ref of await source.versions(head)) {
    if (wasRefused(refusals, { bundle, id: ref.id, trust })) continue;
    const document = await fetchManifest(work, ref);
    if (document === null) continue;
    const digest = documentDigest(document);
    const isKnown = onDisk.has(digest);
    if (isKnown) newVersionsLeft = 0;
    if (newVersionsLeft <= 0 && missing.size === 0) return badContent;
    if (isKnown || (newVersionsLeft <= 0 && !missing.has(digest))) continue;
    const refusal = await fetchVersion(work, ref, document);
    if (refusal === null) newVersionsLeft -= 1;
    else if (refusal.code === "digest") badContent ??= refusal;
    missing.delete(digest);
  }
  return badContent;
}

/**
 * Records a refusal and returns null if the source lists a version, but has no usable manifest for
 * it.
 */
async function fetchManifest(work: BundlePull, ref: VersionRef): Promise<SignedDocument | null> {
  try {
    return await work.source.manifest(ref);
  } catch (error) {
    if (!isVersionError(error)) throw error;
    recordRefusal(work.refusals, { ...work, id: ref.id, digest: null }, error);
    return null;
  }
}

/**
 * Returns true for errors that concern only this version. `malformed` means a broken transfer,
 * which is retried.
 */
function isVersionError(error: unknown): error is AppError {
  return (
    error instanceof AppError && (error.code === "not-found" || error.code === "too-large" || error.code === "digest")
  );
}

/**
 * Stores a version after a trial render. Returns the refusal, or null if the version is now
 * complete on disk.
 */
async function fetchVersion(work: BundlePull, ref: VersionRef, document: SignedDocument): Promise<AppError | null> {
  const { refusals, verification, bundle } = work;
  let isFetching = false;
  try {
    const manifest = verifyVersion(verification, bundle, document);
    isFetching = true;
    await fetchFiles(work, ref, manifest);
    isFetching = false;
    storeVersion(verification, manifest, document, () =>
      refusals.store.deleteRefusal(bundle, `${refusals.source} ${ref.id}`),
    );
    return null;
  } catch (error) {
    const concernsVersion = isFetching ? isVersionError : isRefusal;
    if (!concernsVersion(error)) throw error;
    const pair = signedVersionOrder(document, bundle, verification.root);
    recordRefusal(refusals, { ...work, id: ref.id, digest: documentDigest(document), pair }, error);
    return error;
  }
}

/** Returns null if the signatures are not valid for this bundle. */
function signedVersionOrder(document: SignedDocument, bundle: string, root: TrustedRoot): VersionOrder | null {
  try {
    const { epoch, seq } = verifyManifest(document, bundle, root).manifest;
    return [epoch, seq];
  } catch (error) {
    if (isRefusal(error)) return null;
    throw error;
  }
}

/** Skips files that are already on disk from another version or from an interrupted pull. */
async function fetchFiles(
  { refusals: { store }, source }: BundlePull,
  ref: VersionRef,
  { manifest }: VerifiedManifest,
): Promise<void> {
  const missing = manifest.files.filter((file) => !store.hasBlob(file.sha256));
  if (missing.length === 0) return;
  const incoming = new Map(missing.map((file) => [file.path, startFile(file)]));
  const batch: VerifiedFile[] = [];
  let batchBytes = 0;
  try {
    for await (const { path, bytes, last } of source.blobs(ref, missing)) {
      const file = incoming.get(path);
      if (file === undefined)
        throw new AppError("malformed", "the source sent a file that was not requested", { where: `files/${path}` });
      addChunk(file, bytes);
      if (!last) continue;
      const verified = finishFile(file);
      incoming.delete(path);
      batch.push(verified);
      batchBytes += verified.bytes.length;
      if (batchBytes < BATCH_BYTES) continue;
      storeFiles(store, batch.splice(0));
      batchBytes = 0;
    }
  } finally {
    // This also runs when the connection is cut, so that the next pull continues after these files.
    storeFiles(store, batch);
  }
  const [path] = incoming.keys();
  if (path !== undefined) throw new AppError("digest", "the source did not send this file", { where: `files/${path}` });
}
