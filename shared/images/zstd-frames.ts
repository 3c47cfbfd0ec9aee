import type { FileHandle } from "node:fs/promises";

/** Finds where the frames of a zstd file begin and end (RFC 8878, section 3.1). */

const FRAME_MAGIC = 0xfd2fb528;
/** The last four bits of this magic number may have any value. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const RLE_BLOCK = 1;

/** `magic` is the first four bytes of a file, read as a little-endian number. */
export function isZstd(magic: number): boolean {
  return magic === FRAME_MAGIC || isSkippable(magic);
}

/**
 * Yields the offsets of the first and last byte of each frame, except for skippable frames. Throws
 * if the file is damaged.
 */
export async function* zstdFrames(file: FileHandle): AsyncGenerator<{ start: number; end: number }> {
  const { size } = await file.stat();
  let at = 0;
  const skip = (length: number): void => {
    at += length;
    if (at > size) throw new Error("the file ends inside of a zstd frame");
  };
  const take = async (length: number): Promise<number> => {
    skip(length);
    return (await file.read(Buffer.alloc(length), 0, length, at - length)).buffer.readUIntLE(0, length);
  };
  for (let start = 0; start < size; start = at) {
    const magic = await take(4);
    if (isSkippable(magic)) {
      skip(await take(4));
      continue;
    }
    if (magic !== FRAME_MAGIC) throw new Error(`no zstd frame begins at byte ${start}`);
    const descriptor = await take(1);
    skip(headerBytes(descriptor));
    for (let isLast = false; !isLast;) {
      const block = await take(3);
      isLast = (block & 1) === 1;
      skip(((block >> 1) & 3) === RLE_BLOCK ? 1 : block >> 3);
    }
    const hasChecksum = (descriptor & 4) !== 0;
    if (hasChecksum) skip(4);
    yield { start, end: at - 1 };
  }
}

function isSkippable(magic: number): boolean {
  return magic >>> 4 === SKIPPABLE_MAGIC >>> 4;
}

/** Returns the length of the fields that follow the descriptor in a frame's header. */
function headerBytes(descriptor: number): number {
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const window = isSingleSegment ? 0 : 1;
  const dictionaryId = [0, 1, 2, 4][descriptor & 3] ?? 0;
  const contentSize = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] ?? 0;
  return window + dictionaryId + contentSize;
}
