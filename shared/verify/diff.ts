import { stringifySorted } from "../contract/documents/canonical-json.ts";
import { shortenDigest } from "../contract/documents/schema-types.ts";
import { validate } from "../contract/documents/validate.ts";
import { DIFF_MAX_BYTES, type Diff, diff } from "../contract/messages/diff.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";

/** Returns the hash by which reports refer to a diff. */
export function hashDiff(of: Diff): string {
  return shortenDigest(sha256Hex(stringifySorted(of)));
}

/** Verifies a diff against the reported hash. Throws `schema`, `too-large` or `digest`. */
export function verifyDiff(json: unknown, reported: string, where: string): Diff {
  const read = validate(diff, json, where);
  const bytes = Buffer.byteLength(stringifySorted(read));
  if (bytes > DIFF_MAX_BYTES) {
    throw new AppError("too-large", `the diff has ${bytes} bytes, the limit is ${DIFF_MAX_BYTES}`, { where });
  }
  const hash = hashDiff(read);
  if (hash !== reported) {
    throw new AppError("digest", `the diff has the hash ${hash}, not the reported ${reported}`, { where });
  }
  return read;
}
