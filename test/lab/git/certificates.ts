/** An authority for tests and certificates by it: openssl may not be there. */
import { generateKeyPairSync } from "node:crypto";
import { certificate, type KeyAndCertificate, privateKeyPem } from "../../../shared/tls/certificate.ts";

export interface Authority {
  /** PEM of its own certificate. */
  ca: string;
  /** A key and a certificate for hosts, valid for a day, or at another time. */
  issue(hosts: readonly string[], times?: { from: Date; until: Date }): KeyAndCertificate;
}

export const DAY_MS = 86_400_000;

export function createAuthority(name = "Lab Authority"): Authority {
  const today = { from: new Date(Date.now() - DAY_MS), until: new Date(Date.now() + DAY_MS) };
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const own = { subject: name, issuer: name, hosts: [], isAuthority: true, ...today };
  return {
    ca: certificate(own, privateKey, privateKey),
    issue(hosts, times = today) {
      const { privateKey: key } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      const content = { subject: "lab", issuer: name, hosts, isAuthority: false, ...times };
      return { key: privateKeyPem(key), cert: certificate(content, key, privateKey) };
    },
  };
}
