import { DRIVE_PATHS, driveAssignmentPath } from "../../shared/contract/messages/drive.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { imageParts, readImageDocument } from "../../shared/mirror/image-parts.ts";
import { packedNames } from "../../shared/mirror/mirror-documents.ts";
import type { MirrorFolder } from "../../shared/mirror/mirror-folder.ts";
import { findManifest, listVersions } from "../../shared/mirror/mirror-version.ts";
import { humanReadablePath, mirrorPath, readIndex } from "../../shared/source/mirror-layout.ts";

const VERSION_FILE = /^(?:bundle\.json(?:\.[^.]+\.sig)?|(?:bundle|all|from-[0-9a-f]+)\.zst)$/;

/**
 * Finds the files that Skerry has written to a drive that has no list of them. Returns null if the
 * folder is not a drive.
 */
export async function filesOfUnlistedDrive(mirror: MirrorFolder): Promise<string[] | null> {
  const roots = await mirror.names("root");
  // Only a mirror or a fleet repository has its roots as JSON.
  if (roots.includes("1.json") || !(await isDrive(mirror))) return null;
  const index = await mirror
    .read(mirrorPath.index)
    .then((bytes) => bytes && readIndex(bytes))
    .catch(() => null);
  const files = [mirrorPath.head, ...roots.filter((name) => /^\d+\.zst$/.test(name)).map((name) => `root/${name}`)];
  if (index !== null) files.push(humanReadablePath(mirrorPath.index));
  for (const site of await packedNames(mirror, "sites")) files.push(`sites/${site}.zst`, driveAssignmentPath(site));
  // No index names the join file, but its secret must not travel with every later drive.
  if (/^kind: "?Join\/v1\b/m.test(String(await mirror.read(DRIVE_PATHS.joinFile)))) files.push(DRIVE_PATHS.joinFile);
  // An unfinished drive has no index.
  for (const bundle of index === null ? await packedNames(mirror, "bundles") : Object.keys(index.bundles))
    files.push(...(await filesOfBundle(mirror, bundle)));
  return files;
}

export async function isDrive(mirror: MirrorFolder): Promise<boolean> {
  return (await mirror.names("")).some((name) => name.toLowerCase() === DRIVE_PATHS.assignments);
}

async function filesOfBundle(mirror: MirrorFolder, bundle: string): Promise<string[]> {
  const versions = await listVersions(mirror, bundle).catch(() => null);
  if (versions === null) return [];
  const files = [mirrorPath.versions(bundle), humanReadablePath(mirrorPath.versions(bundle))];
  for (const entry of versions) {
    const folder = mirrorPath.folder(bundle, entry.version);
    for (const name of await mirror.names(folder)) if (VERSION_FILE.test(name)) files.push(`${folder}/${name}`);
    const manifest = await findManifest(mirror, bundle, entry);
    if (manifest === null) continue;
    const images = manifest.images.map(({ digest }) => digest);
    const { documents, blobs } = await imageParts(images, (digest) => readImageDocument(mirror, digest));
    files.push(
      ...manifest.files.map(({ sha256 }) => mirrorPath.blob(sha256)),
      ...[...documents, ...blobs].map(imagePath.blob),
    );
  }
  return files;
}
