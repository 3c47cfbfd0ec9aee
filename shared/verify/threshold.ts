import { verifyDsse } from "../crypto/dsse.ts";
import type { PublicKey } from "../crypto/ssh-public-key.ts";
import { verifySsh } from "../crypto/sshsig.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";

/** Limits the work that a document can cause. No real document needs this many signatures. */
const MAX_SIGNATURES = 32;

export interface Signers {
  /** Names the signers in messages, such as `role site` or `bundles pos*`. */
  title: string;
  keys: readonly PublicKey[];
  /** The names that the root gives the keys, in the same order as `keys`. */
  names: readonly string[];
  threshold: number;
}

/**
 * Requires that at least `threshold` distinct keys signed these exact bytes, and returns their
 * names. Keys are compared by their SPKI, so one key under two names counts once. A key in a
 * security token counts only if the token itself signed. Signatures by other keys are ignored.
 * Throws `threshold`, or the error of an invalid signature.
 *
 * A caller can pass a `verify` that knows the results of checks in other threads.
 */
export function requireThreshold(
  document: SignedDocument,
  namespace: string,
  signers: Signers,
  where: string,
  verify: typeof verifySsh = verifySsh,
): string[] {
  if (document.signatures.size > MAX_SIGNATURES) {
    const message = `the document has ${document.signatures.size} signatures, the limit is ${MAX_SIGNATURES}`;
    throw new AppError("too-large", message, {
      where,
    });
  }
  const signerIds = new Set<string>();
  let firstError: AppError | undefined;
  for (const [name, text] of document.signatures) {
    try {
      for (const key of signersIn(document.body, text, namespace, signers.keys, verify)) signerIds.add(key.spki);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      firstError ??= new AppError(error.code, `signature of ${name}: ${error.message}`, {
        where,
        cause: error,
        fix: error.fix,
      });
    }
  }
  if (signerIds.size >= signers.threshold) {
    return signers.names.filter((_, index) => signerIds.has(signers.keys[index]?.spki ?? ""));
  }
  if (firstError !== undefined) throw firstError;
  throw new AppError("threshold", `${signerIds.size} of ${signers.threshold} required signatures by ${signers.title}`, {
    where,
    fix: `sign it with more of ${signers.names.join(", ")}`,
  });
}

/**
 * Returns the trusted keys that made a signature, which is either a DSSE envelope or an SSH
 * signature.
 */
function signersIn(
  body: Uint8Array,
  text: string,
  namespace: string,
  keys: readonly PublicKey[],
  verify: typeof verifySsh,
): PublicKey[] {
  if (text.startsWith("{")) return verifyDsse(body, text, namespace, keys);
  const signer = verify(body, text, namespace, keys);
  return keys.filter((key) => Buffer.compare(key.wire, signer.wire) === 0);
}
