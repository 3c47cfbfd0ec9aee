import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import zlib from "node:zlib";
import { AppError } from "../errors.ts";
import { decompressZstd } from "../files/zstd.ts";
import { isZstd, zstdFrames } from "./zstd-frames.ts";

/**
 * Reads and writes layers in zstd's seekable format (`contrib/seekable_format` in zstd's sources).
 * It has one frame for each block of the tar file, followed by a table of their sizes. A container
 * runtime reads it like any `tar+zstd` layer, and a delta can read single blocks from it.
 */

export const BLOCK_BYTES = 256 * 1024;
const CHUNK_BYTES = 64 * 1024;
const GZIP_MAGIC = 0x1f8b;
const SKIPPABLE_MAGIC = 0x184d2a5e;
const SEEKABLE_MAGIC = 0x8f92eab1;
const ENTRY_BYTES = 8;
const FOOTER_BYTES = 9;
/** At this level the file is about as large as the registry's gzip. */
const COMPRESSION = { chunkSize: BLOCK_BYTES + 4096, params: { [zlib.constants.ZSTD_c_compressionLevel]: 5 } };

export interface WrittenLayer {
  digest: string;
  size: number;
  /** The digest of the tar file. */
  diffId: string;
}

/** Throws `too-large` if the file would grow beyond `maxBytes`. */
export async function writeSeekableLayer(
  file: string,
  tar: AsyncIterable<Uint8Array>,
  maxBytes = Number.POSITIVE_INFINITY,
): Promise<WrittenLayer> {
  await using output = await open(file, "w");
  return await writeFrames(output, tar, maxBytes);
}

async function writeFrames(
  output: FileHandle,
  tar: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<WrittenLayer> {
  const [packed, unpacked] = [createHash("sha256"), createHash("sha256")];
  const sizes: number[] = [];
  let size = 0;
  const write = async (bytes: Buffer): Promise<void> => {
    size += bytes.length;
    if (size > maxBytes) throw new AppError("too-large", `the layer has more than ${maxBytes} bytes`);
    packed.update(bytes);
    await output.writeFile(bytes);
  };
  for await (const block of inPieces(tar, BLOCK_BYTES)) {
    const frame = await promisify(zlib.zstdCompress)(block, COMPRESSION);
    unpacked.update(block);
    sizes.push(frame.length, block.length);
    await write(frame);
    release(frame);
  }
  await write(seekTable(sizes));
  await output.sync();
  return { digest: `sha256:${packed.digest("hex")}`, size, diffId: `sha256:${unpacked.digest("hex")}` };
}

/** `sizes` holds the compressed and then the uncompressed size of each frame. */
function seekTable(sizes: readonly number[]): Buffer {
  const words = [SKIPPABLE_MAGIC, 4 * sizes.length + FOOTER_BYTES, ...sizes, sizes.length / 2];
  const table = Buffer.alloc(4 * words.length + 5);
  for (const [at, word] of words.entries()) table.writeUInt32LE(word, 4 * at);
  table.writeUInt32LE(SEEKABLE_MAGIC, table.length - 4);
  return table;
}

export interface SeekableLayer {
  blocks: number;
  /** Throws `malformed` for a block that the layer does not have. */
  read(block: number): Promise<Buffer>;
}

/** Throws `malformed` where the file is damaged. */
export async function readSeekableLayer(file: FileHandle): Promise<SeekableLayer> {
  const { size } = await file.stat();
  const readAt = async (start: number, length: number): Promise<Buffer> => {
    if (!(start >= 0 && length >= 0 && start + length <= size))
      throw new AppError("malformed", "the old layer does not have this block");
    return (await file.read(Buffer.allocUnsafe(length), 0, length, start)).buffer;
  };
  const blocks = (await readAt(size - FOOTER_BYTES, FOOTER_BYTES)).readUInt32LE(0);
  const table = await readAt(size - FOOTER_BYTES - blocks * ENTRY_BYTES, blocks * ENTRY_BYTES);
  const starts = [0];
  for (let block = 0; block < blocks; block += 1)
    starts.push((starts[block] ?? 0) + table.readUInt32LE(block * ENTRY_BYTES));
  return {
    blocks,
    read: async (block) => {
      const [start = -1, end = -1] = starts.slice(block, block + 2);
      const frame = await readAt(start, end - start);
      const bytes = decompressZstd(frame, BLOCK_BYTES, undefined, BLOCK_BYTES + 1);
      release(frame);
      return bytes;
    },
  };
}

/**
 * Frees the memory of a buffer that will not be used again. The garbage collector would wait until
 * such buffers take as much memory as the rest of the agent.
 */
export function release({ buffer }: Buffer): void {
  // Small buffers share a pool, which is a little larger than `poolSize`.
  if (buffer instanceof ArrayBuffer && buffer.byteLength > 2 * Buffer.poolSize) buffer.transfer(0);
}

/**
 * Yields the tar file inside a layer from a registry. Throws `malformed` if the layer cannot be
 * unpacked.
 */
export async function* unpackLayer(file: string): AsyncGenerator<Uint8Array> {
  const input = await open(file);
  const options = { chunkSize: CHUNK_BYTES };
  try {
    const magic = (await input.read(Buffer.alloc(4), 0, 4, 0)).buffer;
    if (magic.readUInt16BE() === GZIP_MAGIC)
      yield* pipeline(createReadStream(file), zlib.createGunzip(options), () => {});
    else if (!isZstd(magic.readUInt32LE())) yield* createReadStream(file);
    else {
      // Node's decoder stops after one frame, but a zstd:chunked layer has a frame for each file.
      for await (const frame of zstdFrames(input))
        yield* pipeline(createReadStream(file, frame), zlib.createZstdDecompress(options), () => {});
    }
  } catch (cause) {
    throw new AppError("malformed", `the layer cannot be unpacked: ${(cause as Error).message}`, { cause });
  } finally {
    await input.close();
  }
}

/**
 * Splits a stream into pieces of `size` bytes. The last piece may be shorter. All pieces share one
 * buffer, so each overwrites the previous piece.
 */
export async function* inPieces(chunks: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Buffer> {
  const piece = Buffer.allocUnsafe(size);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + size - filled);
      piece.set(part, filled);
      at += part.length;
      filled = (filled + part.length) % size;
      if (filled === 0) yield piece;
    }
  }
  if (filled > 0) yield piece.subarray(0, filled);
}
