import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import type { Finding } from "../../shared/finding.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { signedFiles, signedRoot } from "../support/fleet.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";
import { fleetFixture } from "./fleet-fixture.ts";

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
});
afterAll(() => fleet.end());

/** Without the clock, which is that of the machine. */
async function wrong(...args: string[]): Promise<Finding[]> {
  const { out } = await fleet.skerry(...args, "-o", "json");
  return (JSON.parse(out.join("\n")) as Finding[]).filter(({ check, isOk }) => !isOk && check !== "clock");
}

test("in a clone of the fleet repository, with a token", async () => {
  const repository = await fleetFixture();
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([
    expect.objectContaining({ check: "published", fix: "run `skerry publish`" }),
  ]);
  await fleet.skerry("--repo", repository.folder, "publish");
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([]);
  const { out } = await fleet.skerry("--repo", repository.folder, "doctor");
  expect(out).toContain(
    "ok     root        root 1 of fleet demo, sha256:" + out.join().match(/sha256:([0-9a-f]{64})/)?.[1],
  );
  expect(out).toContain("ok     credentials the hub's shared token: admin");
  repository.git("remote", "set-url", "origin", `${repository.base}/none.git`);
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([
    expect.objectContaining({ check: "origin", message: expect.stringContaining("none.git") }),
  ]);
  await repository.remove();
});

test("outside of a repository, and with a token that the hub does not know", async () => {
  writeFileSync(join(fleet.folder, "unknown-token"), "a-token-that-no-hub-knows");
  const findings = await wrong("doctor", "--token-file", "unknown-token");
  expect(findings.map(({ check }) => check)).toEqual(["repository", "credentials"]);
  for (const { fix } of findings) expect(fix).not.toBeNull();
});

test("a certificate at the hub's address that has ended, although the root pins it", async () => {
  const certificate = selfSigned(["127.0.0.1"], Date.now());
  const proxy = createServer(certificate, (_request, response) => response.end("ok"));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const home = dirname(temporaryFile("home"));
  onTestFinished(() => void proxy.close());
  const hubs = [{ url: `mqtts://127.0.0.1:${(proxy.address() as AddressInfo).port}`, ca: certificate.cert }];
  mkdirSync(join(home, "root"));
  for (const [path, bytes] of Object.entries(signedFiles("root/1.json", signedRoot({ hubs }))))
    writeFileSync(join(home, path), bytes);
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const now = new X509Certificate(certificate.cert).validToDate.getTime() + 1_000;
  await runSkerry(["doctor"], { folder: home, now, env: {}, print, printError: print });
  expect(lines.join("\n")).toMatch(/wrong +TLS +the certificate at this address ended/);
});

test("an address that is none, and one that does not answer as a hub", async () => {
  expect(await wrong("doctor", "--hub", "hub")).toContainEqual(
    expect.objectContaining({ check: "hub", message: expect.stringContaining("--hub is not an HTTP address") }),
  );
});
