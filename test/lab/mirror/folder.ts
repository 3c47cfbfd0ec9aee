/**
 * Writes the folder of a mirror with the arguments of `commitFiles`, so that the same test can fill
 * Git and mirror.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { compressZstd } from "../../../shared/files/zstd.ts";
import {
  type MirrorIndex,
  mirrorPath,
  packSignedDocument,
  readIndex,
  readVersionList,
  type VersionList,
} from "../../../shared/source/mirror-layout.ts";
import type { Files } from "../git/repository.ts";

/**
 * Publishes these files as the newest content of a branch. `anew` deletes its earlier versions.
 * Branches that mirrors do not have are ignored.
 */
export function commitToMirror(top: string, branch: string, files: Files, subject: string, anew = false): void {
  const path = join(top, mirrorPath.index);
  const index: MirrorIndex = existsSync(path) ? readIndex(readFileSync(path)) : { bundles: {}, sites: {} };
  const [, kind = "", name = ""] = /^(trust|sites|bundles|deltas)(?:[/-](.+))?$/.exec(branch) ?? [];
  const id = sha256Hex(Buffer.from(JSON.stringify(files))).slice(0, 12);
  if (kind === "trust") {
    const numbers = putDocuments(top, files).flatMap((each) => Number(/^root\/(\d+)/.exec(each)?.[1] ?? []));
    index.trust = [Math.max(0, ...numbers), id];
  } else if (kind === "sites") {
    putDocuments(top, files);
    index.sites[name] = id;
  } else if (kind === "bundles") {
    const digest = putVersion(top, name, files, subject, anew);
    index.bundles[name] = [subject, shortenDigest(digest), 0];
  } else if (kind === "deltas") {
    // Deltas are stored next to the newest version, to which they lead.
    const digest = index.bundles[name]?.[1] ?? "";
    for (const [file, bytes] of Object.entries(files)) put(top, `${mirrorPath.folder(name, subject)}/${file}`, bytes);
    index.bundles[name] = [subject, digest, Object.keys(files).length];
  }
  put(top, mirrorPath.index, compressZstd(Buffer.from(canonicalJson(index))));
}

function putVersion(top: string, name: string, files: Files, version: string, anew: boolean): string {
  const path = mirrorPath.versions(name);
  const older: VersionList =
    !anew && existsSync(join(top, path)) ? readVersionList(readFileSync(join(top, path)), path) : [];
  const body = files["bundle.json"];
  // A version without its manifest stays in the list.
  const digest = sha256Hex(Buffer.from(body ?? version));
  if (body !== undefined)
    put(top, mirrorPath.manifest(name, version), packSignedDocument(documentIn(files, "bundle.json")));
  for (const [file, bytes] of Object.entries(files)) {
    if (file.startsWith("files/"))
      put(top, mirrorPath.blob(sha256Hex(Buffer.from(bytes))), compressZstd(Buffer.from(bytes)));
  }
  put(
    top,
    path,
    compressZstd(Buffer.from(canonicalJson([{ digest, pair: [1, older.length + 1], version }, ...older]))),
  );
  return digest;
}

/** Paths of the documents. */
function putDocuments(top: string, files: Files): string[] {
  const paths = Object.keys(files).filter((path) => path.endsWith(".json"));
  for (const path of paths) put(top, path.replace(/json$/, "zst"), packSignedDocument(documentIn(files, path)));
  return paths;
}

function documentIn(files: Files, path: string) {
  const stem = `${path}.`;
  const signatures = Object.entries(files).flatMap(([each, bytes]): [string, string][] =>
    each.startsWith(stem) ? [[each.slice(stem.length, -".sig".length), Buffer.from(bytes).toString()]] : [],
  );
  return { body: Buffer.from(files[path] ?? ""), signatures: new Map(signatures) };
}

function put(top: string, path: string, bytes: string | Uint8Array): void {
  mkdirSync(dirname(join(top, path)), { recursive: true });
  writeFileSync(join(top, path), bytes);
}
