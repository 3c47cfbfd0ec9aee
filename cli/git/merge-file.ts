import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { runGit } from "./run-git.ts";

/** Holds the content of a file at three points. Null means that the file does not exist there. */
export type MergeSides = Record<"base" | "ours" | "theirs", Buffer | null>;

/**
 * Applies the change from `base` to `theirs` to `ours`, as a merge of Git does. Returns `ours`
 * itself if there is nothing to apply.
 */
export async function mergeFile({ base, ours, theirs }: MergeSides): Promise<Buffer | null | "conflict"> {
  if (isSame(base, theirs) || isSame(ours, theirs)) return ours;
  if (isSame(base, ours)) return theirs;
  if (base === null || ours === null || theirs === null) return "conflict";
  const scratch = await mkdtemp(join(tmpdir(), "skerry-merge-"));
  try {
    for (const [name, bytes] of Object.entries({ base, ours, theirs })) await writeFile(join(scratch, name), bytes);
    return await runGit(scratch, ["merge-file", "--stdout", "ours", "base", "theirs"]);
  } catch (error) {
    if (error instanceof AppError) return "conflict";
    throw error;
  } finally {
    await rm(scratch, { recursive: true });
  }
}

function isSame(a: Buffer | null, b: Buffer | null): boolean {
  return a === null || b === null ? a === b : a.equals(b);
}
