import { readFileSync } from "node:fs";
import { AppError } from "../errors.ts";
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
    throw new AppError("config", message, { where: file, cause, fix });
  }
  return decodeText(bytes, file);
}
