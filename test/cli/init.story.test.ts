import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetSetup } from "../../cli/init/fleet-setup.ts";
import { newDeployKey } from "../../cli/init/ssh-settings.ts";
import { runSkerry } from "../../cli/program.ts";
import { readRootChain } from "../../cli/sign/root-chain.ts";
import { checkAssignKey, checkCertificate, checkCredentials } from "../../hub/admin/doctor-checks.ts";
import { plainPorts, readConfig } from "../../hub/config.ts";
import type { Journal } from "../../shared/ports.ts";
import { readDeployKey } from "../../shared/source/ssh-access.ts";
import { createRepository } from "../lab/git/repository.ts";
import { freePort } from "../support/free-port.ts";

const NOW = Date.parse("2026-11-21T08:00:00Z");
const INIT = ["init", "--hub", "hub.example.com", "--git", "https://git.example.com/shops.git"];

let home: string;
let origin: string;
let clone: string;
let secrets: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "skerry-init-"));
  origin = createRepository(home, "shops.git");
  clone = newClone(origin, "clone");
  secrets = join(home, ".config/skerry/fleets/shops");
});
afterEach(() => rmSync(home, { recursive: true, maxRetries: 10 }));

function git(folder: string, ...args: string[]): string {
  return execFileSync("git", ["-C", folder, ...args], { encoding: "utf8", stdio: "pipe" }).trim();
}

/** On the branch master, as older servers and versions of Git leave an empty clone. */
function newClone(address: string, name: string): string {
  const folder = join(home, name);
  git(home, "init", "--initial-branch=master", name);
  git(folder, "remote", "add", "origin", address);
  git(folder, "config", "user.name", "Ada");
  git(folder, "config", "user.email", "ada@example.com");
  return folder;
}

async function skerry(args: readonly string[], folder = clone, journal: Journal = () => {}) {
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const code = await runSkerry(args, { folder, now: NOW, env: { HOME: home }, journal, print, printError: print });
  return { code, text: lines.join("\n") };
}

/** Root, keys, certificate and configuration fit together, and origin has what is public. */
async function expectWholeFleet(): Promise<void> {
  const { newest } = await readRootChain(clone);
  const config = readConfig(join(secrets, "hub/hub.yaml"));
  const findings = [checkCredentials(config), checkAssignKey(config, newest), ...checkCertificate(config, newest, NOW)];
  expect(findings.filter(({ isOk }) => !isOk)).toEqual([]);
  expect([config.root.digest, git(clone, "config", "skerry.root")]).toEqual([newest.digest, newest.digest]);
  expect(git(clone, "status", "--porcelain", "--branch")).toBe("## main...origin/main");
  expect(git(origin, "show", "trust:root/1.json")).toBe(git(origin, "show", "main:root/1.json"));
  expect(git(origin, "show", "main:skerry-policies.yaml")).toMatch(/^folder: policies$.*^strict: true$/ms);
  expect(git(origin, "rev-list", "--count", "main")).toBe("1");
}

test("the rule for line endings comes before the repository's own rules, and each commit has --message", async () => {
  writeFileSync(join(clone, ".gitattributes"), "*.bat -text\n");
  expect((await skerry([...INIT, "--message", "OPS-1"])).code).toBe(0);
  await expectWholeFleet();
  expect(["main", "trust"].map((branch) => git(origin, "log", "--format=%s", branch))).toEqual(["OPS-1", "OPS-1"]);
  expect(git(clone, "check-attr", "text", "a.sh", "a.bat", "root/1.json").split("\n")).toEqual([
    "a.sh: text: auto",
    "a.bat: text: unset",
    "root/1.json: text: unset",
  ]);
});

test("one command makes a fleet with TLS only, keeps its secrets out of Git, and changes nothing twice", async () => {
  writeFileSync(join(home, "read-token"), "a token of the Git server\n");
  const args = [...INIT, "--git-token-file", "../read-token"];
  const { code, text } = await skerry(args);
  expect([code, text]).toEqual([0, expect.stringContaining("as powerful as cluster-admin")]);
  await expectWholeFleet();
  expect((await readRootChain(clone)).newest.document).toMatchObject({
    fleet: "shops",
    rights: "follow",
    hubs: [{ url: "mqtts://hub.example.com:8443" }],
  });
  const config = readConfig(join(secrets, "hub/hub.yaml"));
  expect(plainPorts(config)).toEqual({});
  expect(readFileSync(config.repository.tokenFile ?? "", "utf8")).toBe("a token of the Git server\n");
  expect(git(origin, "log", "--all", "--patch")).not.toMatch(/PRIVATE KEY|a token of/);
  const files = globSync(join(home, ".config/skerry/**"));
  expect(files.filter((file) => (statSync(file).mode & 0o077) !== 0)).toEqual([]);

  const refs = git(origin, "for-each-ref");
  expect(await skerry(args)).toEqual({ code: 0, text: expect.stringContaining("is set up already") });
  expect(await skerry(["init", "--hub", "other.example.com", "--rights", "fixed"])).toEqual({
    code: 2,
    text: expect.stringContaining("with another --hub and --rights"),
  });
  expect(git(origin, "for-each-ref")).toBe(refs);

  expect((await skerry(["root", "rotate", "--from", "root.yaml"])).code).toBe(0);
  expect((await skerry(["root", "sign"])).code).toBe(0);
  expect((await readRootChain(clone)).newest.document).toMatchObject({ number: 2, rights: "follow" });
});

test("--new-hub goes on after stops all along its way, and signs one root", async () => {
  writeFileSync(join(home, "read-token"), "a token of the Git server\n");
  await skerry([...INIT, "--git-token-file", "../read-token"]);
  const [oldKey, refs] = [readFileSync(join(secrets, "hub/assign"), "utf8"), git(origin, "for-each-ref")];
  const args = ["init", "--new-hub", "--hub", "new.example.com"];
  expect((await skerry([...args, "--dry-run"])).text).toContain("no site knows this address");
  expect([git(origin, "for-each-ref"), existsSync(join(secrets, "hub.new"))]).toEqual([refs, false]);
  for (let stops = 0, code = 1; code !== 0; stops += 1) {
    let effects = 0;
    const result = await skerry(args, clone, (_effect, place) => {
      if (place === "before" && effects++ === stops) throw new Error("stopped");
    });
    ({ code } = result);
    if (code !== 0) expect(result.text).toContain("stopped");
  }
  const { newest } = await readRootChain(clone);
  const config = readConfig(join(secrets, "hub/hub.yaml"));
  const findings = [checkCredentials(config), checkAssignKey(config, newest), ...checkCertificate(config, newest, NOW)];
  expect([newest.document.number, findings.filter(({ isOk }) => !isOk)]).toEqual([2, []]);
  expect(config.repository).toMatchObject({ git: INIT.at(-1), tokenFile: join(secrets, "hub/git-token") });
  expect(readFileSync(join(secrets, "hub.before-root-2/assign"), "utf8")).toBe(oldKey);
  expect(git(origin, "show", "trust:root/2.json")).toBe(git(origin, "show", "main:root/2.json"));

  await skerry(["root", "rotate", "--from", "root.yaml"]);
  expect(JSON.parse(readFileSync(join(clone, "root/3.json"), "utf8"))).toEqual({ ...newest.document, number: 3 });
});

test("--new-hub waits for the second root key", async () => {
  await skerry([...INIT]);
  const draft = readFileSync(join(clone, "root.yaml"), "utf8");
  writeFileSync(join(clone, "root.yaml"), draft.replace("[root], threshold: 1", "[root, site], threshold: 2"));
  for (const args of ["root rotate --from root.yaml", "root sign"]) await skerry(args.split(" "));
  const args = ["init", "--new-hub", "--key", join(secrets, "keys/root")];
  expect(await skerry(args)).toEqual({ code: 1, text: expect.stringMatching(/1 of 2.*site runs.*root sign/s) });
  expect(existsSync(join(secrets, "hub.before-root-3"))).toBe(false);
  await skerry(["root", "sign", "--key", join(secrets, "keys/site")]);
  expect((await skerry(args)).code).toBe(0);
  const { newest } = await readRootChain(clone);
  const { isOk } = checkAssignKey(readConfig(join(secrets, "hub/hub.yaml")), newest);
  expect([newest.document.number, isOk, git(clone, "status", "--porcelain")]).toEqual([3, true, ""]);
});

test("`root rotate` names the sites that a new site key or a new address would leave behind", async () => {
  await skerry(INIT);
  const reportKeys = [readFileSync(join(clone, "keys/hub.pub"), "utf8").split(" ").slice(0, 2).join(" ")];
  mkdirSync(join(clone, "sites"));
  writeFileSync(join(clone, "sites/s-1.yaml"), JSON.stringify({ id: "s-1", labels: {}, bundles: ["*"], reportKeys }));
  expect(await skerry(["site", "sign", "sites/s-1.yaml"])).toMatchObject({ code: 0 });
  // Without a token, the command does not ask the hub.
  rmSync(join(secrets, "hub"), { recursive: true });
  rmSync(join(secrets, "../../tokens"), { recursive: true });
  const draft = readFileSync(join(clone, "root.yaml"), "utf8");
  const rotate = async (from: string, to: string) => {
    writeFileSync(join(clone, "root.yaml"), draft.replace(from, to));
    return (await skerry(["root", "rotate", "--from", "root.yaml"])).text;
  };
  expect(await rotate("[site]", "[site, release]")).not.toContain("warning");
  expect(await rotate("[site]", "[release]")).toContain("get no new versions: s-1");
  expect(await rotate("hub.example", "new.example")).toMatch(
    /may know no other address: s-1.*old and the new address/s,
  );
});

test("a dry run shows the root, and writes nothing", async () => {
  const { code, text } = await skerry([...INIT, "--rights", "fixed", "--dry-run"]);
  expect(code).toBe(0);
  expect(text).toMatch(/mqtts:\/\/hub.example.com:8443.*rights: fixed.*at each site again/s);
  expect([existsSync(secrets), git(clone, "status", "--porcelain"), git(origin, "for-each-ref")]).toEqual([
    false,
    "",
    "",
  ]);
});

test("it goes on after stops all along its way, and never replaces a key", async () => {
  const keyFile = join(secrets, "keys/root");
  const keys = new Set<string>();
  let stops = 0;
  for (let code = 1; code !== 0; stops += 1) {
    let effects = 0;
    const journal: Journal = (_effect, place) => {
      if (place === "before" && effects++ === stops) throw new Error("stopped");
    };
    const result = await skerry(INIT, clone, journal);
    ({ code } = result);
    if (code !== 0) expect(result.text).toContain("stopped");
    if (existsSync(keyFile)) keys.add(readFileSync(keyFile, "utf8"));
  }
  expect(stops).toBeGreaterThan(10);
  expect(keys.size).toBe(1);
  await expectWholeFleet();
});

test("it pushes main first, and goes on after origin has refused the published root", async () => {
  const hook = join(origin, "hooks/update");
  mkdirSync(join(origin, "hooks"), { recursive: true });
  writeFileSync(hook, '#!/bin/sh\n[ "$1" = refs/heads/main ]\n', { mode: 0o755 });
  expect((await skerry(INIT)).text).toContain("allow pushes to trust");
  rmSync(hook);
  await skerry([...INIT, "--dry-run"]);
  expect(git(origin, "for-each-ref", "--format=%(refname)")).toBe("refs/heads/main");
  expect(await skerry(INIT)).toEqual({ code: 0, text: expect.stringContaining("Back up the private keys") });
  await expectWholeFleet();
});

test("it goes on after origin has refused main", async () => {
  const hook = join(origin, "hooks/update");
  mkdirSync(join(origin, "hooks"), { recursive: true });
  writeFileSync(hook, '#!/bin/sh\n[ "$1" != refs/heads/main ] || { echo protected >&2; exit 1; }\n', { mode: 0o755 });
  expect(await skerry(INIT)).toEqual({ code: 1, text: expect.stringMatching(/protected.*pull request/s) });
  expect((await skerry([...INIT, "--rights", "fixed"])).text).toContain("or with other options");
  expect(git(origin, "for-each-ref")).toBe("");
  await skerry(["publish"]);
  expect((await skerry(INIT, newClone(origin, "second"))).text).toContain("origin has published a root");
  rmSync(hook);
  expect((await skerry(INIT)).code).toBe(0);
  await expectWholeFleet();

  mkdirSync(join(home, "other"));
  const sameName = newClone(createRepository(join(home, "other"), "shops.git"), "third");
  expect(await skerry(INIT, sameName)).toEqual({ code: 2, text: expect.stringContaining("another fleet named shops") });
  await expectWholeFleet();
});

test.each([
  ["root.yaml", "made in another way"],
  ["keys/root.pub", "would replace this file"],
])("it leaves a %s of somebody else as it is", async (file, message) => {
  mkdirSync(join(clone, "keys"));
  writeFileSync(join(clone, file), "mine\n");
  expect(await skerry(INIT)).toEqual({ code: 2, text: expect.stringContaining(message) });
  expect([readFileSync(join(clone, file), "utf8"), existsSync(secrets)]).toEqual(["mine\n", false]);
});

test("it names all wrong options at once, and a branch that the hub does not read", async () => {
  const { code, text } = await skerry([
    "init",
    "--hub",
    "http://hub",
    "--fleet",
    "My Shops",
    "--git",
    "ftp://example.com/shops",
  ]);
  expect([code, text]).toEqual([2, expect.stringMatching(/--hub http:\/\/hub is not.*--fleet NAME.*--git/s)]);
  git(clone, "commit", "--allow-empty", "-m", "first");
  expect((await skerry(INIT)).text).toContain("git branch --move main");
});

test.each([
  ["10.0.0.5", { host: "10.0.0.5", port: 8443 }],
  ["Hub.example.com:9000", { host: "hub.example.com", port: 9000 }],
  ["https://hub.example.com/", { host: "hub.example.com", port: 443 }],
])("--hub %s, with an origin for SSH and a token", async (address, hub) => {
  const tree = { folder: clone, origin: "git@git.example.com:acme/Shops.git" };
  expect(await fleetSetup({ hub: address, gitTokenFile: "token" }, tree)).toEqual({
    fleet: "shops",
    hub,
    rights: "follow",
    git: "https://git.example.com/acme/Shops.git",
  });
});

test("an address with a password is refused, because the command prints it", async () => {
  const options = { hub: "hub.example.com", git: "https://:token@git.example.com/shops.git" };
  const tree = { folder: clone, origin: "git@git.example.com:shops.git" };
  await expect(fleetSetup(options, tree)).rejects.toThrow("cannot read the fleet repository");
});

test.each(["/srv/shops.git", "file:///srv/shops.git", "../shops.git"])(
  "the hub reads the origin %s as a folder",
  async (origin) => {
    const setup = await fleetSetup({ hub: "127.0.0.1" }, { folder: "/srv/clone", origin });
    expect(setup).toMatchObject({ fleet: "shops", git: "/srv/shops.git" });
  },
);

test("doctor accepts the keys of a fleet that has no bundle yet", async () => {
  await skerry([...INIT, "--hub", `127.0.0.1:${await freePort()}`]);
  const { text } = await skerry(["doctor"]);
  expect(text).toMatch(/^ok +signing +the key release signs new bundles/m);
  expect(text).not.toMatch(/^wrong +signing/m);
});

test.each([
  ["git@ssh.dev.azure.com:v3/acme/shops/fleet", "ssh-rsa"],
  ["git@git.example.com:acme/shops.git", "ssh-ed25519"],
])("the deploy key for %s has the type %s", (address, type) => {
  const file = join(clone, "key");
  writeFileSync(file, newDeployKey(address), { mode: 0o600 });
  const { publicKey } = readDeployKey(file);
  expect([publicKey.split(" ")[0], String(execFileSync("ssh-keygen", ["-yf", file]))]).toEqual([
    type,
    `${publicKey} skerry-hub\n`,
  ]);
});
