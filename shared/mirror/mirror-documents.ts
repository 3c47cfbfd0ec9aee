import { shortenDigest } from "../contract/documents/schema-types.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { type MirrorIndex, mirrorPath, packSignedDocument, readVersionList } from "../source/mirror-layout.ts";
import { recordBranch } from "../source/source.ts";
import { documentFiles, type TrustDocument } from "./document-files.ts";
import type { MirrorFolder } from "./mirror-folder.ts";

/** Writes each document as separate files for people, and as one file for the sites. */
export async function writeDocuments(mirror: MirrorFolder, documents: readonly TrustDocument[]): Promise<void> {
  const signatureFiles = new Map<string, string[]>();
  for (const folder of documents.length === 0 ? [] : ["", "root/", "sites/"]) {
    for (const name of await mirror.names(folder)) {
      const [, document] = /^(.+\.json)\.[^.]+\.sig$/.exec(name) ?? [];
      if (document === undefined) continue;
      signatureFiles.set(folder + document, [...(signatureFiles.get(folder + document) ?? []), folder + name]);
    }
  }
  await mirror.forEach(documents, (document) =>
    writeDocument(mirror, document, signatureFiles.get(document.path) ?? []),
  );
}

/** Writes only the packed files that sites read, without the copies for people. */
export function writePacked(mirror: MirrorFolder, documents: readonly TrustDocument[]): Promise<void> {
  return mirror.forEach(documents, ({ path, signed }) => mirror.write(packedPath(path), packSignedDocument(signed)));
}

async function writeDocument(
  mirror: MirrorFolder,
  document: TrustDocument,
  signatureFiles: readonly string[],
): Promise<void> {
  const packed = packSignedDocument(document.signed);
  // The packed file is written last, so if it is up to date, the other files are too.
  if ((await mirror.read(packedPath(document.path)))?.equals(packed) === true) return;
  const files = documentFiles(document);
  for (const file of signatureFiles) if (files.every(({ path }) => path !== file)) await mirror.remove(file);
  for (const { path, bytes } of files) await mirror.replace(path, bytes);
  await mirror.replace(packedPath(document.path), packed);
}

/** Returns the path of the packed file that sites read. */
export function packedPath(path: string): string {
  return path.replace(/\.json$/, ".zst");
}

/**
 * Writes the index for the current content of the folder. The index must be written last, because
 * it publishes everything else. `known` avoids reading the groups of site records that did not
 * change.
 */
export async function writeIndex(mirror: MirrorFolder, known: MirrorIndex["sites"] = {}): Promise<MirrorIndex> {
  await mirror.sync();
  const index = await buildIndex(mirror, known);
  await mirror.writeList(mirrorPath.index, index);
  await mirror.sync();
  return index;
}

async function buildIndex(mirror: MirrorFolder, known: MirrorIndex["sites"]): Promise<MirrorIndex> {
  const bundles: MirrorIndex["bundles"] = {};
  for (const name of await packedNames(mirror, "bundles")) {
    const path = mirrorPath.versions(name);
    const [newest] = readVersionList((await mirror.read(path)) ?? Buffer.alloc(0), path);
    if (newest === undefined) continue;
    const files = await mirror.names(mirrorPath.folder(name, newest.version));
    const deltas = files.filter((file) => file.startsWith("from-"));
    bundles[name] = [newest.version, shortenDigest(newest.digest), deltas.length];
  }
  const sites: MirrorIndex["sites"] = {};
  for (const [group, members] of Map.groupBy(await packedNames(mirror, "sites"), recordGroup)) {
    const paths = members.map((site) => `sites/${site}.zst`);
    sites[group] = known[group] ?? (await contentId(mirror, paths));
  }
  const roots = (await packedNames(mirror, "root")).filter((name) => /^\d+$/.test(name));
  const trustPaths = roots.map((number) => `root/${number}.zst`);
  if ((await mirror.read(mirrorPath.head)) !== null) trustPaths.push(mirrorPath.head);
  if (trustPaths.length === 0) return { bundles, sites };
  return { bundles, sites, trust: [Math.max(0, ...roots.map(Number)), await contentId(mirror, trustPaths)] };
}

/** Returns the group in the index that a site's record belongs to. */
export function recordGroup(site: string): string {
  return recordBranch(sha256Hex(site)).slice("sites-".length);
}

/** Returns the names of the `.zst` files in a folder, without the extension. */
export async function packedNames(mirror: MirrorFolder, folder: string): Promise<string[]> {
  return (await mirror.names(folder)).flatMap((file) => /^([^.]+)\.zst$/.exec(file)?.[1] ?? []);
}

/** Returns an id that changes whenever one of the files changes. */
async function contentId(mirror: MirrorFolder, paths: readonly string[]): Promise<string> {
  const lines: string[] = [];
  for (const path of paths) lines.push(contentLine(path, (await mirror.read(path)) ?? Buffer.alloc(0)));
  return idOfLines(lines);
}

export function contentLine(path: string, bytes: Uint8Array): string {
  return `${path} ${sha256Hex(bytes)}\n`;
}

export function idOfLines(lines: readonly string[]): string {
  return sha256Hex(lines.join("")).slice(0, 12);
}
