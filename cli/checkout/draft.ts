import { rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { decodeText } from "../../shared/files/decode-text.ts";
import type { Journal } from "../../shared/ports.ts";
import { type BundleFolder, findBlobs, type Repository } from "../git/repository.ts";
import { writeEditedTree, writeWorkTree } from "../git/write-commit.ts";
import { writeJournaled } from "../sign/signed-files.ts";

/**
 * A draft is a bundle's folder with changes that are not on disk yet. It lets a release be built
 * and checked before any file changes.
 */
export interface Draft extends BundleFolder {
  /** The keys are paths from the top of the repository. A null value deletes the file. */
  edits: ReadonlyMap<string, string | Uint8Array | null>;
}

export async function openDraft(repository: Repository, path: string): Promise<Draft> {
  return { folder: repository.folder, path, treeish: await writeWorkTree(repository, path), edits: new Map() };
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

export async function saveDraft({ folder, edits }: Draft, journal: Journal): Promise<void> {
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
