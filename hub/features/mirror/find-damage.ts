/**
 * Finds files in a mirror that the disk has corrupted or lost. The check needs nothing but the
 * folder.
 */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  BUNDLE_MAX_BYTES,
  type BundleFile,
  bundleManifest,
  FILE_MAX_BYTES,
} from "../../../shared/contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { decompressZstd, decompressZstdChunks } from "../../../shared/files/zstd.ts";
import { digestOfFile } from "../../../shared/images/file-digest.ts";
import { documentFiles } from "../../../shared/mirror/document-files.ts";
import { mirrorPath, readIndex, readVersionList, unpackSignedDocument } from "../../../shared/source/mirror-layout.ts";

const LAYERS = "images/blobs/sha256";
/** Deltas are not checked, because a site that cannot use a delta downloads the full content. */
const PART =
  /^(?:bundles\/[a-z0-9-]+\/\w[\w.+-]*(?=\/)|(?:index|head|(?:root|sites|bundles)\/[a-z0-9-]+)\.zst$|images\/blobs\/sha256\/[0-9a-f]{64}$)/;

/**
 * Returns the part of the mirror that is checked as a unit with this file. That is the folder of
 * the file's version, or else the file itself. Returns null for files that are not checked.
 */
export function partOf(path: string): string | null {
  return PART.exec(path)?.[0] ?? null;
}

export function isLayer(part: string): boolean {
  return part.startsWith(LAYERS);
}

/** Returns the bundle and the version, if the part is the folder of a version. */
export function versionOf(part: string): { name: string; version: string } | null {
  const [top, name, version] = part.split("/");
  return top === "bundles" && name !== undefined && version !== undefined ? { name, version } : null;
}

export async function allParts(mirror: string): Promise<string[]> {
  const below = async (folder: string) => (await listFolder(join(mirror, folder))).map((name) => `${folder}/${name}`);
  const bundles = await below("bundles");
  const versions = await Promise.all(bundles.filter((path) => !path.includes(".")).map(below));
  const files = await Promise.all(["root", "sites", LAYERS].map(below));
  const paths = [mirrorPath.index, mirrorPath.head, ...bundles, ...versions.flat().map((path) => `${path}/`)];
  return [...paths, ...files.flat()].flatMap((path) => partOf(path) ?? []);
}

/** Returns the damaged files of a part. The list is empty if the mirror does not have the part. */
export async function findDamage(mirror: string, part: string): Promise<string[]> {
  const version = versionOf(part);
  if (version !== null) return damageOfVersion(mirror, version.name, version.version);
  const file = join(mirror, part);
  const state = await stateOf(async () => {
    if (isLayer(part)) return (await digestOfFile(file)) === `sha256:${part.slice(LAYERS.length + 1)}`;
    const read =
      part === mirrorPath.index ? readIndex : part.startsWith("bundles/") ? readVersionList : unpackSignedDocument;
    read(await readFile(file), part);
    return true;
  });
  return state === "damaged" ? [part] : [];
}

async function damageOfVersion(mirror: string, name: string, version: string): Promise<string[]> {
  const read = (path: string) => readFile(join(mirror, path));
  const list = mirrorPath.versions(name);
  // A damaged version list is ignored here, because it is checked as a separate part.
  const entry = await read(list)
    .then((bytes) => readVersionList(bytes, list).find((each) => each.version === version))
    .catch(() => undefined);
  if (entry === undefined) return [];
  const damaged: string[] = [];
  const check = async (path: string, isRight: () => Promise<boolean>) => {
    if ((await stateOf(isRight)) !== "right") damaged.push(path);
  };
  const manifest = mirrorPath.manifest(name, version);
  let files: readonly BundleFile[] = [];
  await check(manifest, async () => {
    const signed = unpackSignedDocument(await read(manifest));
    if (sha256Hex(signed.body) !== entry.digest) return false;
    ({ files } = validate(bundleManifest, parseCanonicalJson(signed.body, manifest, BUNDLE_MAX_BYTES), manifest));
    // No digest covers the signatures, but the folder has a second copy of them.
    for (const { path, bytes } of documentFiles({ path: `${mirrorPath.folder(name, version)}/bundle.json`, signed }))
      if (!(await read(path)).equals(bytes)) return false;
    return true;
  });
  const whole = createHash("sha256");
  for (const { sha256 } of files) {
    await check(mirrorPath.blob(sha256), async () => {
      const bytes = decompressZstd(await read(mirrorPath.blob(sha256)), FILE_MAX_BYTES);
      whole.update(bytes);
      return sha256Hex(bytes) === sha256;
    });
  }
  if (damaged.length > 0) return damaged;
  const all = mirrorPath.allFiles(name, version);
  await check(all, async () => {
    const hash = createHash("sha256");
    for await (const chunk of decompressZstdChunks(chunksOf(join(mirror, all)))) hash.update(chunk);
    return hash.digest("hex") === whole.digest("hex");
  });
  return damaged;
}

/** Opens the file only when it is read, so that the reader gets the error. */
async function* chunksOf(file: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(file);
}

/** Throws for errors that say nothing about the file, such as too many open files. */
async function stateOf(isRight: () => Promise<boolean>): Promise<"right" | "damaged" | "missing"> {
  try {
    return (await isRight()) ? "right" : "damaged";
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return "missing";
    if (error instanceof AppError || code === "EIO") return "damaged";
    throw error;
  }
}
