import { documentFiles, type TrustDocument } from "../../hub/common/mirror/document-files.ts";
import { branchHead, filesAt, findBlobs, type Repository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { type BranchUpdate, writeBlobs, writeCommit, writeTree } from "../git/write-commit.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { compareWithPublished, type DocumentFilter, type LeftOut, readTrustDocuments } from "./trust-documents.ts";

/** Creates new commits for the branches `trust` and `sites-<h>`. Invalid documents are left out. */
export async function prepareTrustBranches(
  repository: Repository,
  roots: RootChain,
  includes?: DocumentFilter,
): Promise<{ updates: BranchUpdate[]; leftOut: LeftOut }> {
  const { branches, leftOut } = await readTrustDocuments(repository.folder, roots, includes);
  const updates = await Promise.all(
    [...branches].map(([branch, documents]) => prepareBranch(repository, branch, documents)),
  );
  return { updates: updates.filter((update) => update !== null), leftOut };
}

/** Returns the branches that `skerry publish` would change. */
export async function unpublishedBranches(
  repository: Repository,
  roots: RootChain,
  includes?: DocumentFilter,
): Promise<string[]> {
  const branches = [...(await readTrustDocuments(repository.folder, roots, includes)).branches];
  const trees = await Promise.all(branches.map(([branch, documents]) => nextTree(repository, branch, documents)));
  return branches.flatMap(([branch], index) => (trees[index] === null ? [] : [branch]));
}

async function prepareBranch(
  repository: Repository,
  branch: string,
  documents: readonly TrustDocument[],
): Promise<BranchUpdate | null> {
  const next = await nextTree(repository, branch, documents);
  if (next === null) return null;
  const at = `${repository.committedAt} +0000`;
  const commit = await writeCommit(repository, { ...next, message: `${branch}: ${documents.length}`, at });
  return { branch, commit, expected: next.parent };
}

/** Returns null if the branch is up to date. */
async function nextTree(
  repository: Repository,
  branch: string,
  documents: readonly TrustDocument[],
): Promise<{ tree: string; parent: string | null } | null> {
  const { folder } = repository;
  const head = await branchHead(repository, branch);
  const published = head === null ? [] : await filesAt(folder, head, ".");
  const oids = new Map(published.map(({ path, oid }) => [path, oid]));
  const names = head === null ? [] : documents.map(({ path }) => `${head}:${path}`);
  const bodies = await findBlobs(folder, names);
  const changed: TrustDocument[] = [];
  for (const [index, document] of documents.entries()) {
    const result = compareWithPublished(document, bodies[index] ?? null);
    if (result !== "stays") changed.push(document);
    if (result !== "replaced") continue;
    for (const path of oids.keys()) if (path.startsWith(`${document.path}.`)) oids.delete(path);
  }
  for (const { path, oid } of await writeBlobs(folder, changed.flatMap(documentFiles))) oids.set(path, oid);
  const tree = await writeTree(
    folder,
    [...oids].map(([path, oid]) => ({ path, oid })),
  );
  if (head !== null && tree === (await gitText(folder, ["rev-parse", `${head}^{tree}`]))) return null;
  return { tree, parent: head };
}
