import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { hmacSha256 } from "../../shared/crypto/sha256.ts";
import { FIELD_MANAGER, type Fingerprint, type Json, type KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { appliedFields, projectFields, withoutPaths } from "../../shared/kubernetes/managed-fields.ts";
import { manualEdits } from "../../shared/kubernetes/manual-edits.ts";
import { type IgnoredFields, NOTHING_IGNORED } from "../../shared/render/ignored-fields.ts";

/** Both hashes are empty if the agent owns no field of the object. */
export type Fingerprinter = (object: KubeObject, overlooked?: IgnoredFields) => Fingerprint;

/** The key stops anyone with a copy of the database from testing passwords against a hash. */
export function newFingerprinter(key: Uint8Array): Fingerprinter {
  const hmac = hmacSha256(key);
  const hash = (value: Json) => hmac(Buffer.from(stringifySorted(value))).toString("hex");
  return (object, { ignored, empty } = NOTHING_IGNORED) => {
    const ours = appliedFields(object, FIELD_MANAGER);
    if (ours === null) return { fields: "", live: "" };
    const owned = withoutPaths(ours, ignored);
    // Fields that were set by hand change the fingerprint, so that an apply follows and takes them
    // over.
    const manual = manualEdits(object, ignored).map(({ entry, paths }) => [
      entry.manager,
      paths.map((path) => [...path]),
    ]);
    return {
      fields: hash(manual.length === 0 ? owned : [owned, manual]),
      live: hash(projectFields(object, withoutPaths(owned, empty))),
    };
  };
}

/**
 * Derives the hash key from the site's box key, so that fingerprints stay the same after a restart.
 */
export function siteFingerprinter(boxSecret: Uint8Array): Fingerprinter {
  return newFingerprinter(hmacSha256(boxSecret)(Buffer.from("skerry fingerprints")));
}
