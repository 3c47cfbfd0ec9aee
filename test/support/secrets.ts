import { decryptSecrets } from "../../agent/features/secrets/decrypt.ts";
import { newFingerprinter } from "../../agent/observe/fingerprint.ts";
import type { Unseal } from "../../agent/sources/trust.ts";
import { ageIdentityFrom } from "../../shared/crypto/age-key.ts";

/** Keys of the test site, the same in each run. */
export const box = ageIdentityFrom(new Uint8Array(32).fill(11));
export const unsealing: Unseal = (bundle, record) => decryptSecrets(bundle, record, box);
export const fingerprint = newFingerprinter(new Uint8Array(32).fill(12));
