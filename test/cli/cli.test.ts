import { spawnSync } from "node:child_process";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { looksLikeAddress } from "../../shared/http/source-address.ts";
import { VERSION } from "../../shared/version.ts";
import { startGitServer } from "../lab/git/server.ts";
import { type FleetFixture, fleetFixture, SITE_YAML } from "./fleet-fixture.ts";

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture();
});
afterEach(() => fleet.remove());

const program = (...args: string[]) => {
  const main = join(import.meta.dirname, "../../dist/skerry.js");
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], { cwd: fleet.folder });
  return { status, out: stdout.toString(), err: stderr.toString() };
};

test("build, sign, verify and publish with the built program", () => {
  expect(program("bundle", "build", "bundles/pos")).toMatchObject({ status: 0, err: "" });
  expect(program("bundle", "sign", "pos@1.4.2", "--key", "../ada")).toMatchObject({ status: 0, err: "" });
  expect(program("bundle", "verify", "pos@1.4.2")).toEqual({
    status: 1,
    out: "",
    err: expect.stringMatching(/^threshold: 1 of 2 .*\n$/),
  });
  expect(program("bundle", "sign", "pos@1.4.2", "--key", "../bob").status).toBe(0);
  expect(program("bundle", "verify", "pos@1.4.2").out).toMatch(
    /^pos@1\.4\.2 sha256:[0-9a-f]{64} is valid under root 1\n$/,
  );
  expect(program("bundle", "publish", "pos@1.4.2")).toEqual({
    status: 0,
    out: "published trust, bundles/pos\n",
    err: "",
  });
});

test.each(["skerry", "skerry-agent", "skerry-hub"])("%s --version prints the version", (name) => {
  const main = join(import.meta.dirname, `../../dist/${name}.js`);
  expect(spawnSync(process.execPath, [main, "--version"]).stdout.toString()).toBe(`${VERSION}\n`);
});

test.each([
  [[], 2],
  [["--help"], 0],
  [["bundle"], 2],
  [["bundle", "paint"], 2],
  [["root", "sign"], 2],
  [["bundle", "verify", "pos"], 2],
  [["bundle", "build", "/"], 2],
  [["root", "init", "--from", "../root.yaml"], 2],
  [["site", "sign", "../site.yaml", "--key", "../ada", "--created-at", "today"], 2],
  [["bundle", "build", "bundles/none"], 1],
  [["bundle", "sign", "pos@1.4.2", "--key", "../nobody"], 1],
  [["root", "verify"], 0],
  [["root", "show"], 0],
])("exit code of %j", async (args, code) => {
  const result = await fleet.skerry(...args);
  expect(result.code).toBe(code);
  expect(result.err.join("\n")).not.toMatch(/\n\s+at /);
});

test("a folder without a repository or a commit is refused, and git's message is quoted", async () => {
  const elsewhere = join(fleet.base, "elsewhere");
  const list = () => fleet.skerry("--repo", elsewhere, "bundle", "ls");
  spawnSync("git", ["init", "--quiet", elsewhere]);
  expect(await list()).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^config: the Git repository has no commit/)],
  });
  await rm(join(elsewhere, ".git"), { recursive: true });
  expect((await list()).err).toEqual([
    expect.stringMatching(/^config: cannot open the Git repository: .*fatal: not a git repository/),
  ]);
});

test("a root must be signed by its threshold", async () => {
  await fleet.skerry("root", "rotate", "--from", "../root.yaml");
  await fleet.skerry("root", "sign", "--key", "../ada");
  expect(await fleet.skerry("root", "verify")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^threshold: .*root\/2/)],
  });
  await fleet.skerry("root", "sign", "--key", "../bob");
  expect((await fleet.skerry("root", "verify")).out).toEqual(["root 2 of fleet demo is valid"]);
});

test("a second signer of the same draft signs the same bytes", async () => {
  const file = join(fleet.folder, "sites/s-0017.json");
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada", "--created-at", "2026-01-31T12:00:00Z");
  const first = await readFile(file, "utf8");
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../bob", "--as", "bob");
  expect(await readFile(file, "utf8")).toBe(first);
  expect(JSON.parse(first)).toMatchObject({ number: 1, fleet: "demo", root: 1, createdAt: "2026-01-31T12:00:00Z" });
});

test.each([
  ["bundle", "sign", "pos@1.4.2", "--key", "../hub"],
  ["site", "sign", "../site.yaml", "--key", "../bob"],
  ["root", "sign", "--key", "../hub"],
])("%s %s refuses a key that has another role", async (...args) => {
  await fleet.skerry("bundle", "build", "bundles/pos");
  const { code, err } = await fleet.skerry(...args);
  expect([code, err[0]]).toEqual([
    1,
    expect.stringMatching(/^key: the root does not allow this key to sign .*sign with one of ada/),
  ]);
});

test("an address in place of a folder is refused", async () => {
  const server = await startGitServer({ root: fleet.base });
  const url = `${server.url}/origin.git`;
  const words = "usage: expected a local file or folder, not an address; clone the repository";
  for (const args of [
    ["publish", "--to", url.replace("//", "//ada:pw@")],
    ["--repo", url, "publish"],
    ["bundle", "build", url],
  ]) {
    expect(await fleet.skerry(...args)).toMatchObject({ code: 2, out: [], err: [expect.stringContaining(words)] });
  }
  await server.stop();
});

test.each([
  ["git@git.example.com:shops/fleet.git", true],
  ["ssh://git@git.example.com/fleet", true],
  ["../fleet", false],
  ["C:\\fleet", false],
])("looksLikeAddress(%j) is %s", (text, expected) => {
  expect(looksLikeAddress(text)).toBe(expected);
});

test("an SSH address of a hub is refused, with an example of a valid one", async () => {
  const draft = (await readFile(join(fleet.folder, "../root.yaml"), "utf8")).replace(/mqtts?:/, "ssh:");
  await fleet.write("../root.yaml", draft);
  const { code, err } = await fleet.skerry("root", "rotate", "--from", "../root.yaml");
  expect([code, err[0]]).toEqual([
    1,
    expect.stringMatching(/such as mqtt:\/\/hub\.example\.com:1883 \(.*root\.yaml:\d+ /),
  ]);
});

test("a report key may have the comment of a .pub file", async () => {
  await fleet.write("../site.yaml", SITE_YAML.replace(/"\]\n$/, ' root@s-0017"]'));
  expect((await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada")).code).toBe(0);
  const record = JSON.parse(await readFile(join(fleet.folder, "sites/s-0017.json"), "utf8"));
  expect(record.reportKeys).toEqual([expect.stringMatching(/^ssh-ed25519 \S+$/)]);
});

test("the first root adds lines to .gitattributes, so that Git does not change signed files", async () => {
  await rm(join(fleet.folder, "root"), { recursive: true });
  await fleet.write(".gitattributes", "*.png binary\nsites/* -text");
  await fleet.skerry("root", "init", "--from", "../root.yaml");
  expect((await readFile(join(fleet.folder, ".gitattributes"), "utf8")).split("\n")).toEqual([
    "*.png binary",
    "sites/* -text",
    "root/* -text",
    "head.json* -text",
    "rollouts/* -text",
    "",
  ]);
  await fleet.skerry("root", "sign", "--key", "../ada");
  fleet.commit("a root");
  fleet.git("-c", "core.autocrlf=true", "clone", "--quiet", fleet.folder, join(fleet.base, "elsewhere"));
  for (const name of ["root/1.json", "root/1.json.ada.sig"]) {
    expect(await readFile(join(fleet.base, "elsewhere", name))).toEqual(await readFile(join(fleet.folder, name)));
  }
});

test("a closed pipe, as by `head`, is no error", () => {
  const main = join(import.meta.dirname, "../../dist/skerry.js");
  const script = '{ "$0" "$@"; echo "exit $?" >&2; } | true';
  const { stderr } = spawnSync("sh", ["-c", script, process.execPath, main, "root", "show"], { cwd: fleet.folder });
  expect(stderr.toString()).toBe("exit 0\n");
});

test("ssh-keygen signs with keys that have a passphrase or are in an agent", async () => {
  const locked = join(fleet.base, "locked");
  spawnSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "secret", "-f", locked]);
  await fleet.skerry("bundle", "build", "bundles/pos");
  for (const key of ["../locked", "../locked.pub"]) {
    const { status, err } = program("bundle", "sign", "pos@1.4.2", "--key", key, "--as", "ada");
    expect(status).toBe(1);
    expect(err).toMatch(/^key: ssh-keygen failed to sign: .*\n$/);
  }
  const askpass = { SSH_ASKPASS: join(fleet.base, "askpass"), SSH_ASKPASS_REQUIRE: "force" };
  await fleet.write("../askpass", "#!/bin/sh\necho secret\n");
  spawnSync("chmod", ["+x", askpass.SSH_ASKPASS]);
  Object.assign(process.env, askpass);
  try {
    expect(program("bundle", "sign", "pos@1.4.2", "--key", "../locked", "--as", "ada")).toMatchObject({
      status: 0,
      err: "",
    });
  } finally {
    for (const name of Object.keys(askpass)) delete process.env[name];
  }
});
