/**
 * A version that is published only to a folder reserves its name and number. The branch
 * `reserved/<name>` has the signed manifest of each such version in a file. No site reads this
 * branch.
 */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { Journal, SignedDocument } from "../../shared/ports.ts";
import { packDocument } from "../../shared/source/packed-document.ts";
import { branchHead, type CommittedFile, filesAt, objectId, type Repository } from "./repository.ts";
import { gitText } from "./run-git.ts";
import { type BranchUpdate, writeCommit, writeTree } from "./write-commit.ts";

const branchOf = (name: string): string => `reserved/${name}`;
/** A local ref lets this clone know its own reservations, even while it cannot reach origin. */
const localRefOf = (name: string): string => `refs/skerry/${branchOf(name)}`;

/** Returns the reservations of origin as of the last fetch, and those of this clone. */
export async function reservationFiles(repository: Repository, name: string): Promise<CommittedFile[]> {
  const { folder } = repository;
  const heads = await Promise.all([branchHead(repository, branchOf(name)), objectId(folder, localRefOf(name))]);
  const files = await Promise.all(heads.filter((head) => head !== null).map((head) => filesAt(folder, head, ".")));
  return [...new Map(files.flat().map((file) => [file.path, file])).values()];
}

/**
 * Reserves a version in this clone. Returns what to push, or null if origin has all reservations.
 */
export async function writeReservation(
  repository: Repository,
  { manifest, document }: { manifest: BundleManifest; document: SignedDocument },
  journal: Journal,
): Promise<BranchUpdate | null> {
  const { folder } = repository;
  const { name, version, createdAt } = manifest;
  const added = { path: sha256Hex(document.body), bytes: packDocument(document) };
  const tree = await writeTree(folder, [...(await reservationFiles(repository, name)), added]);
  const parent = await branchHead(repository, branchOf(name));
  if (parent !== null && tree === (await gitText(folder, ["rev-parse", `${parent}^{tree}`]))) return null;
  const commit = await writeCommit(repository, { tree, parent, message: version, at: createdAt });
  journal("publish.reserve", "before");
  await gitText(folder, ["update-ref", localRefOf(name), commit]);
  journal("publish.reserve", "after");
  return { branch: branchOf(name), commit, expected: parent };
}
