import {
  BUNDLE_MAX_BYTES,
  type BundleManifest,
  bundleManifest as bundleSchema,
} from "../../shared/contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { changedFiles, readDeltaFiles, readDeltaManifest } from "../../shared/source/bundle-delta.ts";
import type { Source } from "../../shared/source/source.ts";
import { addChunk, finishFile, startFile } from "../../shared/verify/bundle-file.ts";
import {
  documentDigest,
  storeFiles,
  storeVersion,
  type VerificationContext,
  verifyVersion,
  versionsOnDisk,
} from "./accept-version.ts";

/** The publisher creates deltas from the last three versions. */
const MAX_BASE_VERSIONS = 3;

/**
 * Fetches the newest version as a delta from a version on disk. Returns false if no delta fits or
 * the result is not valid, and the caller then fetches the whole version. Throws when the network
 * fails.
 */
export async function pullDelta(
  context: VerificationContext,
  source: Source,
  bundle: string,
  head: string,
): Promise<boolean> {
  for (const base of versionsOnDisk(context.store, bundle).slice(0, MAX_BASE_VERSIONS)) {
    const delta = await fetchDelta(source, head, base.digest);
    const manifest = context.store.manifest(base.digest);
    if (delta !== null && manifest !== null) return applyDelta(context, bundle, delta, manifest.body);
  }
  return false;
}

async function fetchDelta(source: Source, head: string, digest: string): Promise<Uint8Array | null> {
  try {
    return await source.delta(head, digest);
  } catch (error) {
    if (error instanceof AppError && error.code === "unreachable") throw error;
    if (error instanceof AppError) return null;
    throw error;
  }
}

function applyDelta(context: VerificationContext, bundle: string, delta: Uint8Array, baseBody: Uint8Array): boolean {
  const { store } = context;
  try {
    const document = readDeltaManifest(delta, baseBody);
    if (versionsOnDisk(store, bundle).some(({ digest }) => digest === documentDigest(document))) return false;
    const next = verifyVersion(context, bundle, document);
    const baseJson = parseCanonicalJson(baseBody, "bundle.json", BUNDLE_MAX_BYTES);
    const base: BundleManifest = validate(bundleSchema, baseJson, "bundle.json");
    const baseFiles = new Map(base.files.map((file) => [file.path, file.sha256]));
    const changed = changedFiles(base, next.manifest);
    const contents = readDeltaFiles(delta, changed, (path) => store.blob(baseFiles.get(path) ?? ""));
    const files = changed.map((file, index) => {
      const incoming = startFile(file);
      addChunk(incoming, contents[index] ?? new Uint8Array());
      return finishFile(incoming);
    });
    storeFiles(store, files);
    storeVersion(context, next, document);
    return true;
  } catch (error) {
    if (error instanceof AppError && error.code !== "storage" && error.code !== "internal") return false;
    throw error;
  }
}
