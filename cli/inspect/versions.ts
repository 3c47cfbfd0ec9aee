import { join } from "node:path";
import { BUNDLE_NAMESPACE, type BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { delegationFor } from "../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { shellLine } from "../../shared/shell-line.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { readStagedBundle } from "../build/staged-bundle.ts";
import {
  allVersions,
  type PublishedVersion,
  readHistory,
  readSignedManifest,
  type VersionEntry,
  versionOrder,
} from "../git/bundle-history.ts";
import { remembered } from "../git/git-session.ts";
import { filesAt, type Repository, readFiles } from "../git/repository.ts";
import { validSigners } from "../sign/signers.ts";

/**
 * Holds a version with its content. The version was published as of the last fetch, or was built
 * here.
 */
export interface VersionContent {
  state: "published" | "built";
  digest: string;
  manifest: BundleManifest;
  document: SignedDocument;
  files: { path: string; bytes: Uint8Array }[];
}

export interface VersionSummary extends VersionEntry {
  name: string;
  state: "published" | "built" | "published, content no longer on the branch";
}

/**
 * Lists the versions that were built but not published, and then the published ones, newest first.
 */
export async function listVersions(repository: Repository, name: string): Promise<VersionSummary[]> {
  const history = await readHistory(repository, name);
  const published = allVersions(history).map((entry, index): VersionSummary => {
    const state = index < history.versions.length ? "published" : "published, content no longer on the branch";
    return { name, ...entry, state };
  });
  const entries = await listFolder(join(repository.folder, ".skerry", name));
  const staged = await Promise.all(
    entries
      .filter((entry) => !entry.startsWith("."))
      .map((version) => readStagedBundle(repository.folder, name, version)),
  );
  const built = staged.map(({ manifest, document }): VersionSummary => {
    const { version } = manifest;
    return { name, version, pair: versionOrder(manifest), state: "built", digest: sha256Hex(document.body) };
  });
  return [...built.filter(({ digest }) => published.every((other) => other.digest !== digest)), ...published];
}

/**
 * Returns the published version, or else the one that was built here. Throws `not-found` without
 * either.
 */
export async function findVersion(repository: Repository, name: string, version: string): Promise<VersionContent> {
  const { folder } = repository;
  const { versions, archived } = await readHistory(repository, name);
  const published = versions.find(({ manifest }) => manifest.version === version);
  if (published === undefined && archived.some((each) => each.version === version)) {
    throw new AppError("not-found", `${name}@${version} was published, but its content is no longer on the branch`, {
      where: `bundles/${name}`,
      fix: `use a newer version; \`skerry bundle ls ${shellLine(name)}\` lists them`,
    });
  }
  if (published === undefined) {
    const staged = await readStagedBundle(folder, name, version);
    return { state: "built", digest: sha256Hex(staged.document.body), ...staged };
  }
  return remembered([folder, "content", published.commit], () => readPublished(folder, published));
}

async function readPublished(folder: string, { manifest, digest, commit }: PublishedVersion): Promise<VersionContent> {
  const committed = await readFiles(folder, await filesAt(folder, commit, "files/"));
  const content = new Map(committed.map(({ path, bytes }) => [path, bytes]));
  const files = manifest.files.map(({ path }) => ({ path, bytes: content.get(`files/${path}`) ?? Buffer.alloc(0) }));
  return { state: "published", digest, manifest, document: await readSignedManifest(folder, commit), files };
}

/**
 * Returns the names of the authorized keys that signed a version, and how many the root requires.
 */
export function readSigners(
  { manifest, document }: Pick<VersionContent, "manifest" | "document">,
  root: TrustedRoot,
): { keys: string[]; threshold: number } {
  const delegation = delegationFor(root.document, manifest.name);
  if (delegation === undefined) return { keys: [], threshold: 0 };
  const allowed = [...root.keys].filter(([name]) => delegation.keys.includes(name));
  return { keys: validSigners(document, BUNDLE_NAMESPACE, allowed), threshold: delegation.threshold };
}
