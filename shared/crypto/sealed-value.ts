/** The value of a secret variable, encrypted for the box key of one site. */
import { createHmac } from "node:crypto";
import { AppError } from "../errors.ts";
import { ageDecrypt, ageEncrypt } from "./age-file.ts";
import type { AgeIdentity } from "./age-key.ts";

/** It is encrypted together with the value, so a ciphertext is of no use in another place. */
export interface ValuePlace {
  site: string;
  bundle: string;
  name: string;
}

/** Spaces fill the plaintext to a multiple of this, so that it hides the length of a password. */
const BLOCK = 64;

function prefixOf({ site, bundle, name }: ValuePlace): string {
  return `skerry-secret@v1 ${site} ${bundle} ${name}\n`;
}

export function padded(json: string): Buffer {
  return Buffer.from(json + " ".repeat(BLOCK - (Buffer.byteLength(json) % BLOCK)));
}

/**
 * `seed` is secret and random. All keys of the age file derive from it, the box and the plaintext.
 * So a second signer comes to the same bytes, and need not trust a ciphertext that it cannot open.
 */
export function sealValue(value: string, place: ValuePlace, box: string, seed: Uint8Array): string {
  const plaintext = padded(prefixOf(place) + JSON.stringify(value));
  let count = 0;
  const derive = (size: number): Buffer =>
    createHmac("sha256", seed).update(`seal ${count++} ${box}\n`).update(plaintext).digest().subarray(0, size);
  return ageEncrypt(plaintext, box, derive);
}

/** Throws as `ageDecrypt`, and `record` for a value of another place. */
export function openValue(sealed: string, place: ValuePlace, box: AgeIdentity): string {
  const text = ageDecrypt(sealed, [box]).toString();
  const prefix = prefixOf(place);
  if (!text.startsWith(prefix)) throw new AppError("record", "the value is for another site, bundle or variable");
  try {
    const value: unknown = JSON.parse(text.slice(prefix.length));
    if (typeof value === "string") return value;
  } catch {
    // The error of JSON.parse quotes the text.
  }
  throw new AppError("malformed", "the value is not text");
}
