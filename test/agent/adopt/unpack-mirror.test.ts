import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { unpackMirror } from "../../../agent/features/adopt/unpack-mirror.ts";

const MIRROR = {
  "index.zst": "i",
  "blobs/a.zst": "b".repeat(1024),
  [`bundles/${"n".repeat(63)}/1.0.0+${"v".repeat(50)}/all.zst`]: "0123456789".repeat(300),
};
let dir: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "skerry-tar-"));
  for (const [path, text] of Object.entries({ ...MIRROR, "index.json": "{}", "images.tar.zst": "x".repeat(99_999) })) {
    mkdirSync(dirname(join(dir, "stick", path)), { recursive: true });
    writeFileSync(join(dir, "stick", path), text);
  }
  symlinkSync("../index.json", join(dir, "stick/blobs/link.zst"));
});
afterEach(() => rmSync(dir, { recursive: true }));

/**
 * The tar of macOS is BSD's, which has other names for options, and adds `._` files unless told not
 * to.
 */
const isBsd = execFileSync("tar", ["--version"], { encoding: "utf8" }).startsWith("bsdtar");
const formatOption = (format: string): string => `--format=${isBsd && format === "gnu" ? "gnutar" : format}`;
const env = { ...process.env, COPYFILE_DISABLE: "1" };
const tar = (...options: string[]) =>
  execFileSync("tar", [...options, "-cf", "-", "-C", join(dir, "stick"), "."], { env });

/** Returns all files in and next to the copy. */
async function unpack(archive: Buffer, maxBytes = 50_000): Promise<Record<string, string>> {
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < archive.length; at += 700) yield archive.subarray(at, at + 700);
  }
  const cwd = join(dir, "data");
  await unpackMirror(chunks(), join(cwd, "copy"), maxBytes);
  const files = globSync("**/*.{zst,json}", { cwd });
  return Object.fromEntries(files.map((file) => [file.replace("copy/", ""), readFileSync(join(cwd, file), "utf8")]));
}

test.each(["gnu", "ustar", "pax"])("takes only the files of the mirror from the format %s", async (format) => {
  expect(await unpack(tar(formatOption(format)))).toEqual(MIRROR);
});

test.each(["../", "blobs/../../"])("skips paths that begin with %s", async (start) => {
  expect(await unpack(tar("-P", ...(isBsd ? ["-s", `,^\\./,${start},`] : [`--transform=s,^./,${start},`])))).toEqual(
    {},
  );
});

test.each(["gnu", "pax"])("takes blobs and deltas of images from the format %s, and no upload", async (format) => {
  const [a, b] = ["a".repeat(64), "b".repeat(64)];
  const images = [`images/blobs/sha256/${a}`, `images/deltas/${a}-from-${b}`];
  for (const path of [...images, `images/uploads/${b}`, "images/photo.jpg"]) {
    mkdirSync(dirname(join(dir, "stick", path)), { recursive: true });
    writeFileSync(join(dir, "stick", path), path);
  }
  await unpack(tar(formatOption(format)), 99_999);
  const cwd = join(dir, "data/copy");
  expect(globSync("images/*", { cwd }).toSorted()).toEqual(["images/blobs", "images/deltas"]);
  expect(images.map((path) => readFileSync(join(cwd, path), "utf8"))).toEqual(images);
});

test("refuses an archive that is cut off, too large, or none", async () => {
  for (const length of [0, 512, 60_000]) await expect(unpack(tar().subarray(0, length))).rejects.toThrow("too early");
  await expect(unpack(tar(), 10_000)).rejects.toMatchObject({ code: "too-large" });
  await expect(unpack(Buffer.alloc(2_000, "7"))).rejects.toThrow("not a tar archive");
});
