import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { verifySsh } from "../../shared/crypto/sshsig.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { parseSiteRecord, verifySiteRecord } from "../../shared/verify/site-record.ts";

const signers = new Map<string, PublicKey>();
const records = new Map<string, SiteRecord>();

/**
 * Works like `verifySsh`, but remembers valid signatures. A command checks each site record when it
 * signs, commits and publishes it.
 */
export const verifyOnce: typeof verifySsh = (message, armored, namespace, known) => {
  const id = sha256Hex(`${sha256Hex(message)} ${namespace} ${armored}`);
  const signer = signers.get(id) ?? verifySsh(message, armored, namespace, known);
  signers.set(id, signer);
  return signer;
};

/** Callers share the result, and must not change it. `parse` may differ only in its errors. */
export function parseRecordOnce(
  body: Uint8Array,
  where: string,
  parse: typeof parseSiteRecord = parseSiteRecord,
): SiteRecord {
  const id = sha256Hex(body);
  const record = records.get(id) ?? parse(body, where);
  records.set(id, record);
  return record;
}

export function verifyRecordOnce(document: SignedDocument, site: string, root: TrustedRoot): SiteRecord {
  return verifySiteRecord(document, site, root, verifyOnce, parseRecordOnce);
}
