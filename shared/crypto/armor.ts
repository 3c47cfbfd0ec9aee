/**
 * Reads and writes OpenSSH's text form of signatures and private keys, which is base64 between a
 * header and a footer.
 */
import { AppError } from "../errors.ts";
import { strictBase64 } from "./ssh-wire.ts";

/** The line width that OpenSSH writes. */
const COLUMNS = 70;
/** Other writers, such as Go's `pem`, use other widths. PEM allows at most 76 columns. */
const MAX_COLUMNS = 76;
const MAX_CHARS = 16 * 1024;

export function armor(label: string, bytes: Uint8Array, columns = COLUMNS): string {
  const lines =
    Buffer.from(bytes)
      .toString("base64")
      .match(new RegExp(`.{1,${columns}}`, "g")) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ""].join("\n");
}

/**
 * Accepts nothing before the header or after the footer, and only LF line ends. Throws `too-large`
 * (over 16 KiB) or `malformed`.
 */
export function dearmor(label: string, text: string, name: string): Buffer {
  if (text.length > MAX_CHARS) throw new AppError("too-large", `the ${name} has more than ${MAX_CHARS} characters`);
  const lines = text.split("\n");
  const [header, footer, end] = [lines[0], lines.at(-2), lines.at(-1)];
  if (header !== `-----BEGIN ${label}-----` || footer !== `-----END ${label}-----` || end !== "") {
    throw new AppError("malformed", `the ${name} is not in the form that ssh-keygen writes`, {
      fix: `begin with -----BEGIN ${label}-----, end with -----END ${label}----- and a line end (LF)`,
    });
  }
  const body = lines.slice(1, -2);
  if (body.some((line) => line === "" || line.length > MAX_COLUMNS)) {
    throw new AppError("malformed", `the ${name} has an empty line or one over ${MAX_COLUMNS} columns`);
  }
  return strictBase64(body.join(""), name);
}
