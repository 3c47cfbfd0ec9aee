import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { Journal } from "../../../shared/ports.ts";
import { changedFiles, readDeltaFiles, readDeltaManifest } from "../../../shared/source/bundle-delta.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import { mirrorPath, readIndex, readVersionList } from "../../../shared/source/mirror-layout.ts";
import { packDocument } from "../../../shared/source/packed-document.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import { shownBy } from "../../lab/mirror/shown.ts";
import {
  BUNDLE_YAML,
  buildAndSign,
  type FleetFixture,
  fleetFixture,
  fleetIn,
  SITE_YAML,
  TILL_YAML,
} from "../fleet-fixture.ts";

let fleet: FleetFixture;
let mirror: string;

beforeEach(async () => {
  fleet = await fleetFixture();
  mirror = join(fleet.base, "mirror");
  fleet.git("push", "--quiet", "origin", "main");
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
});
afterEach(() => fleet.remove());

const build = async (version: string, greeting = version, more = "") => {
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version) + more);
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace('"yes"', JSON.stringify(greeting)));
  fleet.commit(version);
  await buildAndSign(fleet, version);
};
const toMirror = (version: string) => fleet.skerry("bundle", "publish", `pos@${version}`, "--to", "../mirror");
const release = async (version: string, greeting?: string) => {
  await build(version, greeting);
  const origin = await fleet.skerry("bundle", "publish", `pos@${version}`);
  if (origin.code !== 0) throw new Error(origin.err.join("\n"));
  return toMirror(version);
};
/** Every file with its bytes, and when it was written. */
const tree = (folder: string, times = false) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => {
      const { mtimeMs, ino } = statSync(path);
      return [path.slice(folder.length), sha256Hex(readFileSync(path)), ...(times ? [mtimeMs, ino] : [])].join(" ");
    })
    .toSorted();
describe("publish --to", () => {
  test("replaces no file of a person", async () => {
    await build("1.4.2");
    for (const path of ["index.json", "root/1.json", "bundles/pos/1.4.2/notes.txt"])
      await fleet.write(`../mirror/${path}`, "mine");
    const before = tree(mirror);
    expect((await toMirror("1.4.2")).err.join()).toContain("would replace: bundles/pos/1.4.2, root/1.json, index.json");
    expect(tree(mirror)).toEqual(before);
  });

  test("writes all files, compressed for sites and readable for people", async () => {
    await build("1.4.2");
    expect(await toMirror("1.4.2")).toEqual({ code: 0, out: ["published trust, sites-2, bundles/pos"], err: [] });
    const blobs = JSON.parse(readFileSync(join(mirror, "bundles/pos/1.4.2/bundle.json"), "utf8")).files.map(
      ({ sha256 }: { sha256: string }) => `/blobs/${sha256}.zst`,
    );
    expect(tree(mirror).map((line) => line.split(" ")[0])).toEqual(
      [
        ...blobs,
        "/bundles/pos/1.4.2/all.zst",
        "/bundles/pos/1.4.2/bundle.json",
        "/bundles/pos/1.4.2/bundle.json.ada.sig",
        "/bundles/pos/1.4.2/bundle.json.bob.sig",
        "/bundles/pos/1.4.2/bundle.zst",
        "/bundles/pos.json",
        "/bundles/pos.zst",
        "/index.json",
        "/index.zst",
        "/root/1.json",
        "/root/1.json.ada.sig",
        "/root/1.json.bob.sig",
        "/root/1.zst",
        "/sites/s-0017.json",
        "/sites/s-0017.json.ada.sig",
        "/sites/s-0017.zst",
      ].toSorted(),
    );
    expect(await shownBy(mirror)).toHaveLength(3);
  });

  test("a second call writes nothing", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    const before = tree(mirror, true);
    expect(await toMirror("1.4.2")).toEqual({ code: 0, out: ["already up to date"], err: [] });
    expect(await fleet.skerry("publish", "--to", "../mirror")).toMatchObject({ out: ["already up to date"] });
    expect(tree(mirror, true)).toEqual(before);
  });

  test("two mirrors of the same history have the same bytes", async () => {
    await release("1.4.2");
    await release("1.5.0");
    await fleet.skerry("bundle", "publish", "pos@1.4.2", "--to", "../other");
    await fleet.skerry("bundle", "publish", "pos@1.5.0", "--to", "../other");
    expect(tree(join(fleet.base, "other"))).toEqual(tree(mirror));
  });

  test("has deltas from the last three versions to the newest", async () => {
    for (const version of ["1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0"]) await release(version);
    const source = directorySource(mirror);
    const heads = await source.heads();
    const [newest, ...older] = await source.versions(heads.get("bundles/pos") ?? "");
    for (const [index, ref] of older.entries()) {
      const frame = await source.delta(heads.get("deltas/pos") ?? "", ref.id);
      if (index === 3) expect(frame).toBeNull();
      if (frame === null) continue;
      const old = await source.manifest(ref);
      const { body } = readDeltaManifest(frame, old.body);
      expect(sha256Hex(body)).toBe(newest?.id);
      const [from, next] = [old.body, body].map((each) => JSON.parse(Buffer.from(each).toString()) as BundleManifest);
      const changed = changedFiles(from as BundleManifest, next as BundleManifest);
      const held = new Map<string, Uint8Array>();
      for await (const { path, bytes } of source.blobs(ref, (from as BundleManifest).files)) held.set(path, bytes);
      const files = readDeltaFiles(frame, changed, (path) => held.get(path) ?? null);
      expect(files.map(sha256Hex)).toEqual(changed.map(({ sha256 }) => sha256));
    }
    expect(readIndex(readFileSync(join(mirror, mirrorPath.index))).bundles["pos"]?.[2]).toBe(3);
  });

  test("a new mirror may start with the newest version and get older ones later", async () => {
    await build("1.0.0");
    await fleet.skerry("bundle", "publish", "pos@1.0.0");
    await build("1.1.0");
    await fleet.skerry("bundle", "publish", "pos@1.1.0");
    await build("1.2.0");
    await fleet.skerry("bundle", "publish", "pos@1.2.0");
    expect((await toMirror("1.2.0")).code).toBe(0);
    expect((await toMirror("1.0.0")).code).toBe(0);
    const list = () =>
      readVersionList(readFileSync(join(mirror, mirrorPath.versions("pos"))), "").map(({ version }) => version);
    expect(list()).toEqual(["1.2.0", "1.0.0"]);
    expect((await toMirror("1.1.0")).code).toBe(0);
    expect(list()).toEqual(["1.2.0", "1.1.0", "1.0.0"]);
    expect((await shownBy(mirror)).map((line) => line.split(" ")[0])).toEqual([
      "root",
      "record",
      "1.2.0",
      "1.1.0",
      "1.0.0",
    ]);
  });

  test("leaves out documents without enough signatures, and names them", async () => {
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../ada");
    const { code, out, err } = await fleet.skerry("publish", "--to", "../mirror");
    expect([code, out]).toEqual([0, ["published trust, sites-2"]]);
    expect(err).toEqual([expect.stringMatching(/^left out: threshold: .*root\/2\.json/)]);
    expect(existsSync(join(mirror, mirrorPath.root(2)))).toBe(false);
    await fleet.skerry("root", "sign", "--key", "../bob");
    expect((await fleet.skerry("publish", "--to", "../mirror")).out).toEqual(["published trust"]);
  });

  test("never replaces a record by an older one; a newer one removes the old signatures", async () => {
    const sign = async (labels: string, key: string) => {
      await writeFile(join(fleet.base, "site.yaml"), SITE_YAML.replace("ring: lab", labels));
      await fleet.skerry("site", "sign", "../site.yaml", "--key", `../${key}`, "--as", key);
    };
    fleet.commit("record 1");
    await fleet.skerry("site", "sign", "../site.yaml", "--key", "../eve", "--as", "eve");
    await fleet.skerry("publish", "--to", "../mirror");
    expect(existsSync(join(mirror, "sites/s-0017.json.eve.sig"))).toBe(true);
    await rm(join(fleet.folder, "sites/s-0017.json.eve.sig"));
    await sign("ring: two", "ada");
    await fleet.skerry("publish", "--to", "../mirror");
    expect(existsSync(join(mirror, "sites/s-0017.json.eve.sig"))).toBe(false);
    expect(JSON.parse(readFileSync(join(mirror, "sites/s-0017.json"), "utf8"))).toMatchObject({ number: 2 });
    fleet.git("checkout", "--quiet", "--", "sites");
    expect((await fleet.skerry("publish", "--to", "../mirror")).out).toEqual(["already up to date"]);
  });
});

describe("a version that is only in a folder", () => {
  const manifestOf = (version: string) =>
    JSON.parse(readFileSync(join(fleet.folder, ".skerry/pos", version, "bundle.json"), "utf8")) as BundleManifest;
  const toOrigin = (version: string) => fleet.skerry("bundle", "publish", `pos@${version}`);
  const becomeAnotherClone = () => {
    for (const ref of ["skerry", "remotes/origin"]) fleet.git("update-ref", "-d", `refs/${ref}/reserved/pos`);
  };

  test("keeps its number for all clones, and sites cannot get it from origin @long", async () => {
    await release("1.0.0");
    await build("1.1.0");
    expect(await toMirror("1.1.0")).toMatchObject({ code: 0, err: [] });
    becomeAnotherClone();
    await build("1.2.0");
    const refused = { code: 1, err: [expect.stringContaining("version 1.1.0 already has the number 1.2")] };
    expect(await fleet.skerry("bundle", "publish", "pos@1.2.0", "--to", "../other")).toMatchObject(refused);
    expect(await toOrigin("1.2.0")).toMatchObject(refused);
    await buildAndSign(fleet, "1.2.0");
    const built = manifestOf("1.2.0");
    expect(built).toMatchObject({ seq: 3, floor: [1, 1], prev: manifestOf("1.1.0").prev });
    expect([(await toOrigin("1.2.0")).code, (await toMirror("1.2.0")).code]).toEqual([0, 0]);
    expect(fleet.git("log", "--format=%s", "origin/bundles/pos").trim()).toBe("1.2.0\n1.0.0");
    await fleet.skerry("bundle", "build", "bundles/pos");
    expect(manifestOf("1.2.0")).toEqual(built);
    expect((await toOrigin("1.1.0")).err).toEqual([expect.stringContaining("raise `version`")]);
  });

  test("can go to origin later, but not with other content @long", async () => {
    await build("1.0.0");
    await toMirror("1.0.0");
    await build("1.0.0", "other");
    expect((await toOrigin("1.0.0")).err).toEqual([expect.stringContaining("published with other content")]);
    fleet.git("checkout", "--quiet", "HEAD~");
    await buildAndSign(fleet, "1.0.0");
    expect((await toOrigin("1.0.0")).code).toBe(0);
  });

  test("keeps its number without a network, and tells origin at the next call @long", async () => {
    renameSync(fleet.origin, `${fleet.origin}.away`);
    for (const version of ["1.0.0", "1.1.0"]) {
      await build(version);
      expect(await toMirror(version)).toMatchObject({
        code: 0,
        err: [expect.stringMatching(/^warning: only this clone/)],
      });
    }
    expect(manifestOf("1.1.0")).toMatchObject({ seq: 2, floor: [1, 1] });
    renameSync(`${fleet.origin}.away`, fleet.origin);
    expect(await toMirror("1.0.0")).toMatchObject({ code: 0, err: [] });
    becomeAnotherClone();
    fleet.git("fetch", "--quiet");
    await build("1.2.0");
    expect(manifestOf("1.2.0").seq).toBe(3);
  });

  test("is not written if another publisher reserves a number at the same time", async () => {
    await build("1.0.0");
    const journal: Journal = (effect, moment) => {
      if (effect === "publish.push" && moment === "before")
        commitFiles(fleet.origin, "reserved/pos", { a: Buffer.from("a") }, "1.0.1");
    };
    const { err } = await fleet.skerryWithJournal(journal, "bundle", "publish", "pos@1.0.0", "--to", "../mirror");
    expect([err, existsSync(join(mirror, "bundles"))]).toEqual([
      [expect.stringMatching(/^busy: another publisher/)],
      false,
    ]);
  });

  test("reserves nothing without signatures", async () => {
    await build("1.0.0");
    const manifest = { ...manifestOf("1.0.0"), seq: 99 };
    const body = Buffer.from(JSON.stringify(manifest));
    commitFiles(fleet.origin, "reserved/pos", { a: packDocument({ body, signatures: new Map() }), b: body }, "1.0.0");
    fleet.git("fetch", "--quiet");
    const { out, err } = await fleet.skerry("bundle", "build", "bundles/pos");
    expect(out[0]).toContain("pos@1.0.0 1.1 ");
    expect(err).toEqual(["a", "b"].map((file) => expect.stringContaining(`left out: reserved/pos ${file}: `)));
  });
});

describe("writes nothing", () => {
  const expectRefusal = async (code: string, version: string) => {
    const before = tree(mirror, true);
    expect(await toMirror(version)).toMatchObject({ code: 1, out: [], err: [expect.stringMatching(`^${code}: `)] });
    expect(tree(mirror, true)).toEqual(before);
  };

  test("if the version is published with other content", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    await build("1.4.2", "other", "floor: this\n");
    await expectRefusal("equivocation", "1.4.2");
  });

  test("if the version does not follow the ones of the mirror", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    // Release 0.2.0 reserved no numbers.
    fleet.git("push", "--quiet", "origin", ":reserved/pos");
    fleet.git("update-ref", "-d", "refs/skerry/reserved/pos");
    await build("1.5.0");
    await expectRefusal("equivocation", "1.5.0");
    await fleet.skerry("bundle", "publish", "pos@1.5.0");
    await build("1.6.0");
    await expectRefusal("equivocation", "1.6.0");
  });

  test("if a record is published with other content under the same number", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    // A clone that has record 1 in its history refuses to sign another, so sign it outside of Git.
    const other = fleetIn(join(fleet.base, "other"));
    cpSync(join(fleet.folder, "root"), join(other.folder, "root"), { recursive: true });
    await other.write("site.yaml", SITE_YAML.replace("ring: lab", "ring: two"));
    expect((await other.skerry("site", "sign", "site.yaml", "--key", "../../ada")).code).toBe(0);
    cpSync(join(other.folder, "sites"), join(fleet.folder, "sites"), { recursive: true });
    await build("1.5.0");
    await expectRefusal("equivocation", "1.5.0");
  });

  test("while another process has the lock, on this machine or another", async () => {
    await release("1.4.2");
    await build("1.5.0");
    for (const owner of [`${hostname()} ${process.pid}\n`, "another-machine 1\n"]) {
      writeFileSync(join(mirror, ".lock"), owner);
      await expectRefusal("busy", "1.5.0");
    }
    writeFileSync(join(mirror, ".lock"), `${hostname()} 999999999\n`);
    expect((await toMirror("1.5.0")).code).toBe(0);
    expect(readdirSync(mirror).filter((name) => name.startsWith("."))).toEqual([]);
  });

  test("if a file was replaced by a link or a pipe", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    for (const [path, plant] of [
      [mirrorPath.index, 'mkfifo "$0"'],
      ["sites/s-0017.zst", 'ln -s /dev/zero "$0"'],
      [mirrorPath.versions("pos"), 'ln -s /etc/passwd "$0"'],
    ] as const) {
      const [file, kept] = [join(mirror, path), join(fleet.base, "kept")];
      cpSync(file, kept);
      rmSync(file);
      execFileSync("sh", ["-c", plant, file]);
      expect(await toMirror("1.4.2")).toMatchObject({ code: 1, err: [expect.stringMatching(/^malformed: /)] });
      rmSync(file);
      cpSync(kept, file);
    }
    expect(await toMirror("1.4.2")).toMatchObject({ out: ["already up to date"] });
  });

  test("twice if two processes publish at once @long", async () => {
    await release("1.4.2");
    await build("1.5.0");
    await fleet.skerry("bundle", "publish", "pos@1.5.0");
    const script = join(import.meta.dirname, "../killed.ts");
    const args = [script, "none", "none", "bundle", "publish", "pos@1.5.0", "--to", "../mirror"];
    const both = [1, 2].map(async () => {
      const child = spawn(process.execPath, args, { cwd: fleet.folder, stdio: ["ignore", "ignore", "pipe"] });
      const [said] = await Promise.all([child.stderr.toArray(), once(child, "exit")]);
      return Buffer.concat(said).toString();
    });
    for (const said of await Promise.all(both))
      expect(said).toMatch(/^(?:busy: another process is publishing to this folder.*\n)?$/);
    expect(await toMirror("1.5.0")).toMatchObject({ code: 0, out: ["already up to date"] });
    expect(await shownBy(mirror)).toHaveLength(4);
  });

  test("outside the folder if it contains a link", async () => {
    await build("1.4.2");
    await toMirror("1.4.2");
    rmSync(join(mirror, "sites"), { recursive: true });
    symlinkSync(fleet.folder, join(mirror, "sites"));
    const before = tree(join(fleet.folder, "sites"));
    await fleet.skerry("publish", "--to", "../mirror").then(({ err }) => {
      expect(err).toEqual([expect.stringMatching(/^storage: a link leads out of the mirror/)]);
    });
    expect(tree(join(fleet.folder, "sites"))).toEqual(before);
  });
});

describe("after an interruption", () => {
  test("between the readable copies and their packed files, the next call completes it", async () => {
    await release("1.4.2");
    const whole = tree(mirror);
    for (const file of globSync(["*.zst", "*/*.zst"], { cwd: mirror })) rmSync(join(mirror, file));
    expect(await toMirror("1.4.2")).toMatchObject({ code: 0 });
    expect(tree(mirror)).toEqual(whole);
  });

  test("at any point, a site reads the old or the new state, and the next call completes it @long", async () => {
    await release("1.4.2");
    const before = await shownBy(mirror);
    await build("1.5.0");
    await fleet.skerry("bundle", "publish", "pos@1.5.0");
    await fleet.skerry("root", "rotate", "--from", "../root.yaml");
    await fleet.skerry("root", "sign", "--key", "../ada");
    await fleet.skerry("root", "sign", "--key", "../bob");
    const moments: string[] = [];
    // Each copy is what a process killed at this point leaves behind.
    const copying: Journal = (effect, place) => {
      const moment = join(fleet.base, `moment-${moments.length}`);
      cpSync(mirror, moment, { recursive: true });
      writeFileSync(join(moment, ".lock"), `${hostname()} 999999999\n`);
      moments.push(`${effect} ${place}`);
    };
    const { code } = await fleet.skerryWithJournal(copying, "bundle", "publish", "pos@1.5.0", "--to", "../mirror");
    expect(code).toBe(0);
    const [after, whole] = [await shownBy(mirror), tree(mirror)];
    expect(after).not.toEqual(before);
    expect(moments.length).toBeGreaterThan(20);
    // The index is written last. Only the lock is removed after it.
    const shown = moments.lastIndexOf("mirror.write after");
    for (const [index, moment] of moments.entries()) {
      const folder = join(fleet.base, `moment-${index}`);
      expect(await shownBy(folder), `${index}: ${moment}`).toEqual(index < shown ? before : after);
      const again = await fleet.skerry("bundle", "publish", "pos@1.5.0", "--to", `../moment-${index}`);
      expect([again.code, ...again.err], `${index}: ${moment}`).toEqual([0]);
      expect(tree(folder), `${index}: ${moment}`).toEqual(whole);
    }
  });

  test.each([
    ["mirror.version", "between"],
    ["mirror.write", "between"],
  ])("at %s %s, the next process takes over the lock @long", async (effect, place) => {
    await build("1.4.2");
    const script = join(import.meta.dirname, "../killed.ts");
    const args = [script, effect, place, "bundle", "publish", "pos@1.4.2", "--to", "../mirror"];
    const child = spawn(process.execPath, args, { cwd: fleet.folder });
    expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
    expect(existsSync(join(mirror, ".lock"))).toBe(true);
    await expect(shownBy(mirror)).rejects.toMatchObject({ code: "unreachable" });
    expect((await toMirror("1.4.2")).code).toBe(0);
    expect(await shownBy(mirror)).toHaveLength(3);
    expect(tree(mirror).filter((line) => line.includes("/."))).toEqual([]);
  });

  test.each([0, 1, 2])("by a full disk (%i blocks per file), the next call completes it @long", async (blocks) => {
    await release("1.4.2");
    const before = await shownBy(mirror);
    await build("1.5.0", randomBytes(3000).toString("base64"));
    await fleet.skerry("bundle", "publish", "pos@1.5.0");
    const script = join(import.meta.dirname, "../killed.ts");
    const command = `trap '' XFSZ; ulimit -f ${blocks}; exec "$0" ${script} none none bundle publish pos@1.5.0 --to ../mirror`;
    const { status, stderr } = spawnSync("sh", ["-c", command, process.execPath], { cwd: fleet.folder });
    expect([status, stderr.toString()]).toEqual([
      0,
      expect.stringMatching(/^storage: cannot write to the mirror: EFBIG/),
    ]);
    expect(await shownBy(mirror)).toEqual(before);
    expect((await toMirror("1.5.0")).code).toBe(0);
    expect(await shownBy(mirror)).toHaveLength(4);
    expect(tree(mirror).filter((line) => line.includes("/."))).toEqual([]);
  });
});

test("a mirror can be copied with `cp -r`", async () => {
  await release("1.4.2");
  execFileSync("cp", ["-r", mirror, join(fleet.base, "copy")]);
  expect(await shownBy(join(fleet.base, "copy"))).toEqual(await shownBy(mirror));
});
