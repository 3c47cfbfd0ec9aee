import { AppError } from "../errors.ts";

/**
 * Decodes a text file that a person saved. The file may be UTF-8, or UTF-16 with a byte order mark,
 * as Notepad and Windows PowerShell write it. The result has no byte order mark, and LF line ends.
 * Throws `malformed` for other encodings, because a wrong guess could change the letters of a text
 * that is signed later.
 */
export function decodeText(bytes: Uint8Array, file: string): string {
  const encoding =
    bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : bytes[0] === 0xfe && bytes[1] === 0xff ? "utf-16be" : "utf-8";
  const text = tryDecode(bytes, encoding);
  if (text !== null && !text.includes("\0")) return text.replaceAll("\r\n", "\n");
  const line = encoding === "utf-8" ? lineOfInvalidText(bytes) : null;
  throw new AppError("malformed", "the file is not UTF-8", {
    where: line === null ? file : `${file}:${line}`,
    fix: "save it in the encoding UTF-8",
  });
}

function tryDecode(bytes: Uint8Array, encoding: string): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/**
 * In UTF-8, the byte of a line end is never part of another character, so each line can be decoded
 * alone.
 */
function lineOfInvalidText(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line += 1) {
    const end = bytes.indexOf(0x0a, start) + 1 || bytes.length;
    const text = tryDecode(bytes.subarray(start, end), "utf-8");
    if (text === null || text.includes("\0")) break;
    start = end;
  }
  return line;
}
