/** This file finds roots and site records that were signed but are missing from the checkout. */

import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { siteOfPath } from "../../shared/repository/document-files.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { rootPath, type TrustedRoot, verifyNextRoot } from "../../shared/verify/root.ts";
import { parseVerifiedRecord, verifySiteRecord } from "../../shared/verify/site-record.ts";
import { commitsOf, documentAt, documentChanges, unverifiedNumber, writtenContents } from "../git/document-history.ts";
import {
  CHECKOUT_AND_MAIN,
  type DocumentKind,
  howToRestore,
  isValid,
  newerInHistory,
  TRUST_BRANCH,
} from "./newer-in-history.ts";
import { type RootChain, readRootChain } from "./root-chain.ts";

export const RECORD_BRANCHES = [..."0123456789abcdef"].map((digit) => `refs/remotes/origin/${recordBranch(digit)}`);

/**
 * Reads the roots for a command that signs. Throws `rollback` if the history has a later root,
 * because an earlier root may still name a stolen key.
 */
export async function readNewestRoots(folder: string): Promise<RootChain> {
  const roots = await readRootChain(folder);
  const { chain, newest } = roots;
  const kind: DocumentKind = {
    prefix: "root/",
    branches: [CHECKOUT_AND_MAIN, [TRUST_BRANCH]],
    verify: (document) => verifyNextRoot(newest, document),
  };
  const present = new Map(chain.map(({ document: { number } }) => [rootPath(number), number]));
  const [later] = (await newerInHistory(folder, newest, kind, present, "all")).values();
  if (later !== undefined) {
    const message = `root ${later.number} was signed, and this checkout lacks it or its signatures`;
    throw new AppError("rollback", message, { where: later.path, fix: howToRestore(later) });
  }
  await refuseForkedRoot(folder, roots);
  return roots;
}

/**
 * Somebody who stole a former root key can sign another root in place of the root that removed the
 * key.
 */
async function refuseForkedRoot(folder: string, { chain, documents }: RootChain): Promise<void> {
  if (chain.length === 1) return;
  const changes = await documentChanges(folder, await commitsOf(folder, [TRUST_BRANCH]), ["root/"]);
  for await (const [{ commit, path }, body] of writtenContents(folder, changes)) {
    const index = chain.findIndex(({ document }) => rootPath(document.number) === path);
    const [previous, present] = [chain[index - 1], documents[index]];
    if (previous === undefined || present === undefined || body.equals(present.body)) continue;
    const document = await documentAt(folder, commit, path);
    if (document === null || !isValid(() => verifyNextRoot(previous, document))) continue;
    throw new AppError("root-chain", `root ${index + 1} was published with other content than this checkout has`, {
      where: path,
      fix: `compare it with \`git show ${commit.slice(0, 12)}:${shellLine(path)}\`, and find out who signed each. Restore the right one; a false one on the branch trust must be removed from its history`,
    });
  }
}

export interface LostRecord {
  record: SiteRecord;
  /** A command that would sign another record of the site throws this error. */
  error: AppError;
}

/**
 * Returns, by site, the records in the history that are newer than those in the checkout. `numbers`
 * has the numbers of the checkout's signed records. `newerInHistory` explains `scope`.
 */
export async function lostRecords(
  folder: string,
  root: TrustedRoot,
  numbers: ReadonlyMap<string, number>,
  scope: "all" | "these",
): Promise<Map<string, LostRecord>> {
  const newer = [...(await newerInHistory(folder, root, recordKind(root), byPath(numbers), scope)).values()];
  return new Map(
    newer.map((each) => {
      const record = parseVerifiedRecord(each.document);
      const what = record.retired === true ? `retires ${record.id}` : `of ${record.id} was signed`;
      const error = new AppError("record", `record ${record.number} ${what}, and this checkout lacks it`, {
        where: each.path,
        fix: howToRestore(each),
      });
      return [record.id, { record, error }];
    }),
  );
}

/** Returns, by site, the signed records in the history that have these numbers. */
export async function recordsByNumber(
  folder: string,
  root: TrustedRoot,
  numbers: ReadonlyMap<string, number>,
): Promise<Map<string, SiteRecord>> {
  const kind = recordKind(root);
  const wanted = byPath(numbers);
  const verify = (document: SignedDocument, path: string): unknown => {
    if (unverifiedNumber(document.body) === wanted.get(path)) return kind.verify(document, path);
    throw new AppError("record", "the record has another number", { where: path });
  };
  const below = new Map([...wanted].map(([path, number]) => [path, number - 1]));
  const found = [...(await newerInHistory(folder, root, { ...kind, verify }, below, "these")).values()];
  return new Map(found.map(({ document }) => parseVerifiedRecord(document)).map((record) => [record.id, record]));
}

function recordKind(root: TrustedRoot): DocumentKind {
  return {
    prefix: "sites/",
    branches: [CHECKOUT_AND_MAIN, RECORD_BRANCHES],
    verify: (document, path) => verifySiteRecord(document, siteOfPath(path) ?? "", root),
  };
}

function byPath(numbers: ReadonlyMap<string, number>): Map<string, number> {
  return new Map([...numbers].map(([id, number]) => [`sites/${id}.json`, number]));
}
