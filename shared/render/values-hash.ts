import { stringifySorted } from "../contract/documents/canonical-json.ts";
import type { VariableValues } from "../contract/documents/schema-types.ts";
import { sha256Hex } from "../crypto/sha256.ts";

/**
 * Identifies a set of values in messages and on disk. The hash is the first 8 bytes of the SHA-256
 * of their canonical JSON, or "" if there are no values.
 */
export function hashValues(values: VariableValues): string {
  return Object.keys(values).length === 0 ? "" : sha256Hex(stringifySorted(values)).slice(0, 16);
}
