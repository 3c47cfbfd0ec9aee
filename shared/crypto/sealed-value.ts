/** Encrypts the value of a secret variable for the box key of one site, and decrypts it. */

import { AppError } from "../errors.ts";
import { ageDecrypt, ageEncrypt } from "./age-file.ts";
import type { AgeIdentity } from "./age-key.ts";
import { hmacSha256 } from "./sha256.ts";

/**
 * Identifies where a value is used. It is encrypted together with the value, so that the ciphertext
 * is useless for any other site, bundle or variable.
 */
export interface ValuePlace {
  site: string;
  bundle: string;
  name: string;
}

/** The plaintext is padded with spaces to a multiple of this size, to hide a password's length. */
const BLOCK = 64;

function prefixOf({ site, bundle, name }: ValuePlace): string {
  return `skerry-secret@v1 ${site} ${bundle} ${name}\n`;
}

export function padded(json: string): Buffer {
  return Buffer.from(json + " ".repeat(BLOCK - (Buffer.byteLength(json) % BLOCK)));
}

/**
 * `seed` must be secret and random. All keys of the age file are derived from the seed, the box key
 * and the plaintext. A second signer can therefore reproduce the same bytes, and does not have to
 * trust a ciphertext that they cannot decrypt.
 */
export function sealValue(value: string, place: ValuePlace, box: string, seed: Uint8Array): string {
  const plaintext = padded(prefixOf(place) + JSON.stringify(value));
  const hmac = hmacSha256(seed);
  let count = 0;
  const derive = (size: number): Buffer =>
    hmac(Buffer.concat([Buffer.from(`seal ${count++} ${box}\n`), plaintext])).subarray(0, size);
  return ageEncrypt(plaintext, box, derive);
}

/** Throws the errors of `ageDecrypt`, and `record` if the value was sealed for another place. */
export function openValue(sealed: string, place: ValuePlace, box: AgeIdentity): string {
  const text = ageDecrypt(sealed, [box]).toString();
  const prefix = prefixOf(place);
  if (!text.startsWith(prefix)) throw new AppError("record", "the value is for another site, bundle or variable");
  try {
    const value: unknown = JSON.parse(text.slice(prefix.length));
    if (typeof value === "string") return value;
  } catch {
    // The error from JSON.parse is dropped because it quotes the secret text.
  }
  throw new AppError("malformed", "the value is not text");
}
