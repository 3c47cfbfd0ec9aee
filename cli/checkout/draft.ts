import { existsSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { decodeText } from "../../shared/files/decode-text.ts";
import type { Journal } from "../../shared/ports.ts";
import { sourcePaths } from "../build/content/source-paths.ts";
import { unreadNewFiles } from "../build/content/unread-files.ts";
import { type BundleFolder, findBlobs, objectId, type Repository, treeAt } from "../git/repository.ts";
import { writeEditedTree, writeWorkTree } from "../git/write-commit.ts";
import { writeJournaled } from "../sign/signed-files.ts";
import type { Checkout } from "./checkout.ts";

/**
 * A draft is a bundle's folder with changes that are not on disk yet. It lets a release be built
 * and checked before any file changes.
 */
export interface Draft extends BundleFolder {
  /** Lists the folder, and what it shares with other bundles. */
  paths: readonly string[];
  /** The keys are paths from the top of the repository. A null value deletes the file. */
  edits: ReadonlyMap<string, string | Uint8Array | null>;
  /** These new files are on disk, but are not part of the draft, and must not be committed. */
  leftOut: readonly string[];
}

/** An uncommitted shared file can name further ones, so the tree grows until it has them all. */
export async function openDraft(repository: Repository, path: string): Promise<Draft> {
  const { folder, commit } = repository;
  const added = new Set([path]);
  const add = async (paths: readonly string[]): Promise<void> => {
    for (const each of paths)
      if (existsSync(join(folder, each)) || (await objectId(folder, `${commit}:${each}`)) !== null) added.add(each);
  };
  // The work tree usually shares the same files as the commit, and then one round is enough.
  await add(await sourcePaths({ folder, path, treeish: commit }));
  for (;;) {
    const bundle = { folder, path, treeish: await writeWorkTree(repository, ...added) };
    const [paths, { size }] = [await sourcePaths(bundle), added];
    await add(paths);
    if (added.size === size) return { ...bundle, paths, edits: new Map(), leftOut: [] };
  }
}

/** Leaves out the files that the build does not read, unless `commit` has them already. */
export async function withoutUnreadFiles(draft: Draft, commit: string): Promise<Draft> {
  const leftOut = await unreadNewFiles(draft, draft.paths, commit);
  if (leftOut.length === 0) return draft;
  const treeish = await writeEditedTree(draft.folder, draft.treeish, new Map(leftOut.map((file) => [file, null])));
  return { ...draft, treeish, leftOut };
}

/** Returns paths that cover the draft's changes. It asks Git only if the draft leaves files out. */
export async function pathsToCommit(checkout: Checkout, draft: Draft): Promise<readonly string[]> {
  return draft.leftOut.length === 0 ? draft.paths : await changedSources(checkout, draft);
}

/** Returns the draft's files that differ on disk from the last commit. */
export async function changedSources(checkout: Checkout, { paths, leftOut }: Draft): Promise<string[]> {
  const skipped = new Set(leftOut);
  return (await checkout.changedFiles(paths)).filter((file) => !skipped.has(file));
}

/** Returns true if the commit has exactly the draft's files. */
export async function isDraftOf(commit: string, draft: Draft): Promise<boolean> {
  const idsAt = async (treeish: string) =>
    (await Promise.all(draft.paths.map((path) => treeAt({ ...draft, treeish, path })))).join();
  return (await idsAt(commit)) === (await idsAt(draft.treeish));
}

export async function withFile(draft: Draft, file: string, content: string | Uint8Array | null): Promise<Draft> {
  const [before = null] = await findBlobs(draft.folder, [`${draft.treeish}:${file}`]);
  return isSame(before, content, file) ? draft : withEdits(draft, new Map([[file, content]]));
}

export async function withEdits(draft: Draft, edits: Draft["edits"]): Promise<Draft> {
  if (edits.size === 0) return draft;
  const treeish = await writeEditedTree(draft.folder, draft.treeish, edits);
  return { ...draft, treeish, edits: new Map([...draft.edits, ...edits]) };
}

function isSame(before: Buffer | null, content: string | Uint8Array | null, file: string): boolean {
  if (before === null || content === null) return before === content;
  return typeof content === "string" ? decodeText(before, file) === content : before.equals(content);
}

export async function saveDraft({ folder, edits }: Pick<Draft, "folder" | "edits">, journal: Journal): Promise<void> {
  for (const [file, content] of edits) {
    if (content === null) await deleteFile(folder, file, journal);
    else await writeJournaled(join(folder, file), content, journal);
  }
}

/** Like Git, this also deletes the folders that become empty. */
async function deleteFile(folder: string, file: string, journal: Journal): Promise<void> {
  journal("build.write", "before");
  await rm(join(folder, file), { force: true });
  for (let parent = dirname(file); parent !== "."; parent = dirname(parent))
    await rmdir(join(folder, parent)).catch(() => {});
  journal("build.write", "after");
}
