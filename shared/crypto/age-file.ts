/**
 * Encrypts and decrypts age v1 files (https://age-encryption.org/v1) for X25519 recipients. See
 * docs/decisions/0010-age-by-ourselves.md.
 */

import { createCipheriv, createDecipheriv, createSecretKey, hkdfSync, randomBytes, timingSafeEqual } from "node:crypto";
import { AppError } from "../errors.ts";
import { type AgeIdentity, recipientKey, sharedSecret, x25519PrivateKey, x25519PublicKey } from "./age-key.ts";
import { armor, dearmor } from "./armor.ts";
import { hmacSha256 } from "./sha256.ts";

const VERSION = "age-encryption.org/v1";
const LABEL = "AGE ENCRYPTED FILE";
const MAX_COLUMNS = 64;
const FILE_KEY_BYTES = 16;
const TAG_BYTES = 16;
const CHUNK_BYTES = 64 * 1024;
const NO_NONCE = Buffer.alloc(12);

/** Returns an armored file for one or more recipients. `random` supplies secret random bytes. */
export function ageEncrypt(
  plaintext: Uint8Array,
  recipients: string | readonly string[],
  random: (size: number) => Buffer = randomBytes,
): string {
  const fileKey = random(FILE_KEY_BYTES);
  const stanzas = [recipients].flat().map((recipient) => {
    const to = recipientKey(recipient);
    const ephemeral = x25519PrivateKey(random(32));
    const ephemeralPublic = Buffer.from(x25519PublicKey(ephemeral));
    const wrapped = encryptChunk(wrappingKey(sharedSecret(ephemeral, to), ephemeralPublic, to), NO_NONCE, fileKey);
    return `-> X25519 ${unpaddedBase64(ephemeralPublic)}\n${unpaddedBase64(wrapped)}\n`;
  });
  const header = `${VERSION}\n${stanzas.join("")}---`;
  const nonce = random(16);
  const payload = payloadKey(fileKey, nonce);
  const chunks: Buffer[] = [];
  for (let offset = 0; offset === 0 || offset < plaintext.length; offset += CHUNK_BYTES) {
    const last = offset + CHUNK_BYTES >= plaintext.length;
    chunks.push(
      encryptChunk(payload, chunkNonce(offset / CHUNK_BYTES, last), plaintext.subarray(offset, offset + CHUNK_BYTES)),
    );
  }
  return armor(
    LABEL,
    Buffer.concat([Buffer.from(`${header} ${unpaddedBase64(headerMac(fileKey, header))}\n`), nonce, ...chunks]),
    MAX_COLUMNS,
  );
}

/**
 * Decrypts an armored file. Throws `key` if the file is for other identities, `signature` if it was
 * changed, and otherwise `malformed` or `too-large`.
 */
export function ageDecrypt(armored: string, identities: readonly AgeIdentity[]): Buffer {
  return ageDecryptBinary(dearmor(LABEL, armored.endsWith("\n") ? armored : `${armored}\n`, "age file"), identities);
}

export function ageDecryptBinary(file: Uint8Array, identities: readonly AgeIdentity[]): Buffer {
  const { stanzas, head, tag, payload } = readHeader(Buffer.from(file));
  const fileKey = unwrapFileKey(stanzas, identities);
  if (!timingSafeEqual(headerMac(fileKey, head), tag)) {
    throw new AppError("signature", "the header of the age file has changed: its MAC is wrong");
  }
  const key = payloadKey(fileKey, payload.subarray(0, 16));
  if (payload.length < 16 + TAG_BYTES) throw new AppError("malformed", "the age file is incomplete");
  const chunks: Buffer[] = [];
  const body = payload.subarray(16);
  for (let offset = 0; offset < body.length; offset += CHUNK_BYTES + TAG_BYTES) {
    const last = offset + CHUNK_BYTES + TAG_BYTES >= body.length;
    const chunk = decryptChunk(
      key,
      chunkNonce(chunks.length, last),
      body.subarray(offset, offset + CHUNK_BYTES + TAG_BYTES),
    );
    if (chunk === null) throw new AppError("signature", "the content of the age file has changed or is incomplete");
    if (chunk.length === 0 && offset > 0) throw new AppError("malformed", "the age file ends with an empty chunk");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

interface Stanza {
  args: string[];
  body: Buffer;
}

function readHeader(file: Buffer): { stanzas: Stanza[]; head: string; tag: Buffer; payload: Buffer } {
  const headerError = (what: string) => new AppError("malformed", `not an age file: ${what}`);
  let offset = 0;
  const line = (): string => {
    const end = file.indexOf(0x0a, offset);
    if (end === -1) throw headerError("its header is incomplete");
    const text = file.toString("latin1", offset, end);
    offset = end + 1;
    return text;
  };
  if (line() !== VERSION) throw headerError(`it does not begin with ${VERSION}`);
  const stanzas: Stanza[] = [];
  for (;;) {
    const begin = offset;
    const text = line();
    if (text.startsWith("--- ")) {
      const tag = parseUnpaddedBase64(text.slice(4));
      if (tag?.length !== 32) throw headerError("its header has no MAC");
      if (stanzas.length === 0) throw headerError("it has no recipient");
      return { stanzas, head: file.toString("latin1", 0, begin + 3), tag, payload: file.subarray(offset) };
    }
    const args = text.split(" ");
    if (args.shift() !== "->" || args.length === 0 || args.some((arg) => !/^[\x21-\x7e]+$/.test(arg))) {
      throw headerError("its header has an invalid line");
    }
    let body = "";
    for (;;) {
      const part = line();
      body += part;
      if (part.length > MAX_COLUMNS) throw headerError("its header has a line over 64 columns");
      if (part.length < MAX_COLUMNS) break;
    }
    const bytes = parseUnpaddedBase64(body);
    if (bytes === null) throw headerError("its header has a line that is not base64");
    stanzas.push({ args, body: bytes });
  }
}

function unwrapFileKey(stanzas: readonly Stanza[], identities: readonly AgeIdentity[]): Buffer {
  if (stanzas.length > 1 && stanzas.some(({ args }) => args[0] === "scrypt")) {
    throw new AppError("malformed", "not an age file: a passphrase cannot be combined with other recipients");
  }
  for (const { args, body } of stanzas) {
    if (args[0] !== "X25519") continue;
    const share = args.length === 2 ? parseUnpaddedBase64(args[1] ?? "") : null;
    if (share?.length !== 32 || body.length !== FILE_KEY_BYTES + TAG_BYTES) {
      throw new AppError(
        "malformed",
        "not an age file: an X25519 stanza needs a key of 32 bytes and a body of 32 bytes",
      );
    }
    for (const identity of identities) {
      const secret = x25519PrivateKey(identity.secret);
      const fileKey = decryptChunk(
        wrappingKey(sharedSecret(secret, share), share, x25519PublicKey(secret)),
        NO_NONCE,
        body,
      );
      if (fileKey !== null) return fileKey;
    }
  }
  throw new AppError("key", "the age file is encrypted for other keys");
}

function wrappingKey(secret: Uint8Array, share: Uint8Array, recipient: Uint8Array): Buffer {
  return deriveKey(secret, Buffer.concat([share, recipient]), `${VERSION}/X25519`);
}

function payloadKey(fileKey: Uint8Array, nonce: Uint8Array): Buffer {
  return deriveKey(fileKey, nonce, "payload");
}

function headerMac(fileKey: Uint8Array, head: string): Buffer {
  return hmacSha256(deriveKey(fileKey, Buffer.alloc(0), "header"))(Buffer.from(head, "latin1"));
}

/** Node takes a key object several times faster than the same key as bytes. */
function deriveKey(secret: Uint8Array, salt: Uint8Array, info: string): Buffer {
  return Buffer.from(hkdfSync("sha256", createSecretKey(secret), salt, info, 32));
}

/** The nonce is an 11-byte counter, followed by a byte that marks the last chunk. */
function chunkNonce(counter: number, last: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(counter, 5, 6);
  nonce[11] = last ? 1 : 0;
  return nonce;
}

function encryptChunk(key: Uint8Array, nonce: Uint8Array, plaintext: Uint8Array): Buffer {
  const cipher = createCipheriv("chacha20-poly1305", createSecretKey(key), nonce, { authTagLength: TAG_BYTES });
  return Buffer.concat([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
}

/** Returns null if the key is wrong or the data was changed. */
function decryptChunk(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): Buffer | null {
  if (sealed.length < TAG_BYTES) return null;
  const decipher = createDecipheriv("chacha20-poly1305", key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  const plaintext = decipher.update(sealed.subarray(0, sealed.length - TAG_BYTES));
  try {
    return Buffer.concat([plaintext, decipher.final()]);
  } catch {
    return null;
  }
}

function unpaddedBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64").replaceAll("=", "");
}

/** Returns null for anything but canonical base64 without padding. */
function parseUnpaddedBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, "base64");
  return unpaddedBase64(bytes) === text ? bytes : null;
}
