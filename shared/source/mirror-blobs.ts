import type { BundleFile } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import { decompressZstdChunks } from "../files/zstd.ts";
import { mirrorPath, packedMaxBytes } from "./mirror-layout.ts";
import type { BlobChunk, OpenFile } from "./source.ts";

/** This many files are requested ahead, so that not every file has to wait for a round trip. */
const PREFETCHED_FILES = 4;

/**
 * Yields the wanted files of a version, in the given order. If most of the version is wanted, they
 * come from the single frame that holds all its files. Otherwise they are fetched one by one.
 */
export async function* mirrorBlobs(
  open: OpenFile,
  version: { name: string; version: string; files: readonly BundleFile[] },
  wanted: readonly BundleFile[],
): AsyncGenerator<BlobChunk> {
  const { files } = version;
  const path = mirrorPath.allFiles(version.name, version.version);
  const all = isMostOfVersion(files, wanted) ? await open(path, packedMaxBytes(bytesOf(files))) : null;
  if (all === null) yield* fetchOneByOne(open, wanted);
  else yield* extractFiles(all, files, wanted, path);
}

/** Whether the wanted files make up at least half of all bytes, and are in the frame's order. */
export function isMostOfVersion(files: readonly BundleFile[], wanted: readonly BundleFile[]): boolean {
  let next = 0;
  for (const file of files) {
    const candidate = wanted[next];
    if (candidate?.path === file.path && candidate.sha256 === file.sha256 && candidate.size === file.size) next += 1;
  }
  return wanted.length > 1 && next === wanted.length && bytesOf(wanted) > 0 && 2 * bytesOf(wanted) >= bytesOf(files);
}

/** Cuts the wanted files out of the frame that holds all files of a version. */
async function* extractFiles(
  frame: AsyncIterable<Uint8Array>,
  files: readonly BundleFile[],
  wanted: readonly BundleFile[],
  where: string,
): AsyncGenerator<BlobChunk> {
  const remaining = new Set(wanted.map(({ path }) => path));
  const unpacked = decompressZstdChunks(frame)[Symbol.asyncIterator]();
  try {
    let chunk: Uint8Array = new Uint8Array();
    for (const { path, size } of files) {
      for (let left = size; ;) {
        const bytes = chunk.subarray(0, left);
        chunk = chunk.subarray(bytes.length);
        left -= bytes.length;
        if (remaining.has(path) && (bytes.length > 0 || left === 0)) yield { path, bytes, last: left === 0 };
        if (left === 0) break;
        const next = await unpacked.next();
        if (next.done === true) {
          throw new AppError("malformed", "the file has fewer bytes than the manifest announces", { where });
        }
        chunk = next.value;
      }
      remaining.delete(path);
      if (remaining.size === 0) return;
    }
  } finally {
    await unpacked.return?.(undefined);
  }
}

async function* fetchOneByOne(open: OpenFile, wanted: readonly BundleFile[]): AsyncGenerator<BlobChunk> {
  const pending: Promise<Uint8Array[]>[] = [];
  let next = 0;
  try {
    for (const { path } of wanted) {
      for (; pending.length < PREFETCHED_FILES && next < wanted.length; next += 1) {
        const file = fetchFile(open, wanted[next] as BundleFile);
        file.catch(() => {});
        pending.push(file);
      }
      const chunks = (await pending.shift()) ?? [];
      for (const [index, bytes] of chunks.entries()) yield { path, bytes, last: index === chunks.length - 1 };
    }
  } finally {
    await Promise.allSettled(pending);
  }
}

/**
 * Returns at least one chunk. Stops as soon as the file exceeds its size, and leaves it to the
 * caller to notice the surplus.
 */
async function fetchFile(open: OpenFile, { path, sha256, size }: BundleFile): Promise<Uint8Array[]> {
  const where = mirrorPath.blob(sha256);
  const frame = await open(where, packedMaxBytes(size));
  if (frame === null) throw new AppError("not-found", `the mirror has no file ${path}`, { where });
  const chunks: Uint8Array[] = [];
  let received = 0;
  for await (const chunk of decompressZstdChunks(frame)) {
    chunks.push(chunk);
    received += chunk.length;
    if (received > size) break;
  }
  return chunks.length === 0 ? [new Uint8Array()] : chunks;
}

function bytesOf(files: readonly BundleFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0);
}
