import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { SITE_MAX_BYTES, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { fromRelay, type TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { type AcceptedRoot, extendRootChain } from "../../shared/verify/root-chain.ts";
import { type VerifiedSiteRecord, verifyOwnSiteRecord } from "../../shared/verify/site-record.ts";
import type { AgentStore } from "../store/store.ts";

interface VerifiedAnswer {
  roots: readonly AcceptedRoot[];
  record: VerifiedSiteRecord;
  document: SignedDocument;
}

/** What the machine knows without the hub. */
export interface Expected {
  fleet: string;
  rootDigest: string;
  reportKey: string;
  box: string;
  /** The only site that the machine may become. */
  site?: string | undefined;
}

/**
 * Verifies the hub's answer. The hub only relays what the owners have signed, which is the chain of
 * roots from the pinned root, and a site record that names the keys of this machine. Throws a
 * refusal.
 */
export function verifyAcceptance({ roots, record }: TrustMessage, expected: Expected): VerifiedAnswer {
  const { newRoots, refused } = extendRootChain(new Map(), roots.map(fromRelay), expected.rootDigest);
  const newest = newRoots.at(-1)?.root;
  if (refused !== null || newest === undefined) throw refused ?? new AppError("root-chain", "the hub sent no root");
  if (newest.document.fleet !== expected.fleet)
    throw new AppError("fleet", `the root is of fleet ${newest.document.fleet}, not ${expected.fleet}`);
  if (record === undefined) throw new AppError("record", "the hub sent no site record");
  const document = fromRelay(record);
  const { id } = validate(siteRecord, parseCanonicalJson(document.body, "site record", SITE_MAX_BYTES), "site record");
  const site = expected.site ?? id;
  return {
    roots: newRoots,
    record: verifyOwnSiteRecord(document, { ...expected, site, accepted: null }, newest),
    document,
  };
}

/** This function is idempotent. */
export function storeAcceptance(store: AgentStore, { roots, record, document }: VerifiedAnswer): void {
  store.transaction("join.accept", () => {
    for (const { root, document: signed } of roots) store.saveRoot(root.document.number, signed);
    const newest = roots.at(-1)?.root.document.number ?? record.root;
    store.saveRecord({ number: record.number, root: newest, document });
  });
}
