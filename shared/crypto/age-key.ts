/** Reads and writes the X25519 keys of age (https://age-encryption.org/v1). */

import { createPrivateKey, createPublicKey, diffieHellman, type KeyObject, randomBytes } from "node:crypto";
import { bech32 } from "@scure/base";
import { AppError } from "../errors.ts";

const SECRET_PREFIX = "age-secret-key-";
const PUBLIC_PREFIX = "age";
const PKCS8_X25519 = Buffer.from("302e020100300506032b656e04220420", "hex");

export interface AgeIdentity {
  /** The public key, `age1...`. */
  recipient: string;
  /** The private key, which has 32 bytes. */
  secret: Uint8Array;
}

export function ageIdentityFrom(secret: Uint8Array): AgeIdentity {
  return { secret, recipient: bech32.encodeFromBytes(PUBLIC_PREFIX, x25519PublicKey(x25519PrivateKey(secret))) };
}

export function generateAgeIdentity(): AgeIdentity {
  return ageIdentityFrom(randomBytes(32));
}

/** Formats a key file as `age-keygen` writes it, but without the date. */
export function formatAgeIdentity({ recipient, secret }: AgeIdentity): string {
  return `# public key: ${recipient}\n${bech32.encodeFromBytes(SECRET_PREFIX, secret).toUpperCase()}\n`;
}

/**
 * Parses a key file that contains one key. Throws `malformed` or `key`, and never quotes the text,
 * which is secret.
 */
export function parseAgeIdentity(text: string): AgeIdentity {
  const lines = text.split(/\r?\n/).filter((line) => line !== "" && !line.startsWith("#"));
  const [line] = lines;
  if (line === undefined || lines.length > 1) {
    throw new AppError("malformed", `the file must have one age key, not ${lines.length}`, {
      fix: "make it with `age-keygen -o FILE`",
    });
  }
  if (!line.startsWith("AGE-SECRET-KEY-1")) {
    throw new AppError("key", "this is not an X25519 key of age, which begins with AGE-SECRET-KEY-1", {
      fix: "make one with `age-keygen -o FILE`; keys with a passphrase, post-quantum and plugin keys are not supported",
    });
  }
  return ageIdentityFrom(decodeKey(SECRET_PREFIX, line.toLowerCase(), "the age key"));
}

/** Decodes an `age1...` recipient into its raw public key. Throws `malformed` or `key`. */
export function recipientKey(recipient: string): Uint8Array {
  return decodeKey(PUBLIC_PREFIX, recipient, "the age recipient");
}

export function x25519PublicKey(secret: KeyObject): Uint8Array {
  return Buffer.from(createPublicKey(secret).export({ format: "jwk" }).x ?? "", "base64url");
}

/**
 * Computes the Diffie-Hellman secret (RFC 7748). Throws `malformed` if the public key would make
 * the secret all zeros.
 */
export function sharedSecret(secret: KeyObject, point: Uint8Array): Uint8Array {
  // OpenSSL's decoder for DER is slow, and a new secret needs this once for each site.
  const key = { kty: "OKP", crv: "X25519", x: Buffer.from(point).toString("base64url") };
  const publicKey = createPublicKey({ key, format: "jwk" });
  try {
    return diffieHellman({ privateKey: secret, publicKey });
  } catch (cause) {
    throw new AppError("malformed", "the key is a point of low order, which is not secure", { cause });
  }
}

/** This takes longer than using the key, so callers do it once. */
export function x25519PrivateKey(secret: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([PKCS8_X25519, secret]), format: "der", type: "pkcs8" });
}

/**
 * Decodes lower-case Bech32. The library's throwing functions are avoided because their errors
 * quote the text, which may be secret.
 */
function decodeKey(prefix: string, text: string, name: string): Buffer {
  if (!text.startsWith(`${prefix}1`)) throw new AppError("malformed", `${name} does not begin with ${prefix}1`);
  const decoded = bech32.decodeUnsafe(text, false);
  const bytes = decoded && decoded.prefix === prefix && bech32.fromWordsUnsafe(decoded.words);
  if (!bytes) throw new AppError("malformed", `${name} has a typing error: its checksum is wrong`);
  if (bytes.length === 32) return Buffer.from(bytes);
  throw new AppError("key", `an X25519 key of age has 32 bytes, not ${bytes.length}`);
}
