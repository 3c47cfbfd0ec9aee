import { createReadStream, existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { downloadImage } from "../../../agent/features/images/download-image.ts";
import { ImageStore } from "../../../agent/features/images/image-store.ts";
import type { CliContext } from "../../../cli/context.ts";
import { downloadLines } from "../../../cli/features/images/download-size.ts";
import { folderImages } from "../../../cli/features/images/image-mirror.ts";
import type { HubClient } from "../../../cli/hub-client.ts";
import { Progress } from "../../../cli/output/progress.ts";
import { runSkerry } from "../../../cli/program.ts";
import { writeDrive } from "../../../cli/publish/write-drive.ts";
import { MirrorGuard } from "../../../hub/features/mirror/mirror-guard.ts";
import type { ApiOptions } from "../../../hub/http/options.ts";
import type { DriveContent } from "../../../shared/contract/api/drives.ts";
import { UPLOAD_PART_BYTES } from "../../../shared/contract/api/images.ts";
import { driveRecordPath } from "../../../shared/contract/messages/drive.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { hexOf, imagePath } from "../../../shared/images/image-layout.ts";
import { receivePart } from "../../../shared/mirror/image-files.ts";
import { withMirrorLock } from "../../../shared/mirror/mirror-folder.ts";
import { noJournal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import type { OpenFile } from "../../../shared/source/source.ts";
import { ScriptedHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { digestOf, imageOf, noise, type TestImage } from "../../support/oci-image.ts";
import { quiet } from "../../support/quiet-log.ts";
import { type FakeRegistry, startFakeRegistry } from "../build/fake-registry.ts";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, releaseFleet } from "../release/release-fleet.ts";

const [BASE, APP] = [noise("base", 10_000), noise("app", 1_200_000)];
const V1 = imageOf([BASE, APP], ["amd64", "arm64"]);
const V2 = imageOf([BASE, Buffer.concat([APP, Buffer.from("2")])], ["amd64", "arm64"]);
const OTHER = imageOf([BASE, noise("other", 100_000)]);
const layerOf = (image: TestImage): string => image.layers[1]?.digest ?? "";

let fleet: FleetFixture;
let registry: FakeRegistry;
let mirror: string;
let blobs: Map<string, Buffer>;

beforeEach(async () => {
  [fleet, registry] = await Promise.all([fleetFixture(), startFakeRegistry()]);
  fleet.git("push", "--quiet", "origin", "main");
  mirror = join(fleet.base, "mirror");
  blobs = new Map([V1, V2, OTHER].flatMap((image) => [...image.blobs]));
  // As public registries do, it sends blobs from another address, without a token.
  registry.instead = ({ url = "", headers }, response) => {
    const [, place, digest = ""] = /^\/(store|v2\/.*\/blobs|v2\/.*\/manifests)\/(sha256:\w+)$/.exec(url) ?? [];
    if (place === undefined || (place !== "store" && headers.authorization === undefined)) return false;
    if (place.endsWith("blobs")) response.writeHead(307, { location: `/store/${digest}` }).end();
    else response.writeHead(blobs.has(digest) ? 200 : 404).end(blobs.get(digest));
    return true;
  };
});
afterEach(async () => {
  await Promise.all([fleet.remove(), registry.stop()]);
});

async function build(version: string, { digest }: TestImage, settings = "{ platforms: [linux/amd64] }"): Promise<void> {
  const imageMirror = settings === "" ? "" : `imageMirror: ${settings}\n`;
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version) + imageMirror);
  const image = `image: ${registry.host}/till:${version}@${digest}`;
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace(/image: .*/, image));
  fleet.commit(version);
  await buildAndSign(fleet, version);
}

const toFolder = (version: string) => fleet.skerry("bundle", "publish", `pos@${version}`, "--to", "../mirror");
const has = (digest: string): boolean => existsSync(join(mirror, imagePath.blob(digest)));

/** What a site makes of the mirror. */
function download({ digest }: TestImage, platform = "linux/amd64") {
  const store = new ImageStore(join(fleet.base, "site"));
  const open = directorySource(mirror).imageFile as OpenFile;
  const deps = { store, open, freeSpace: () => 1e9, onProgress: () => {}, onBadDelta: () => {} };
  return downloadImage({ digest, platform, repository: "till" }, deps);
}

describe("to a folder", () => {
  test("images go with their versions, with deltas where they are worth it, until they are pruned", async () => {
    await build("1.0.0", V1);
    expect((await toFolder("1.0.0")).out[0]).toBe(
      `published images to ${mirror}: 1.2 MB of layers and 0.0 kB of deltas`,
    );
    expect(await download(V1)).toMatchObject({ twin: null });
    await expect(download(V1, "linux/arm64")).rejects.toMatchObject({ code: "not-found" });

    await build("1.1.0", V2, "{ platforms: [linux/amd64, linux/arm64] }");
    expect((await toFolder("1.1.0")).out[0]).toMatch(/1\.2 MB of layers and 0\.\d kB of deltas$/);
    expect(await download(V2, "linux/arm64")).toMatchObject({ twin: expect.any(String) });
    const running = new Map([
      ["1.0.0", 2_000],
      ["1.1.0", 5],
      [undefined, 10],
    ]);
    const update = { bundle: "pos", version: "1.1.0", platforms: ["linux/amd64", "linux/riscv64"], running };
    expect(await withMirrorLock(mirror, noJournal, (to) => downloadLines(folderImages(mirror, to), update))).toEqual([
      expect.stringMatching(
        /^images since 1.0.0, linux.amd64: 0.\d kB for each site, \d{3} kB for all 2000; from a registry 1.2 MB for each$/,
      ),
      "images at a first install, linux/amd64: 1.2 MB for each site, 12 MB for all 10; from a registry 1.2 MB for each",
      `${mirror} has no images of this version for linux/riscv64`,
    ]);
    registry.asked.length = 0;
    expect(await toFolder("1.1.0")).toEqual({ code: 0, out: ["already up to date"], err: [] });
    expect(registry.asked).toEqual([]);

    await build("1.2.0", OTHER, "{ platforms: [linux/amd64, linux/arm64] }");
    expect((await toFolder("1.2.0")).err.join()).toContain(
      "the image is not built for linux/arm64, only for linux/amd64",
    );
    expect(readdirSync(join(mirror, "images/deltas"))).toHaveLength(1);

    const prune = async (...args: string[]) =>
      (await fleet.skerry("bundle", "prune-images", "--to", "../mirror", ...args)).out;
    expect(await prune("--keep", "1")).toEqual([`deleted from ${mirror}: 0.0 kB (files: 0)`]);
    for (const file of readdirSync(join(mirror, "images"), { recursive: true, encoding: "utf8" }))
      utimesSync(join(mirror, "images", file), 0, 0);
    expect(await prune("--keep", "1", "--dry-run")).toEqual([`would delete from ${mirror}: 2.4 MB (files: 11)`]);
    await prune("--keep", "2");
    writeFileSync(join(mirror, "images/oci-layout"), "{}");
    const refused = await fleet.skerry("bundle", "prune-images", "--to", "../mirror", "--keep", "1");
    expect(refused.err.join()).toContain("another tool keeps its images");
    expect([V1, V2, OTHER].map((image) => has(layerOf(image)))).toEqual([false, true, true]);
    expect(readdirSync(join(mirror, "images/deltas"))).toHaveLength(1);
  });

  test("`release` publishes no version without its images, and copies a released one to a stick", async () => {
    const owner = await releaseFleet();
    await owner.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}imageMirror: { platforms: [linux/amd64] }\n`);
    const image = `image: ${registry.host}/till:1@${OTHER.digest}`;
    await owner.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace(/image: .*/, image));
    blobs.delete(layerOf(OTHER));
    expect(await owner.skerry("release", "pos", "--to", mirror, ...ADA)).toMatchObject({ code: 1 });
    expect(owner.refs()).not.toContain("bundles/pos");
    blobs = OTHER.blobs;
    for (const to of [join(fleet.base, "first"), mirror]) {
      expect((await owner.ok("release", "pos", "--to", to, ...ADA)).join()).toContain(`published images to ${to}`);
      expect((await directorySource(to).heads()).has("bundles/pos")).toBe(true);
    }
    expect(owner.newest().images).toMatchObject([{ digest: OTHER.digest }]);
    expect(await download(OTHER)).not.toBeNull();
  });

  test("a bundle without `imageMirror` asks no registry", async () => {
    await build("1.0.0", V1, "");
    expect(await toFolder("1.0.0")).toMatchObject({ code: 0 });
    expect([registry.asked, existsSync(join(mirror, "images"))]).toEqual([[], false]);
  });

  test("a fault publishes neither image nor version, and the same command goes on", async () => {
    await build("1.0.0", V1);
    const refusal = async () => {
      const { code, err } = await toFolder("1.0.0");
      expect([code, has(V1.digest), existsSync(join(mirror, "index.zst"))]).toEqual([1, false, false]);
      return err.join("\n");
    };
    blobs.delete(layerOf(V1));
    expect(await refusal()).toContain("the registry answers HTTP 404 for a part of");
    blobs.set(layerOf(V1), Buffer.from("changed"));
    expect(await refusal()).toContain("a layer does not have its digest");
    blobs = V1.blobs;
    expect(await toFolder("1.0.0")).toMatchObject({ code: 0 });
    expect(await download(V1)).not.toBeNull();
  });

  test("an image for none of the platforms is an error", async () => {
    await build("1.0.0", OTHER, "{ platforms: [linux/arm/v7] }");
    expect(await toFolder("1.0.0")).toMatchObject({
      code: 1,
      err: [expect.stringContaining("not built for linux/arm/v7")],
    });
  });
});

describe("to the hub", () => {
  async function operator(more: Partial<ApiOptions> = {}) {
    const { url } = await serveApi(new ScriptedHub(), { mirror, token: "a-long-random-word", ...more });
    return async (...args: string[]) => {
      const lines: string[] = [];
      const print = (line: string) => void lines.push(line);
      const env = { ...process.env, SKERRY_HUB: url, SKERRY_TOKEN: "a-long-random-word" };
      await runSkerry(args, { folder: fleet.folder, now: Date.now(), env, print, printError: print });
      return lines.join("\n");
    };
  }

  test("images are uploaded and not put into Git, and an upload goes on where it was cut", async () => {
    const skerry = await operator();
    const layer = V1.blobs.get(layerOf(V1)) as Buffer;
    const file = { path: imagePath.blob(layerOf(V1)), size: layer.length, sha256: hexOf(layerOf(V1)) };
    expect(layer.length).toBeGreaterThan(UPLOAD_PART_BYTES);
    await receivePart(mirror, { ...file, offset: 0, bytes: layer.subarray(0, 77) });
    expect(has(layerOf(V1))).toBe(false);

    await build("1.0.0", V1);
    expect(await skerry("bundle", "publish", "pos@1.0.0")).toMatch(/^published images to the hub's mirror: 1\.2 MB/);
    expect(digestOf(readFileSync(join(mirror, file.path)))).toBe(layerOf(V1));
    expect(fleet.git("ls-tree", "-r", "--name-only", "origin/bundles/pos")).not.toContain("images");
    expect(await skerry("bundle", "publish", "pos@1.0.0")).toBe("already up to date");
  });

  test("a layer that the disk has changed is uploaded again, with a row in the audit log", async () => {
    const [rows, events]: [string[], string[]] = [[], []];
    const report = async (words: string) => void events.push(words);
    const guard = new MirrorGuard({ folder: mirror, clock: systemClock, log: quiet, report });
    const skerry = await operator({
      onMirrorRequest: (path) => guard.onRequest(path),
      audit: async ({ action, target }) => void rows.push(`${action} ${target}`),
    });
    await build("1.0.0", OTHER);
    await skerry("bundle", "publish", "pos@1.0.0");
    const path = imagePath.blob(layerOf(OTHER));
    writeFileSync(join(mirror, path), "x", { flag: "r+" });
    rows.length = 0;
    await skerry("bundle", "publish", "pos@1.0.0");
    expect(digestOf(readFileSync(join(mirror, path)))).toBe(layerOf(OTHER));
    expect([events, rows]).toEqual([[expect.stringContaining(`${path} is damaged`)], [`upload-image file ${path}`]]);
  });

  test("the hub keeps no file that is not what its name says", async () => {
    const bytes = Buffer.from("changed");
    const file = { path: imagePath.blob(layerOf(V1)), size: bytes.length, offset: 0, bytes };
    for (const digest of [layerOf(V1), digestOf(bytes)])
      await expect(receivePart(mirror, { ...file, sha256: hexOf(digest) })).rejects.toMatchObject({ code: "digest" });
    expect([has(layerOf(V1)), readdirSync(join(mirror, "images/uploads"))]).toEqual([false, []]);
  });
});

describe("to a USB drive", () => {
  const drive = (path = "") => join(fleet.base, "drive", path);
  const isOnDrive = (digest: string) => existsSync(drive(imagePath.blob(digest)));

  /** Writes version 1.0.0 for one site, with the folder as the hub's mirror. Returns the notes. */
  async function toDrive(changes: Partial<DriveContent> = {}): Promise<string[]> {
    const notes: string[] = [];
    const context: Partial<CliContext> = {
      env: {},
      journal: noJournal,
      progress: new Progress(undefined),
      repo: () => fleet.folder,
      printNotes: (kind, lines) => void notes.push(`${kind}: ${lines.join()}`),
    };
    const mirrorFile = async (_method: string, path: string) =>
      existsSync(join(mirror, path)) ? { body: createReadStream(join(mirror, path)) } : null;
    const digest = sha256Hex(readFileSync(join(fleet.folder, ".skerry/pos/1.0.0/bundle.json")));
    const bundles = [{ bundle: "pos", versions: [{ version: "1.0.0", digest }] }];
    const sites = [{ site: "s-0017", record: 1, assignment: "e30=", bundles, platforms: [], ...changes }];
    await writeDrive(context as CliContext, { mirrorFile } as unknown as HubClient, {
      folder: drive(),
      sites,
      joinFile: null,
    });
    return notes;
  }

  beforeEach(async () => {
    await fleet.skerry("site", "sign", "../site.yaml", ...ADA);
    await build("1.0.0", V1);
  });

  test("images come from the hub, or else from their registry, for the platforms of the site", async () => {
    await toFolder("1.0.0");
    registry.asked.length = 0;
    expect([await toDrive(), isOnDrive(layerOf(V1)), registry.asked]).toEqual([[], true, []]);
    expect([...V1.blobs.keys()].every(isOnDrive)).toBe(false);
    await toDrive({ platforms: ["linux/amd64", "linux/arm64"] });
    expect([...V1.blobs.keys()].every(isOnDrive)).toBe(true);
    expect(await toDrive({ platforms: ["linux/riscv64"] })).toEqual([
      expect.stringMatching(/^left out: image: .*riscv64/),
    ]);

    blobs.clear();
    await expect(toDrive({ platforms: ["linux/arm64"] })).rejects.toMatchObject({ code: "not-found" });
    expect(existsSync(drive("index.zst"))).toBe(false);
  });

  test("a drive keeps its records if the hub's mirror is behind, and gets no records of other sites", async () => {
    await expect(toDrive()).rejects.toThrow("does not have the roots yet");
    await toFolder("1.0.0");
    await toDrive({ earlierRecords: [{ number: 1, file: btoa("an earlier record") }] });
    await expect(toDrive({ record: 2 })).rejects.toThrow("does not have record 2 of s-0017 yet");
    await expect(toDrive({ site: "s-2" })).rejects.toThrow("has the records of other sites: s-0017");
    expect(await fleet.skerry("publish", "--to", drive())).toMatchObject({
      code: 2,
      err: [expect.stringContaining("would get the records of all")],
    });
    expect(readFileSync(drive(driveRecordPath("s-0017", 1)), "utf8")).toBe("an earlier record");
  });
});
