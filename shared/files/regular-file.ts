import { constants } from "node:fs";
import { type FileHandle, open, realpath } from "node:fs/promises";
import paths, { join } from "node:path";
import { AppError } from "../errors.ts";

/** With these flags, `open` does not follow a link and does not wait for the writer of a pipe. */
const FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/**
 * Opens a file in an untrusted folder, for example on a USB drive. Returns null if the file does
 * not exist. Throws `malformed` for anything but a regular file inside the folder, and passes on
 * errors of the file system.
 */
export async function openRegularFile(folder: string, path: string): Promise<FileHandle | null> {
  try {
    const top = await realpath(folder);
    const file = await realpath(join(top, path));
    if (!isWithin(top, file)) throw notRegular(path, "a link leads out of the folder");
    const handle = await open(file, FLAGS);
    if ((await handle.stat()).isFile()) return handle;
    await handle.close();
    throw notRegular(path, "this is not a regular file");
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return null;
    // ENXIO means a socket or a pipe without a writer. ELOOP means links that form a cycle.
    throw code === "ENXIO" || code === "ELOOP" ? notRegular(path, "this is not a regular file", cause) : cause;
  }
}

/** Compares two real paths. The top of a file system, such as `E:\`, ends with a separator. */
export function isWithin(folder: string, path: string, system = paths): boolean {
  return system.join(path, system.sep).startsWith(system.join(folder, system.sep));
}

function notRegular(path: string, message: string, cause?: unknown): AppError {
  return new AppError("malformed", message, { where: path, cause });
}
