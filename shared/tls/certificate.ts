/** Creates X.509 certificates (RFC 5280), which Node can read but not create. */
import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";
import { isIP } from "node:net";

/** Both fields are PEM. */
export interface KeyAndCertificate {
  key: string;
  cert: string;
}

export interface CertificateContent {
  subject: string;
  issuer: string;
  /** The host names and IP addresses that the certificate is for. An authority has none. */
  hosts: readonly string[];
  isAuthority: boolean;
  from: Date;
  until: Date;
}

/** Sites pin the key, so a long lifetime does not make them less safe. */
const LIFETIME_YEARS = 30;

/** These are object identifiers in DER, without their tag and length. */
const ECDSA_WITH_SHA256 = "2a8648ce3d040302";
const COMMON_NAME = "550403";
const ALTERNATIVE_NAMES = "551d11";
const BASIC_CONSTRAINTS = "551d13";

/** Generates a key and a self-signed certificate for it. */
export function selfSigned(hosts: readonly [string, ...string[]], now: number): KeyAndCertificate {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const [from, until] = [new Date(now), new Date(now)];
  until.setUTCFullYear(from.getUTCFullYear() + LIFETIME_YEARS);
  const content = { subject: hosts[0], issuer: hosts[0], hosts, isAuthority: false, from, until };
  return { key: privateKeyPem(privateKey), cert: certificate(content, privateKey, privateKey) };
}

/** Returns a certificate for `key`, signed with `issuerKey`. Both must be EC keys. */
export function certificate(content: CertificateContent, key: KeyObject, issuerKey: KeyObject): string {
  const { subject, issuer, hosts, isAuthority, from, until } = content;
  const algorithm = sequence(identifier(ECDSA_WITH_SHA256));
  const extensions = [
    extension(BASIC_CONSTRAINTS, sequence(...(isAuthority ? [der(0x01, Buffer.of(0xff))] : []))),
    ...(hosts.length === 0 ? [] : [extension(ALTERNATIVE_NAMES, sequence(...hosts.map(alternativeName)))]),
  ];
  const signed = sequence(
    der(0xa0, integer(Buffer.of(2))),
    // A serial number must be positive, and its first byte must not be zero.
    integer(Buffer.concat([Buffer.of(0x40), randomBytes(15)])),
    algorithm,
    commonName(issuer),
    sequence(time(from), time(until)),
    commonName(subject),
    createPublicKey(key).export({ type: "spki", format: "der" }),
    der(0xa3, sequence(...extensions)),
  );
  const signature = der(0x03, Buffer.of(0), sign("sha256", signed, issuerKey));
  const lines = sequence(signed, algorithm, signature).toString("base64").replaceAll(/.{64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${lines.trimEnd()}\n-----END CERTIFICATE-----\n`;
}

export function privateKeyPem(key: KeyObject): string {
  return String(key.export({ type: "pkcs8", format: "pem" }));
}

function commonName(name: string): Buffer {
  return sequence(der(0x31, sequence(identifier(COMMON_NAME), der(0x0c, Buffer.from(name.slice(0, 64))))));
}

function alternativeName(host: string): Buffer {
  return isIP(host) === 0 ? der(0x82, Buffer.from(host)) : der(0x87, addressBytes(host));
}

function addressBytes(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  const [head = [], tail = []] = address.split("::").map((part) => part.split(":").filter((group) => group !== ""));
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => "0");
  return Buffer.from([...head, ...zeros, ...tail].map((group) => group.padStart(4, "0")).join(""), "hex");
}

function extension(id: string, value: Uint8Array): Buffer {
  return sequence(identifier(id), der(0x04, value));
}

/** X.509 writes the year with two digits until 2049, and with four digits after that. */
function time(date: Date): Buffer {
  const digits = `${date.toISOString().slice(0, 19).replaceAll(/[-T:]/g, "")}Z`;
  return date.getUTCFullYear() < 2050 ? der(0x17, Buffer.from(digits.slice(2))) : der(0x18, Buffer.from(digits));
}

function sequence(...parts: readonly Uint8Array[]): Buffer {
  return der(0x30, ...parts);
}

function identifier(hex: string): Buffer {
  return der(0x06, Buffer.from(hex, "hex"));
}

function integer(bytes: Uint8Array): Buffer {
  return der(0x02, bytes);
}

/** Encodes a tag, the length and the contents (ASN.1 in DER, X.690). */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const contents = Buffer.concat(parts);
  if (contents.length < 128) return Buffer.concat([Buffer.of(tag, contents.length), contents]);
  const digits = contents.length.toString(16);
  const length = Buffer.from(digits.padStart(digits.length + (digits.length % 2), "0"), "hex");
  return Buffer.concat([Buffer.of(tag, 0x80 + length.length), length, contents]);
}
