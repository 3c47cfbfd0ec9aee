/**
 * This file finds the edits that take reverted versions out of `main`. It undoes what differs
 * between the sources of two versions, so it needs no knowledge of how the changes were merged.
 */

import { parseDocument } from "yaml";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { duration } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { compareVersions } from "../../shared/version-order.ts";
import { asFixedBase, baseOf } from "../build/content/hotfix-base.ts";
import { followedPaths, isHotfix, SHARED_FILES } from "../build/content/hotfix-files.ts";
import { sourceAt, sourcePaths } from "../build/content/source-paths.ts";
import type { Draft } from "../checkout/draft.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import { readHistory, versionOrder } from "../git/bundle-history.ts";
import { mergeFile } from "../git/merge-file.ts";
import { filesBelow, findBlobs, objectId, type Repository, readTree, treeAt, treeEntries } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";

export interface SourceRevert {
  bundle: string;
  versions: readonly string[];
  to: string;
}

/** Changes that were committed after the reverted versions stay. Throws if they are in the way. */
export async function revertedSources(
  repository: Repository,
  { bundle, versions, to }: SourceRevert,
): Promise<Draft["edits"]> {
  // A hotfix may be published after a higher version, so the order of the branch does not count.
  const published = (await readHistory(repository, bundle)).versions
    .map(({ manifest }) => ({ ...manifest, pair: versionOrder(manifest) }))
    .toSorted(compareVersions);
  const find = (version: string) => {
    const found = published.find((each) => each.version === version);
    if (found !== undefined) return found;
    throw new AppError("not-found", `${bundle} has no version ${version}`, {
      fix: `run \`skerry bundle ls ${bundle}\` to see its versions`,
    });
  };
  const target = find(to);
  const reverted = versions.map(find).toSorted(compareVersions);
  if (reverted.some((each) => compareVersions(each, target) <= 0))
    throw new AppError("usage", `--to ${to} must be lower than the versions to take out`);
  const kept = published.filter((each) => compareVersions(each, target) <= 0);
  const edits = new Map<string, Buffer | null>();
  for (const [path, bad] of new Map(reverted.map((each) => [each.source.path, each]))) {
    // An earlier hotfix of another base may have had a folder with the same name.
    const good = kept.findLast((each) => each.source.path === path && baseOf(each) === baseOf(bad));
    for (const [file, bytes] of await undo(repository, { bad, good, target })) edits.set(file, bytes);
  }
  return edits;
}

/**
 * Maps each of the files that other bundles read to the names of these bundles. A change of such a
 * file makes a new version of each.
 */
export async function otherReaders(
  { folder, commit }: Repository,
  bundle: string,
  files: readonly string[],
): Promise<Map<string, string[]>> {
  const readers = new Map<string, string[]>();
  const bundles = await objectId(folder, `${commit}:bundles`);
  if (files.length === 0 || bundles === null) return readers;
  for (const { path } of treeEntries(await readTree(folder, bundles), "bundles/")) {
    const other = { folder, treeish: commit, path };
    const name = (await sourceAt(other))?.name;
    if (name === undefined || name === bundle) continue;
    const paths = await followedPaths(other);
    for (const file of files.filter((each) => paths.some((read) => `${each}/`.startsWith(`${read}/`))))
      readers.set(file, [...(readers.get(file) ?? []), name]);
  }
  return readers;
}

interface Versions {
  bad: BundleManifest;
  /** This is the last version of the same folder that stays, if there is one. */
  good: BundleManifest | undefined;
  /** The sites return to this version, which may be of another folder. */
  target: BundleManifest;
}

/** Names a folder at a commit. Its shared files are those of the commit `shared`. */
interface Sources {
  commit: string;
  path: string;
  shared: string;
}

async function undo(repository: Repository, { bad, good, target }: Versions): Promise<Map<string, Buffer | null>> {
  const { folder, commit } = repository;
  const { path } = bad.source;
  const from = await sourceCommit(repository, bad);
  const written = await sourcesOf(repository, target);
  const ofTarget = baseOf(target) === undefined || written.path === path ? written : await completed(folder, written);
  // Without the folder of a hotfix, only this folder can keep the fix in `main`.
  const isTargetGone = (await treeAt({ folder, treeish: commit, path: ofTarget.path })) === null;
  const ofFolder = good === undefined ? { ...ofTarget, path } : await sourcesOf(repository, good);
  const back = isTargetGone ? ofTarget : ofFolder;
  const mayHaveFix = good !== undefined && back.path !== ofTarget.path;
  const edits = new Map<string, Buffer | null>();
  for (const file of await differingFiles(folder, { from, path }, back)) {
    const names = [`${from}:${file}`, `${commit}:${file}`, nameIn(back, path, file), nameIn(ofTarget, path, file)];
    const [base = null, ours = null, before = null, fixed = null] = await findBlobs(folder, names);
    // A fix that people have copied from the hotfix into this folder is no reverted change.
    const keepsFix = mayHaveFix && file.startsWith(`${path}/`) && (await hasFix(base, { before, fixed }));
    const earlier = keepsFix ? fixed : before;
    const theirs = file.endsWith("/bundle.yaml") && base && earlier ? withLastingKeys(earlier, base) : earlier;
    const merged = await mergeFile({ base, ours, theirs });
    if (merged === "conflict") {
      const trees = [`${back.commit.slice(0, 12)}:${back.path}`, `${from.slice(0, 12)}:${path}`];
      throw new AppError("busy", "a later commit has changed the same lines, so nothing was taken out", {
        where: file,
        fix: `edit the files yourself; \`${shellLine("git", "diff", ...trees)}\` shows the reverted change in the bundle's folder`,
      });
    }
    if (merged !== ours) edits.set(file, merged);
  }
  return edits;
}

/** The folder of a hotfix has only what differs from its base. */
async function completed(folder: string, { commit, path }: Sources): Promise<Sources> {
  const { treeish } = await asFixedBase({ folder, path, treeish: commit });
  return { commit: treeish, path, shared: treeish };
}

async function sourcesOf(repository: Repository, manifest: BundleManifest): Promise<Sources> {
  const { path, inputs } = manifest.source;
  const commit = await sourceCommit(repository, manifest);
  return { commit, path, shared: inputs[SHARED_FILES] ?? commit };
}

/** Returns Git's name for what the sources have in place of a file that the folder `path` reads. */
function nameIn(sources: Sources, path: string, file: string): string {
  if (!file.startsWith(`${path}/`)) return `${sources.shared}:${file}`;
  return `${sources.commit}:${sources.path}${file.slice(path.length)}`;
}

/**
 * A hotfix reads the shared files of an earlier commit, so their changes are not its own. A shared
 * file that only the reverted version reads stays too, because others may read it.
 */
async function differingFiles(
  folder: string,
  { from, path }: { from: string; path: string },
  back: Sources,
): Promise<string[]> {
  const before = { folder, treeish: back.commit, path: back.path };
  const after = { folder, treeish: from, path };
  const ownBefore = await filesBelow(before, [back.path]);
  const source = await sourceAt(after);
  const shared = source !== null && isHotfix(path, source) ? [] : (await sourcePaths(before)).slice(1);
  const oldFiles = [
    ...ownBefore.map((file) => ({ ...file, path: path + file.path.slice(back.path.length) })),
    ...(await filesBelow({ ...before, treeish: back.shared }, shared)),
  ];
  const oldIds = new Map(oldFiles.map((file) => [file.path, file.oid]));
  const newIds = new Map((await filesBelow(after, [path, ...shared])).map((file) => [file.path, file.oid]));
  return [...new Set([...oldIds.keys(), ...newIds.keys()])].filter((file) => oldIds.get(file) !== newIds.get(file));
}

/** Lines next to those of the fix may have changed too, which Git reports as a conflict. */
async function hasFix(
  file: Buffer | null,
  { before, fixed }: Record<"before" | "fixed", Buffer | null>,
): Promise<boolean> {
  const merged = await mergeFile({ base: before, ours: file, theirs: fixed });
  return merged === "conflict" || merged === file || (merged !== null && file?.equals(merged) === true);
}

/** These keys of bundle.yaml say how to release, and are no part of a reverted change. */
const LASTING_KEYS = ["name", "version", "epoch", "rollouts", "cosign", "imageMirror"];

/** Returns the earlier bundle.yaml with the lasting keys of the later one. */
function withLastingKeys(earlier: Buffer, later: Buffer): Buffer {
  const [before, after] = [parseDocument(String(earlier)), parseDocument(String(later))];
  // A floor such as `this` belongs to its version, but an age is a lasting setting.
  const keys = duration.safeParse(after.get("floor")).success ? [...LASTING_KEYS, "floor"] : LASTING_KEYS;
  if (equalJson(before.toJS(), after.toJS(), keys)) return later;
  const text = editYaml(String(earlier), (document) => {
    for (const key of keys) {
      if (after.has(key)) document.set(key, after.get(key, true));
      else document.delete(key);
    }
  });
  return Buffer.from(text);
}

/** A squash merge drops the commit that a version names, and is the next change of its sources. */
async function sourceCommit({ folder, commit }: Repository, manifest: BundleManifest): Promise<string> {
  const { name, version, source, createdAt } = manifest;
  if ((await objectId(folder, `${source.commit}^{commit}`)) !== null) return source.commit;
  const paths = await followedPaths({ folder, path: source.path, treeish: commit });
  const later = ["rev-list", "--first-parent", "--reverse", `--since=${createdAt}`, commit, "--", ...paths];
  const [first = ""] = (await gitText(folder, later)).split("\n");
  const isShallow = (await gitText(folder, ["rev-parse", "--is-shallow-repository"])) === "true";
  if (first !== "" && !isShallow) return first;
  throw new AppError("not-found", `this clone lacks the commit of ${name} ${version}`, {
    fix: "use a clone with the whole history",
  });
}
