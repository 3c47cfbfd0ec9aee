import type { FileHandle } from "node:fs/promises";
import { AppError } from "../errors.ts";
import { decompressZstd } from "../files/zstd.ts";
import { BLOCK_BYTES, release, type SeekableLayer } from "./seekable-layer.ts";

/**
 * Defines the format of a delta between the tar files of two layers. After `DELTA_MAGIC`, there is
 * one segment for every 4 MiB of the new file, so a site needs the same memory for a layer of any
 * size. A segment consists of these fields, with big-endian numbers:
 * - how many blocks of the old file it uses (1 byte)
 * - the numbers of these blocks (2 bytes each)
 * - the length of a zstd frame (4 bytes)
 * - the frame, which uses these blocks as its dictionary
 */

export const DELTA_MAGIC = Buffer.from("skerry-layer-delta/1\n");
export const SEGMENT_BYTES = 4 * 1024 * 1024;
export const MOST_BLOCKS = 32;
export const HIGHEST_BLOCK = 0xffff;
const FRAME_MAX_BYTES = SEGMENT_BYTES + SEGMENT_BYTES / 64;
/**
 * Each dictionary starts with this many zeros, so that zstd never mistakes it for a dictionary in
 * zstd's own format.
 */
const DICTIONARY_PREFIX = 8;

export function segmentHeader(blocks: readonly number[], frameBytes: number): Buffer {
  const header = Buffer.alloc(1 + 2 * blocks.length + 4);
  header.writeUInt8(blocks.length);
  for (const [at, block] of blocks.entries()) header.writeUInt16BE(block, 1 + 2 * at);
  header.writeUInt32BE(frameBytes, header.length - 4);
  return header;
}

/** Returns a function that builds a segment's dictionary. Each call overwrites the last result. */
export function dictionariesOf(base: SeekableLayer): (blocks: readonly number[]) => Promise<Buffer> {
  const dictionary = Buffer.alloc(DICTIONARY_PREFIX + MOST_BLOCKS * BLOCK_BYTES);
  return async (blocks) => {
    let end = DICTIONARY_PREFIX;
    for (const block of blocks) {
      const bytes = await base.read(block);
      end += bytes.copy(dictionary, end);
      release(bytes);
    }
    return dictionary.subarray(0, end);
  };
}

/**
 * Yields the new tar file, which the caller must verify. Each chunk is valid only until the next is
 * read. The delta is not trusted: throws `malformed`, or `too-large` after `maxBytes`.
 */
export async function* applyLayerDelta(
  delta: FileHandle,
  base: SeekableLayer,
  maxBytes: number,
): AsyncGenerator<Buffer> {
  let { size: left } = await delta.stat();
  const take = async (length: number): Promise<Buffer> => {
    if (length > Math.min(left, FRAME_MAX_BYTES)) throw new AppError("malformed", "the delta is damaged");
    left -= length;
    return (await delta.read(Buffer.allocUnsafe(length), 0, length)).buffer;
  };
  if (!DELTA_MAGIC.equals(await take(DELTA_MAGIC.length))) throw new AppError("malformed", "this is not a delta");
  const dictionaryOf = dictionariesOf(base);
  // A short segment counts as a full one, because building its dictionary takes just as long.
  for (let unpacked = 0; ; unpacked += SEGMENT_BYTES) {
    if (left === 0) return;
    if (unpacked > maxBytes) throw new AppError("too-large", `the delta unpacks to more than ${maxBytes} bytes`);
    const count = (await take(1)).readUInt8();
    if (count > MOST_BLOCKS) throw new AppError("malformed", "the delta is damaged");
    const header = await take(2 * count + 4);
    const blocks = Array.from({ length: count }, (_, at) => header.readUInt16BE(2 * at));
    const frame = await take(header.readUInt32BE(2 * count));
    const segment = decompressZstd(frame, SEGMENT_BYTES, await dictionaryOf(blocks), SEGMENT_BYTES + 1);
    release(frame);
    yield segment;
    release(segment);
  }
}
