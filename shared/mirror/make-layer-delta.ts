import { type FileHandle, mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import zlib from "node:zlib";
import {
  DELTA_MAGIC,
  dictionariesOf,
  HIGHEST_BLOCK,
  MOST_BLOCKS,
  SEGMENT_BYTES,
  segmentHeader,
} from "../images/layer-delta.ts";
import {
  inPieces,
  readSeekableLayer,
  type SeekableLayer,
  unpackLayer,
  writeSeekableLayer,
} from "../images/seekable-layer.ts";

/**
 * A delta above this share of the layer's size saves too little to be worth the work for a site.
 */
export const DELTA_MAX_SHARE = 0.7;

const { constants } = zlib;
/** With smaller tables zstd would not find matches at the start of the dictionary. */
const COMPRESSION = {
  [constants.ZSTD_c_compressionLevel]: 12,
  [constants.ZSTD_c_windowLog]: 24,
  [constants.ZSTD_c_hashLog]: 24,
  [constants.ZSTD_c_chainLog]: 24,
};

/**
 * Yields the bytes of a delta (`shared/images/layer-delta.ts`) between two layer files. The caller
 * may stop reading when the delta has become too large.
 */
export async function* makeLayerDelta(oldLayer: string, newLayer: string): AsyncGenerator<Uint8Array> {
  const folder = await mkdtemp(join(tmpdir(), "skerry-delta-"));
  let file: FileHandle | undefined;
  try {
    await writeSeekableLayer(join(folder, "base"), unpackLayer(oldLayer));
    file = await open(join(folder, "base"));
    const base = await readSeekableLayer(file);
    const index = await indexBlocks(base);
    const dictionaryOf = dictionariesOf(base);
    yield DELTA_MAGIC;
    for await (const segment of inPieces(unpackLayer(newLayer), SEGMENT_BYTES)) {
      const blocks = similarBlocks(segment, index);
      const options = { dictionary: await dictionaryOf(blocks), params: COMPRESSION };
      const frame = await promisify(zlib.zstdCompress)(segment, options);
      yield Buffer.concat([segmentHeader(blocks, frame.length), frame]);
    }
  } finally {
    await file?.close();
    await rm(folder, { recursive: true, force: true });
  }
}

/** Maps each fingerprint to the first block that contains it. */
async function indexBlocks(base: SeekableLayer): Promise<Map<number, number>> {
  const index = new Map<number, number>();
  for (let block = 0; block < Math.min(base.blocks, HIGHEST_BLOCK + 1); block += 1) {
    for (const print of fingerprints(await base.read(block))) if (!index.has(print)) index.set(print, block);
  }
  return index;
}

/** Returns the blocks that share the most fingerprints with a segment, in ascending order. */
function similarBlocks(segment: Buffer, index: ReadonlyMap<number, number>): number[] {
  const shared = new Map<number, number>();
  for (const print of fingerprints(segment)) {
    const block = index.get(print);
    if (block !== undefined) shared.set(block, (shared.get(block) ?? 0) + 1);
  }
  const best = [...shared].toSorted(([, a], [, b]) => b - a).slice(0, MOST_BLOCKS);
  return best.map(([block]) => block).toSorted((a, b) => a - b);
}

const WINDOW_BYTES = 32;
const GEAR = Int32Array.from({ length: 256 }, (_, byte) => zlib.crc32(`gear ${byte}`) * (2 * byte + 1));

/**
 * Returns checksums of the content at about one in 512 positions. A rolling "gear" hash of the last
 * bytes chooses the positions, so the same content gives the same fingerprints at any offset.
 */
function fingerprints(bytes: Buffer): Set<number> {
  const found = new Set<number>();
  let hash = 0;
  for (let at = 0; at < bytes.length; at += 1) {
    hash = ((hash << 1) + (GEAR[bytes[at] ?? 0] ?? 0)) | 0;
    if (hash >>> 23 === 0 && at >= WINDOW_BYTES) found.add(zlib.crc32(bytes.subarray(at - WINDOW_BYTES, at)) | 0);
  }
  return found;
}
