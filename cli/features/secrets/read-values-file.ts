/**
 * This file verifies the values file, because anyone who can push can change `sealed/`, and anyone
 * can encrypt for an age key.
 */
import { parseCanonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { roleSigners } from "../../../shared/verify/root.ts";
import { requireThreshold } from "../../../shared/verify/threshold.ts";
import { missingSigners, type SigningRule, signersOf, waitsForSigner } from "../../checkout/own-keys.ts";
import { requirePinnedRoot } from "../../checkout/pinned-root.ts";
import { documentAt } from "../../git/document-history.ts";
import { findBlobs } from "../../git/repository.ts";
import { gitText } from "../../git/run-git.ts";
import { CHECKOUT_AND_MAIN, howToRestore, newerInHistory } from "../../sign/newer-in-history.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import { readScopes } from "./scopes.ts";
import { VALUES_NAMESPACE, VALUES_PATH, type ValuesFile, valuesFile } from "./values-file.ts";

export const SIGN_COMMAND = "skerry secret sign";
const REVERT = `see who did this with \`git log ${VALUES_PATH}\`, and revert that commit`;
const MAX_BYTES = 64 * 1024 * 1024;

export function siteRule(root: RootDocument, namespace = VALUES_NAMESPACE): SigningRule {
  return { root, role: root.roles.site, namespace };
}

/**
 * Returns true if the document is signed by a key that has the role `site`, or had it in an earlier
 * root.
 */
export function hasSiteSigner(document: SignedDocument, namespace: string, roots: RootChain): boolean {
  return lastRootOfSigners(document, namespace, roots) !== undefined;
}

function lastRootOfSigners(document: SignedDocument, namespace: string, { chain }: RootChain): number | undefined {
  return chain.findLast((root) => signersOf(document, siteRule(root.document, namespace)).length > 0)?.document.number;
}

/**
 * A key that has left the role may be stolen, so it counts only for what was committed before it
 * left.
 */
async function isSignedInRole(folder: string, document: SignedDocument, roots: RootChain): Promise<boolean> {
  const last = lastRootOfSigners(document, VALUES_NAMESPACE, roots);
  if (last === undefined || last === roots.newest.document.number) return last !== undefined;
  const log = ["-c", "log.showSignature=false", "log", "--first-parent", "--format=%H", "--", `root/${last + 1}.json`];
  const left = (await gitText(folder, log)).split("\n").at(-1) || "HEAD";
  const [before] = await findBlobs(folder, [`${left}:${VALUES_PATH}`]);
  return before?.equals(document.body) === true;
}

/**
 * Returns the file if it has all required signatures, or an empty file if the fleet has none. The
 * history of `branches` must not have a newer file.
 */
export async function readValuesFile(
  folder: string,
  roots: RootChain,
  branches: readonly string[] = CHECKOUT_AND_MAIN,
): Promise<ValuesFile> {
  const { file, document } = await readPartlySigned(folder, roots, branches);
  const missing = document && missingSigners(document, siteRule(roots.newest.document));
  if (missing === null) return file;
  throw waitsForSigner(VALUES_PATH, missing, ["git pull", SIGN_COMMAND]);
}

/** Reads the last commit, because an interrupted command may have changed the work tree. */
export async function readPartlySigned(
  folder: string,
  roots: RootChain,
  branches: readonly string[] = CHECKOUT_AND_MAIN,
): Promise<{ file: ValuesFile; document: SignedDocument | null }> {
  const { newest } = roots;
  const { fleet } = newest.document;
  const where = VALUES_PATH;
  const document = await documentAt(folder, "HEAD", where);
  if (document !== null) await requirePinnedRoot(folder, true);
  if (document !== null && !(await isSignedInRole(folder, document, roots))) {
    throw new AppError("signature", "no key of the role site has signed this content", { where, fix: REVERT });
  }
  const file = document === null ? { fleet, number: 0, readers: {}, entries: [] } : parseValuesFile(document, fleet);
  const verify = (earlier: SignedDocument): ValuesFile => {
    requireThreshold(earlier, VALUES_NAMESPACE, roleSigners(newest, "site"), where);
    return parseValuesFile(earlier, fleet);
  };
  const kind = { prefix: where, branches: [branches], verify };
  const newer = (await newerInHistory(folder, newest, kind, new Map([[where, file.number]]), "all")).get(where);
  if (newer === undefined) {
    const bundles = file.entries.map(({ bundle }) => bundle);
    return {
      file: { ...file, scopes: bundles.length === 0 ? new Map() : await readScopes(folder, bundles) },
      document,
    };
  }
  // An older file has valid signatures too, but would bring back a leaked value or a former reader.
  const message = `the file is missing or too old: commit ${newer.commit.slice(0, 8)} has a newer one`;
  throw new AppError("rollback", message, { where, fix: howToRestore(newer) });
}

function parseValuesFile({ body }: SignedDocument, fleet: string): ValuesFile {
  const where = VALUES_PATH;
  const file = validate(valuesFile, parseCanonicalJson(body, where, MAX_BYTES), where);
  if (file.fleet === fleet) return file;
  throw new AppError("fleet", `the file is of fleet ${file.fleet}, not ${fleet}`, { where, fix: REVERT });
}
