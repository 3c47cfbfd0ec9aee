/**
 * OpenSSH public keys (RFC 4253 section 6.6, RFC 5656 section 3.1, RFC 8709; for security tokens,
 * PROTOCOL.u2f). Only the canonical form is accepted, so that every key has exactly one encoding.
 */
import { createHash, createPublicKey, type KeyObject, type webcrypto } from "node:crypto";
import { AppError } from "../errors.ts";
import { sha256Hex } from "./sha256.ts";
import { SshReader, sshMpint, sshString, strictBase64 } from "./ssh-wire.ts";

export type SoftwareKeyType = "ssh-ed25519" | "ecdsa-sha2-nistp256" | "ecdsa-sha2-nistp384" | "ssh-rsa";
export type SecurityKeyType = "sk-ssh-ed25519@openssh.com" | "sk-ecdsa-sha2-nistp256@openssh.com";

interface KeyBase {
  /** The key in SSH's wire format, which is the base64 part of a public key line. */
  readonly wire: Uint8Array;
  /**
   * The SHA-256 of the key's SPKI DER. It identifies the key regardless of the format it came in.
   */
  readonly spki: string;
  readonly keyObject: KeyObject;
}

export interface SoftwareKey extends KeyBase {
  readonly type: SoftwareKeyType;
}

/** A key in a security token. Its signatures also say whether somebody touched the token. */
export interface SecurityKey extends KeyBase {
  readonly type: SecurityKeyType;
  /** The purpose of the key, which begins with `ssh:`. */
  readonly application: string;
}

export type PublicKey = SoftwareKey | SecurityKey;

export interface PrivateKey {
  readonly public: SoftwareKey;
  readonly keyObject: KeyObject;
}

interface Curve {
  readonly ssh: string;
  readonly jwk: string;
  /** The size of one coordinate, in bytes. */
  readonly size: number;
}

/** The accepted NIST curves. */
export const CURVES: Readonly<Record<"ecdsa-sha2-nistp256" | "ecdsa-sha2-nistp384", Curve>> = {
  "ecdsa-sha2-nistp256": { ssh: "nistp256", jwk: "P-256", size: 32 },
  "ecdsa-sha2-nistp384": { ssh: "nistp384", jwk: "P-384", size: 48 },
};

/** Maps each type of security key to the algorithm that the token uses. */
export const SECURITY_KEY_ALGORITHMS: Readonly<Record<SecurityKeyType, "ssh-ed25519" | "ecdsa-sha2-nistp256">> = {
  "sk-ssh-ed25519@openssh.com": "ssh-ed25519",
  "sk-ecdsa-sha2-nistp256@openssh.com": "ecdsa-sha2-nistp256",
};

const MIN_RSA_BITS = 2048;
/** OpenSSH has the same limit (SSHBUF_MAX_BIGNUM). */
const MAX_RSA_BITS = 16384;
const ED25519_BYTES = 32;
/** The prefix that SPKI puts before the raw bytes of an ed25519 key (RFC 8410). */
const ED25519_SPKI = Buffer.from("302a300506032b6570032100", "hex");
/** The largest key has 2,800 base64 digits. The rest of the limit is for the comment. */
const MAX_LINE_CHARS = 8 * 1024;
const SUPPORTED_KEYS =
  "use ssh-ed25519, ecdsa-sha2-nistp256 (both also in a security token), ecdsa-sha2-nistp384, ssh-rsa from 2048 bits";

/** Parses a line `type base64 [comment]`. Throws `malformed`, `key` or `unsupported`. */
export function parsePublicKey(line: string): PublicKey {
  const [, type = "", base64 = ""] =
    line.length > MAX_LINE_CHARS ? [] : (/^([!-~]+) ([!-~]+)(?: [^\r\n]*)?\n?$/.exec(line) ?? []);
  if (type === "") throw new AppError("malformed", "a public key must be a line `type base64 [comment]`");
  requireSupportedType(type);
  const key = publicKeyFromWire(strictBase64(base64, "public key"));
  if (key.type !== type) throw new AppError("malformed", `the line names the type ${type}, but the key is ${key.type}`);
  return key;
}

/** Returns the OpenSSH line for a key, without a line end. */
export function formatPublicKey(key: PublicKey, comment = ""): string {
  const line = `${key.type} ${Buffer.from(key.wire).toString("base64")}`;
  return comment === "" ? line : `${line} ${comment}`;
}

/** Returns the fingerprint as `ssh-keygen -l` prints it. */
export function fingerprint({ wire }: Pick<PublicKey, "wire">): string {
  return `SHA256:${createHash("sha256").update(wire).digest("base64").replace(/=+$/, "")}`;
}

/** Throws `malformed`, `key` or `unsupported`. */
export function publicKeyFromWire(wire: Uint8Array): PublicKey {
  const reader = new SshReader(wire, "public key");
  const type = reader.text();
  requireSupportedType(type);
  if (type === "ssh-ed25519") return readEd25519(reader, wire);
  const jwk = readJwk(isSecurityKeyType(type) ? SECURITY_KEY_ALGORITHMS[type] : type, reader);
  const application = isSecurityKeyType(type) ? readApplication(reader) : "";
  reader.end();
  let keyObject: KeyObject;
  try {
    keyObject = createPublicKey({ key: jwk, format: "jwk" });
  } catch (cause) {
    throw new AppError("key", `the ${type} key is invalid`, { cause });
  }
  const plain = publicKeyOf(keyObject);
  // All fields were in their canonical form, so these bytes are the canonical encoding.
  return isSecurityKeyType(type) ? { ...plain, type, application, wire: Buffer.from(wire) } : plain;
}

/** A hub parses one ed25519 key for each site, and the raw format is the fastest to import. */
function readEd25519(reader: SshReader, wire: Uint8Array): SoftwareKey {
  const point = ed25519Point(reader);
  reader.end();
  const keyObject = createPublicKey({ key: point, format: "raw-public", asymmetricKeyType: "ed25519" });
  const spki = Buffer.concat([ED25519_SPKI, point]);
  // The bytes are copied because a small Buffer would keep its whole pool of 64 KB in memory.
  return { type: "ssh-ed25519", wire: Buffer.from(Uint8Array.from(wire).buffer), spki: sha256Hex(spki), keyObject };
}

function ed25519Point(reader: SshReader): Buffer {
  const raw = reader.string();
  if (raw.length !== ED25519_BYTES) throw new AppError("key", `an ed25519 key has 32 bytes, not ${raw.length}`);
  return raw;
}

export function isSecurityKey(key: PublicKey): key is SecurityKey {
  return isSecurityKeyType(key.type);
}

/**
 * Returns the public key of a public or private `KeyObject`. Throws `key` if the type or size of
 * the key is not accepted.
 */
export function publicKeyOf(keyObject: KeyObject): SoftwareKey {
  const publicObject = keyObject.type === "private" ? createPublicKey(keyObject) : keyObject;
  const { type, wire } = writeWire(publicObject);
  const spki = sha256Hex(publicObject.export({ type: "spki", format: "der" }));
  return { type, wire, spki, keyObject: publicObject };
}

/** Returns the key's 32 raw bytes. Throws `key` if the key is not ed25519. */
export function ed25519ToRaw(key: PublicKey): Uint8Array {
  if (key.type !== "ssh-ed25519") {
    throw new AppError("key", `messages need an ssh-ed25519 key, not ${key.type}`, {
      fix: "make one with `ssh-keygen -t ed25519`",
    });
  }
  return key.wire.subarray(-ED25519_BYTES);
}

function isSecurityKeyType(type: string): type is SecurityKeyType {
  return Object.hasOwn(SECURITY_KEY_ALGORITHMS, type);
}

function requireSupportedType(type: string): asserts type is SoftwareKeyType | SecurityKeyType {
  if (type === "ssh-ed25519" || type === "ssh-rsa" || Object.hasOwn(CURVES, type) || isSecurityKeyType(type)) return;
  throw new AppError("key", `keys of type ${type.slice(0, 60)} are not accepted`, { fix: SUPPORTED_KEYS });
}

/**
 * A key with another application belongs to a web site, which can choose what the key signs.
 * ssh-keygen does not create such keys, but accepts their signatures.
 */
function readApplication(reader: SshReader): string {
  const application = reader.text();
  if (application.startsWith("ssh:")) return application;
  throw new AppError(
    "key",
    `the security token created this key for ${application.slice(0, 60) || "no application"}, not for SSH`,
    {
      fix: "make one with `ssh-keygen -t ed25519-sk`",
    },
  );
}

function readJwk(type: SoftwareKeyType, reader: SshReader): webcrypto.JsonWebKey {
  if (type === "ssh-ed25519") {
    return { kty: "OKP", crv: "Ed25519", x: ed25519Point(reader).toString("base64url") };
  }
  if (type === "ssh-rsa") {
    const e = reader.mpint();
    const n = reader.mpint();
    requireStrongRsa(n, e);
    return { kty: "RSA", n: n.toString("base64url"), e: e.toString("base64url") };
  }
  const curve = CURVES[type];
  const name = reader.text();
  if (name !== curve.ssh) throw new AppError("malformed", `a key of type ${type} names the curve ${name.slice(0, 60)}`);
  const point = reader.string();
  if (point.length !== 1 + 2 * curve.size || point[0] !== 4) {
    throw new AppError("key", `the point of a ${type} key is not in uncompressed form`);
  }
  const [x, y] = [point.subarray(1, 1 + curve.size), point.subarray(1 + curve.size)];
  return { kty: "EC", crv: curve.jwk, x: x.toString("base64url"), y: y.toString("base64url") };
}

/**
 * OpenSSL accepts the exponent 1, with which anybody can sign. These limits are those of Go's
 * crypto/rsa.
 */
function requireStrongRsa(n: Buffer, e: Buffer): void {
  const bits = n.length * 8 - Math.clz32(n[0] ?? 0) + 24;
  if (bits < MIN_RSA_BITS || bits > MAX_RSA_BITS) {
    throw new AppError("key", `an RSA key of ${bits} bits is not accepted`, { fix: SUPPORTED_KEYS });
  }
  const exponent = e.length > 4 ? 0 : e.readUIntBE(0, e.length);
  if (exponent < 3 || exponent > 0x7fffffff || exponent % 2 === 0) {
    throw new AppError("key", "the public exponent of this RSA key is not odd and between 3 and 2^31");
  }
}

function writeWire(keyObject: KeyObject): { type: SoftwareKeyType; wire: Buffer } {
  // The export would throw for key types that have no JWK form, such as DSA and RSA-PSS.
  if (["ed25519", "ec", "rsa"].includes(keyObject.asymmetricKeyType ?? "")) {
    const jwk = keyObject.export({ format: "jwk" });
    const [x, y, n, e] = [jwk.x, jwk.y, jwk.n, jwk.e].map((part) => Buffer.from(part ?? "", "base64url"));
    if (jwk.kty === "OKP" && x) return wireOf("ssh-ed25519", sshString(x));
    if (jwk.kty === "RSA" && n && e) {
      requireStrongRsa(n, e);
      return wireOf("ssh-rsa", sshMpint(e), sshMpint(n));
    }
    const type = jwk.crv === "P-256" ? "ecdsa-sha2-nistp256" : jwk.crv === "P-384" ? "ecdsa-sha2-nistp384" : undefined;
    if (type && x && y)
      return wireOf(type, sshString(CURVES[type].ssh), sshString(Buffer.concat([Buffer.of(4), x, y])));
  }
  throw new AppError("key", "a key of this kind or curve is not accepted", { fix: SUPPORTED_KEYS });
}

function wireOf(type: SoftwareKeyType, ...parts: Buffer[]): { type: SoftwareKeyType; wire: Buffer } {
  return { type, wire: Buffer.concat([sshString(type), ...parts]) };
}
