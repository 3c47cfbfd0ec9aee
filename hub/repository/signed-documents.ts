import { SITE_NAMESPACE } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { verifySshInBackground } from "../../shared/crypto/sshsig.ts";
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
 * Returns the roots before the pinned root, for sites that have been offline since then. The hub
 * only passes them on. Its pin does not prove them, and each site verifies them from its own root.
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
 * Verifies a site record, and checks its signatures in other threads. Throws a refusal, which is
 * `record` if the record is older than `current`.
 */
export async function acceptRecord(
  site: string,
  document: SignedDocument,
  root: AcceptedRoot,
  current?: AcceptedRecord,
): Promise<AcceptedRecord> {
  const { keys } = roleSigners(root.root, "site");
  // Most records have one signature. A hostile record may have thousands, and is refused without
  // checking them all.
  const signatures = [...document.signatures.values()].slice(0, 2);
  const verify = await verifySshInBackground(document.body, signatures, SITE_NAMESPACE, keys);
  const record = verifySiteRecord(document, site, root.root, verify);
  // This includes a current record that is no longer valid, because the site has seen its number.
  refuseOlderRecord(record, current?.record ?? null, `sites/${site}.json`);
  return { record, document, root: root.root.document.number, rejected: null };
}

/**
 * Verifies an accepted record against a newer root. A rejected record is kept, and marked as such.
 */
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

/**
 * Only this many records are verified at once, because messages from sites need the same threads.
 */
const AT_ONCE = 100;

/**
 * Calls `verify` for each item, in batches so that the hub stays responsive. The results keep the
 * order of the items.
 */
export async function verifyEach<T, R>(items: readonly T[], verify: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(start, start + AT_ONCE).map(verify))));
  }
  return results;
}

/** Returns the error if it is about the content, and throws any other error. */
export function refusalOrThrow(error: unknown): AppError {
  if (error instanceof AppError && error.code !== "unreachable" && error.code !== "internal") return error;
  throw error;
}
