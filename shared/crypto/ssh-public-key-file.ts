import { AppError } from "../errors.ts";
import { type PublicKey, parsePublicKey, publicKeyFromWire } from "./ssh-public-key.ts";
import { strictBase64 } from "./ssh-wire.ts";

/**
 * Reads a file with one public key, as ssh-keygen, PuTTYgen and editors save it: a line `type
 * base64 [comment]`, or the format of RFC 4716. Throws `malformed`, `key` or `unsupported`.
 */
export function parsePublicKeyFile(text: string): PublicKey {
  const lines = text.split("\n").flatMap((line) => {
    const trimmed = line.trim();
    return trimmed === "" || trimmed.startsWith("#") ? [] : [trimmed];
  });
  const [line = ""] = lines;
  if (line === "---- BEGIN SSH2 PUBLIC KEY ----")
    return publicKeyFromWire(strictBase64(rfc4716Body(lines), "public key"));
  if (/^(?:-----BEGIN .*PRIVATE KEY-----|PuTTY-User-Key-File)/.test(line)) {
    throw new AppError("key", "this is a private key", {
      fix: "name the file with the public key, which ends in .pub",
    });
  }
  if (lines.length > 1) {
    throw new AppError("malformed", `the file must have one public key, not ${lines.length} lines`, {
      fix: "give each key a file of its own",
    });
  }
  return parsePublicKey(line.split(/\s+/).slice(0, 2).join(" "));
}

/** Removes headers such as `Comment: ...`. A header that ends in `\` continues on the next line. */
function rfc4716Body(lines: readonly string[]): string {
  const body = lines.slice(1, -1);
  const isHeader = (index: number): boolean =>
    index >= 0 &&
    (body[index]?.includes(":") === true || (isHeader(index - 1) && body[index - 1]?.endsWith("\\") === true));
  return body.filter((_, index) => !isHeader(index)).join("");
}
