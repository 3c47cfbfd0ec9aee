import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DRIVE_PATHS } from "../../../shared/contract/messages/drive.ts";
import { AppError } from "../../../shared/errors.ts";

/** A site reads only these entries of a mirror. A USB drive may have other files too. */
export const MIRROR_ENTRIES: readonly string[] = [
  "index.zst",
  "head.zst",
  "root",
  "sites",
  "bundles",
  "blobs",
  "images/blobs",
  "images/deltas",
  DRIVE_PATHS.assignments,
];

/** No segment of a path may begin with a dot, so that no path can leave the folder. */
const SAFE_PATH = /^(?:\w[\w.+-]*\/){0,3}\w[\w.+-]*\.zst$|^images\/(?:blobs\/sha256|deltas)\/\w[\w-]*$/;
const TAR_BLOCK = 512;
const DISK_BLOCK = 4096;

/**
 * Writes the files of a mirror from an untrusted tar archive to a folder, and skips everything
 * else. Supports the ustar, GNU and pax formats. Throws `malformed`, `too-large` and `storage`.
 */
export async function unpackMirror(archive: AsyncIterable<Buffer>, folder: string, maxBytes: number): Promise<void> {
  const input = new ArchiveReader(archive);
  let longName: string | undefined;
  let used = 0;
  for (let header = await input.read(TAR_BLOCK); header[0] !== 0; header = await input.read(TAR_BLOCK)) {
    const { name, type, size } = parseHeader(header);
    const path = (longName ?? name).replace(/^\.\//, "");
    longName = undefined;
    if ((type === "L" || type === "x") && size <= DISK_BLOCK) {
      const text = (await input.read(size)).toString();
      longName = type === "L" ? text.split("\0")[0] : /^\d+ path=(.*)$/m.exec(text)?.[1];
    } else if (
      type === "0" &&
      SAFE_PATH.test(path) &&
      MIRROR_ENTRIES.some((entry) => `${path}/`.startsWith(`${entry}/`))
    ) {
      used += size + DISK_BLOCK * path.split("/").length;
      if (used > maxBytes) throw tooLarge(folder, maxBytes);
      await input.take(size, (bytes) => append(join(folder, path), bytes));
    } else await input.take(size, () => {});
    await input.read((TAR_BLOCK - (size % TAR_BLOCK)) % TAR_BLOCK);
  }
  await input.drain();
}

function parseHeader(header: Buffer): { name: string; type: string; size: number } {
  const text = (start: number, length: number): string =>
    header.toString("utf8", start, start + length).split("\0")[0] ?? "";
  const [magic, size] = [text(257, 6), Number.parseInt(text(124, 12), 8)];
  if (magic.trim() !== "ustar" || !(size >= 0)) {
    throw new AppError("malformed", "the input is not a tar archive, or has a file of more than 8 GB", {
      fix: "make it with `tar -cf - -C FOLDER .`, without compression",
    });
  }
  // GNU's magic ends with a space, and its header has no prefix.
  const prefix = magic === "ustar" ? text(345, 155) : "";
  return { name: prefix === "" ? text(0, 100) : `${prefix}/${text(0, 100)}`, type: text(156, 1), size };
}

function append(file: string, bytes: Buffer): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, bytes, { flag: "a" });
  } catch (cause) {
    const fix = "make room on the volume of the agent, and run the command again";
    throw new AppError("storage", `cannot copy the folder: ${String(cause)}`, { where: file, fix, cause });
  }
}

function tooLarge(where: string, maxBytes: number): AppError {
  return new AppError("too-large", `the agent has only ${Math.floor(maxBytes / 1e6)} MB for a copy of the folder`, {
    where,
    fix: "publish only the needed versions to an empty folder, or make room on this disk",
  });
}

/**
 * Keeps only one chunk in memory, because the command shares the memory limit of the agent's Pod.
 */
class ArchiveReader {
  private readonly chunks: AsyncIterator<Buffer>;
  private rest: Buffer = Buffer.alloc(0);

  constructor(archive: AsyncIterable<Buffer>) {
    this.chunks = archive[Symbol.asyncIterator]();
  }

  async take(size: number, use: (bytes: Buffer) => void): Promise<void> {
    for (let left = size; left > 0;) {
      if (this.rest.length === 0) this.rest = await this.nextChunk();
      const bytes = this.rest.subarray(0, left);
      this.rest = this.rest.subarray(bytes.length);
      left -= bytes.length;
      use(bytes);
    }
  }

  async read(size: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    await this.take(size, (bytes) => parts.push(bytes));
    return Buffer.concat(parts);
  }

  /**
   * Reads the rest of the input, because the program that writes the archive fails if its padding
   * is not read.
   */
  async drain(): Promise<void> {
    while ((await this.chunks.next()).done !== true);
  }

  private async nextChunk(): Promise<Buffer> {
    const next = await this.chunks.next();
    if (next.done !== true) return next.value;
    const fix = "check that the drive is connected and that `kubectl exec` has `-i`; then run the command again";
    throw new AppError("malformed", "the archive ends too early", { fix });
  }
}
