import { join } from "node:path";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { documentFiles, type TrustDocument } from "../../shared/mirror/document-files.ts";
import { idOf } from "../../shared/source/git-object.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { rootPath } from "../../shared/verify/root.ts";
import { branchHead, filesAt, findBlobs, indexedFiles, type Repository } from "../git/repository.ts";
import { type BranchUpdate, type TreeFile, writeCommit, writeTree } from "../git/write-commit.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { compareWithPublished, type DocumentFilter, type LeftOut, readTrustDocuments } from "./trust-documents.ts";

const BRANCHES = ["trust", ...[..."0123456789abcdef"].map(recordBranch)];

interface DocumentChoice {
  includes?: DocumentFilter | undefined;
  /** Also verifies the records that are published already, to name those that are not valid. */
  checksAll?: boolean;
}

interface PublishedBranch {
  head: string;
  /** Has the Git id of each file, by path. */
  oids: ReadonlyMap<string, string>;
}

interface BranchChange {
  branch: string;
  parent: string | null;
  files: TreeFile[];
}

/** Creates new commits for the branches `trust` and `sites-<h>`. Invalid documents are left out. */
export async function prepareTrustBranches(
  repository: Repository,
  roots: RootChain,
  choice: DocumentChoice,
): Promise<{ updates: BranchUpdate[]; leftOut: LeftOut }> {
  const { changes, leftOut } = await findChanges(repository, roots, choice);
  const updates = changes.map(async ({ branch, parent, files }) => {
    const tree = await writeTree(repository.folder, files, parent);
    const message = `${branch}: ${files.filter(({ path }) => path.endsWith(".json")).length}`;
    const commit = await writeCommit(repository, { tree, parent, message, at: `${repository.committedAt} +0000` });
    return { branch, commit, expected: parent };
  });
  return { updates: await Promise.all(updates), leftOut };
}

/** Returns the branches that `skerry publish` would change. */
export async function unpublishedBranches(
  repository: Repository,
  roots: RootChain,
  includes?: DocumentFilter,
): Promise<string[]> {
  return (await findChanges(repository, roots, { includes })).changes.map(({ branch }) => branch);
}

async function findChanges(
  repository: Repository,
  roots: RootChain,
  { includes = () => true, checksAll = false }: DocumentChoice,
): Promise<{ changes: BranchChange[]; leftOut: LeftOut }> {
  const { folder } = repository;
  const published = new Map<string, PublishedBranch>();
  for (const branch of BRANCHES) {
    const head = await branchHead(repository, branch);
    if (head === null) continue;
    published.set(branch, {
      head,
      oids: new Map((await filesAt(folder, head, ".")).map(({ path, oid }) => [path, oid])),
    });
  }
  const isPublished = (branch: string, document: TrustDocument): boolean =>
    documentFiles(document).every(
      ({ path, bytes }) =>
        published.get(branch)?.oids.get(path) === idOf({ type: "blob", content: Buffer.from(bytes) }),
    );
  // A new root may remove the key that signed the published records.
  const isRootNew = published.get("trust")?.oids.has(rootPath(roots.newest.document.number)) !== true;
  const unpublished = checksAll || isRootNew ? null : await unpublishedRecords(folder, published);
  const isDue = (path: string): boolean => (path === "root" || (unpublished?.has(path) ?? true)) && includes(path);
  const { branches, leftOut } = await readTrustDocuments(folder, roots, isDue);
  const changes: BranchChange[] = [];
  for (const [branch, documents] of branches) {
    const { head = null, oids = new Map<string, string>() } = published.get(branch) ?? {};
    const files = await changedFiles(
      folder,
      oids,
      documents.filter((document) => !isPublished(branch, document)),
    );
    if (files.length > 0) changes.push({ branch, parent: head, files });
  }
  return { changes, leftOut };
}

/** Returns the paths of the records that may differ from the published ones. It reads none. */
async function unpublishedRecords(
  folder: string,
  published: ReadonlyMap<string, PublishedBranch>,
): Promise<Set<string>> {
  const ours = await indexedFiles(folder, "sites/*.json*");
  const records = new Set<string>();
  for (const name of await listFolder(join(folder, "sites"))) {
    const site = /^(.+?)\.json(?:\..*\.sig)?$/.exec(name)?.[1];
    if (site === undefined) continue;
    const path = `sites/${name}`;
    const theirs = published.get(recordBranch(sha256Hex(site)))?.oids.get(path);
    if (theirs === undefined || theirs !== ours.get(path)) records.add(`sites/${site}.json`);
  }
  return records;
}

async function changedFiles(
  folder: string,
  oids: PublishedBranch["oids"],
  documents: readonly TrustDocument[],
): Promise<TreeFile[]> {
  const bodies = await findBlobs(
    folder,
    documents.map(({ path }) => oids.get(path) ?? ""),
  );
  const results = Map.groupBy(documents, (document, index) => compareWithPublished(document, bodies[index] ?? null));
  const replaced = results.get("replaced") ?? [];
  const prefixes = new Set(replaced.map(({ path }) => `${path}.`));
  const oldSignatures = [...oids.keys()].filter((path) => prefixes.has(/^.*?\.json\./.exec(path)?.[0] ?? ""));
  return [
    ...oldSignatures.map((path) => ({ path, bytes: null })),
    ...[...replaced, ...(results.get("added") ?? [])].flatMap(documentFiles),
  ];
}
