import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { requireThreshold } from "../../shared/verify/threshold.ts";

/**
 * Returns the names of the keys with a valid signature. The signature files' names do not matter.
 */
export function validSigners(
  document: SignedDocument,
  namespace: string,
  keys: Iterable<readonly [name: string, key: PublicKey]>,
): string[] {
  return [...keys].flatMap(([name, key]) => {
    try {
      requireThreshold(document, namespace, { title: name, keys: [key], names: [name], threshold: 1 }, name);
      return [name];
    } catch (error) {
      if (error instanceof AppError) return [];
      throw error;
    }
  });
}
