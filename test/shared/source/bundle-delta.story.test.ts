import { zstdCompressSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import {
  changedFiles,
  createDelta,
  DELTA_FILES_MAX_BYTES,
  DELTA_MAX_BYTES,
  readDeltaFiles,
  readDeltaManifest,
} from "../../../shared/source/bundle-delta.ts";
import { uint32 } from "../../../shared/source/packed-document.ts";
import { fc } from "../../support/property.ts";

/** Content by path. */
type Files = Readonly<Record<string, Uint8Array>>;

/** Only the part of a manifest that deltas use. */
function manifestOf(files: Files, seq: number): BundleManifest {
  const listed = Object.entries(files).map(([path, bytes]) => ({ path, sha256: sha256Hex(bytes), size: bytes.length }));
  return { name: "pos", seq, files: listed } as Partial<BundleManifest> as BundleManifest;
}

function versionOf(files: Files, seq: number) {
  const manifest = manifestOf(files, seq);
  const body = Buffer.from(canonicalJson(manifest));
  const document = { body, signatures: new Map([["ada", `signature of ${seq}`]]) };
  return { manifest, body, document, file: (path: string) => files[path] ?? null };
}

function deltaBetween(old: Files, next: Files): Promise<Buffer | null> {
  const [from, to] = [versionOf(old, 1), versionOf(next, 2)];
  const changed = changedFiles(from.manifest, to.manifest);
  return createDelta(from, {
    document: to.document,
    changed: changed.map(({ path }) => ({ path, bytes: next[path] ?? Buffer.alloc(0) })),
  });
}

/** Applies a delta as a site does; null where a file does not have its signed digest. */
function applied(frame: Uint8Array, old: Files): Files | null {
  const from = versionOf(old, 1);
  const { body } = readDeltaManifest(frame, from.body);
  const manifest = JSON.parse(Buffer.from(body).toString()) as BundleManifest;
  const changed = changedFiles(from.manifest, manifest);
  const unpacked = readDeltaFiles(frame, changed, from.file);
  const byHash = new Map(Object.values(old).map((bytes) => [sha256Hex(bytes), bytes]));
  for (const bytes of unpacked) byHash.set(sha256Hex(bytes), bytes);
  const contents = manifest.files.map(({ path, sha256 }) => [path, byHash.get(sha256)] as const);
  return contents.every(([, bytes]) => bytes !== undefined) ? (Object.fromEntries(contents) as Files) : null;
}

const text = (...lines: string[]) => Buffer.from(lines.join("\n"));
const OLD: Files = { "a.json": text("alpha"), "b.json": text(...Array(200).fill("a line")), "c.json": text("gone") };
const NEXT: Files = {
  "a.json": text("alpha"),
  "b.json": text(...Array(199).fill("a line"), "another"),
  "d.json": text("new"),
  "e.json": text("gone"),
};
const frame = (await deltaBetween(OLD, NEXT)) ?? Buffer.alloc(0);

/** The code of the error, `other` where it is not an `AppError`; null without an error. */
function refusal(run: () => unknown): string | null {
  try {
    run();
    return null;
  } catch (error) {
    return error instanceof AppError ? error.code : `other: ${String(error)}`;
  }
}

describe("a delta", () => {
  test("returns the new manifest, its signatures and the changed files", () => {
    const { body, signatures } = readDeltaManifest(frame, versionOf(OLD, 1).body);
    expect(Buffer.from(body)).toEqual(versionOf(NEXT, 2).body);
    expect([...signatures]).toEqual([["ada", "signature of 2"]]);
    expect(applied(frame, OLD)).toEqual(NEXT);
  });

  test("only has content that the old version has under no name", () => {
    const changed = changedFiles(manifestOf(OLD, 1), manifestOf(NEXT, 2));
    expect(changed.map(({ path }) => path)).toEqual(["b.json", "d.json"]);
  });

  test("for one line in 2,000 files is small", async () => {
    const files = Array.from({ length: 2000 }, (_, index): [string, Buffer] => {
      return [
        `objects/${index}.json`,
        Buffer.from(canonicalJson({ kind: "ConfigMap", index, data: sha256Hex(Buffer.from([index])) })),
      ];
    });
    const old = Object.fromEntries(files);
    const next = { ...old, "objects/7.json": Buffer.from(canonicalJson({ kind: "ConfigMap", index: 7, data: "new" })) };
    const small = await deltaBetween(old, next);
    expect(small?.length).toBeLessThan(200);
    expect(applied(small ?? Buffer.alloc(0), old)).toEqual(next);
  });

  test("works between any files, and is the same each time", async () => {
    const files = fc.dictionary(fc.constantFrom("a", "b", "c", "d", "e"), fc.uint8Array({ maxLength: 400 }));
    await fc.assert(
      fc.property(files, files, async (old, next) => {
        const made = (await deltaBetween(old, next)) as Buffer;
        expect(await deltaBetween(old, next)).toEqual(made);
        const bytesOf = (files: Files | null) =>
          new Map(Object.entries(files ?? {}).map(([path, bytes]) => [path, [...bytes]]));
        expect(bytesOf(applied(made, old))).toEqual(bytesOf(next));
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  test("is not made if it would be too large", async () => {
    const noise = (size: number, seed: number) => {
      const blocks = Array.from({ length: size / 32 }, (_, index) =>
        Buffer.from(sha256Hex(Buffer.from(`${seed} ${index}`)), "hex"),
      );
      return Buffer.concat(blocks);
    };
    expect(await deltaBetween({}, { "a.json": noise(DELTA_MAX_BYTES, 1) })).toBeNull();
    const much = Buffer.alloc(DELTA_FILES_MAX_BYTES + 1);
    expect(await deltaBetween({}, { "a.json": much })).toBeNull();
    expect(await deltaBetween({ "a.json": much }, { "a.json": text("small") })).toBeNull();
  });
});

describe("an untrusted delta", () => {
  test("is `malformed` if it is incomplete", () => {
    for (let end = 0; end < frame.length; end += 1) {
      expect(
        refusal(() => applied(frame.subarray(0, end), OLD)),
        `cut at ${end}`,
      ).toBe("malformed");
    }
  });

  test("with a changed byte is an error, or the digests show the change", () => {
    const signed = versionOf(NEXT, 2).body;
    for (let at = 0; at < frame.length; at += 1) {
      const broken = Buffer.from(frame);
      broken.writeUInt8(broken.readUInt8(at) ^ 0x55, at);
      let same = false;
      const code = refusal(() => {
        // Without the signed manifest, a reader stops here.
        same = Buffer.from(readDeltaManifest(broken, versionOf(OLD, 1).body).body).equals(signed);
        if (same) expect([null, NEXT]).toContainEqual(applied(broken, OLD));
      });
      expect([null, "malformed", "too-large"], `changed at ${at}`).toContain(code);
    }
  });

  test("for another version is an error, or the digests show it", () => {
    const other = { ...OLD, "b.json": text(...Array(150).fill("lines")) };
    const [from, signed] = [versionOf(other, 3), versionOf(NEXT, 2).body];
    const code = refusal(() => {
      expect(Buffer.from(readDeltaManifest(frame, from.body).body).equals(signed)).toBe(false);
    });
    expect([null, "malformed", "too-large"]).toContain(code);
    const changed = changedFiles(manifestOf(OLD, 1), manifestOf(NEXT, 2));
    const unpacked = refusal(() => {
      const [unpacked] = readDeltaFiles(frame, changed, (path) => other[path as keyof typeof other] ?? null);
      expect(sha256Hex(unpacked ?? Buffer.alloc(0))).not.toBe(changed[0]?.sha256);
    });
    expect([null, "malformed", "too-large"]).toContain(unpacked);
  });

  test("that unpacks to too much is stopped at its limit, in both frames", () => {
    const bomb = zstdCompressSync(Buffer.alloc(300_000_000));
    const before = process.memoryUsage().rss;
    const first = Buffer.concat([uint32(bomb.length), bomb]);
    expect(refusal(() => readDeltaManifest(first, Buffer.alloc(0)))).toBe("too-large");
    const second = Buffer.concat([uint32(0), bomb]);
    const file = { path: "a.json", sha256: "0".repeat(64), size: 10 };
    expect(refusal(() => readDeltaFiles(second, [file], () => null))).toBe("too-large");
    expect(process.memoryUsage().rss - before).toBeLessThan(100_000_000);
  });

  test("with a manifest of too many bytes is `too-large` before anything is unpacked", () => {
    const many = Array.from({ length: 20 }, (_, index) => ({
      path: `${index}`,
      sha256: "0".repeat(64),
      size: 1_000_000,
    }));
    expect(refusal(() => readDeltaFiles(frame, many, () => null))).toBe("too-large");
  });
});
