import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { AppError } from "../errors.ts";

/**
 * Decodes a text file that a person saved. The file may be UTF-8, or UTF-16 with a byte order mark,
 * as Notepad and Windows PowerShell write it. The result has no byte order mark, and LF line ends.
 * Throws `malformed` for other encodings, because a wrong guess could change the letters of a text
 * that is signed later.
 */
export function decodeText(bytes: Uint8Array, file: string): string {
  let text: string;
  try {
    text = decoderFor(bytes, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw notUtf8(bytes, file, cause);
  }
  // UTF-16 without its mark is often valid UTF-8, but full of NUL characters.
  if (text.includes("\0")) throw notUtf8(bytes, file);
  return text.replaceAll("\r\n", "\n");
}

/** Returns a decoder for UTF-8, unless the bytes begin with the byte order mark of UTF-16. */
export function decoderFor(bytes: Uint8Array, options?: { fatal: boolean }): TextDecoder {
  return new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", options);
}

function notUtf8(bytes: Uint8Array, file: string, cause?: unknown): AppError {
  const text = decoderFor(bytes).decode(bytes);
  const line = text.slice(0, text.search(/[\uFFFD\0]/)).split("\n").length;
  const fix = "save it in the encoding UTF-8";
  return new AppError("malformed", "the file is not UTF-8", { where: `${file}:${line}`, fix, cause });
}
