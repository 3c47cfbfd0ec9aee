import { readFileSync } from "node:fs";
import { AppError, messageOf } from "../errors.ts";
import { decodeText } from "./decode-text.ts";

/**
 * Reads a text file that the configuration refers to. Throws `config` with `message` if the file
 * cannot be read. Also throws the errors of `decodeText`.
 */
export function readTextFile(file: string, message: string, fix?: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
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
