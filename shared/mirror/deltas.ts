import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { SignedDocument } from "../ports.ts";
import { changedFiles, createDelta, DELTA_MAX_BYTES } from "../source/bundle-delta.ts";
import { deltaName } from "../source/source.ts";

/**
 * Deltas are built from this many previous versions. A site with an older version fetches the whole
 * new version.
 */
export const MAX_DELTAS = 3;

export interface CompleteVersion {
  manifest: BundleManifest;
  document: SignedDocument;
  /** The files in the order of the manifest. */
  files: readonly { path: string; bytes: Uint8Array }[];
}

/** A published version that a delta starts from. */
export interface DeltaBase {
  digest: string;
  manifest: BundleManifest;
  body: Uint8Array;
  /**
   * Returns the content of these files by path. Paths that the version does not have are left out.
   */
  read(paths: readonly string[]): Promise<ReadonlyMap<string, Uint8Array>>;
}

/**
 * Builds a delta from each older version. A delta is kept only if it is smaller than `wholeSize`,
 * the size of the whole version.
 */
export async function buildDeltas(
  { manifest, document, files }: CompleteVersion,
  older: readonly DeltaBase[],
  wholeSize: number,
): Promise<{ deltas: { path: string; bytes: Uint8Array }[]; leftOut: string[] }> {
  const contents = new Map(files.map((file) => [file.path, file]));
  const deltas: { path: string; bytes: Uint8Array }[] = [];
  const leftOut: string[] = [];
  for (const old of older) {
    const changed = changedFiles(old.manifest, manifest).flatMap(({ path }) => contents.get(path) ?? []);
    const oldFiles = await old.read(changed.map(({ path }) => path));
    const delta = await createDelta(
      { body: old.body, file: (path) => oldFiles.get(path) ?? null },
      { document, changed },
    );
    if (delta !== null && delta.length < wholeSize) deltas.push({ path: deltaName(old.digest), bytes: delta });
    else {
      const reason = delta === null ? `larger than ${DELTA_MAX_BYTES} bytes` : "not smaller than the whole version";
      leftOut.push(`delta from ${manifest.name} ${old.manifest.version}: ${reason}`);
    }
  }
  return { deltas, leftOut };
}
