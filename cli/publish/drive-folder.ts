import { rmdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { DRIVE_PATHS } from "../../shared/contract/messages/drive.ts";
import { AppError } from "../../shared/errors.ts";
import { openRegularFile } from "../../shared/files/regular-file.ts";
import { unfinishedPath } from "../../shared/files/unfinished-path.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { MirrorFolder } from "../../shared/mirror/mirror-folder.ts";
import { mirrorPath } from "../../shared/source/mirror-layout.ts";
import { folderImages, type ImageMirror } from "../features/images/image-mirror.ts";
import { filesOfUnlistedDrive } from "./unlisted-drive.ts";

/** Lists the files that Skerry has written to a drive, one on each line. */
const FILE_LIST = "root/skerry-files.txt";
/** Anyone can edit the list, so it counts only for paths that a drive can have. */
const LISTABLE =
  /^(?:index\.json|(?:index|head)\.zst|join\.yaml|(?:root|sites|bundles|blobs|images|assignments)(?:\/\w[\w.+-]*)+)$/;
/** A folder with one of these entries may be a mirror or a fleet repository. */
const RESERVED: ReadonlySet<string> = new Set([mirrorPath.index, mirrorPath.head, "root", "sites", "bundles", "blobs"]);

/**
 * Replaces what Skerry has written to a drive, and touches no other file. Each file is on the list
 * before it is written, so the next call cleans up after an interrupted one.
 */
export async function replaceDriveFiles(
  folder: string,
  mirror: MirrorFolder,
  files: ReadonlyMap<string, Uint8Array>,
  copyImages: (to: ImageMirror) => Promise<void>,
): Promise<void> {
  const old = await ownFiles(folder, mirror);
  const present = await takenPaths(mirror, [...files.keys()], old);
  const different: string[] = [];
  for (const [path, bytes] of files)
    if (present.includes(path) && !(await mirror.read(path).catch(() => null))?.equals(bytes)) different.push(path);
  refuseToReplace(folder, different);
  const listed = [...files.keys()].filter((path) => !present.includes(path));
  const write = (isDue: (path: string) => boolean): Promise<void> =>
    mirror.forEach(files, async ([path, bytes]) => {
      if (isDue(path) && !present.includes(path)) await mirror.replace(path, bytes);
    });

  await mirror.makeFolder(DRIVE_PATHS.assignments);
  await writeList(mirror, old);
  // The index is deleted first and written last, so that no site reads half a drive.
  await mirror.remove(mirrorPath.index);
  for (const path of old) await removeFile(folder, mirror, path);
  await writeList(mirror, listed);
  await write(isAssignment);
  const images = folderImages(folder, mirror);
  const put: ImageMirror["put"] = async (path, file, onSent) => {
    refuseToReplace(folder, await takenPaths(mirror, [path], listed));
    listed.push(path);
    await writeList(mirror, listed);
    await images.put(path, file, onSent);
  };
  await copyImages({ ...images, put });
  await write((path) => !isAssignment(path) && path !== mirrorPath.index);
  await mirror.sync();
  await write((path) => path === mirrorPath.index);
  await mirror.sync();
}

/** A site tells an unfinished drive from an empty folder by these files, so they come first. */
function isAssignment(path: string): boolean {
  return posix.dirname(path) === DRIVE_PATHS.assignments;
}

async function ownFiles(folder: string, mirror: MirrorFolder): Promise<string[]> {
  const paths = (await mirror.read(FILE_LIST))?.toString().split(/\r?\n/) ?? (await filesOfUnlistedDrive(mirror));
  if (paths !== null) return [...new Set([mirrorPath.index, ...paths])].filter((path) => LISTABLE.test(path));
  refuseToReplace(
    folder,
    (await mirror.names("")).filter((name) => RESERVED.has(name.toLowerCase())),
  );
  return [];
}

/** Returns the paths at which a person has a file. The file systems of most drives ignore case. */
async function takenPaths(mirror: MirrorFolder, paths: readonly string[], own: readonly string[]): Promise<string[]> {
  const taken = new Set<string>();
  for (const parent of new Set(paths.map((path) => posix.dirname(path))))
    for (const name of await mirror.names(parent)) taken.add(posix.join(parent, name).toLowerCase());
  for (const path of own) taken.delete(path.toLowerCase());
  return paths.filter((path) => taken.has(path.toLowerCase()));
}

function refuseToReplace(where: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  throw new AppError("usage", `this folder has other files that a drive would replace: ${listFirst(paths, 10)}`, {
    where,
    fix: `move them, or write to a new folder such as ${join(where, "skerry")}`,
  });
}

async function writeList(mirror: MirrorFolder, paths: readonly string[]): Promise<void> {
  await mirror.replace(FILE_LIST, paths.map((path) => `${path}\n`).join(""));
  await mirror.sync();
}

/** Also removes an unfinished copy of the file, and the folders below the top that become empty. */
async function removeFile(folder: string, mirror: MirrorFolder, path: string): Promise<void> {
  for (const each of [path, unfinishedPath(path)]) {
    // A folder of this name, or a file behind a link that leaves the drive, is not Skerry's.
    const file = await openRegularFile(folder, each).catch(() => null);
    if (file === null) continue;
    await file.close();
    await mirror.remove(each);
    for (let parent = posix.dirname(path); parent.includes("/"); parent = posix.dirname(parent))
      await rmdir(join(folder, parent)).catch(() => {});
  }
}
