import {
  BUNDLE_MAX_BYTES,
  type BundleManifest,
  bundleManifest,
  FILE_MAX_BYTES,
} from "../contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import { compareVersionOrder, type VersionOrder } from "../contract/documents/schema-types.ts";
import { validate } from "../contract/documents/validate.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { compressZstdInBackground, decompressZstd } from "../files/zstd.ts";
import {
  INDEX_MAX_BYTES,
  mirrorPath,
  packSignedDocument,
  readVersionList,
  unpackSignedDocument,
  type VersionList,
} from "../source/mirror-layout.ts";
import type { Source, VersionRef } from "../source/source.ts";
import { addChunk, finishFile, startFile } from "../verify/bundle-file.ts";
import type { VersionContent } from "./compare-versions.ts";
import { buildDeltas, type CompleteVersion, type DeltaBase, MAX_DELTAS } from "./deltas.ts";
import { documentFiles } from "./document-files.ts";
import type { MirrorFolder } from "./mirror-folder.ts";

type NamedVersion = Pick<VersionList[number], "version" | "digest">;

export async function listVersions(mirror: MirrorFolder, name: string): Promise<VersionList> {
  const bytes = await mirror.read(mirrorPath.versions(name));
  return bytes === null ? [] : readVersionList(bytes, mirrorPath.versions(name));
}

/**
 * Adds a version that the mirror does not list yet. The list of versions is written last. Returns
 * the deltas that were left out, each with the reason.
 */
export async function writeVersion(mirror: MirrorFolder, added: CompleteVersion): Promise<string[]> {
  const { manifest, document, files } = added;
  const { name, version, epoch, seq } = manifest;
  const list = await listVersions(mirror, name);
  const digest = sha256Hex(document.body);
  const next = [...list, { digest, pair: [epoch, seq] as VersionOrder, version }].toSorted((a, b) =>
    compareVersionOrder(b.pair, a.pair),
  );
  const older = next[0]?.digest === digest ? list.slice(0, MAX_DELTAS) : [];
  const bases = await Promise.all(older.map((entry) => readDeltaBase(mirror, name, entry)));
  const packedDocument = packSignedDocument(document);
  const packedFiles = await compressZstdInBackground(Buffer.concat(files.map(({ bytes }) => bytes)));
  const { deltas, leftOut } = await buildDeltas(added, bases, packedDocument.length + packedFiles.length);
  await writeBlobs(mirror, files);
  await mirror.putFolder(mirrorPath.folder(name, version), [
    ...documentFiles({ path: "bundle.json", signed: document }),
    { path: "bundle.zst", bytes: packedDocument },
    { path: "all.zst", bytes: packedFiles },
    ...deltas,
  ]);
  await mirror.sync();
  await mirror.writeList(mirrorPath.versions(name), newestThatFit(next));
  return leftOut;
}

/** Sites refuse a longer list, and would then get no version at all. */
function newestThatFit(list: VersionList): VersionList {
  let bytes = "[]".length;
  return list.filter((entry) => {
    bytes += JSON.stringify(entry).length + ",".length;
    return bytes <= INDEX_MAX_BYTES;
  });
}

/** Writes only the blobs that the mirror does not have yet. */
async function writeBlobs(mirror: MirrorFolder, files: CompleteVersion["files"]): Promise<void> {
  const missing = new Map(files.map(({ bytes }) => [mirrorPath.blob(sha256Hex(bytes)), bytes]));
  for (const name of await mirror.names("blobs")) missing.delete(`blobs/${name}`);
  await mirror.forEach(missing, async ([path, bytes]) => mirror.replace(path, await compressZstdInBackground(bytes)));
}

/** Throws `digest` if the mirror does not have the version exactly as it was signed. */
export async function readVersion(mirror: MirrorFolder, name: string, entry: NamedVersion): Promise<VersionContent> {
  const { manifest, read } = await readDeltaBase(mirror, name, entry);
  const contents = await read(manifest.files.map(({ path }) => path));
  const files = manifest.files.map(({ path, sha256 }) => {
    const bytes = contents.get(path);
    if (bytes !== undefined && sha256Hex(bytes) === sha256) return { path, bytes };
    throw new AppError("digest", "the mirror's copy of this file is damaged", { where: path });
  });
  return { manifest, files };
}

/** Returns null if the manifest is missing or damaged, and throws if the disk cannot be read. */
export async function findManifest(
  mirror: MirrorFolder,
  name: string,
  entry: NamedVersion,
): Promise<BundleManifest | null> {
  try {
    return (await readDeltaBase(mirror, name, entry)).manifest;
  } catch (error) {
    if (error instanceof AppError && error.code !== "storage") return null;
    throw error;
  }
}

export async function readDeltaBase(mirror: MirrorFolder, name: string, entry: NamedVersion): Promise<DeltaBase> {
  const where = mirrorPath.manifest(name, entry.version);
  const packed = await mirror.read(where);
  const body = packed === null ? Buffer.alloc(0) : unpackSignedDocument(packed).body;
  if (sha256Hex(body) !== entry.digest) {
    const fix = "publish to a new, empty folder";
    throw new AppError("digest", "the mirror's copy of this version is damaged", { where, fix });
  }
  const manifest = validate(bundleManifest, parseCanonicalJson(body, where, BUNDLE_MAX_BYTES), where);
  const hashes = new Map(manifest.files.map(({ path, sha256 }) => [path, sha256]));
  return {
    digest: entry.digest,
    manifest,
    body,
    read: async (paths) => {
      const contents = new Map<string, Uint8Array>();
      for (const path of paths) {
        const hash = hashes.get(path);
        const blob = hash === undefined ? null : await mirror.read(mirrorPath.blob(hash));
        if (blob !== null) contents.set(path, decompressZstd(blob, FILE_MAX_BYTES));
      }
      return contents;
    },
  };
}

/** Throws `digest` for anything but the signed bytes. */
export async function fetchVersion(
  source: Pick<Source, "manifest" | "blobs">,
  { ref, digest }: { ref: VersionRef; digest: string },
): Promise<CompleteVersion> {
  const where = `${ref.branch} ${ref.version}`;
  const document = await source.manifest(ref);
  if (sha256Hex(document.body) !== digest) throw new AppError("digest", "the manifest changed", { where });
  const manifest = validate(bundleManifest, parseCanonicalJson(document.body, where, BUNDLE_MAX_BYTES), where);
  const downloads = new Map(manifest.files.map((file) => [file.path, startFile(file)]));
  for await (const { path, bytes } of source.blobs(ref, manifest.files)) {
    const download = downloads.get(path);
    if (download !== undefined) addChunk(download, bytes);
  }
  const files = [...downloads].map(([path, download]) => ({ path, bytes: finishFile(download).bytes }));
  return { manifest, document, files };
}
