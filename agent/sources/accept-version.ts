import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { render } from "../../shared/render/render.ts";
import { type VerifiedBundle, type VerifiedManifest, verifyFiles, verifyForSite } from "../../shared/verify/bundle.ts";
import { type VerifiedFile, verifyStoredFile } from "../../shared/verify/bundle-file.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";
import type { AgentStore, StoredVersion } from "../store/store.ts";
import type { Unseal } from "./trust.ts";

export interface VerificationContext {
  store: AgentStore;
  root: TrustedRoot;
  record: VerifiedSiteRecord;
  clock: { now: number; synced: boolean };
  unseal: Unseal;
}

/** Checks a manifest before its files are fetched. Throws a refusal. */
export function verifyVersion(
  { store, root, record, clock }: VerificationContext,
  bundle: string,
  document: SignedDocument,
): VerifiedManifest {
  const marks = store.marksOf(bundle);
  const known = versionsOnDisk(store, bundle);
  return verifyForSite(document, bundle, root, { record, marks, known, ...clock });
}

/** Stores the files in one transaction. */
export function storeFiles(store: AgentStore, files: readonly VerifiedFile[]): void {
  if (files.length === 0) return;
  store.transaction("store.saveBlob", () => {
    for (const { sha256, bytes } of files) store.saveBlob(sha256, bytes);
  });
}

/** Stores a version after a trial render. All of its files must be on disk. Throws a refusal. */
export function storeVersion(
  { store, record, unseal }: VerificationContext,
  manifest: VerifiedManifest,
  document: SignedDocument,
  deleteRefusal = () => {},
): void {
  const bundle = loadFiles(store, manifest);
  render(bundle, { record, hubValues: {}, secrets: unseal(bundle, record) });
  const files = manifest.manifest.files.map(({ sha256 }) => sha256);
  store.transaction("store.accept", () => {
    store.saveManifest(storedVersion(manifest), files, document);
    deleteRefusal();
  });
}

/** Verifies the files of a manifest from disk. Throws `digest` for a missing or damaged file. */
export function loadFiles(store: AgentStore, manifest: VerifiedManifest): VerifiedBundle {
  const files = new Map<string, VerifiedFile>();
  for (const { sha256 } of manifest.manifest.files) {
    const bytes = store.blob(sha256);
    if (bytes !== null) files.set(sha256, verifyStoredFile(sha256, bytes));
  }
  return verifyFiles(manifest, files);
}

function storedVersion({ manifest, digest, root }: VerifiedManifest): StoredVersion {
  const { name, version, epoch, seq, floor } = manifest;
  return { bundle: name, version, digest, pair: [epoch, seq], floor, root };
}

/** Returns the newest version first. */
export function versionsOnDisk(store: AgentStore, bundle: string): StoredVersion[] {
  return store
    .versions()
    .filter((version) => version.bundle === bundle)
    .toReversed();
}

/** Returns the digests whose versions are not on disk. */
export function missingDigests(versions: readonly StoredVersion[], digests: readonly string[]): string[] {
  const onDisk = new Set(versions.map((version) => version.digest));
  return digests.filter((digest) => !onDisk.has(digest));
}

export function documentDigest(document: SignedDocument): string {
  return sha256Hex(document.body);
}
