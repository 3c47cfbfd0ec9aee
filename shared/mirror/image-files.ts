import { appendFileSync, mkdirSync, statSync } from "node:fs";
import { open, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { formatTimestamp } from "../contract/documents/schema-types.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { freeDiskSpace } from "../files/free-disk-space.ts";
import { listFolder } from "../files/list-folder.ts";
import { digestOfFile } from "../images/file-digest.ts";

const FOLDERS = ["images/blobs/sha256", "images/deltas", "images/uploads"];
/** People may keep files of their own in these folders, for example on a web server. */
const OWN_NAME = /^\.?[0-9a-f]{64}(?:-from-[0-9a-f]{64})?(?:\.unfinished)?$/;
/** Image uploads leave this much disk space free for the hub's database. */
const RESERVED_BYTES = 1e9;

/** The list includes unfinished uploads. */
export async function listImageFiles(mirror: string): Promise<{ path: string; size: number; writtenAt: string }[]> {
  const files = [];
  for (const folder of FOLDERS) {
    for (const name of await listFolder(join(mirror, folder))) {
      if (!OWN_NAME.test(name)) continue;
      const found = await stat(join(mirror, folder, name)).catch(() => null);
      if (found !== null)
        files.push({ path: `${folder}/${name}`, size: found.size, writtenAt: formatTimestamp(found.mtimeMs) });
    }
  }
  return files;
}

export interface UploadPart {
  path: string;
  size: number;
  /** This is null for a delta whose hash is not known. Sites verify the layer that it produces. */
  sha256: string | null;
  offset: number;
  bytes: Uint8Array;
}

/**
 * Appends a part to an upload if it is the next part, and returns how many bytes of the file have
 * arrived. Sites see the file only when it is complete and has the expected hash. Throws `digest`,
 * `too-large` or `storage`.
 */
export async function receivePart(mirror: string, { path, size, sha256, offset, bytes }: UploadPart): Promise<number> {
  if (!path.startsWith("images/deltas/") && path !== `images/blobs/sha256/${sha256}`)
    throw new AppError("digest", "a blob must have its hash as its name", { where: path });
  const [upload, file] = [join(mirror, "images/uploads", sha256 ?? sha256Hex(`${path} ${size}`)), join(mirror, path)];
  // There must be no `await` until the part is written, because two senders may upload the same
  // file.
  const received = statSync(upload, { throwIfNoEntry: false })?.size ?? 0;
  if (received < size && offset !== received) return received;
  if (received < size || size === 0) {
    if (offset + bytes.length > size) throw new AppError("too-large", `the file has more than ${size} bytes`);
    for (const each of [upload, file]) mkdirSync(dirname(each), { recursive: true });
    requireDiskSpace(mirror, size - received);
    appendFileSync(upload, bytes);
    if (received + bytes.length < size) return received + bytes.length;
  }
  try {
    if (sha256 !== null && (await digestOfFile(upload)) !== `sha256:${sha256}`)
      throw new AppError("digest", "the uploaded file does not have its hash", { where: path, fix: "send it again" });
    await using handle = await open(upload, "r");
    await handle.sync();
    await rename(upload, file);
  } catch (error) {
    // Another sender has already completed the same file.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return size;
    await rm(upload, { force: true });
    throw error;
  }
  return size;
}

function requireDiskSpace(mirror: string, bytes: number): void {
  const lacking = bytes + RESERVED_BYTES - (freeDiskSpace(mirror) ?? Number.POSITIVE_INFINITY);
  if (lacking <= 0) return;
  throw new AppError("storage", `the hub needs ${Math.ceil(lacking / 1e6)} MB more disk space for this image`, {
    fix: "run `skerry bundle prune-images`, or give the hub a larger disk",
  });
}
