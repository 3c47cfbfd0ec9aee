import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import { Command } from "commander";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { checkCertificate } from "../../../hub/admin/doctor-checks.ts";
import { doctorCommand } from "../../../hub/admin/doctor-command.ts";
import { readConfig } from "../../../hub/config.ts";
import { serverStore } from "../../../hub/process/open-store.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519, generateEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import type { Finding } from "../../../shared/finding.ts";
import { noJournal } from "../../../shared/ports.ts";
import { gitSource } from "../../../shared/source/git.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { commitFiles, createRepository } from "../../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../../lab/git/server.ts";
import { keys, signedFiles, signedRoot, trustedRoot } from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { GIT_CHILD } from "../../support/git-child.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

const ROOT = signedRoot();

let dir: string;
let git: GitServer;
let settings: Record<string, string>;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), "skerry-hub-doctor-"));
  const repository = createRepository(dir, "fleet.git");
  commitFiles(repository, "trust", signedFiles("root/1.json", ROOT), "root 1");
  git = await startGitServer({ root: dir });
  mkdirSync(join(dir, "data"));
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign));
  settings = {
    fleet: "shops",
    dataDir: "data",
    root: `{ digest: ${sha256Hex(ROOT.body)} }`,
    repository: `{ git: "${git.url}/fleet.git" }`,
    assignKey: "assign",
    mqtt: `{ port: ${await freePort()} }`,
    http: `{ port: ${await freePort()} }`,
  };
});

afterEach(async () => {
  await git.stop();
  rmSync(dir, { recursive: true, force: true });
});

async function printed(format: string, changes: Record<string, string> = {}): Promise<string> {
  const file = join(dir, "hub.yaml");
  const lines = Object.entries({ ...settings, ...changes }).map(([key, value]) => `${key}: ${value}\n`);
  writeFileSync(file, lines.join(""));
  const program = new Command();
  doctorCommand(program, serverStore, ({ repository }, folder) =>
    gitSource({ url: repository.git, dir: folder, child: GIT_CHILD, idleTimeoutMs: PATIENCE_MS }),
  );
  let out = "";
  const write = vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    out += String(text);
    return true;
  });
  try {
    await program.parseAsync(["doctor", "--config", file, "-o", format], { from: "user" });
  } finally {
    write.mockRestore();
    process.exitCode = 0;
  }
  return out;
}

/** Leaves out the check of the clock, which depends on the machine. */
async function doctor(changes: Record<string, string> = {}): Promise<Finding[]> {
  return (JSON.parse(await printed("json", changes)) as Finding[]).filter(({ check }) => check !== "clock");
}

const wrong = (findings: readonly Finding[]) => findings.filter(({ isOk }) => !isOk);

test("a hub that has all it needs", async () => {
  const findings = await doctor();
  expect(wrong(findings)).toEqual([]);
  expect(findings.map(({ check }) => check)).toEqual([
    "disk",
    "credentials",
    "database",
    "mirror",
    "source",
    "root",
    "assign key",
    "port",
    "port",
  ]);
});

test("another pin than the root of the repository", async () => {
  const [finding, ...others] = wrong(await doctor({ root: `{ digest: ${"a".repeat(64)} }` }));
  expect(others).toEqual([]);
  expect(finding).toMatchObject({ check: "root", fix: expect.stringContaining("`skerry root show`") });
});

test("TLS is ok only when the root pins a certificate that no public authority has issued", async () => {
  const tls = `{ names: [hub.example.com], https: { port: ${await freePort()} } }`;
  expect(wrong(await doctor({ tls }))).toMatchObject([
    { check: "TLS", message: expect.stringContaining("no root pins") },
  ]);

  const { key, cert } = selfSigned(["hub.example.com"], Date.now());
  writeFileSync(join(dir, "data/tls.pem"), key + cert);
  const config = readConfig(join(dir, "hub.yaml"));
  const url = "mqtts://hub.example.com:443";
  const check = (hub: { url: string; ca: string }, host = "0.0.0.0", others: (typeof hub)[] = []) => {
    const listening = { ...config, tls: { names: ["hub.example.com"] as [string], https: { host, port: 443 } } };
    return checkCertificate(listening, trustedRoot({ hubs: [...others, hub] }), Date.now());
  };
  const refused = (text: string) => [
    { check: "TLS", isOk: false, message: expect.stringContaining(text), fix: expect.stringContaining(url) },
  ];
  expect(check({ url: "mqtt://hub.example.com:1883", ca: "" })).toEqual(refused("root 1 does not pin"));
  expect(check({ url, ca: "" })).toEqual(refused("root 1 does not pin"));
  expect(check({ url, ca: selfSigned(["hub.example.com"], 0).cert })).toEqual(refused("sites refuse"));
  expect(check({ url, ca: cert })).toMatchObject([{ check: "TLS", isOk: true }]);
  const other = { url: "mqtts://hub.example.com:8443", ca: selfSigned(["hub.example.com"], 0).cert };
  expect(check({ url, ca: cert }, "0.0.0.0", [other])).toMatchObject([{ check: "TLS", isOk: true }]);
  expect(check({ url, ca: other.ca }, "0.0.0.0", [{ ...other, ca: cert }])).toEqual(refused("sites refuse"));
  // Behind a proxy, which has a certificate of its own.
  expect(check({ url, ca: "" }, "127.0.0.1")).toMatchObject([{ check: "TLS", isOk: true }]);
});

test("a key that the root does not name for assignments", async () => {
  writeFileSync(join(dir, "other"), formatEd25519(generateEd25519()));
  expect(wrong(await doctor({ assignKey: "other" }))).toEqual([
    expect.objectContaining({ check: "assign key", message: expect.stringContaining("sites refuse") }),
  ]);
});

test("a branch main that is too large to read", async () => {
  commitFiles(join(dir, "fleet.git"), "main", { "firmware.bin": new Uint8Array(33 * 1024 * 1024) }, "firmware");
  expect(wrong(await doctor())).toMatchObject([{ check: "source", message: expect.stringContaining("64 MiB") }]);
});

test("missing files and folders, and a Git server that does not answer", async () => {
  await git.stop();
  const findings = wrong(await doctor({ assignKey: "none", dataDir: "none" }));
  expect(findings.map(({ check }) => check)).toEqual(["disk", "credentials", "source"]);
  for (const { fix } of findings) expect(fix).not.toBeNull();
});

test("a port that another program uses", async () => {
  const other = createServer();
  const port = await new Promise<number>((resolve) => {
    other.listen(0, "127.0.0.1", () => resolve((other.address() as { port: number }).port));
  });
  const findings = wrong(await doctor({ mqtt: `{ port: ${port} }` }));
  other.close();
  expect(findings).toEqual([
    {
      check: "port",
      isOk: false,
      message: `mqtt: cannot listen on 127.0.0.1:${port} (EADDRINUSE)`,
      fix: "stop the other program, or choose another `mqtt.port`",
    },
  ]);
});

test("a damaged row of the database, and a PostgreSQL server that is away", async () => {
  const file = join(dir, "data/hub.db");
  await sqliteStore({ file, journal: noJournal }).close();
  new Sqlite(file).exec("INSERT INTO sites VALUES ('s-1', 'z}')").close();
  expect(wrong(await doctor())).toMatchObject([
    { check: "database", message: expect.stringContaining("the row s-1 of the table sites") },
  ]);
  const store = `{ postgres: "postgres://hub@127.0.0.1:${await freePort()}/hub" }`;
  expect(wrong(await doctor({ store }))).toMatchObject([
    { check: "database", message: expect.stringContaining("ECONNREFUSED") },
  ]);
});

test.each([
  ["yaml", /^- check: root\n {2}isOk: true$/m],
  ["csv", /^root,true,/m],
  ["text", /^ok +root /m],
])("the findings can be printed with -o %s", async (format, expected) => {
  expect(await printed(format)).toMatch(expected);
});
