/** This is a fleet repository in memory, with a linear `main` and the branch of one bundle. */

import type { BuiltBundle } from "../../../cli/build/build-bundle.ts";
import { type BundleSource, readBundleSource } from "../../../cli/build/bundle-source.ts";
import { fileTitle } from "../../../cli/build/content/manifests.ts";
import { positionOfDraft } from "../../../cli/build/history-position.ts";
import type { PublishedVersion, SignedHistory } from "../../../cli/git/bundle-history.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { checkedStopInputs } from "../../../shared/promotion/stopped-changes.ts";
import { rootDocument } from "../../support/fleet.ts";
import { FOLDER, SOURCE } from "./sources.ts";

export const ROOT = rootDocument();

export type Tree = ReadonlyMap<string, string>;

/** Describes a commit that is not made yet. A null text deletes the file. */
export interface Edit {
  message: string;
  files: ReadonlyMap<string, string | null>;
}

export interface Commit {
  id: string;
  message: string;
  at: number;
  tree: Tree;
  changed: readonly string[];
}

export interface Version extends PublishedVersion {
  files: BuiltBundle["files"];
}

export class Repository {
  /** The newest commit comes first, as in `git log`. */
  main: readonly Commit[] = [];
  /** The newest version comes first. */
  versions: Version[] = [];

  get head(): Commit {
    return this.main[0] as Commit;
  }

  get history(): SignedHistory {
    return { head: this.versions[0]?.commit ?? null, versions: this.versions, archived: [], reserved: [] };
  }

  find(version: string | undefined): Version | undefined {
    return this.versions.find(({ manifest }) => manifest.version === version);
  }

  commit(edits: readonly Edit[], at: number): void {
    this.main = withEdits(this.main, edits, at);
  }

  /** Builds the folder of `main` as this version. */
  publish(version: string, checkedStops: readonly string[], digest?: string): void {
    const commit = this.main.find(({ changed }) => changed.some(isInFolder)) as Commit;
    this.add(build(commit, this.history, version, checkedStopInputs(checkedStops)), digest);
  }

  add(built: BuiltBundle, digest?: string): void {
    const { manifest, files } = built;
    this.versions = [{ commit: built.digest, digest: digest ?? built.digest, manifest, files }, ...this.versions];
  }
}

/** Like Git, this makes no commit that changes nothing. */
export function withEdits(log: readonly Commit[], edits: readonly Edit[], at: number): readonly Commit[] {
  const commits = [...log];
  for (const { message, files } of edits) {
    const tree = new Map(commits[0]?.tree);
    const changed = [...files.keys()].filter((path) => (tree.get(path) ?? null) !== files.get(path));
    for (const [path, text] of files) {
      if (text === null) tree.delete(path);
      else tree.set(path, text);
    }
    const id = sha256Hex(`${commits[0]?.id} ${message} ${at}`).slice(0, 40);
    if (changed.length > 0) commits.unshift({ id, message, at, tree, changed });
  }
  return commits;
}

export function isInFolder(path: string): boolean {
  return path.startsWith(`${FOLDER}/`);
}

export function sourceIn(tree: Tree): BundleSource {
  return readBundleSource(tree.get(SOURCE) ?? "", SOURCE);
}

/** Returns the text of each object. The model reads only manifests that are written as JSON. */
export function manifestsIn(tree: Tree): string[] {
  const paths = [...tree.keys()].filter((path) => isInFolder(path) && path !== SOURCE);
  return paths.toSorted().map((path) => tree.get(path) as string);
}

/** This build adds no defaults to the objects, and finds no harms in them. */
export function build(
  { id, at, tree }: Commit,
  history: SignedHistory,
  version: string,
  inputs: Record<string, string> = {},
): BuiltBundle {
  const source = { ...sourceIn(tree), version };
  const texts = manifestsIn(tree);
  const files = texts.map((text, index) => ({
    path: `${String(index).padStart(2, "0")}-${fileTitle(JSON.parse(text) as KubeObject)}.json`,
    bytes: Buffer.from(text),
  }));
  const images = texts.flatMap((text) => [...text.matchAll(/"image":"([^"@]+)@([^"]+)"/g)]);
  const manifest: BundleManifest = {
    fleet: ROOT.fleet,
    name: source.name,
    version,
    ...positionOfDraft(source, ROOT.bundles[0] as Delegation, history, Math.floor(at / 1000)),
    createdAt: formatTimestamp(at),
    ...source.policy,
    images: images.map(([, ref = "", digest = ""]) => ({ ref, digest })),
    source: { repo: "fleet", commit: id, path: FOLDER, inputs },
    files: files.map(({ path, bytes }) => ({ path, sha256: sha256Hex(bytes), size: bytes.byteLength })),
  };
  const body = Buffer.from(JSON.stringify(manifest));
  return {
    manifest,
    body,
    digest: sha256Hex(body),
    files,
    sources: [],
    written: { files: [], defaults: source.defaults, choices: [] },
    warnings: [],
    harms: [],
    acceptance: source.acceptance,
  };
}
