import { ROOT_NAMESPACE, type RootDocument } from "../../shared/contract/documents/root.ts";
import { fingerprint, type PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { parseRoot, type TrustedRoot } from "../../shared/verify/root.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { validSigners } from "../sign/signers.ts";

/** Describes the newest valid root for `skerry root show`. */
export interface RootView {
  document: RootDocument;
  /** This is the SHA-256 of the root's bytes, in hexadecimal. */
  digest: string;
  /** This is the SHA-256 of root 1 in hexadecimal, which sites and the hub pin. */
  pinned: string;
  keys: Readonly<Record<string, { type: string; fingerprint: string }>>;
  signedBy: readonly string[];
  /** Describes the next root, and why it is not valid yet. */
  waiting: { number: number; why: string; signedBy: readonly string[] } | null;
}

/** `next` is the document after the newest valid root. */
export function rootView({ newest, chain, documents, pending }: RootChain, next: SignedDocument | null): RootView {
  const document = documents.at(-1);
  const signers = new Map([...(chain.at(-2)?.keys ?? []), ...newest.keys]);
  const keys = [...newest.keys].map(
    ([name, key]) => [name, { type: key.type, fingerprint: fingerprint(key) }] as const,
  );
  return {
    document: newest.document,
    digest: newest.digest,
    pinned: chain[0]?.digest ?? newest.digest,
    keys: Object.fromEntries(keys),
    signedBy: document === undefined ? [] : validSigners(document, ROOT_NAMESPACE, signers),
    waiting: pending === undefined ? null : pendingRoot(newest, next, pending),
  };
}

function pendingRoot(newest: TrustedRoot, next: SignedDocument | null, pending: AppError): RootView["waiting"] {
  const signers = new Map([...newest.keys, ...(next === null ? [] : keysIn(next))]);
  const signedBy = next === null ? [] : validSigners(next, ROOT_NAMESPACE, signers);
  return { number: newest.document.number + 1, why: formatError(pending), signedBy };
}

/** Returns an empty map if the document is not a valid root. */
function keysIn(document: SignedDocument): ReadonlyMap<string, PublicKey> {
  try {
    return parseRoot(document).keys;
  } catch (error) {
    if (error instanceof AppError) return new Map();
    throw error;
  }
}
