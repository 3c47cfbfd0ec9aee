import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { certificatesIn, pinProblem } from "../../../shared/http/pinned-certificate.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { createAuthority } from "../../lab/git/certificates.ts";

const authority = createAuthority("Shops CA");
const years = (from: string, until: string) => ({ from: new Date(from), until: new Date(until) });
const shown = (pem: string) => [new X509Certificate(pem)];

test("a server that shows the pinned key is the hub, by whatever name and at whatever time", () => {
  const { cert } = selfSigned(["hub.example.com"], Date.parse("1999-01-01T00:00:00Z"));
  expect(pinProblem(shown(cert), certificatesIn(cert), "10.0.0.1")).toBeNull();
});

test("a certificate of a pinned authority counts for its own names, also after its last day", () => {
  const { cert } = authority.issue(["hub.example.com", "10.0.0.1"], years("2001-01-01", "2002-01-01"));
  const pins = certificatesIn(`the CA of the shops\n${authority.ca}`);
  expect(pinProblem(shown(cert), pins, "hub.example.com")).toBeNull();
  expect(pinProblem(shown(cert), pins, "10.0.0.1")).toBeNull();
  expect(pinProblem(shown(cert), pins, "other.example.com")).toBe(
    "the certificate is for DNS:hub.example.com, IP Address:10.0.0.1, not other.example.com",
  );
});

test("a certificate of anybody else is refused, and its issuer is named", () => {
  const { cert } = createAuthority("Proxy Inc").issue(["hub.example.com"]);
  expect(pinProblem(shown(cert), certificatesIn(authority.ca), "hub.example.com")).toBe(
    "the certificate is issued by CN=Proxy Inc, which is not pinned",
  );
  expect(pinProblem([], certificatesIn(authority.ca), "hub.example.com")).toBe("the server showed no certificate");
});

test("a certificate that an authority issued is no authority itself", () => {
  const middle = authority.issue(["a.example.com"]);
  const { cert } = createAuthority("CN=a.example.com").issue(["hub.example.com"]);
  const chain = [...shown(cert), ...shown(middle.cert)];
  expect(pinProblem(chain, certificatesIn(authority.ca), "hub.example.com")).toContain("not pinned");
});
