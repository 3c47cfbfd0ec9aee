import { acceptNewRoots } from "../../../agent/sources/accept-trust.ts";
import { pull } from "../../../agent/sources/pull.ts";
import { NO_TRUST, type SiteIdentity, type Trust } from "../../../agent/sources/trust.ts";
import { type SiteEvent } from "../../../shared/contract/messages/event.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { Journal, SignedDocument } from "../../../shared/ports.ts";
import { recordBranch, type Source } from "../../../shared/source/source.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import {
  filesOfBundle,
  keys,
  line,
  NOW,
  type SignedBundle,
  signedFiles,
  signedRoot,
  signedSite,
} from "../../support/fleet.ts";
import { box, unsealing } from "../../support/secrets.ts";
import { memorySource } from "../../support/source.ts";

const RECORDS = recordBranch(sha256Hex(Buffer.from("s-1")));

/** Publishes to a source in memory, and counts its calls. */
export function publisher(address = "memory") {
  const { source, commit, faults } = memorySource();
  const counts = new Map<string, number>();
  const counting = Object.fromEntries(
    Object.entries(source).map(([name, call]) => [
      name,
      typeof call !== "function"
        ? call
        : (...given: unknown[]) => {
            counts.set(name, (counts.get(name) ?? 0) + 1);
            return (call as (...given: unknown[]) => unknown)(...given);
          },
    ]),
  ) as unknown as Source;
  const roots = new Map<number, SignedDocument>();
  let head: SignedDocument | null = null;
  const publishTrust = (subject: string) => {
    const files = [...roots].map(([number, root]) => signedFiles(`root/${number}.json`, root));
    if (head !== null) files.push(signedFiles("head.json", head));
    commit("trust", Object.assign({}, ...files), subject);
  };
  const publishRoot = (number: number, document: SignedDocument) => {
    roots.set(number, document);
    publishTrust(`root ${number}`);
  };
  const publishHead = (document: SignedDocument) => {
    head = document;
    publishTrust("head");
  };
  const publishRecord = (record: SignedDocument) => commit(RECORDS, signedFiles("sites/s-1.json", record), "s-1");
  /** `files` replaces the signed files. */
  const publish = (bundle: SignedBundle, name = "pos", files: ReadonlyMap<string, Uint8Array> = bundle.files) => {
    commit(`bundles/${name}`, filesOfBundle({ document: bundle.document, files }), "a version");
  };
  publishRoot(1, signedRoot());
  publishRecord(signedSite());
  return {
    source: Object.assign(counting, { address }),
    asked: (call: keyof Source) => counts.get(call) ?? 0,
    commit,
    faults,
    publishRoot,
    publishHead,
    publishRecord,
    publish,
  };
}

/** A site that pulls from a source in memory. */
export function pullingSite(journal?: Journal) {
  const store = inMemoryAgentStore(journal);
  const from = publisher();
  const identity: SiteIdentity = {
    site: "s-1",
    reportKey: line(keys.report),
    box: box.recipient,
    rootDigest: sha256Hex(signedRoot().body),
    unseal: unsealing,
  };
  let trust = NO_TRUST;
  const clock = { now: NOW, synced: true };
  return {
    ...from,
    clock,
    cache: store,
    identity,
    trust: () => trust,
    /** Accepts a root that does not come from the source. */
    relay: (root: SignedDocument) => {
      trust = acceptNewRoots({ store, source: "hub", now: clock.now, count: 0 }, identity, trust, [root]);
    },
    pull: async (wanted: Record<string, string[]> = {}) => {
      const input = { source: from.source, store, identity, trust, neededDigests: new Map(Object.entries(wanted)) };
      const onTrustChange = (next: Trust) => {
        trust = next;
      };
      return pull({ ...input, clock: { ...clock }, onTrustChange });
    },
    /** Versions that are complete on disk. */
    complete: () => store.versions().map(({ version }) => version),
    /** Codes of all reported refusals, in order. */
    told: () => store.nextEventBatch(100).flatMap(({ kind, code }: SiteEvent) => (kind === "refused" ? [code] : [])),
  };
}
