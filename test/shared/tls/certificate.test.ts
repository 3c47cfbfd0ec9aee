import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { selfSigned } from "../../../shared/tls/certificate.ts";

test("a certificate that the hub makes is for its names and addresses, for thirty years", () => {
  const now = Date.parse("2026-12-23T12:00:00Z");
  const { key, cert } = selfSigned(["hub.example.com", "10.0.0.1", "fd00::1:2", "::1"], now);
  const read = new X509Certificate(cert);
  expect(read.verify(read.publicKey)).toBe(true);
  expect(key).toContain("BEGIN PRIVATE KEY");
  expect([read.validFromDate, read.validToDate]).toEqual([new Date(now), new Date("2056-12-23T12:00:00Z")]);
  expect(read.checkHost("hub.example.com")).toBe("hub.example.com");
  for (const address of ["10.0.0.1", "fd00::1:2", "::1"]) expect(read.checkIP(address)).toBe(address);
  expect(read.checkIP("10.0.0.2")).toBeUndefined();
});
