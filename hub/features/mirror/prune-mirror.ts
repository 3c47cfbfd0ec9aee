import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { MAX_DELTAS } from "../../../shared/mirror/deltas.ts";
import { listImageFiles } from "../../../shared/mirror/image-files.ts";
import { imageParts, isUnusedImageFile, readImageDocument } from "../../../shared/mirror/image-parts.ts";
import { packedNames } from "../../../shared/mirror/mirror-documents.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { findManifest, listVersions } from "../../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../../shared/ports.ts";
import { mirrorPath, type VersionList } from "../../../shared/source/mirror-layout.ts";
import {
  type AcceptedVersion,
  type BundleVersion,
  namedVersions,
  type RepositoryState,
} from "../../repository/repository-state.ts";

export interface MirrorRetention {
  /** A version that was built before this time has expired, unless it is in use. */
  before: number;
  isInUse(digest: string): boolean;
}

/** `newer` counts the versions of the bundle that were published after this one. */
export type KeepRule = (version: { digest: string; createdAt: string; newer: number }) => boolean;

/** The newest versions always stay, because the deltas of the next version are built from them. */
export function keepRule({ before, isInUse }: MirrorRetention, repository: RepositoryState): KeepRule {
  const named = new Set(namedVersions(repository).map(({ digest }) => digest));
  return ({ digest, createdAt, newer }) =>
    newer < MAX_DELTAS || Date.parse(createdAt) >= before || named.has(digest) || isInUse(digest);
}

/**
 * Deletes the expired versions, and the files and images that no other version needs. No version
 * may be written meanwhile. If the process is killed, the next call finishes the work.
 */
export async function pruneMirror(
  folder: string,
  retention: MirrorRetention,
  repository: RepositoryState,
): Promise<void> {
  const mirror = new MirrorFolder(folder, noJournal);
  const isKept = keepRule(retention, repository);
  const [blobs, images] = [new Set<string>(), new Set<string>()];
  for (const bundle of await packedNames(mirror, "bundles")) {
    await pruneVersions(mirror, bundle, isKept, (manifest) => {
      for (const { sha256 } of manifest.files) blobs.add(mirrorPath.blob(sha256));
      for (const { digest } of manifest.images) images.add(digest);
    });
  }
  for (const name of await mirror.names("blobs")) if (!blobs.has(`blobs/${name}`)) await mirror.remove(`blobs/${name}`);

  const read = (digest: string): Promise<Uint8Array | null> => readImageDocument(mirror, digest);
  // The hub cannot restore an image, so it also keeps those of a version that it has yet to write.
  const kept = await imageParts([...images, ...imagesIn(repository, isKept)], read);
  // A rollout file can name an expired version again. The small manifests of its images then show
  // the hub that the layers are missing, so that the run waits for them.
  const { documents } = await imageParts([...images, ...imagesIn(repository, () => true)], read);
  for (const file of await listImageFiles(folder)) {
    if (isUnusedImageFile(file, { ...kept, documents }, retention.before)) await mirror.remove(file.path);
  }
}

/** The folders are deleted before the list is written, because the disk may be full. */
async function pruneVersions(
  mirror: MirrorFolder,
  bundle: string,
  isKept: KeepRule,
  onKept: (manifest: BundleManifest) => void,
): Promise<void> {
  const kept: VersionList = [];
  for (const [newer, entry] of (await listVersions(mirror, bundle)).entries()) {
    const manifest = await findManifest(mirror, bundle, entry);
    if (!isKept({ ...entry, createdAt: manifest?.createdAt ?? "", newer })) continue;
    kept.push(entry);
    if (manifest !== null) onKept(manifest);
  }
  const versions = new Set(kept.map(({ version }) => version));
  for (const name of await mirror.names(`bundles/${bundle}`)) {
    if (!versions.has(name)) await mirror.remove(`bundles/${bundle}/${name}`);
  }
  await mirror.writeList(mirrorPath.versions(bundle), kept);
}

/** Returns those of a bundle's versions that belong in the mirror, newest first. */
export function keptVersions(versions: Iterable<BundleVersion>, isKept: KeepRule): AcceptedVersion[] {
  return [...versions]
    .filter((version) => version.kind === "accepted")
    .toSorted((a, b) => compareVersionOrder(b.pair, a.pair))
    .filter(({ digest, publication: { createdAt } }, newer) => isKept({ digest, createdAt, newer }));
}

function imagesIn({ bundles }: RepositoryState, isKept: KeepRule): string[] {
  return [...bundles.values()]
    .flatMap((versions) => keptVersions(versions.values(), isKept))
    .flatMap(({ images = [] }) => images.map((image) => image.slice(image.lastIndexOf("@") + 1)));
}
