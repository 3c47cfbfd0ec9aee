import { ROOT_NAMESPACE } from "../contract/documents/root.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError, isRefusal } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { parseRoot, roleSigners, rootPath, type TrustedRoot, verifyNextRoot, verifyPinnedRoot } from "./root.ts";
import { requireThreshold } from "./threshold.ts";

/** `document` holds the bytes to store. */
export interface AcceptedRoot {
  root: TrustedRoot;
  document: SignedDocument;
}

/**
 * Extends the accepted chain with roots from a source, and stops at the first root that is refused.
 * The chain starts at the pinned root. Pass all roots from the pinned root on, not only the new
 * ones, so that a different root with an already accepted number is detected (`root-chain`).
 */
export function extendRootChain(
  accepted: ReadonlyMap<number, TrustedRoot>,
  offered: readonly SignedDocument[],
  pinned: string,
): { newRoots: AcceptedRoot[]; refused: AppError | null } {
  const chain = new Map(accepted);
  const newRoots: AcceptedRoot[] = [];
  // Roots before the pinned one do not matter.
  const start = offered.findIndex((document) => sha256Hex(document.body) === pinned);
  if (chain.size === 0 && start === -1) return { newRoots, refused: missingPinError() };
  for (const document of offered.slice(Math.max(start, 0))) {
    const digest = sha256Hex(document.body);
    const known = [...chain.values()];
    if (known.some((root) => root.digest === digest)) continue;
    const newest = known.at(-1);
    try {
      const root = newest === undefined ? verifyPinnedRoot(document, pinned) : verifySuccessor(newest, document, chain);
      chain.set(root.document.number, root);
      newRoots.push({ root, document });
    } catch (error) {
      if (isRefusal(error)) return { newRoots, refused: error };
      throw error;
    }
  }
  return { newRoots, refused: null };
}

function verifySuccessor(
  newest: TrustedRoot,
  document: SignedDocument,
  chain: ReadonlyMap<number, TrustedRoot>,
): TrustedRoot {
  try {
    return verifyNextRoot(newest, document);
  } catch (error) {
    throw forkError(document, chain) ?? error;
  }
}

/**
 * Detects a fork, which is a different root with an already accepted number. It counts as a fork
 * only if it meets the threshold of some root in the chain, even if those keys have been revoked
 * since. Signatures by other keys mean nothing.
 */
function forkError(document: SignedDocument, chain: ReadonlyMap<number, TrustedRoot>): AppError | null {
  const signed = [...chain.values()].some((root) => isSignedBy(root, document));
  if (!signed) return null;
  let number: number;
  try {
    number = parseRoot(document).document.number;
  } catch {
    return null;
  }
  const accepted = chain.get(number);
  if (accepted === undefined) return null;
  const message = `there is another root ${number} than the accepted one (${accepted.digest.slice(0, 12)})`;
  return new AppError("root-chain", message, {
    where: rootPath(number),
    fix: "find out who signed two roots with the same number; the accepted chain stays valid",
  });
}

function isSignedBy(root: TrustedRoot, document: SignedDocument): boolean {
  try {
    requireThreshold(document, ROOT_NAMESPACE, roleSigners(root, "root"), "root");
    return true;
  } catch {
    return false;
  }
}

function missingPinError(): AppError {
  return new AppError("root-chain", "the source has no root with the pinned digest", {
    where: "trust",
    fix: "compare `root.digest` of the configuration with `skerry root show`",
  });
}
