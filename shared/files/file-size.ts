import { closeSync, fstatSync, openSync, readFileSync, readSync } from "node:fs";
import type { Readable } from "node:stream";
import { AppError } from "../errors.ts";

/** One Kubernetes object may take 1.5 MiB, and a file may hold many. */
export const MANIFEST_MAX_BYTES: number = 64 * 1024 * 1024;

const PIECE_BYTES = 64 * 1024;

/** Throws `too-large` for a file that no command reads, whatever its format is. */
export function requireFileSize(bytes: number, file: string): void {
  if (bytes <= MANIFEST_MAX_BYTES) return;
  const message = `the file has ${bytes} bytes, and the limit is ${MANIFEST_MAX_BYTES}`;
  throw new AppError("too-large", message, { where: file, fix: "check that it is the right file, or divide it" });
}

/**
 * Reads a file that a person has named. Throws `too-large` before it fills the memory, and passes
 * on the errors of the file system.
 */
export function readLimitedFile(file: string): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const stats = fstatSync(descriptor);
    if (!stats.isFile()) return readPipe(descriptor, file);
    requireFileSize(stats.size, file);
    return readFileSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Works like `readLimitedFile`, for a stream such as the standard input. */
export async function readLimitedStream(stream: Readable, where: string): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of stream) {
    size += piece.length;
    requireInputSize(size, where);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

/** A pipe, such as `<(command)` of a shell, does not tell its size before its end. */
function readPipe(descriptor: number, file: string): Buffer {
  const buffer = Buffer.alloc(PIECE_BYTES);
  const pieces: Buffer[] = [];
  let size = 0;
  for (let count = readSync(descriptor, buffer); count > 0; count = readSync(descriptor, buffer)) {
    size += count;
    requireInputSize(size, file);
    pieces.push(Buffer.copyBytesFrom(buffer, 0, count));
  }
  return Buffer.concat(pieces);
}

function requireInputSize(bytes: number, where: string): void {
  if (bytes <= MANIFEST_MAX_BYTES) return;
  const message = `the input is longer than the limit of ${MANIFEST_MAX_BYTES} bytes`;
  throw new AppError("too-large", message, { where, fix: "check the command that writes it" });
}
