/**
 * Reads private keys that have no passphrase, in OpenSSH's format (PROTOCOL.key) or as PKCS#8 PEM.
 */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, type webcrypto } from "node:crypto";
import { AppError } from "../errors.ts";
import { armor, dearmor } from "./armor.ts";
import {
  CURVES,
  ed25519ToRaw,
  isSecurityKey,
  type PrivateKey,
  publicKeyFromWire,
  publicKeyOf,
  type SoftwareKey,
} from "./ssh-public-key.ts";
import { signBlob, verifyBlob } from "./ssh-signature.ts";
import { SshReader, sshMpint, sshString, sshUint32 } from "./ssh-wire.ts";

const LABEL = "OPENSSH PRIVATE KEY";
const MAGIC = "openssh-key-v1\0";
/** The private part of an unencrypted key is padded to a multiple of this size. */
const BLOCK = 8;
const PKCS8_ED25519 = Buffer.from("302e020100300506032b657004220420", "hex");

/**
 * A missing line end is accepted, since it is easily lost when copying. Throws `key`,
 * `unsupported`, `malformed` or `too-large`.
 */
export function parsePrivateKey(pasted: string): PrivateKey {
  const text = `${pasted.trim()}\n`;
  if (text.startsWith("-----BEGIN ENCRYPTED PRIVATE KEY-----")) throw passphraseError();
  if (text.startsWith("-----BEGIN PRIVATE KEY-----")) return fromPkcs8(text);
  if (/^-----BEGIN [A-Z]+ PRIVATE KEY-----/.test(text) && !text.startsWith(`-----BEGIN ${LABEL}-----`)) {
    throw new AppError("key", "private keys in OpenSSL's old PEM format are not supported", {
      fix: "convert it with `ssh-keygen -p -f FILE`",
    });
  }
  return fromOpenSsh(dearmor(LABEL, text, "private key"));
}

export function generateEd25519(): PrivateKey {
  return ed25519FromSeed(randomBytes(32));
}

/** Derives the key from a seed of 32 bytes (RFC 8032). */
export function ed25519FromSeed(seed: Uint8Array): PrivateKey {
  if (seed.length !== 32) throw new AppError("key", `the seed of an ed25519 key has 32 bytes, not ${seed.length}`);
  const der = Buffer.concat([PKCS8_ED25519, seed]);
  return withPublicKey(createPrivateKey({ key: der, format: "der", type: "pkcs8" }));
}

/** Formats a key file that ssh-keygen can read, without a passphrase. */
export function formatEd25519(key: PrivateKey, comment = ""): string {
  const raw = ed25519ToRaw(key.public);
  const seed = Buffer.from(key.keyObject.export({ format: "jwk" }).d ?? "", "base64url");
  return formatOpenSsh(key, [key.public.type, raw, Buffer.concat([seed, raw]), comment].map(sshString));
}

/** Returns the text of a new RSA key without a passphrase, in OpenSSH's format. */
export function generateRsaText(comment: string): string {
  const key = withPublicKey(generateKeyPairSync("rsa", { modulusLength: 3072 }).privateKey);
  const { n, e, d, qi, p, q } = key.keyObject.export({ format: "jwk" });
  const numbers = [n, e, d, qi, p, q].map((number = "") => sshMpint(Buffer.from(number, "base64url")));
  return formatOpenSsh(key, [sshString(key.public.type), ...numbers, sshString(comment)]);
}

function formatOpenSsh(key: PrivateKey, fields: readonly Uint8Array[]): string {
  // The private part starts with two equal numbers, which show that decryption worked. Without a
  // passphrase, their value does not matter.
  const secret = Buffer.concat([sshUint32(0), sshUint32(0), ...fields]);
  const head = [...["none", "none", ""].map(sshString), sshUint32(1), sshString(key.public.wire)];
  const padded = Buffer.concat([secret, padding(-secret.length & (BLOCK - 1))]);
  return armor(LABEL, Buffer.concat([Buffer.from(MAGIC), ...head, sshString(padded)]));
}

function fromPkcs8(text: string): PrivateKey {
  let keyObject: KeyObject;
  try {
    keyObject = createPrivateKey(text);
  } catch (cause) {
    throw new AppError("malformed", "the private key is not PKCS#8 in PEM", { cause });
  }
  return withPublicKey(keyObject);
}

function fromOpenSsh(bytes: Uint8Array): PrivateKey {
  const reader = new SshReader(bytes, "private key");
  if (reader.raw(MAGIC.length).toString("latin1") !== MAGIC) {
    throw new AppError("malformed", "not an OpenSSH private key");
  }
  const cipher = reader.text();
  reader.text(); // the key derivation and its options, which mean nothing without a cipher
  reader.string();
  if (cipher !== "none") throw passphraseError();
  const count = reader.uint32();
  if (count !== 1) throw new AppError("unsupported", `a private key file with ${count} keys is not supported`);
  const publicKey = publicKeyFromWire(reader.string());
  if (isSecurityKey(publicKey)) {
    throw new AppError("key", "the secret of this key is in a security token, which only ssh-keygen can use");
  }
  const secret = new SshReader(reader.string(), "private key");
  reader.end();

  if (secret.uint32() !== secret.uint32()) throw new AppError("malformed", "the private key is damaged");
  const type = secret.text();
  if (type !== publicKey.type)
    throw new AppError("malformed", `the public part of the key is ${publicKey.type}, but the private part is ${type}`);
  const jwk = readSecret(publicKey, secret);
  secret.string(); // the comment
  const rest = secret.rest();
  if (rest.length >= BLOCK || !rest.equals(padding(rest.length))) {
    throw new AppError("malformed", "the private key has an invalid padding");
  }
  return withPublicKey(importJwk(jwk), publicKey);
}

/**
 * Reads the private part and skips its copy of the public key. `withPublicKey` checks later that
 * the two parts belong together.
 */
function readSecret(publicKey: SoftwareKey, secret: SshReader): webcrypto.JsonWebKey {
  const known = publicKey.keyObject.export({ format: "jwk" });
  if (publicKey.type === "ssh-ed25519") {
    secret.string(); // the public key once more
    const both = secret.string();
    if (both.length !== 64) throw new AppError("malformed", "the private part of an ed25519 key has 64 bytes");
    return { ...known, d: both.subarray(0, 32).toString("base64url") };
  }
  if (publicKey.type === "ssh-rsa") {
    secret.mpint(); // n and e once more
    secret.mpint();
    const [d, qi, p, q] = [secret.mpint(), secret.mpint(), secret.mpint(), secret.mpint()];
    const parts = { d, p, q, dp: crtExponent(d, p), dq: crtExponent(d, q), qi };
    return { ...known, ...Object.fromEntries(Object.entries(parts).map(([k, v]) => [k, v.toString("base64url")])) };
  }
  const { size } = CURVES[publicKey.type];
  secret.text(); // the curve and the point once more
  secret.string();
  const d = secret.mpint();
  if (d.length > size) throw new AppError("malformed", "the private key is too large for its curve");
  return { ...known, d: Buffer.concat([Buffer.alloc(size - d.length), d]).toString("base64url") };
}

/** Computes `d mod (prime - 1)`, which OpenSSL needs but OpenSSH's key files do not contain. */
function crtExponent(d: Buffer, prime: Buffer): Buffer {
  const modulus = BigInt(`0x${prime.toString("hex")}`) - 1n;
  if (modulus < 1n) throw new AppError("malformed", "the RSA key has an invalid prime");
  const hex = (BigInt(`0x${d.toString("hex")}`) % modulus).toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex");
}

function importJwk(key: webcrypto.JsonWebKey): KeyObject {
  try {
    return createPrivateKey({ key, format: "jwk" });
  } catch (cause) {
    throw new AppError("malformed", "the private part of the key is invalid", { cause });
  }
}

/**
 * Signs a probe to check the key, because OpenSSL imports a secret even if it does not belong to
 * the public key.
 */
function withPublicKey(keyObject: KeyObject, publicKey = publicKeyOf(keyObject)): PrivateKey {
  const key = { public: publicKey, keyObject };
  const probe = Buffer.from("probe");
  try {
    verifyBlob(probe, signBlob(probe, key), publicKey);
  } catch (cause) {
    throw new AppError("malformed", "the private part does not belong to the public part of the key", { cause });
  }
  return key;
}

function padding(length: number): Buffer {
  return Buffer.from(Array.from({ length }, (_, i) => i + 1));
}

function passphraseError(): AppError {
  return new AppError("key", "the private key has a passphrase", {
    fix: "add it to ssh-agent (`ssh-add FILE`) and name its public key (FILE.pub) instead",
  });
}
