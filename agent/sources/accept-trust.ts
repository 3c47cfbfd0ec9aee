import { fromRelay, type TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { verifyFleetHead } from "../../shared/verify/fleet-head.ts";
import { extendRootChain } from "../../shared/verify/root-chain.ts";
import { verifyOwnSiteRecord } from "../../shared/verify/site-record.ts";
import { acceptOrRefuse, type RefusalSink, recordRefusal } from "./record-refusal.ts";
import { loadRecord, type SiteIdentity, type Trust, verifyHead } from "./trust.ts";

/**
 * Accepts the documents in a message from the hub. They pass the same checks as documents from a
 * source.
 */
export function acceptRelayedTrust(
  refusals: RefusalSink,
  identity: SiteIdentity,
  trust: Trust,
  { roots, record, head }: TrustMessage,
): Trust {
  let next = acceptNewRoots(refusals, identity, trust, roots.map(fromRelay));
  if (record !== undefined) next = acceptNewRecord(refusals, identity, next, fromRelay(record));
  return head === undefined ? next : acceptNewHead(refusals, next, fromRelay(head));
}

/** Extends the chain of roots, and stops at the first root that is refused. */
export function acceptNewRoots(
  refusals: RefusalSink,
  identity: SiteIdentity,
  trust: Trust,
  documents: readonly SignedDocument[],
): Trust {
  const { newRoots, refused } = extendRootChain(trust.roots, documents, identity.rootDigest);
  for (const { root, document } of newRoots) refusals.store.saveRoot(root.document.number, document);
  const newest = newRoots.at(-1)?.root ?? trust.root;
  if (refused !== null && newest !== null)
    recordRefusal(refusals, { bundle: "", id: "root", digest: null, trust }, refused);
  if (newest === trust.root || newest === null) return trust;
  const roots = new Map([...trust.roots, ...newRoots.map(({ root }) => [root.document.number, root] as const)]);
  const head = verifyHead(newest, refusals.store.head());
  return recheckRecord(refusals, identity, { ...trust, roots, root: newest, head });
}

/**
 * A new root may drop the keys that signed the site record. Then the site accepts no new version,
 * and keeps running.
 */
function recheckRecord(refusals: RefusalSink, identity: SiteIdentity, trust: Trust): Trust {
  const { root } = trust;
  const stored = refusals.store.latestRecord();
  if (stored === null || root === null) return trust;
  const withoutRecord = { ...trust, record: null };
  const id = `record ${sha256Hex(stored.document.body)}`;
  const record = acceptOrRefuse(refusals, { bundle: "", id, digest: null, trust: withoutRecord }, () =>
    verifyOwnSiteRecord(stored.document, { ...identity, accepted: null }, root),
  );
  return { ...withoutRecord, record };
}

export function acceptNewRecord(
  refusals: RefusalSink,
  identity: SiteIdentity,
  trust: Trust,
  document: SignedDocument,
): Trust {
  const { root } = trust;
  if (root === null) return trust;
  const stored = refusals.store.latestRecord();
  // A stored record that is no longer valid still sets the lowest number that a new record may
  // have.
  const held = trust.record ?? (stored === null ? null : loadRecord(stored, identity.site, trust));
  const id = `record ${sha256Hex(document.body)}`;
  const record = acceptOrRefuse(refusals, { bundle: "", id, digest: null, trust }, () =>
    verifyOwnSiteRecord(document, { ...identity, accepted: held }, root),
  );
  if (record === null) return trust;
  // The record is stored even if only its signatures are new, because a later root may drop the
  // keys of the old signatures.
  refusals.store.saveRecord({ number: record.number, root: root.document.number, document });
  return record.number === trust.record?.number ? trust : { ...trust, record };
}

/** Ignores the head if the root has no role for signing it. */
export function acceptNewHead(refusals: RefusalSink, trust: Trust, document: SignedDocument): Trust {
  const { root } = trust;
  if (root === null || root.document.roles.head === undefined) return trust;
  const head = acceptOrRefuse(refusals, { bundle: "", id: "head", digest: null, trust }, () =>
    verifyFleetHead(document, root, trust.head),
  );
  if (head === null || head.number === trust.head?.number) return trust;
  refusals.store.saveHead(document);
  return { ...trust, head };
}
