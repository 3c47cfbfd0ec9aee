/**
 * Signatures in SSH's wire format: `string algorithm, string signature` (RFC 8709, RFC 5656 section
 * 3.1.2, RFC 8332), followed by `byte flags, uint32 counter` for a security token (OpenSSH,
 * PROTOCOL.u2f). RSA with SHA-1 is not supported.
 */
import { createHash, type KeyObject, sign, verify } from "node:crypto";
import { AppError } from "../errors.ts";
import {
  CURVES,
  isSecurityKey,
  type PrivateKey,
  type PublicKey,
  SECURITY_KEY_ALGORITHMS,
  type SecurityKey,
  type SoftwareKey,
} from "./ssh-public-key.ts";
import { SshReader, sshMpint, sshString } from "./ssh-wire.ts";
import { verifyInBackground } from "./verify-in-background.ts";

type Hash = "sha256" | "sha384" | "sha512";

/** The token sets this flag if somebody touched it. */
const USER_PRESENT = 0x01;

export function signBlob(data: Uint8Array, key: PrivateKey): Uint8Array {
  const { type } = key.public;
  switch (type) {
    case "ssh-ed25519":
      return Buffer.concat([sshString(type), sshString(sign(null, data, key.keyObject))]);
    case "ssh-rsa":
      return Buffer.concat([sshString("rsa-sha2-512"), sshString(sign("sha512", data, key.keyObject))]);
    case "ecdsa-sha2-nistp256":
    case "ecdsa-sha2-nistp384": {
      const half = CURVES[type].size;
      const both = sign(hashOf(type), data, { key: key.keyObject, dsaEncoding: "ieee-p1363" });
      const numbers = Buffer.concat([sshMpint(both.subarray(0, half)), sshMpint(both.subarray(half))]);
      return Buffer.concat([sshString(type), sshString(numbers)]);
    }
  }
}

/**
 * Unlike ssh-keygen, requires that somebody touched a security token. Throws `signature`,
 * `malformed` or `unsupported`.
 */
export function verifyBlob(data: Uint8Array, blob: Uint8Array, key: PublicKey): void {
  const { algorithm, bytes, flagsAndCounter } = readBlob(blob, key);
  const isValid = isSecurityKey(key)
    ? isValidSecurityKeySignature(data, algorithm, bytes, key, flagsAndCounter)
    : isValidSignature(data, algorithm, bytes, key);
  if (!isValid) throw new AppError("signature", "the signature is not valid for this content");
  if (isSecurityKey(key) && ((flagsAndCounter[0] ?? 0) & USER_PRESENT) === 0) {
    throw new AppError("signature", "the security token was not touched for this signature", {
      fix: "make the key without `-O no-touch-required`, or sign without it",
    });
  }
}

/** Verifies an ed25519 signature in another thread. Returns false for all other types of key. */
export async function isValidInBackground(data: Uint8Array, blob: Uint8Array, key: PublicKey): Promise<boolean> {
  const { algorithm, bytes } = readBlob(blob, key);
  return key.type === "ssh-ed25519" && algorithm === key.type && verifyInBackground(data, key, bytes);
}

function readBlob(blob: Uint8Array, key: PublicKey): { algorithm: string; bytes: Buffer; flagsAndCounter: Buffer } {
  const reader = new SshReader(blob, "signature");
  const algorithm = reader.text();
  if (algorithm.startsWith("webauthn-")) {
    throw new AppError("unsupported", `signatures through a browser (${algorithm.slice(0, 60)}) are not supported`, {
      fix: "sign with `ssh-keygen -Y sign`",
    });
  }
  const bytes = reader.string();
  const flagsAndCounter = isSecurityKey(key) ? reader.raw(5) : Buffer.alloc(0);
  reader.end();
  return { algorithm, bytes, flagsAndCounter };
}

/** The counter is not checked, because no verifier sees all the signatures of a token. */
function isValidSecurityKeySignature(
  data: Uint8Array,
  algorithm: string,
  bytes: Buffer,
  key: SecurityKey,
  flagsAndCounter: Buffer,
) {
  requireAlgorithm(algorithm, key);
  const sha256 = (value: Uint8Array | string) => createHash("sha256").update(value).digest();
  const signed = Buffer.concat([sha256(key.application), flagsAndCounter, sha256(data)]);
  const type = SECURITY_KEY_ALGORITHMS[key.type];
  return type === "ssh-ed25519"
    ? isValidEd25519(signed, bytes, key.keyObject)
    : isValidEcdsa(type, signed, bytes, key.keyObject);
}

function isValidSignature(data: Uint8Array, algorithm: string, bytes: Buffer, key: SoftwareKey): boolean {
  const { type, keyObject } = key;
  if (type === "ssh-rsa") {
    const hash = rsaHash(algorithm);
    const bits = keyObject.asymmetricKeyDetails?.modulusLength ?? 0;
    if (bytes.length !== Math.ceil(bits / 8)) throw new AppError("malformed", "the RSA signature has the wrong length");
    return opensslVerify(() => verify(hash, data, keyObject, bytes));
  }
  requireAlgorithm(algorithm, key);
  return type === "ssh-ed25519" ? isValidEd25519(data, bytes, keyObject) : isValidEcdsa(type, data, bytes, keyObject);
}

function requireAlgorithm(algorithm: string, { type }: PublicKey): void {
  if (algorithm !== type) throw new AppError("malformed", `the signature of a ${type} key has another algorithm`);
}

function isValidEd25519(data: Uint8Array, bytes: Buffer, keyObject: KeyObject): boolean {
  if (bytes.length !== 64) throw new AppError("malformed", "an ed25519 signature must have 64 bytes");
  return opensslVerify(() => verify(null, data, keyObject, bytes));
}

function isValidEcdsa(type: keyof typeof CURVES, data: Uint8Array, bytes: Buffer, key: KeyObject): boolean {
  const numbers = new SshReader(bytes, "ECDSA signature");
  const both = Buffer.concat([readCoordinate(numbers, CURVES[type].size), readCoordinate(numbers, CURVES[type].size)]);
  numbers.end();
  return opensslVerify(() => verify(hashOf(type), data, { key, dsaEncoding: "ieee-p1363" }, both));
}

function readCoordinate(reader: SshReader, size: number): Buffer {
  const number = reader.mpint();
  if (number.length > size) throw new AppError("malformed", "the ECDSA signature has a number that is too large");
  return Buffer.concat([Buffer.alloc(size - number.length), number]);
}

function rsaHash(algorithm: string): Hash {
  if (algorithm === "rsa-sha2-512") return "sha512";
  if (algorithm === "rsa-sha2-256") return "sha256";
  if (algorithm === "ssh-rsa") {
    throw new AppError("unsupported", "RSA signatures with SHA-1 (ssh-rsa) are not accepted", {
      fix: "sign with rsa-sha2-512, as ssh-keygen does since OpenSSH 8.2",
    });
  }
  throw new AppError("malformed", "the signature of an ssh-rsa key has another algorithm");
}

function hashOf(type: keyof typeof CURVES): Hash {
  return type === "ecdsa-sha2-nistp256" ? "sha256" : "sha384";
}

/** OpenSSL throws for some invalid keys and signatures. */
function opensslVerify(check: () => boolean): boolean {
  try {
    return check();
  } catch {
    return false;
  }
}
