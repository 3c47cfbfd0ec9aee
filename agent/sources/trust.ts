import { isRefusal } from "../../shared/errors.ts";
import type { Log, SignedDocument } from "../../shared/ports.ts";
import type { DecryptedSecrets } from "../../shared/render/encrypted-secret.ts";
import type { VerifiedBundle } from "../../shared/verify/bundle.ts";
import { type VerifiedFleetHead, verifyFleetHead } from "../../shared/verify/fleet-head.ts";
import { type TrustedRoot, verifyNextRoot, verifyPinnedRoot } from "../../shared/verify/root.ts";
import { type VerifiedSiteRecord, verifyOwnSiteRecord, verifySiteRecord } from "../../shared/verify/site-record.ts";
import type { AgentStore, StoredRecord } from "../store/store.ts";

/**
 * The verified documents that decide what this site accepts. Each is null until a pull has fetched
 * it.
 */
export interface Trust {
  /**
   * All roots since the pinned root, by number. Stored content is verified with the root that
   * accepted it.
   */
  roots: ReadonlyMap<number, TrustedRoot>;
  root: TrustedRoot | null;
  record: VerifiedSiteRecord | null;
  /** The signed list of the newest versions. */
  head: VerifiedFleetHead | null;
}

export const NO_TRUST: Trust = { roots: new Map(), root: null, record: null, head: null };

export interface SiteIdentity {
  site: string;
  /** Public report key, as an OpenSSH line. */
  reportKey: string;
  /** Public box key, as an age recipient. */
  box: string;
  /** SHA-256 of the pinned root document. */
  rootDigest: string;
  unseal: Unseal;
}

/**
 * Decrypts the secrets of a bundle with the keys that the record gives to this site. Throws a
 * refusal.
 */
export type Unseal = (bundle: VerifiedBundle, record: VerifiedSiteRecord) => DecryptedSecrets;

/**
 * Verifies the stored documents. Throws if the roots are not valid. An invalid site record counts
 * as missing.
 */
export function loadTrust(store: AgentStore, identity: SiteIdentity, log: Log): Trust {
  const [pinned, ...later] = store.roots();
  if (pinned === undefined) return NO_TRUST;
  let root = verifyPinnedRoot(pinned, identity.rootDigest);
  const roots = new Map([[root.document.number, root]]);
  for (const document of later) {
    root = verifyNextRoot(root, document);
    roots.set(root.document.number, root);
  }
  const trust = { roots, root, record: null, head: verifyHead(root, store.head()) };
  const stored = store.latestRecord();
  if (stored === null) return trust;
  try {
    return { ...trust, record: verifyOwnSiteRecord(stored.document, { ...identity, accepted: null }, root) };
  } catch (error) {
    if (!isRefusal(error)) throw error;
    log.warn({ code: error.code, words: error.message }, "the stored site record is not valid under the current root");
    return trust;
  }
}

/** Returns null if the head is missing, or is not valid under this root. */
export function verifyHead(root: TrustedRoot, document: SignedDocument | null): VerifiedFleetHead | null {
  if (document === null || root.document.roles.head === undefined) return null;
  return nullIfRefused(() => verifyFleetHead(document, root, null));
}

/**
 * Verifies a stored site record with the root that accepted it, because running versions must
 * survive a change of signing keys.
 */
export function loadRecord(
  { document, root }: StoredRecord,
  site: string,
  { roots }: Pick<Trust, "roots">,
): VerifiedSiteRecord | null {
  const acceptedUnder = roots.get(root);
  return acceptedUnder === undefined ? null : nullIfRefused(() => verifySiteRecord(document, site, acceptedUnder));
}

function nullIfRefused<T>(verify: () => T): T | null {
  try {
    return verify();
  } catch (error) {
    if (isRefusal(error)) return null;
    throw error;
  }
}
