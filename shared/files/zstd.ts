// The default import also works on an older Node without zstd, so that `require-node.ts` can report
// the version.
import { promisify } from "node:util";
import zlib from "node:zlib";
import { AppError } from "../errors.ts";

/**
 * Compresses and decompresses zstd frames (RFC 8878). Frames may come from untrusted sources, so
 * the memory that they can use is limited.
 */

/** Limits the decoder's window to 16 MiB, so that a frame cannot make it keep more. */
const DECOMPRESS_PARAMS = { [zlib.constants.ZSTD_d_windowLogMax]: 24 };
const COMPRESS_PARAMS = { [zlib.constants.ZSTD_c_compressionLevel]: 19 };
/** Compressing so few bytes is faster than handing them to another thread. */
const AT_ONCE_MAX_BYTES = 4 * 1024;

export function compressZstd(bytes: Uint8Array, dictionary: Uint8Array = new Uint8Array()): Buffer {
  return zlib.zstdCompressSync(bytes, compressOptions(bytes, dictionary));
}

/**
 * Compresses in another thread. Megabytes take seconds, during which the program has other work.
 */
export async function compressZstdInBackground(
  bytes: Uint8Array,
  dictionary: Uint8Array = new Uint8Array(),
): Promise<Buffer> {
  if (bytes.length + dictionary.length <= AT_ONCE_MAX_BYTES) return compressZstd(bytes, dictionary);
  return promisify(zlib.zstdCompress)(bytes, compressOptions(bytes, dictionary));
}

/** Without the pledged size, zstd sizes its tables for megabytes, even for a file of one line. */
function compressOptions(bytes: Uint8Array, dictionary: Uint8Array): zlib.ZstdOptions {
  return { ...withDictionary(dictionary), params: COMPRESS_PARAMS, pledgedSrcSize: bytes.length };
}

/**
 * Throws `malformed` if the frame is invalid, incomplete or needs another dictionary, and
 * `too-large` above `maxBytes`. A `chunkSize` larger than the result avoids a copy.
 */
export function decompressZstd(
  frame: Uint8Array,
  maxBytes: number,
  dictionary: Uint8Array = new Uint8Array(),
  chunkSize: number = zlib.constants.Z_DEFAULT_CHUNK,
): Buffer {
  const limits = { maxOutputLength: Math.max(1, maxBytes), chunkSize, params: DECOMPRESS_PARAMS };
  const options = { ...withDictionary(dictionary), ...limits };
  try {
    const bytes = zlib.zstdDecompressSync(frame, options);
    if (bytes.length <= maxBytes) return bytes;
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw frameError(cause);
  }
  throw new AppError("too-large", `the data unpacks to more than ${maxBytes} bytes`);
}

/** Decompresses without a limit: the caller must stop reading when it has enough. */
export async function* decompressZstdChunks(frame: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const decoder = zlib.createZstdDecompress({ params: DECOMPRESS_PARAMS });
  const feeding = writeAll(frame, decoder);
  try {
    yield* decoder;
  } catch (cause) {
    throw cause instanceof AppError ? cause : frameError(cause);
  } finally {
    decoder.destroy();
    await feeding;
  }
}

/** Feeds the frame to the decoder, and stops early if the reader destroys the decoder. */
async function writeAll(
  frame: AsyncIterable<Uint8Array>,
  decoder: ReturnType<typeof zlib.createZstdDecompress>,
): Promise<void> {
  const closed = new Promise<void>((resolve) => decoder.once("close", resolve));
  try {
    for await (const chunk of frame) {
      if (decoder.destroyed) return;
      if (decoder.write(chunk)) continue;
      await Promise.race([closed, new Promise<void>((resolve) => decoder.once("drain", resolve))]);
    }
    decoder.end();
  } catch (error) {
    decoder.destroy(error instanceof Error ? error : new Error(String(error)));
  }
}

/** zlib does not accept an empty dictionary. */
function withDictionary(dictionary: Uint8Array): { dictionary?: Uint8Array } {
  return dictionary.length === 0 ? {} : { dictionary };
}

function frameError(cause: unknown): AppError {
  return new AppError("malformed", "this is not a complete zstd frame, or it needs another dictionary", { cause });
}
