/** This file writes trees and commits without touching the work tree or its index. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Repository } from "./repository.ts";
import { gitText, gitTextOrNull, runGit } from "./run-git.ts";

export interface TreeFile {
  path: string;
  oid: string;
}

/** Describes the push of one branch to `origin`. */
export interface BranchUpdate {
  branch: string;
  commit: string;
  /**
   * The branch must be at this commit before the push. Null means that the branch must not exist.
   */
  expected: string | null;
}

/** Stores the content of files as Git objects. */
export async function writeBlobs(
  folder: string,
  files: readonly { path: string; bytes: Uint8Array }[],
): Promise<TreeFile[]> {
  const blobs = files.map(({ bytes }, index) =>
    Buffer.concat([Buffer.from(`blob\nmark :${index + 1}\ndata ${bytes.length}\n`), bytes, Buffer.from("\n")]),
  );
  const marks = files.map((_, index) => `get-mark :${index + 1}\n`).join("");
  const input = Buffer.concat([...blobs, Buffer.from(`${marks}done\n`)]);
  const oids = (await gitText(folder, ["fast-import", "--quiet", "--done", "--cat-blob-fd=1"], { input })).split("\n");
  return files.map(({ path }, index) => ({ path, oid: oids[index] ?? "" }));
}

/** Returns the id of a tree with exactly these files. */
export function writeTree(folder: string, files: readonly TreeFile[]): Promise<string> {
  const input = files.map(({ path, oid }) => `100644 ${oid}\t${path}\0`).join("");
  return treeOfNewIndex(folder, (env) => runGit(folder, ["update-index", "-z", "--index-info"], { input, env }));
}

/** Returns the id of the tree that results from committing the current changes below a path. */
export function writeWorkTree({ folder, commit }: Repository, path: string): Promise<string> {
  return treeOfNewIndex(folder, async (env) => {
    await runGit(folder, ["read-tree", commit], { env });
    await runGit(folder, ["add", "--all", "--", path], { env });
  });
}

/** Returns the id of a tree in which these files have other content. Null deletes a file. */
export async function writeEditedTree(
  folder: string,
  tree: string,
  edits: ReadonlyMap<string, string | Uint8Array | null>,
): Promise<string> {
  const written = [...edits].flatMap(([path, content]) =>
    content === null ? [] : [{ path, bytes: Buffer.from(content) }],
  );
  const input = [
    ...[...edits].flatMap(([path, content]) => (content === null ? [`0 ${"0".repeat(40)}\t${path}\0`] : [])),
    ...(await writeBlobs(folder, written)).map(({ path, oid }) => `100644 ${oid}\t${path}\0`),
  ].join("");
  return treeOfNewIndex(folder, async (env) => {
    await runGit(folder, ["read-tree", tree], { env });
    await runGit(folder, ["update-index", "-z", "--index-info"], { input, env });
  });
}

async function treeOfNewIndex(
  folder: string,
  fill: (env: Record<string, string>) => Promise<unknown>,
): Promise<string> {
  const scratch = await mkdtemp(join(tmpdir(), "skerry-index-"));
  try {
    const env = { GIT_INDEX_FILE: join(scratch, "index") };
    await fill(env);
    return await gitText(folder, ["write-tree"], { env });
  } finally {
    await rm(scratch, { recursive: true });
  }
}

/** This identity is used on a machine whose Git knows no user, such as a pipeline. */
const NO_USER = {
  GIT_AUTHOR_NAME: "skerry",
  GIT_AUTHOR_EMAIL: "skerry@localhost",
  GIT_COMMITTER_NAME: "skerry",
  GIT_COMMITTER_EMAIL: "skerry@localhost",
};

/** Returns the environment that a commit needs if Git knows no user, and otherwise null. */
export async function missingUser(folder: string): Promise<Record<string, string> | null> {
  const idents = await Promise.all(
    ["GIT_AUTHOR_IDENT", "GIT_COMMITTER_IDENT"].map((name) =>
      gitTextOrNull(folder, ["-c", "user.useConfigOnly=true", "var", name]),
    ),
  );
  return idents.includes(null) ? NO_USER : null;
}

/** The user's text comes first, because the rules of companies are about the subject line. */
export function fullMessage(ofUser: string | undefined, own: string): string {
  return ofUser?.trim() ? `${ofUser.trim()}\n\n${own}` : own;
}

/**
 * The commit has the user's name, and is signed if the user's commits are, because Git servers may
 * refuse other commits.
 */
export async function writeCommit(
  { folder, commitMessage }: Repository,
  commit: { tree: string; parent: string | null; message: string; at: string },
): Promise<string> {
  const [user, signs] = await Promise.all([
    missingUser(folder),
    gitTextOrNull(folder, ["config", "--type=bool", "commit.gpgSign"]),
  ]);
  const env = { ...user, GIT_AUTHOR_DATE: commit.at, GIT_COMMITTER_DATE: commit.at };
  const sign = signs === "true" ? "--gpg-sign" : "--no-gpg-sign";
  const parent = commit.parent === null ? [] : ["-p", commit.parent];
  const message = fullMessage(commitMessage, commit.message);
  return gitText(folder, ["commit-tree", sign, ...parent, "-m", message, commit.tree], { env });
}
