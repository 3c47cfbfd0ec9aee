import { existsSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { DRIVE_PATHS } from "../contract/messages/drive.ts";
import { AppError, messageOf } from "../errors.ts";
import { openRegularFile } from "../files/regular-file.ts";
import { readAll } from "./mirror-files.ts";
import { INDEX_MAX_BYTES, mirrorPath, readIndex } from "./mirror-layout.ts";
import { mirrorSource } from "./mirror-source.ts";
import type { OpenFile, Source } from "./source.ts";

/**
 * A `Source` that reads a mirror from a folder, for example on a USB drive or a network share. Its
 * calls throw `unreachable` while the mirror is absent.
 */
export function directorySource(folder: string): Source {
  return mirrorSource({
    address: folder,
    index: async () => {
      const file = await openMirrorFile(folder, mirrorPath.index);
      if (file !== null) return readIndex(await readAll(readChunks(file, folder, INDEX_MAX_BYTES)));
      throw unreachable(folder, new Error("the mirror is being written"));
    },
    open: async (path, maxBytes, start) => {
      const file = await openMirrorFile(folder, path);
      return file === null ? null : readChunks(file, folder, maxBytes, start);
    },
    close: async () => {},
  });
}

/**
 * Opens a file in a folder that does not have to be a complete mirror yet. Returns null if the file
 * does not exist.
 */
export async function fileChunks(folder: string, path: string, maxBytes: number): ReturnType<OpenFile> {
  const file = await openRegularFile(folder, path);
  return file === null ? null : readChunks(file, folder, maxBytes);
}

/** Returns null if the mirror does not have this file. */
async function openMirrorFile(folder: string, path: string): Promise<FileHandle | null> {
  const file = await openRegularFile(folder, path).catch((cause: unknown) => {
    throw cause instanceof AppError ? cause : unreachable(folder, cause);
  });
  // If the index is missing too, the whole mirror is gone. Its drive may be unplugged.
  if (file !== null || existsSync(join(folder, mirrorPath.index))) return file;
  if (existsSync(join(folder, DRIVE_PATHS.assignments))) {
    throw new AppError("unreachable", "this drive is unfinished, because writing it was interrupted", {
      where: folder,
      fix: "write it again with `skerry drive write`, and unmount it before you remove it",
    });
  }
  throw new AppError("unreachable", "there is no mirror in this folder", {
    where: folder,
    fix: "connect and mount the drive, and check the name of the folder; if it is empty, write it again",
  });
}

async function* readChunks(file: FileHandle, folder: string, maxBytes: number, start = 0): AsyncGenerator<Uint8Array> {
  try {
    for (let position = start; ;) {
      const { bytesRead, buffer } = await file.read({ buffer: Buffer.alloc(64 * 1024), position });
      if (bytesRead === 0) return;
      position += bytesRead;
      if (position > maxBytes)
        throw new AppError("too-large", `a file has more than ${maxBytes} bytes`, { where: folder });
      yield buffer.subarray(0, bytesRead);
    }
  } catch (cause) {
    throw cause instanceof AppError ? cause : unreachable(folder, cause);
  } finally {
    await file.close();
  }
}

function unreachable(folder: string, cause: unknown): AppError {
  const reason = messageOf(cause);
  return new AppError("unreachable", `the mirror cannot be read: ${reason}`, { where: folder, cause });
}
