import { AppError, messageOf } from "../errors.ts";
import { decodeText } from "./decode-text.ts";
import { readLimitedFile } from "./file-size.ts";

/**
 * Reads a text file that the configuration refers to. Throws `config` with `message` if the file
 * cannot be read. Also throws `too-large`, and the errors of `decodeText`.
 */
export function readTextFile(file: string, message: string, fix?: string): string {
  let bytes: Buffer;
  try {
    bytes = readLimitedFile(file);
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT") throw new AppError("config", message, { where: file, cause, fix });
    throw new AppError("config", `${message}: ${messageOf(cause)}`, {
      where: file,
      cause,
      fix: code === "EACCES" ? "let the user who runs this program read the file and its folder" : fix,
    });
  }
  return decodeText(bytes, file);
}
