import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { MAX_BUNDLES, recordBranch, type Source } from "../../shared/source/source.ts";
import type { AgentStore } from "../store/store.ts";
import { missingDigests } from "./accept-version.ts";
import { ProcessedRefs } from "./processed-refs.ts";
import { type BundlePull, pullVersions } from "./pull-bundle.ts";
import { pullDelta } from "./pull-delta.ts";
import { pullRecord, pullRoots } from "./pull-trust.ts";
import type { RefusalSink } from "./record-refusal.ts";
import { isBadContent } from "./source-health.ts";
import type { SiteIdentity, Trust } from "./trust.ts";

export interface PullInput {
  source: Source;
  store: AgentStore;
  identity: SiteIdentity;
  trust: Trust;
  /** Digests that are assigned or running, by bundle. They are fetched however old they are. */
  neededDigests: ReadonlyMap<string, readonly string[]>;
  clock: { now: number; synced: boolean };
  /** This is called even if a later step of the pull fails. */
  onTrustChange(trust: Trust): void;
}

export interface PullResult {
  trust: Trust;
  /** This is true if something was refused, in which case another source may have a valid copy. */
  hasRefusals: boolean;
  /** An error that proves that the source delivers other bytes than were signed. */
  badContent: AppError | null;
}

/** What the steps of one pull share. */
interface Pull extends PullInput {
  heads: ReadonlyMap<string, string>;
  refs: ProcessedRefs;
  refusals: RefusalSink;
}

/**
 * Fetches what is new in one source, which includes the roots, the record of this site, and the
 * versions of the bundles that the record names. Stores what is valid, and records what is refused.
 * Throws when the network fails, and keeps what it has stored until then.
 */
export async function pull(input: PullInput): Promise<PullResult> {
  const { source, store, identity, clock } = input;
  const refusals: RefusalSink = { store, source: source.address, now: clock.now, count: 0 };
  const siteBranch = recordBranch(sha256Hex(identity.site));
  const heads = await source.heads(["trust", siteBranch, "bundles/", "deltas/"]);
  const refs = new ProcessedRefs(heads, store.processedRefs(source.address), clock.now);
  try {
    const step = { ...input, heads, refs, refusals };
    const trust = await pullTrust(step, siteBranch);
    const badContent = await pullBundles(step, trust);
    return { trust, hasRefusals: refusals.count > 0, badContent };
  } finally {
    const changes = refs.changes();
    if (changes !== null) store.saveProcessedRefs(source.address, changes);
  }
}

async function pullTrust(
  { source, identity, trust: before, heads, refs, refusals, onTrustChange }: Pull,
  siteBranch: string,
): Promise<Trust> {
  let trust = before;
  // A document that was refused under one root may be valid under the next.
  const isSameRoot = () => trust.root !== null && refs.isVerifiedWith("@root", String(trust.root.document.number));
  try {
    const rootHead = heads.get("trust");
    if (rootHead !== undefined && (!isSameRoot() || refs.isChanged("trust"))) {
      trust = await pullRoots(refusals, source, identity, trust, rootHead);
      refs.markProcessed("trust");
    }
    const recordHead = heads.get(siteBranch);
    if (recordHead !== undefined && (trust.record === null || !isSameRoot() || refs.isChanged(siteBranch))) {
      trust = await pullRecord(refusals, source, identity, trust, recordHead);
      refs.markProcessed(siteBranch);
    }
  } finally {
    // There is one call for both documents, because a new root without its record would look as if
    // the site had lost its record.
    if (trust !== before) onTrustChange(trust);
  }
  if (trust.root !== null) refs.markVerifiedWith("@root", String(trust.root.document.number));
  return trust;
}

async function pullBundles(step: Pull, trust: Trust): Promise<AppError | null> {
  const { source, store, identity, clock, refs, refusals, heads, neededDigests } = step;
  const { root, record } = trust;
  if (root === null || record === null || record.retired === true) return null;
  const verification = { store, root, record, clock, unseal: identity.unseal };
  const trustNumbers = `${root.document.number}.${record.number}`;
  const isNewTrust = !refs.isVerifiedWith("@under", trustNumbers);
  const named = [...heads.keys()]
    .filter((ref) => ref.startsWith("bundles/"))
    .map((ref) => ref.slice("bundles/".length))
    .filter((bundle) => matchesAnyPattern(record.bundles, bundle));
  const neededFirst = named.toSorted((a, b) => Number(neededDigests.has(b)) - Number(neededDigests.has(a)));
  let badContent: AppError | null = null;
  if (named.length > MAX_BUNDLES) {
    const message = `the source has ${named.length} bundles for this site, the limit is ${MAX_BUNDLES}`;
    badContent = new AppError("too-large", message);
  }
  for (const bundle of neededFirst.slice(0, MAX_BUNDLES)) {
    try {
      const work = { refusals, verification, source, trust, bundle };
      badContent = (await pullBundle(step, work, isNewTrust)) ?? badContent;
    } catch (error) {
      // A broken branch must not block the other bundles.
      if (!(error instanceof AppError) || !isBadContent(error.code)) throw error;
      badContent = error;
    }
  }
  refs.markVerifiedWith("@under", trustNumbers);
  return badContent;
}

async function pullBundle(
  { store, neededDigests, heads, refs }: Pull,
  work: BundlePull,
  isNewTrust: boolean,
): Promise<AppError | null> {
  const { bundle, source, verification } = work;
  const [ref, deltas] = [`bundles/${bundle}`, `deltas/${bundle}`];
  const isChanged = refs.isChanged(ref);
  const hasDelta = isChanged && refs.isChanged(deltas);
  const isUpdated = hasDelta && (await pullDelta(verification, source, bundle, heads.get(deltas) ?? ""));
  refs.markProcessed(deltas);
  const needed = neededDigests.get(bundle) ?? [];
  const missing = new Set(needed.length === 0 ? [] : missingDigests(store.versions(), needed));
  const isDue = missing.size > 0 || isNewTrust || (isChanged && !isUpdated);
  const badContent = isDue ? await pullVersions(work, heads.get(ref) ?? "", missing) : null;
  refs.markProcessed(ref);
  return badContent;
}
