/** This file reads signed documents from the commits of the fleet repository. */

import type { SignedDocument } from "../../shared/ports.ts";
import { signedDocuments } from "../../shared/repository/document-files.ts";
import { readObjects } from "./git-session.ts";
import { filesAt, findBlobs, readFiles } from "./repository.ts";
import { gitText, nullIfGitFailed, startGit } from "./run-git.ts";

/** Limits the memory that a long history needs. */
const BLOBS_AT_ONCE = 500;

/** Describes a commit that wrote a document, or added a signature to it. */
export interface DocumentChange {
  commit: string;
  path: string;
  /** This is the Git id of the content, or null if the commit only added a signature. */
  oid: string | null;
}

/** Returns those of the documents that the commit has, by path. All paths must be in one folder. */
export async function documentsAt(
  folder: string,
  commit: string,
  paths: readonly string[],
): Promise<ReadonlyMap<string, SignedDocument>> {
  const wanted = new Set(paths);
  const all = await filesAt(folder, commit, paths[0]?.replace(/[^/]*$/, "") || ".");
  const files = all.filter(({ path }) => wanted.has(documentOf(path)));
  return signedDocuments(await readFiles(folder, files));
}

/** Returns null if the commit has no such document. */
export async function documentAt(folder: string, commit: string, path: string): Promise<SignedDocument | null> {
  return (await documentsAt(folder, commit, [path])).get(path) ?? null;
}

/** Maps the path of a signature to the path of its document. Other paths are returned unchanged. */
function documentOf(file: string): string {
  return file.replace(/(?<=\.json)\.[^/.]+\.sig$/, "");
}

/** Returns the commits at the tips of these branches. Branches that do not exist are left out. */
export async function commitsOf(folder: string, branches: readonly string[]): Promise<string[]> {
  const found = (await readObjects(folder, branches).catch(nullIfGitFailed)) ?? [];
  return found.flatMap((object) => (object?.type === "commit" ? object.oid : []));
}

/**
 * Yields, commit by commit, the changes of the documents whose paths begin with one of `prefixes`,
 * newest first. It searches the history of `tips` without the history of `excluded`, and reads
 * every side of a merge.
 */
export async function* changesByCommit(
  folder: string,
  tips: readonly string[],
  prefixes: readonly string[],
  excluded: readonly string[] = [],
): AsyncGenerator<DocumentChange[]> {
  if (tips.every((tip) => excluded.includes(tip))) return;
  const commits = await gitText(folder, ["rev-list", "--ignore-missing", ...tips, "--not", ...excluded, "--"]);
  if (commits === "") return;
  const patterns = prefixes.map((prefix) => (prefix.endsWith("/") ? prefix : `${prefix}*`));
  const diff = ["diff-tree", "--stdin", "-r", "-m", "--root", "--no-renames", "--diff-filter=AMT", "--", ...patterns];
  const changes = new Map<string, DocumentChange>();
  let commit = "";
  const git = startGit(folder, diff);
  git.input.end(`${commits}\n`);
  for await (const line of linesOf(git.output)) {
    const [, oid, file] = /^:\d+ \d+ \w+ (\w+) \w\t(.+)$/.exec(line) ?? [];
    if (oid === undefined || file === undefined) {
      // Git names a merge once for each of its parents.
      if (line === commit) continue;
      if (changes.size > 0) yield [...changes.values()];
      changes.clear();
      commit = line;
      continue;
    }
    const path = documentOf(file);
    if (!path.endsWith(".json") || (path !== file && changes.has(path))) continue;
    changes.set(path, { commit, path, oid: path === file ? oid : null });
  }
  if (changes.size > 0) yield [...changes.values()];
}

/** Returns all changes at once. The history of all site records may be too large for that. */
export async function documentChanges(...search: Parameters<typeof changesByCommit>): Promise<DocumentChange[]> {
  const changes: DocumentChange[][] = [];
  for await (const ofCommit of changesByCommit(...search)) changes.push(ofCommit);
  return changes.flat();
}

async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}

/** Yields the content that each of these changes wrote, in the same order. */
export async function* writtenContents(
  folder: string,
  changes: readonly DocumentChange[],
): AsyncGenerator<[change: DocumentChange, body: Buffer]> {
  const written = changes.filter(({ oid }) => oid !== null);
  for (let start = 0; start < written.length; start += BLOBS_AT_ONCE) {
    const batch = written.slice(start, start + BLOBS_AT_ONCE);
    const bodies = await findBlobs(
      folder,
      batch.map(({ oid }) => oid ?? ""),
    );
    for (const [index, change] of batch.entries()) yield [change, bodies[index] ?? Buffer.alloc(0)];
  }
}

/**
 * Returns the unverified number in a document, or 0 if it has none. Anyone who can push may have
 * written the document, so it may be malformed.
 */
export function unverifiedNumber(body: Uint8Array): number {
  try {
    const { number } = JSON.parse(Buffer.from(body).toString()) as { number: unknown };
    return typeof number === "number" && Number.isSafeInteger(number) && number > 0 ? number : 0;
  } catch {
    return 0;
  }
}
