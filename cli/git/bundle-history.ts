import { join } from "node:path";
import {
  BUNDLE_MAX_BYTES,
  type BundleManifest,
  bundleManifest,
} from "../../shared/contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { unpackDocument } from "../../shared/source/packed-document.ts";
import { verifyManifest } from "../../shared/verify/bundle.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { readObjects, remembered } from "./git-session.ts";
import type { StoredObject } from "./object-reader.ts";
import { branchHead, findBlobs, type Repository, readFiles, readTree, treeEntries } from "./repository.ts";
import { reservationFiles } from "./reserved-versions.ts";
import { gitText } from "./run-git.ts";

const COMMITS_PER_READ = 32;

export interface PublishedVersion {
  commit: string;
  digest: string;
  manifest: BundleManifest;
}

export interface VersionEntry {
  version: string;
  pair: VersionOrder;
  digest: string;
  /** This is left out if the branch no longer has the version's content. */
  signed?: Pick<BundleManifest, "floor" | "createdAt">;
}

/** Describes a bundle's branch as of the last fetch. The newest version comes first. */
export interface BundleHistory {
  head: string | null;
  versions: PublishedVersion[];
  /**
   * The branch does not have the content of these older versions any more, but their names stay
   * taken.
   */
  archived: VersionEntry[];
}

export interface SignedHistory extends BundleHistory {
  /** These versions were published to a folder before origin had them. */
  reserved: VersionEntry[];
}

export function versionOrder({ epoch, seq }: Pick<BundleManifest, "epoch" | "seq">): VersionOrder {
  return [epoch, seq];
}

/** Returns every version that was ever published, newest first. */
export function allVersions({ versions, archived }: Omit<BundleHistory, "head">): VersionEntry[] {
  const present = versions.map(({ manifest, digest }) => {
    return { version: manifest.version, pair: versionOrder(manifest), digest, signed: manifest };
  });
  return [...present, ...archived];
}

export async function readHistory(repository: Repository, name: string): Promise<BundleHistory> {
  const head = await branchHead(repository, `bundles/${name}`);
  if (head === null) return { head, versions: [], archived: [] };
  const { folder } = repository;
  return remembered([folder, "history", name, head], () => readHistoryAt(folder, name, head));
}

async function readHistoryAt(folder: string, name: string, head: string): Promise<BundleHistory> {
  const commits = await firstParents(folder, head);
  const manifests = await findBlobs(
    folder,
    commits.map(({ oid }) => `${oid}:bundle.json`),
  );
  const versions = manifests.map((body, index) => parsePublished(commits[index]?.oid ?? head, body, name));
  return { head, versions, archived: parseArchived(commits.at(-1)?.bytes.toString() ?? "") };
}

/** Returns `head` and its ancestors. `git rev-list` would cost a process for each bundle. */
async function firstParents(folder: string, head: string): Promise<StoredObject[]> {
  const commits: StoredObject[] = [];
  for (;;) {
    const names = Array.from({ length: COMMITS_PER_READ }, (_, index) => `${head}~${commits.length + index}`);
    const found = (await readObjects(folder, names)).filter((commit) => commit !== null);
    commits.push(...found);
    if (found.length < names.length) return commits;
  }
}

/**
 * Reads the history that the owners signed. It starts at the newest version that is valid under one
 * of their roots, and follows the digest of the previous version in each manifest. All other
 * commits are ignored, because anyone who can push may have made them. In the result, `all` is the
 * unfiltered branch, and `leftOut` names the newer versions that were ignored, with the reason.
 */
export async function readSignedHistory(
  repository: Repository,
  name: string,
  chain: readonly TrustedRoot[],
): Promise<{ signed: SignedHistory; all: BundleHistory; leftOut: string[] }> {
  const all = await readHistory(repository, name);
  const leftOut: string[] = [];
  let next: string | null | undefined;
  const versions: PublishedVersion[] = [];
  // The versions are sorted by number, because after `git revert` the last commit has an older
  // version whose signatures are valid too.
  for (const version of all.versions.toSorted((a, b) => b.manifest.seq - a.manifest.seq)) {
    const { digest, manifest, commit } = version;
    if (next === undefined) {
      const error = verificationError(await readSignedManifest(repository.folder, commit), name, chain);
      if (error !== null) leftOut.push(`${name}@${manifest.version}: ${formatError(error)}`);
      else next = digest;
    }
    if (digest !== next) continue;
    versions.push(version);
    next = manifest.prev;
  }
  const reserved = await readReserved(repository, name, chain);
  return { signed: { ...all, versions, reserved: reserved.entries }, all, leftOut: [...leftOut, ...reserved.leftOut] };
}

/** Only a manifest that the owners signed can reserve a number. */
async function readReserved(
  repository: Repository,
  name: string,
  chain: readonly TrustedRoot[],
): Promise<{ entries: VersionEntry[]; leftOut: string[] }> {
  const versions: PublishedVersion[] = [];
  const leftOut: string[] = [];
  for (const { path, bytes } of await readFiles(repository.folder, await reservationFiles(repository, name))) {
    try {
      const document = unpackDocument(bytes);
      const error = verificationError(document, name, chain);
      if (error !== null) throw error;
      versions.push(parsePublished(path, Buffer.from(document.body), name));
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      leftOut.push(`reserved/${name} ${path}: ${formatError(error)}`);
    }
  }
  return { entries: allVersions({ versions, archived: [] }).toSorted((a, b) => b.pair[1] - a.pair[1]), leftOut };
}

/**
 * Returns null if the manifest is valid under any root, because keys may have left the root later.
 * Otherwise it returns the error under the newest root.
 */
function verificationError(document: SignedDocument, name: string, chain: readonly TrustedRoot[]): AppError | null {
  let lastError: AppError | null = null;
  for (const root of chain) {
    try {
      verifyManifest(document, name, root);
      return null;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      lastError = error;
    }
  }
  return lastError;
}

/** The first commit of a restarted branch lists the versions that were dropped from the branch. */
export function branchStartMessage(version: string, archived: readonly VersionEntry[]): string {
  if (archived.length === 0) return version;
  const lines = archived.map((entry) => `${entry.version} ${entry.pair.join(".")} ${entry.digest}`);
  return [version, "", "Published earlier, no longer on this branch:", ...lines].join("\n");
}

function parseArchived(message: string): VersionEntry[] {
  return message.split("\n").flatMap((line) => {
    const [, version, epoch, seq, digest] = /^(\S+) (\d+)\.(\d+) ([0-9a-f]{64})$/.exec(line) ?? [];
    if (version === undefined || digest === undefined) return [];
    return [{ version, pair: [Number(epoch), Number(seq)] as VersionOrder, digest }];
  });
}

function parsePublished(commit: string, body: Buffer | null, name: string): PublishedVersion {
  const where = `bundles/${name} ${commit.slice(0, 12)} bundle.json`;
  if (body === null) throw new AppError("malformed", "the published version has no manifest", { where });
  const manifest = validate(bundleManifest, parseCanonicalJson(body, where, BUNDLE_MAX_BYTES), where);
  return { commit, digest: sha256Hex(body), manifest };
}

export async function readSignedManifest(folder: string, commit: string): Promise<SignedDocument> {
  const names = treeEntries(await readTree(folder, commit)).map(({ path }) => path);
  const signatures = names.filter((name) => /^bundle\.json\.[^.]+\.sig$/.test(name));
  const [body, ...texts] = await findBlobs(
    folder,
    ["bundle.json", ...signatures].map((name) => `${commit}:${name}`),
  );
  const keyOf = (name: string) => name.slice("bundle.json.".length, -".sig".length);
  return {
    body: body ?? Buffer.alloc(0),
    signatures: new Map(signatures.map((name, index) => [keyOf(name), String(texts[index] ?? "")])),
  };
}

/** Returns the sorted names of all bundles that are published or were built here. */
export async function listBundles(repository: Repository): Promise<string[]> {
  const built = (await listFolder(join(repository.folder, ".skerry"))).filter((name) => !name.startsWith("."));
  return [...new Set([...(await bundleBranches(repository)).keys(), ...built])].toSorted();
}

/**
 * Returns the manifest at the top of each bundle's branch, without checking its signatures. A
 * branch without a readable manifest is left out.
 */
export async function readNewestManifests(repository: Repository): Promise<BundleManifest[]> {
  const branches = [...(await bundleBranches(repository))];
  const bodies = await findBlobs(
    repository.folder,
    branches.map(([, ref]) => `${ref}:bundle.json`),
  );
  return branches.flatMap(([name, ref], index) => {
    try {
      const { manifest } = parsePublished(ref, bodies[index] ?? null, name);
      return manifest.name === name ? [manifest] : [];
    } catch (error) {
      if (error instanceof AppError) return [];
      throw error;
    }
  });
}

/** Returns the ref of each published bundle, by the bundle's name. */
async function bundleBranches({ folder, origin }: Repository): Promise<Map<string, string>> {
  const base = origin === "" ? "refs/heads/bundles/" : "refs/remotes/origin/bundles/";
  const refs = await gitText(folder, ["for-each-ref", "--format=%(refname)", base]);
  return new Map(refs.split("\n").flatMap((ref) => (ref === "" ? [] : [[ref.slice(base.length), ref]])));
}
