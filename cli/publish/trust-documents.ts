import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { TrustDocument } from "../../shared/mirror/document-files.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { verifyFleetHead } from "../../shared/verify/fleet-head.ts";
import { unverifiedNumber } from "../git/document-history.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { readSignedDocument } from "../sign/signed-files.ts";
import { verifyRecordOnce } from "../sign/verify-once.ts";

/** Each line says what was not published, and why. */
export type LeftOut = string[];

/** Is asked for the path of each site record, and for `root` in place of the roots and the head. */
export type DocumentFilter = (path: string) => boolean;

/**
 * Reads all valid roots, site records and the head, grouped by the branch that they are published
 * to.
 */
export async function readTrustDocuments(
  folder: string,
  roots: RootChain,
  includes: DocumentFilter = () => true,
): Promise<{ branches: Map<string, TrustDocument[]>; leftOut: LeftOut }> {
  const leftOut: LeftOut = roots.pending === undefined ? [] : [formatError(roots.pending)];
  const isValid = (verify: () => void): boolean => {
    try {
      verify();
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      leftOut.push(formatError(error));
      return false;
    }
  };
  const trust = roots.documents.map((signed, index) => ({ path: `root/${index + 1}.json`, signed }));
  const head = await readSignedDocument(join(folder, "head.json"));
  if (head !== null && isValid(() => verifyFleetHead(head, roots.newest, null)))
    trust.push({ path: "head.json", signed: head });
  const branches = new Map<string, TrustDocument[]>(includes("root") ? [["trust", trust]] : []);
  const names = await listFolder(join(folder, "sites"));
  for (const file of names.filter((name) => includes(`sites/${name}`))) {
    const site = /^(.+)\.json$/.exec(file)?.[1];
    const signed = site === undefined ? null : await readSignedDocument(join(folder, "sites", file), names);
    if (site === undefined || signed === null) continue;
    const [branch, record] = [recordBranch(sha256Hex(site)), { path: `sites/${file}`, signed }];
    if (!isValid(() => verifyRecordOnce(signed, site, roots.newest))) continue;
    // Verifying all records takes seconds, in which the timer of the progress line must run.
    await setImmediate();
    if (!branches.has(branch)) branches.set(branch, []);
    branches.get(branch)?.push(record);
  }
  return { branches, leftOut };
}

/**
 * Compares a document with the published one. The result is `added` if the document is new or only
 * adds signatures, `replaced` if it is newer, and `stays` if the published document is newer.
 * Throws `equivocation` if the same number is published with other content.
 */
export function compareWithPublished(
  { path, signed }: TrustDocument,
  published: Uint8Array | null,
): "added" | "replaced" | "stays" {
  if (published === null || Buffer.compare(published, signed.body) === 0) return "added";
  const [theirs, ours] = [unverifiedNumber(published), unverifiedNumber(signed.body)];
  if (!path.startsWith("root/") && ours !== theirs) return ours > theirs ? "replaced" : "stays";
  throw new AppError("equivocation", `number ${theirs} is already published with other content`, {
    where: path,
    fix: "run `git pull`, and give your document the next number",
  });
}

export function versionTaken(name: string, version: string): AppError {
  return new AppError("equivocation", "this version is already published with other content", {
    where: `bundles/${name} ${version}`,
    fix: "raise `version` in bundle.yaml: a published version is never replaced",
  });
}
