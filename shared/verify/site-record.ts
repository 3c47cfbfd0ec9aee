import { equalJson, parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import { SITE_MAX_BYTES, SITE_NAMESPACE, type SiteRecord, siteRecord } from "../contract/documents/site-record.ts";
import { validate } from "../contract/documents/validate.ts";
import type { verifySsh } from "../crypto/sshsig.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { roleSigners, type TrustedRoot } from "./root.ts";
import { requireThreshold } from "./threshold.ts";

declare const verified: unique symbol;
export type VerifiedSiteRecord = SiteRecord & { readonly [verified]: true };

/**
 * Verifies a record without comparing it with an earlier record of the site. See `requireThreshold`
 * for `verify`. A caller that reads a record several times may pass a `parse` that remembers it.
 */
export function verifySiteRecord(
  document: SignedDocument,
  site: string,
  root: TrustedRoot,
  verify?: typeof verifySsh,
  parse: typeof parseSiteRecord = parseSiteRecord,
): VerifiedSiteRecord {
  const where = `sites/${site}.json`;
  requireThreshold(document, SITE_NAMESPACE, roleSigners(root, "site"), where, verify);
  const record = parse(document.body, where);
  if (record.fleet !== root.document.fleet) {
    const message = `the site record is of fleet ${record.fleet}, not ${root.document.fleet}`;
    throw new AppError("fleet", message, { where });
  }
  if (record.id !== site) throw new AppError("record", `the record is for site ${record.id}, not ${site}`, { where });
  if (record.root > root.document.number) {
    const message = `the site record needs root ${record.root}, but the newest known is ${root.document.number}`;
    throw new AppError("root-chain", message, { where });
  }
  return record as VerifiedSiteRecord;
}

/** Checks the form of a record, but not its signatures. */
export function parseSiteRecord(body: Uint8Array, where: string): SiteRecord {
  return validate(siteRecord, parseCanonicalJson(body, where, SITE_MAX_BYTES), where);
}

/** Skips all checks. The caller must be able to prove that these bytes were verified before. */
export function parseVerifiedRecord({ body }: SignedDocument): VerifiedSiteRecord {
  return JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString()) as VerifiedSiteRecord;
}

/**
 * A site also checks that its record is not older than the accepted record, and that the record
 * names the site's own keys.
 */
export function verifyOwnSiteRecord(
  document: SignedDocument,
  self: { site: string; reportKey: string; box: string; accepted: VerifiedSiteRecord | null },
  root: TrustedRoot,
): VerifiedSiteRecord {
  const record = verifySiteRecord(document, self.site, root);
  const where = `sites/${self.site}.json`;
  refuseOlderRecord(record, self.accepted, where);
  if (!record.reportKeys.includes(self.reportKey)) {
    throw new AppError("record", "the site record does not have the report key of this site", {
      where: `${where} /reportKeys`,
      fix: "sign a record with the key that `skerry-agent` prints at its first start",
    });
  }
  if (record.box !== undefined && record.box !== self.box) {
    // The site could not decrypt the keys of its groups, so bundles with secrets would fail later.
    throw new AppError("record", "the site record has another `box` than this site", {
      where: `${where} /box`,
      fix: `sign a record with \`box: ${self.box}\`, and encrypt the keys of its groups again`,
    });
  }
  return record;
}

/**
 * Keeps somebody with a stolen key from signing the highest possible number, after which the owners
 * could not sign another record.
 */
const MAX_NUMBER_STEP = 1_000_000;

/**
 * Throws `record` if the number is too low or too high, and `equivocation` if the number is the
 * same but the content differs.
 */
export function refuseOlderRecord(record: SiteRecord, accepted: SiteRecord | null, where: string): void {
  if (accepted === null || (record.number > accepted.number && record.number <= accepted.number + MAX_NUMBER_STEP))
    return;
  if (record.number > accepted.number) {
    throw new AppError("record", `record ${record.number} is too far above the accepted record ${accepted.number}`, {
      where,
      fix: `sign it with --number ${accepted.number + 1}`,
    });
  }
  if (record.number < accepted.number) {
    throw new AppError("record", `record ${record.number} is older than the accepted record ${accepted.number}`, {
      where,
      fix: `to use this content, sign it with --number ${accepted.number + 1}`,
    });
  }
  if (equalJson(record, accepted)) return;
  throw new AppError("equivocation", `there are two records ${record.number} with different content`, {
    where,
    fix: `find out who signed two records with the same number, then sign one with --number ${accepted.number + 1}`,
  });
}
