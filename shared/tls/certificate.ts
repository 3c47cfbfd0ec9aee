/** Creates X.509 certificates (RFC 5280), which Node can read but not create. */
import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";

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

const ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
const COMMON_NAME = "2.5.4.3";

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
  const extensions = [extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: isAuthority }))];
  if (hosts.length > 0)
    extensions.push(extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(hosts.map(alternativeName))));
  const publicKey = createPublicKey(key).export({ type: "spki", format: "der" });
  const signatureAlgorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // A serial number must be positive, and its first byte must not be zero.
    serialNumber: Uint8Array.of(0x40, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: commonName(issuer),
    validity: new x509.Validity({ notBefore: wholeSeconds(from), notAfter: wholeSeconds(until) }),
    subject: commonName(subject),
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions(extensions),
  });
  const signature = sign("sha256", Buffer.from(AsnConvert.serialize(tbsCertificate)), issuerKey);
  const signatureValue = Uint8Array.from(signature).buffer;
  const signed = AsnConvert.serialize(new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue }));
  return new X509Certificate(Buffer.from(signed)).toString();
}

export function privateKeyPem(key: KeyObject): string {
  return String(key.export({ type: "pkcs8", format: "pem" }));
}

function commonName(name: string): x509.Name {
  const value = new x509.AttributeValue({ utf8String: name.slice(0, 64) });
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
}

function alternativeName(host: string): x509.GeneralName {
  return new x509.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host });
}

function extension(extnID: string, value: object): x509.Extension {
  return new x509.Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

/** RFC 5280 allows no fractions of a second. */
function wholeSeconds(date: Date): Date {
  return new Date(Math.floor(date.getTime() / 1000) * 1000);
}
