import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { signSsh } from "../../../cli/sign/sign-ssh.ts";
import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { parsePrivateKey } from "../../../shared/crypto/ssh-private-key.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../../lab/git/server.ts";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture, SITE_YAML } from "../fleet-fixture.ts";

let fleet: FleetFixture;
let server: GitServer;

beforeEach(async () => {
  fleet = await fleetFixture();
  server = await startGitServer({ root: fleet.base });
  fleet.git("push", "--quiet", "origin", "main");
  fleet.git("remote", "set-url", "origin", `${server.url}/origin.git`);
});
afterEach(async () => {
  await server.stop();
  await fleet.remove();
});

const publish = (version = "1.4.2") => fleet.skerry("bundle", "publish", `pos@${version}`);
const refs = () =>
  execFileSync("git", ["-C", fleet.origin, "for-each-ref", "--format=%(refname:short) %(objectname)"]).toString();
const shown = (what: string) => execFileSync("git", ["-C", fleet.origin, "show", what]).toString();
const release = async (version: string, more = "") => {
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version) + more);
  fleet.commit(version);
  await buildAndSign(fleet, version);
};
/** Signatures by both keys, as files. */
const signed = async (body: string): Promise<Record<string, string>> => {
  const names = ["ada", "bob"];
  const keys = await Promise.all(names.map((name) => readFile(join(fleet.base, name), "utf8")));
  const armored = keys.map((key) => signSsh(Buffer.from(body), BUNDLE_NAMESPACE, parsePrivateKey(key)));
  return Object.fromEntries(names.map((name, index) => [`bundle.json.${name}.sig`, armored[index] ?? ""]));
};
const siteBranch = recordBranch(sha256Hex(Buffer.from("s-0017")));

describe("bundle publish", () => {
  test("commits have the name and the signature that the user's Git gives", async () => {
    await buildAndSign(fleet, "1.4.2");
    const user = { "user.name": "Ada", "user.email": "ada@example.com", "user.signingKey": join(fleet.base, "ada") };
    for (const setting of Object.entries({ ...user, "gpg.format": "ssh", "commit.gpgSign": "yes" }))
      fleet.git("config", ...setting);
    expect(await publish()).toMatchObject({ code: 0 });
    for (const branch of ["trust", "bundles/pos"]) {
      const commit = execFileSync("git", ["-C", fleet.origin, "cat-file", "commit", branch]).toString();
      expect(commit).toMatch(/^committer Ada <ada@example.com> .*\ngpgsig -----BEGIN SSH SIGNATURE/m);
    }
  });

  test("pushes version, roots and records to origin; a second call changes nothing", async () => {
    await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    await buildAndSign(fleet, "1.4.2");
    const first = await publish();
    expect(first).toEqual({ code: 0, out: [`published trust, ${siteBranch}, bundles/pos`], err: [] });
    const after = refs();
    expect(after.split("\n").map((line) => line.split(" ")[0])).toEqual([
      "bundles/pos",
      "main",
      siteBranch,
      "trust",
      "",
    ]);
    expect(await publish()).toEqual({ code: 0, out: ["already up to date"], err: [] });
    expect(refs()).toBe(after);
    const tree = execFileSync("git", ["-C", fleet.origin, "ls-tree", "-r", "--name-only", "bundles/pos"]).toString();
    expect(tree.split("\n")).toEqual([
      "bundle.json",
      "bundle.json.ada.sig",
      "bundle.json.bob.sig",
      "files/00-deployment-till.json",
      "files/01-configmap-till.json",
      "",
    ]);
    expect(fleet.git("status", "--porcelain", "--", "bundles")).toBe("");
    expect(fleet.git("branch", "--format=%(refname:short)").trim()).toBe("main");
  });

  test("pushes one branch after the other if the server has no atomic push, and continues after a failure", async () => {
    execFileSync("git", ["-C", fleet.origin, "config", "receive.advertiseAtomic", "false"]);
    await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    await buildAndSign(fleet, "1.4.2");
    const hook = join(fleet.origin, "hooks", "update");
    await writeFile(hook, '#!/bin/sh\ncase "$1" in *sites-*) exit 1;; esac\n', { mode: 0o755 });
    expect(await publish()).toMatchObject({ code: 1, err: [expect.stringContaining("hook declined")] });
    expect(refs()).toMatch(/^main \S+\ntrust \S+\n$/);
    await rm(hook);
    expect(await publish()).toEqual({ code: 0, out: [`published ${siteBranch}, bundles/pos`], err: [] });
  });

  test("git and ssh-keygen can read and verify the result", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    const clone = join(fleet.base, "clone");
    // Asynchronous, because the server runs in this process.
    await promisify(execFile)("git", ["clone", "--quiet", "--branch=bundles/pos", `${server.url}/origin.git`, clone]);
    const key = (await readFile(join(fleet.base, "ada.pub"), "utf8")).trim();
    await writeFile(join(fleet.base, "allowed"), `ada ${key}\n`);
    const verify = "-Y verify -n skerry-bundle@v1 -I ada -s bundle.json.ada.sig -f ../allowed".split(" ");
    const input = await readFile(join(clone, "bundle.json"));
    expect(execFileSync("ssh-keygen", verify, { cwd: clone, input }).toString()).toContain("Good");
    expect(execFileSync("git", ["-C", clone, "log", "-1", "--format=%s %ci"]).toString().trim()).toBe(
      "1.4.2 2026-11-20 12:00:00 +0000",
    );
  });

  test("the next version has the next number, and the digest of the last", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    await release("1.5.0");
    await publish("1.5.0");
    const manifest = JSON.parse(shown("bundles/pos:bundle.json"));
    expect(manifest).toMatchObject({
      seq: 2,
      floor: [1, 1],
      prev: sha256Hex(Buffer.from(shown("bundles/pos^:bundle.json"))),
    });
    await release("1.5.1", "floor: this\n");
    await publish("1.5.1");
    expect(JSON.parse(shown("bundles/pos:bundle.json"))).toMatchObject({ seq: 3, floor: [1, 3] });
  });

  test("a published version can be built again with the same bytes", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    await buildAndSign(fleet, "1.4.2");
    expect((await publish()).out).toEqual(["already up to date"]);
  });

  const publish100Versions = async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    const first = JSON.parse(shown("bundles/pos:bundle.json"));
    let body = shown("bundles/pos:bundle.json");
    for (let seq = 2; seq <= 100; seq += 1) {
      body = canonicalJson({ ...first, seq, version: `1.4.2-${seq}`, prev: sha256Hex(Buffer.from(body)) });
      const signatures = seq === 100 ? await signed(body) : {};
      commitFiles(fleet.origin, "bundles/pos", { "bundle.json": body, ...signatures }, `1.4.2-${seq}`);
    }
    await fleet.skerry("publish");
  };

  test("keeps a long branch where origin allows no force push @long", async () => {
    await publish100Versions();
    execFileSync("git", ["-C", fleet.origin, "config", "receive.denyNonFastForwards", "true"]);
    await release("1.5.0");
    expect(await publish("1.5.0")).toMatchObject({ code: 0, err: [expect.stringContaining("keeps all versions")] });
    expect(JSON.parse(shown("bundles/pos:bundle.json"))).toMatchObject({ version: "1.5.0", seq: 101 });
    expect(JSON.parse(shown("bundles/pos~100:bundle.json"))).toMatchObject({ seq: 1 });
  });

  test("restarts the branch after 100 versions @long", async () => {
    await publish100Versions();
    await release("1.5.0", "floor: previous\n");
    expect((await publish("1.5.0")).err).toEqual([]);
    const log = execFileSync("git", ["-C", fleet.origin, "log", "--format=%s", "bundles/pos"]).toString();
    expect(log.trim().split("\n")).toEqual(["1.5.0", "1.4.2-100", "1.4.2-99", "1.4.2-98"]);
    expect(JSON.parse(shown("bundles/pos:bundle.json"))).toMatchObject({ seq: 101, floor: [1, 100] });
    expect(JSON.parse(shown("bundles/pos~3:bundle.json"))).toMatchObject({ seq: 98 });
    expect((await fleet.skerry("bundle", "show", "pos@1.4.2-7")).err).toEqual([
      expect.stringContaining("pos@1.4.2-7 was published, but its content is no longer on the branch"),
    ]);
    await release("1.6.0", "floor: 1.4.2-7\n");
    expect((await publish("1.6.0")).err).toEqual([]);
    expect(JSON.parse(shown("bundles/pos:bundle.json"))).toMatchObject({ seq: 102, floor: [1, 7] });
    await release("1.4.2-9");
    expect((await publish("1.4.2-9")).err).toEqual([expect.stringMatching(/^equivocation: .*already published/)]);
  });
});

describe("refuses to publish", () => {
  const expectRefusal = async (code: string, version = "1.4.2") => {
    const before = refs();
    const result = await publish(version);
    expect(result).toMatchObject({ code: 1, out: [], err: [expect.stringMatching(`^${code}: `)] });
    expect(refs()).toBe(before);
  };

  test("a version with one of two signatures", async () => {
    await fleet.skerry("bundle", "build", "bundles/pos");
    await fleet.skerry("bundle", "sign", "pos@1.4.2", "--key", "../ada");
    await fleet.skerry("bundle", "sign", "pos@1.4.2", "--key", "../ada", "--as", "bob");
    await expectRefusal("threshold");
  });

  test("a version signed by an unknown key", async () => {
    await fleet.skerry("bundle", "build", "bundles/pos");
    const unnamed = await fleet.skerry("bundle", "sign", "pos@1.4.2", "--key", "../eve");
    expect(unnamed).toMatchObject({ code: 1, err: [expect.stringContaining("the root does not allow this key")] });
    await fleet.skerry("bundle", "sign", "pos@1.4.2", "--key", "../eve", "--as", "bob");
    await fleet.skerry("bundle", "sign", "pos@1.4.2", "--key", "../ada");
    await expectRefusal("threshold");
  });

  test("a version with a changed file", async () => {
    await buildAndSign(fleet, "1.4.2");
    await fleet.write(".skerry/pos/1.4.2/files/01-configmap-till.json", "{}");
    await expectRefusal("digest");
  });

  test("other content for a published version", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    await release("1.4.2", "health: { deadline: 20m }\n");
    await expectRefusal("equivocation");
  });

  test("a version that was built before the newest one was published", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    await release("1.5.0");
    await release("1.6.0");
    await publish("1.5.0");
    await expectRefusal("equivocation", "1.6.0");
  });

  test("a version if the branch has a commit without manifest", async () => {
    await buildAndSign(fleet, "1.4.2");
    await publish();
    commitFiles(fleet.origin, "bundles/pos", { "README.md": "by hand" }, "by hand");
    await release("1.5.0");
    const { code, err } = await publish("1.5.0");
    expect([code, err]).toEqual([1, [expect.stringMatching(/^malformed: the published version has no manifest/)]]);
  });

  test("a version that was not built", async () => {
    await expectRefusal("not-found", "9.9.9");
  });

  test("if the connection fails", async () => {
    await buildAndSign(fleet, "1.4.2");
    server.faults.cut = true;
    await expectRefusal("unreachable");
    server.faults.cut = false;
    expect((await publish()).code).toBe(0);
  });

  test("if origin refuses one of the branches: the push is atomic", async () => {
    await buildAndSign(fleet, "1.4.2");
    const hook = '#!/bin/sh\ncase "$1" in refs/heads/bundles/*) exit 1;; esac\n';
    await writeFile(join(fleet.origin, "hooks/update"), hook, { mode: 0o755 });
    await expectRefusal("config");
  });
});

describe("publish", () => {
  test("leaves out documents without enough signatures, and names them", async () => {
    await fleet.skerry("site", "sign", "../site.yaml", "--key", "../eve", "--as", "ada");
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../ada");
    const { code, out, err } = await fleet.skerry("publish");
    expect([code, out]).toEqual([0, ["published trust"]]);
    expect(err).toEqual([
      expect.stringMatching(/^left out: threshold: .*root\/2\.json/),
      expect.stringMatching(/^left out: threshold: .*sites\/s-0017\.json/),
    ]);
    expect(execFileSync("git", ["-C", fleet.origin, "ls-tree", "-r", "--name-only", "trust"]).toString()).not.toContain(
      "2.json",
    );
    await fleet.skerry("root", "sign", "--key", "../bob");
    await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    expect(await fleet.skerry("publish")).toEqual({ code: 0, out: [`published trust, ${siteBranch}`], err: [] });
  });

  test("never replaces a record by an older one, or by another one with the same number", async () => {
    const record = "sites/s-0017.json";
    const sign = async (labels: string) => {
      await writeFile(join(fleet.base, "site.yaml"), SITE_YAML.replace("ring: lab", labels));
      await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    };
    await sign("ring: one");
    fleet.commit("record 1");
    await fleet.skerry("publish");
    await sign("ring: two");
    await fleet.skerry("publish");
    expect(JSON.parse(shown(`${siteBranch}:${record}`))).toMatchObject({ number: 2, labels: { ring: "two" } });
    fleet.git("checkout", "--quiet", "--", "sites");
    expect((await fleet.skerry("publish")).out).toEqual(["already up to date"]);
    // As in a clone that has not fetched record 2.
    fleet.git("update-ref", "-d", `refs/remotes/origin/${siteBranch}`);
    await sign("ring: three");
    expect((await fleet.skerry("publish")).err).toEqual([expect.stringMatching(/^equivocation: number 2 .*s-0017/)]);
  });
});

describe("a killed process", () => {
  test.each([
    ["publish.commit", "before"],
    ["publish.commit", "after"],
    ["publish.push", "before"],
    ["publish.push", "after"],
  ])("at %s %s publishes all or nothing, and the next call completes it", async (effect, place) => {
    await buildAndSign(fleet, "1.4.2");
    const before = refs();
    const script = join(import.meta.dirname, "../killed.ts");
    const child = spawn(process.execPath, [script, effect, place, "bundle", "publish", "pos@1.4.2"], {
      cwd: fleet.folder,
    });
    expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
    if (effect === "publish.push" && place === "after") expect(refs()).toContain("bundles/pos");
    else expect(refs()).toBe(before);
    expect((await publish()).code).toBe(0);
    expect(refs().match(/bundles\/pos|trust/g)).toHaveLength(2);
    expect(execFileSync("git", ["-C", fleet.origin, "rev-list", "--count", "bundles/pos"]).toString().trim()).toBe("1");
  });

  test.each([
    ["build.write", "before", ["bundle", "build", "bundles/pos"]],
    ["build.write", "between", ["bundle", "build", "bundles/pos"]],
    ["build.write", "after", ["bundle", "build", "bundles/pos"]],
    ["sign.write", "before", ["bundle", "sign", "pos@1.4.2", "--key", "../ada"]],
    ["sign.write", "after", ["bundle", "sign", "pos@1.4.2", "--key", "../ada"]],
  ])("at %s %s can be repeated @long", async (effect, place, args) => {
    if (effect === "sign.write") await fleet.skerry("bundle", "build", "bundles/pos");
    const script = join(import.meta.dirname, "../killed.ts");
    const child = spawn(process.execPath, [script, effect, place, ...args], { cwd: fleet.folder });
    expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
    await buildAndSign(fleet, "1.4.2");
    expect((await publish()).err).toEqual([]);
  });
});
