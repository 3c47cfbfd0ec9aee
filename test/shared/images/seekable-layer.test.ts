import { writeFileSync } from "node:fs";
import { constants, gzipSync, zstdCompressSync } from "node:zlib";
import { expect, it } from "vitest";
import { unpackLayer } from "../../../shared/images/seekable-layer.ts";
import { readAll } from "../../../shared/source/mirror-files.ts";
import { digestOf, noise } from "../../support/oci-image.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const PARTS = [Buffer.from("header"), noise("app", 300_000), Buffer.alloc(0), Buffer.alloc(400_000), noise("end", 999)];
const TAR = Buffer.concat(PARTS);
const FRAMES = PARTS.map((part) => zstdCompressSync(part));
/** zstd:chunked has its table of contents in such frames. */
const SKIPPABLE = Buffer.from("502a4d1803000000616263", "hex");
const STREAMED = { params: { [constants.ZSTD_c_checksumFlag]: 1, [constants.ZSTD_c_contentSizeFlag]: 0 } };

async function unpack(parts: readonly Buffer[]): Promise<string> {
  const file = temporaryFile("layer");
  writeFileSync(file, Buffer.concat(parts));
  return digestOf(await readAll(unpackLayer(file)));
}

it.each([
  ["a plain tar file", PARTS],
  ["gzip with several members, as eStargz", PARTS.map((part) => gzipSync(part))],
  ["one zstd frame", [zstdCompressSync(TAR)]],
  ["zstd:chunked", [...FRAMES, SKIPPABLE, SKIPPABLE]],
  ["zstd frames with checksums and without sizes", PARTS.map((part) => zstdCompressSync(part, STREAMED))],
  ["a skippable frame before each zstd frame", FRAMES.flatMap((frame) => [SKIPPABLE, frame])],
])("unpacks all of a layer: %s", async (_, parts) => {
  expect(await unpack(parts)).toBe(digestOf(TAR));
});

it.each([
  ["is cut", [Buffer.concat(FRAMES).subarray(0, -1)]],
  ["has other bytes after a frame", [...FRAMES, Buffer.from("other bytes")]],
])("refuses a zstd layer that %s", async (_, parts) => {
  await expect(unpack(parts)).rejects.toMatchObject({ code: "malformed" });
});
