import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type DownloadDeps, downloadImage } from "../../../agent/features/images/download-image.ts";
import { ImageStore, nameOf } from "../../../agent/features/images/image-store.ts";
import { AppError } from "../../../shared/errors.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { DELTA_MAGIC, SEGMENT_BYTES, segmentHeader } from "../../../shared/images/layer-delta.ts";
import { readSeekableLayer } from "../../../shared/images/seekable-layer.ts";
import { makeLayerDelta } from "../../../shared/mirror/make-layer-delta.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import { httpMirrorSource } from "../../../shared/source/http-mirror.ts";
import { readAll } from "../../../shared/source/mirror-files.ts";
import type { OpenFile } from "../../../shared/source/source.ts";
import { startStaticServer } from "../../lab/mirror/server.ts";
import { digestOf, imageOf, noise, type TestImage, writeBlobs, writeMirrorFile } from "../../support/oci-image.ts";

const BASE = noise("base", 20_000);
const APP = noise("app", 600_000);
const appOf = (change: string, app = APP): Buffer =>
  Buffer.concat([app.subarray(0, 300_000), Buffer.from(change), app.subarray(300_000)]);
const [V1, V2, V3] = ["1", "two", "three"].map((change) => imageOf([BASE, appOf(change)])) as [
  TestImage,
  TestImage,
  TestImage,
];
const layerOf = (image: TestImage): string => image.layers[1]?.digest ?? "";

let folder: string;
let mirror: string;
let store: ImageStore;
let fromFolder: OpenFile;
let received: number;
let badDeltas: string[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skerry-images-"));
  mirror = join(folder, "mirror");
  store = new ImageStore(join(folder, "site"));
  writeMirrorFile(mirror, "index.zst", Buffer.alloc(0));
  for (const image of [V1, V2, V3]) writeBlobs(mirror, image);
  fromFolder = directorySource(mirror).imageFile as OpenFile;
  received = 0;
  badDeltas = [];
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Counts bytes. The link is cut after `cutAfter` of them. */
function link(source: OpenFile, cutAfter = Number.POSITIVE_INFINITY): OpenFile {
  const end = received + cutAfter;
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      const part = chunk.subarray(0, Math.min(chunk.length, end - received));
      received += part.length;
      yield part;
      if (part.length < chunk.length) throw new AppError("unreachable", "the link is cut");
    }
  }
  return async (...file) => {
    const chunks = await source(...file);
    return chunks && counted(chunks);
  };
}

const keyOf = ({ digest }: TestImage, platform = "linux/amd64") => ({ digest, platform, repository: "shop/till" });

function download(image: TestImage, deps: Partial<DownloadDeps> = {}, platform?: string) {
  const onBadDelta = ({ code }: AppError) => void badDeltas.push(code);
  const usual = { store, open: link(fromFolder), freeSpace: () => 1e9, onProgress: () => {}, onBadDelta };
  return downloadImage(keyOf(image, platform), { ...usual, ...deps });
}

async function publishDelta(from: TestImage, to: TestImage, as = to): Promise<void> {
  const file = (image: TestImage) => join(mirror, imagePath.blob(layerOf(image)));
  const delta = await readAll(makeLayerDelta(file(from), file(to)));
  writeMirrorFile(mirror, imagePath.delta(layerOf(as), layerOf(from)), delta);
}

/** The content of a rebuilt layer, as its twin names it. */
async function twinLayer(twin: string | null | undefined): Promise<Buffer> {
  const { layers } = JSON.parse(readFileSync(store.blobFile(twin ?? ""), "utf8"));
  expect(await store.verify(layers[1].digest)).toBe(true);
  const file = await open(store.blobFile(layers[1].digest));
  const layer = await readSeekableLayer(file);
  const blocks = await Promise.all(Array.from({ length: layer.blocks }, (_, block) => layer.read(block)));
  await file.close();
  return Buffer.concat(blocks);
}

describe("a first download", () => {
  it("stores each file of the image by its digest, and reports its progress", async () => {
    const progress: number[] = [];
    const image = await download(V1, { onProgress: (done, total) => progress.push(done / total) });
    expect(image).toMatchObject({ digest: V1.digest, twin: null });
    for (const [digest, bytes] of V1.blobs) expect(readFileSync(store.blobFile(digest)).equals(bytes)).toBe(true);
    expect(progress).toEqual(progress.toSorted((a, b) => a - b));
    expect(progress.at(-1)).toBe(1);
  });

  it("is null where the mirror has no such image", async () => {
    expect(await download(imageOf([noise("other", 10)]))).toBeNull();
  });

  it.each(["folder", "web server", "web server without ranges"])("goes on after a cut, from a %s", async (kind) => {
    const web = await startStaticServer(mirror);
    web.faults.noRanges = kind.endsWith("ranges");
    const source = kind === "folder" ? directorySource(mirror) : httpMirrorSource({ url: web.url });
    let cuts = 0;
    while (store.completeImage(keyOf(V1)) === null) {
      await download(V1, { open: link(source.imageFile as OpenFile, 50_000) }).catch((error: AppError) => {
        if (error.code !== "unreachable") throw error;
        cuts += 1;
      });
    }
    await Promise.all([source.close(), web.stop()]);
    expect(cuts).toBe(12);
    expect(received).toBe([...V1.blobs.values()].reduce((sum, bytes) => sum + bytes.length, 0));
  });

  it.each([
    ["a changed layer", layerOf(V1), (bytes: Buffer) => Buffer.from(bytes).fill(0, 99, 199), "digest"],
    ["a longer layer", layerOf(V1), (bytes: Buffer) => Buffer.concat([bytes, bytes]), "too-large"],
    ["a layer that is half copied", layerOf(V1), (bytes: Buffer) => bytes.subarray(0, 99), "not-found"],
    ["a changed index", V1.digest, () => V2.blobs.get(V2.digest) as Buffer, "digest"],
  ])("refuses %s, and works when the mirror is repaired", async (_, digest, change, code) => {
    writeMirrorFile(mirror, imagePath.blob(digest), change(V1.blobs.get(digest) as Buffer));
    await expect(download(V1)).rejects.toMatchObject({ code });
    expect([...V1.blobs.keys()].filter((part) => store.has(part))).toEqual([]);
    writeBlobs(mirror, V1);
    expect(await download(V1)).toMatchObject({ digest: V1.digest });
  });

  it("names a platform that the image or the mirror lacks", async () => {
    await expect(download(V1, {}, "linux/arm64")).rejects.toMatchObject({
      code: "image",
      message: "the image is not built for linux/arm64, only for linux/amd64",
    });
    const both = imageOf([BASE], ["amd64", "arm64"]);
    writeMirrorFile(mirror, imagePath.blob(both.digest), both.blobs.get(both.digest) as Buffer);
    await expect(download(both, {}, "linux/arm64")).rejects.toMatchObject({
      code: "not-found",
      message: "the mirror lacks a part of the image shop/till for linux/arm64",
    });
  });

  it("is null at a mirror without the image, also after another one has sent a part", async () => {
    await expect(download(V1, { open: link(fromFolder, 9_000) })).rejects.toThrow("the link is cut");
    expect(await download(V1, { open: async () => null })).toBeNull();
  });

  it("does not begin a layer for which the disk has no room", async () => {
    await expect(download(V1, { freeSpace: () => 100_000 })).rejects.toMatchObject({
      code: "storage",
      message: "the image shop/till needs 1 MB more disk space",
    });
    expect(received).toBeLessThan(100_000);
  });
});

describe("an update", () => {
  beforeEach(async () => {
    await download(V1);
    received = 0;
  });

  it("takes a delta, also from a layer that came as a delta", async () => {
    await publishDelta(V1, V2);
    await publishDelta(V2, V3);
    expect(digestOf(await twinLayer((await download(V2))?.twin))).toBe(digestOf(appOf("two")));
    store.keepOnly([nameOf(keyOf(V2))]);
    expect(store.has(layerOf(V1))).toBe(false);
    expect(digestOf(await twinLayer((await download(V3))?.twin))).toBe(digestOf(appOf("three")));
    expect(received).toBeLessThan(4_000);
  });

  it("finds content that has moved to another segment", async () => {
    const [a, b] = [noise("a", SEGMENT_BYTES), noise("b", SEGMENT_BYTES + 777)];
    const [before, after] = [imageOf([BASE, Buffer.concat([a, b])]), imageOf([BASE, Buffer.concat([b, a])])];
    for (const image of [before, after]) writeBlobs(mirror, image);
    await publishDelta(before, after);
    await download(before);
    received = 0;
    expect(digestOf(await twinLayer((await download(after))?.twin))).toBe(digestOf(Buffer.concat([b, a])));
    expect(received).toBeLessThan(10_000);
  });

  it("takes only the changed layer where there is no delta", async () => {
    expect(await download(V2)).toMatchObject({ twin: null });
    expect(received).toBeLessThan(APP.length + 2_000);
    expect(badDeltas).toEqual([]);
  });

  const delta = (bytes: Buffer) => writeMirrorFile(mirror, imagePath.delta(layerOf(V2), layerOf(V1)), bytes);
  const segment = (content: Buffer, blocks: number[] = []) => {
    const frame = zstdCompressSync(content);
    return Buffer.concat([segmentHeader(blocks, frame.length), frame]);
  };
  const repeated = (bytes: Buffer) => Buffer.concat([DELTA_MAGIC, ...Array.from({ length: 1_000 }, () => bytes)]);

  it.each<[string, () => unknown, string]>([
    ["leads to another layer", () => publishDelta(V1, V3, V2), "digest"],
    ["is noise", () => delta(noise("x", 999)), "malformed"],
    ["is longer than the layer", () => delta(noise("x", 700_000)), "too-large"],
    ["names a missing block", () => delta(repeated(segment(Buffer.from("x"), [99]))), "malformed"],
    ["has a frame without end", () => delta(repeated(segment(Buffer.alloc(2 * SEGMENT_BYTES)))), "too-large"],
    ["has segments without end", () => delta(repeated(segment(Buffer.from("x")))), "too-large"],
  ])("takes the whole layer where the delta %s", async (_, publish, code) => {
    await publish();
    expect(await download(V2)).toMatchObject({ twin: null });
    expect(badDeltas).toEqual([code]);
    expect(await store.verify(layerOf(V2))).toBe(true);
    expect(store.completeImage(keyOf(V1))).not.toBeNull();
  });

  it("does not count the files of a killed rebuild against the room", async () => {
    await publishDelta(V1, V2);
    const left = join(store.partialFolder(keyOf(V2)), "rebuilt");
    writeFileSync(left, APP);
    const freeSpace = () => 1_300_000 - (existsSync(left) ? APP.length : 0);
    expect(await download(V2, { freeSpace })).toMatchObject({ twin: expect.any(String) });
  });

  it("lets no wrong delta fill the disk", async () => {
    delta(Buffer.concat([DELTA_MAGIC, ...[1, 2, 3].map(() => segment(noise("x", 1_000)))]));
    const freeSpaces = [1e9, 1e9, 100];
    expect(await download(V2, { freeSpace: () => freeSpaces.shift() ?? 1e9 })).toMatchObject({ twin: null });
    expect(badDeltas).toEqual(["too-large"]);
  });

  /** Runs the download in a process that gets SIGKILL before this write or rename. */
  async function killAt(step: number, image: TestImage): Promise<unknown> {
    const from = (file: string) => JSON.stringify(new URL(`../../../${file}`, import.meta.url));
    const script = `
      import fs from "node:fs";
      import { syncBuiltinESMExports } from "node:module";
      import { downloadImage } from ${from("agent/features/images/download-image.ts")};
      import { ImageStore } from ${from("agent/features/images/image-store.ts")};
      import { directorySource } from ${from("shared/source/directory.ts")};
      const [mirror, folder, key] = ${JSON.stringify([mirror, store.folder, keyOf(image)])};
      const handle = await fs.promises.open(mirror + "/index.zst");
      let steps = 0;
      for (const [owner, name] of [[fs, "renameSync"], [fs.promises, "rename"], [Object.getPrototypeOf(handle), "writeFile"]]) {
        const real = owner[name];
        owner[name] = function (...args) {
          if (++steps === ${step}) process.kill(process.pid, "SIGKILL");
          return real.apply(this, args);
        };
      }
      syncBuiltinESMExports();
      await handle.close();
      const deps = { store: new ImageStore(folder), open: directorySource(mirror).imageFile, freeSpace: () => 1e9 };
      await downloadImage(key, { ...deps, onProgress() {}, onBadDelta() {} });`;
    const child = spawn(process.execPath, ["--input-type=module", "--eval", script], { stdio: "inherit" });
    return (await once(child, "exit"))[1];
  }

  it.each([
    [2, "among the documents"],
    [6, "in a whole layer"],
    [10, "at the end of a delta"],
    [12, "in the copy of the base"],
    [17, "in the rebuild"],
    [21, "before the record"],
    [24, "among the moves into the store"],
  ])("goes on after a kill at step %i, %s", async (step) => {
    const next = imageOf([BASE, appOf("two"), noise("new", 200_000)]);
    writeBlobs(mirror, next);
    await publishDelta(V1, V2);
    expect(await killAt(step, next)).toBe("SIGKILL");
    for (const hash of readdirSync(join(store.folder, "blobs")))
      expect(await store.verify(`sha256:${hash}`)).toBe(true);
    expect([V1, next].map((image) => store.completeImage(keyOf(image)) !== null)).toEqual([true, false]);
    expect(digestOf(await twinLayer((await download(next))?.twin))).toBe(digestOf(appOf("two")));
    expect(received).toBeLessThan(step < 6 ? 205_000 : step < 10 ? 201_000 : 1_000);
    expect([badDeltas, readdirSync(join(store.folder, "partial"))]).toEqual([[], []]);
  });

  it("downloads a file again that the disk has damaged", async () => {
    writeFileSync(store.blobFile(layerOf(V1)), "damaged");
    expect(await store.verify(layerOf(V1))).toBe(false);
    expect(store.completeImage(keyOf(V1))).toBeNull();
    await download(V1);
    expect(await store.verify(layerOf(V1))).toBe(true);
    expect(received).toBe(V1.layers[1]?.size);
  });

  it("leaves no file of images and downloads that are not kept", async () => {
    await expect(download(V2, { open: link(fromFolder, 9_000) })).rejects.toThrow("the link is cut");
    store.keepOnly([]);
    expect(readdirSync(store.folder, { recursive: true }).toSorted()).toEqual(["blobs", "images", "partial"]);
  });
});
