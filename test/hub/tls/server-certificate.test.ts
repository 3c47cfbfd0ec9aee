import { existsSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { type CertificateOptions, ServerCertificate } from "../../../hub/tls/server-certificate.ts";
import type { KeyAndCertificate } from "../../../shared/tls/certificate.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const clock = new FakeClock(Date.parse("2026-12-23T12:00:00Z"));
const warned: string[] = [];
const told: string[] = [];
const log = {
  ...quiet,
  warn: (_: object, words: string) => void warned.push(words),
  info: (_: object, words: string) => void told.push(words),
};
const authority = createAuthority();

function open(dataDir: string, files?: CertificateOptions["files"]): Promise<ServerCertificate> {
  return ServerCertificate.open({ dataDir, hosts: ["hub.example.com"], clock, log, ...(files && { files }) });
}

test("a hub without files makes a certificate once, and keeps it", async () => {
  const file = temporaryFile("tls.pem");
  const first = await open(dirname(file));
  first.close();
  const again = await open(dirname(file));
  again.close();
  expect(existsSync(file)).toBe(true);
  expect(again.current).toEqual(first.current);
  expect(told).toEqual([expect.stringContaining("sites can connect when the root pins it")]);
});

test("a renewed certificate counts without a restart, once both files are there", async () => {
  const files = { certFile: temporaryFile("tls.crt"), keyFile: temporaryFile("tls.key") };
  const write = ({ cert, key }: Partial<KeyAndCertificate>) => {
    if (cert !== undefined) writeFileSync(files.certFile, cert);
    if (key !== undefined) writeFileSync(files.keyFile, key);
  };
  const [old, renewed] = [authority.issue(["hub.example.com"]), authority.issue(["hub.example.com"])];
  write(old);
  const certificate = await open("/nowhere", files);
  const used: unknown[] = [];
  certificate.keepCurrent({ setSecureContext: (pair) => void used.push(pair) });
  write({ cert: renewed.cert });
  clock.advance(60_000);
  expect([certificate.current, warned.length]).toEqual([old, 1]);
  expect(warned[0]).toMatch(/^still using the old certificate: .*key/);
  expect(certificate.facts.failure).toContain("belong together");
  write({ key: renewed.key });
  clock.advance(60_000);
  expect(certificate.facts.failure).toBeNull();
  certificate.close();
  expect([certificate.current, used]).toEqual([renewed, [renewed]]);
});

test("files that are no certificate keep the hub from starting", async () => {
  const files = { certFile: temporaryFile("tls.crt"), keyFile: temporaryFile("tls.key") };
  await expect(open("/nowhere", files)).rejects.toMatchObject({ code: "config" });
  writeFileSync(files.certFile, "no certificate");
  writeFileSync(files.keyFile, "no key");
  await expect(open("/nowhere", files)).rejects.toMatchObject({ code: "config" });
});
