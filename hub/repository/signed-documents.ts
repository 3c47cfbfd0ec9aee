import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { verifySshInBackground } from "../../shared/crypto/sshsig.ts";
import { SITE_NAMESPACE } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { parseRoot, roleSigners, verifyNextRoot } from "../../shared/verify/root.ts";
import { type AcceptedRoot, extendRootChain } from "../../shared/verify/root-chain.ts";
import { refuseOlderRecord, verifySiteRecord } from "../../shared/verify/site-record.ts";
import type { AcceptedRecord } from "./repository-state.ts";

/** Adds the documents that continue the chain of roots, up to the first one that is refused. */
export function extendRoots(
  accepted: readonly AcceptedRoot[],
  documents: readonly SignedDocument[],
  digest: string,
): { roots: readonly AcceptedRoot[]; refused: AppError | null } {
  const chain = new Map(accepted.map(({ root }) => [root.document.number, root]));
  const { newRoots, refused } = extendRootChain(chain, documents, digest);
  return { roots: [...accepted, ...newRoots], refused };
}

/**
 * Roots before the pinned one, for sites that have been offline since then. The hub only passes
 * them on: its pin does not prove them, and sites verify them from their own.
 */
export function rootsBefore(pinned: AcceptedRoot, documents: readonly SignedDocument[]): AcceptedRoot[] {
  const earlier: AcceptedRoot[] = [];
  const end = documents.findIndex((document) => sha256Hex(document.body) === pinned.root.digest);
  let next = pinned;
  try {
    for (const document of documents.slice(0, Math.max(end, 0)).toReversed()) {
      const root = parseRoot(document);
      verifyNextRoot(root, next.document);
      next = { root, document };
      earlier.unshift(next);
    }
  } catch (error) {
    refusalOrThrow(error);
  }
  return earlier;
}

/**
 * Verifies a site record, with its signatures in other threads. Throws a refusal; `record` for one
 * that is older than `current`.
 */
export async function acceptRecord(
  site: string,
  document: SignedDocument,
  root: AcceptedRoot,
  current?: AcceptedRecord,
): Promise<AcceptedRecord> {
  const { keys } = roleSigners(root.root, "site");
  // Most records have one. A hostile one may have thousands, which are refused without a check.
  const signatures = [...document.signatures.values()].slice(0, 2);
  const verify = await verifySshInBackground(document.body, signatures, SITE_NAMESPACE, keys);
  const record = verifySiteRecord(document, site, root.root, verify);
  // This includes a current record that is no longer valid, because the site has seen its number.
  refuseOlderRecord(record, current?.record ?? null, `sites/${site}.json`);
  return { record, document, root: root.root.document.number, rejected: null };
}

/** Verifies an accepted record with a newer root. A rejected one is kept and marked. */
export async function recheckRecord(
  site: string,
  accepted: AcceptedRecord,
  newest: AcceptedRoot,
): Promise<AcceptedRecord> {
  const { number } = newest.root.document;
  if (accepted.root === number || accepted.rejected?.root === number) return accepted;
  try {
    return await acceptRecord(site, accepted.document, newest);
  } catch (error) {
    return { ...accepted, rejected: { root: number, error: refusalOrThrow(error) } };
  }
}

/** So many records are verified at the same time: messages of sites wait for the same threads. */
const AT_ONCE = 100;

/** Calls `verify` for each item. The hub answers others meanwhile. The results keep their order. */
export async function verifyEach<T, R>(items: readonly T[], verify: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(start, start + AT_ONCE).map(verify))));
  }
  return results;
}

/** Returns an error about the content, and throws any other. */
export function refusalOrThrow(error: unknown): AppError {
  if (error instanceof AppError && error.code !== "unreachable" && error.code !== "internal") return error;
  throw error;
}
