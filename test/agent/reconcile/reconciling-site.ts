import type { Kube } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { BundleReconciler, type BundleReconcilerDeps } from "../../../agent/reconcile/bundle-reconciler.ts";
import type { DecisionContext } from "../../../agent/reconcile/bundle-resolver.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import type { AgentStore, BundleState } from "../../../agent/store/store.ts";
import { newTrialState, type TrialState } from "../../../agent/target/trial-state.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock, Journal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { DIGEST } from "../../shared/render/sample.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { keys, NOW, signedBundle, signedRoot, signedSite, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { box, fingerprint, unsealing } from "../../support/secrets.ts";
import { waitUntil } from "../../support/wait.ts";
import { trustUnder } from "../hub-link/session-site.ts";

type RootChanges = Parameters<typeof trustedRoot>[0];

export interface SiteOptions {
  journal?: Journal;
  store?: AgentStore;
  namespace?: string;
  /** Changes to the root of the tests. */
  root?: RootChanges;
  /** Who signs the versions. */
  signers?: Parameters<typeof signedBundle>[2];
  trial?: TrialState;
  imageLoop?: BundleReconcilerDeps["imageLoop"];
  hub?: BundleReconcilerDeps["hub"];
}

const FORCED = { manager: "tester", force: true, dryRun: false };

/** The reconciler of one bundle. It runs only when the test says so, and the test is its source. */
export function reconcilingSite<K extends Kube>(
  kube: K,
  {
    journal = () => {},
    namespace = "shop",
    root = {},
    signers = { pos: keys.pos, site: keys.site },
    trial = newTrialState(null),
    imageLoop,
    hub,
    store = inMemoryAgentStore(journal),
  }: SiteOptions = {},
) {
  const trust = trustUnder(trustedRoot(root));
  let skipped = 0;
  const clock: Clock = { ...systemClock, monotonic: () => systemClock.monotonic() + skipped };
  let live: LiveState;
  let reconciler: BundleReconciler;
  let changes: Partial<DecisionContext> = {};

  /** The store and the cluster stay. */
  function restart(): void {
    live?.close();
    reconciler?.checks.stop();
    live = new LiveState({ kube, clock, random: () => 0.1, log: quiet, onChange: () => {}, fingerprint });
    const deps: BundleReconcilerDeps = {
      site: "s-1",
      unseal: unsealing,
      fingerprint,
      boxKey: box,
      store,
      live,
      kube,
      clock,
      random: () => 0,
      journal,
      log: quiet,
      counters: newCounters(),
      trial,
      imageLoop,
      hub,
    };
    reconciler = new BundleReconciler("pos", deps);
  }

  const hold = (): BundleState | null => store.bundleStates()[0] ?? null;
  const run = () =>
    reconciler.reconcile({
      assignment: null,
      adopt: false,
      adoption: null,
      trust,
      time: { now: NOW, synced: true },
      boot: "0".repeat(16),
      versionMarksKnown: true,
      maintenanceHold: null,
      committedByOthers: new Map(),
      agentNeeds: () => [],
      otherBundles: () => [],
      ownership: new Map(),
      ...changes,
    });

  store.saveRoot(1, signedRoot(root));
  store.saveRecord({ number: 1, root: 1, document: signedSite() });
  restart();

  function shelve(seq: number, objects: readonly KubeObject[], more: Partial<BundleManifest> = {}): Assignment {
    const health = { holdFor: "0", deadline: "60s" };
    const images = [{ ref: "registry.example/till:1", digest: DIGEST }];
    const made = signedBundle({ seq, health, images, ...more }, objects, signers);
    const version = { bundle: "pos", version: `1.${seq - 1}.0`, digest: made.digest, root: 1 };
    const pair: VersionOrder = [more.epoch ?? 1, seq];
    const floor: VersionOrder = more.floor ?? [1, Math.max(1, seq - 1)];
    store.saveManifest({ ...version, pair, floor }, [...made.checked.keys()], made.document);
    for (const bytes of made.files.values()) store.saveBlob(sha256Hex(bytes), bytes);
    const { bundle, digest } = version;
    const rest = { mode: "run" as const, run: "pos-1", wave: "all", values: {} };
    return { bundle, version: version.version, digest, pair, record: 1, ...rest };
  }

  return {
    kube,
    cache: store,
    trust,
    hold,
    run,
    restart,
    close: () => {
      live.close();
      reconciler.checks.stop();
    },
    reconciler: () => reconciler,
    live: () => live,
    wakeIn: () => reconciler.wakeIn(hold() ?? undefined),
    /** Advances the monotonic clock. */
    skip: (ms: number) => {
      skipped += ms;
    },
    /** Stores a version on disk. Returns an assignment for it. */
    shelve,
    /** Stores a version on disk and assigns it. */
    assign: (
      seq: number,
      objects: readonly KubeObject[],
      more: Partial<BundleManifest> = {},
      item: Partial<Assignment> = {},
    ) => {
      const whole = { ...shelve(seq, objects, more), ...item };
      changes = { ...changes, assignment: { item: whole, expires: "2999-01-01T00:00:00Z" } };
    },
    /** Replaces the site record. */
    record: (record: Partial<SiteRecord>) => {
      const document = signedSite(record);
      store.saveRecord({ number: record.number ?? 1, root: 1, document });
      changes = { ...changes, trust: trustUnder(trustedRoot(root), document) };
    },
    /** Changes the context of the next decisions. */
    now: (more: Partial<DecisionContext>) => {
      changes = { ...changes, ...more };
    },
    /** Reconciles until the condition is met. */
    until: async (state: string, isReached: () => boolean | Promise<boolean>) => {
      let situation = {};
      const runs = async () => {
        situation = { ...(await run()), hold: hold()?.state };
        return await isReached();
      };
      await waitUntil(runs, () => `${state}; ${JSON.stringify(situation)}`, { everyMs: 10 });
    },
    /** `committed 1.0.0` */
    state: () => `${hold()?.state} ${hold()?.running.version}`,
    /** Names of the objects of the bundle in the cluster. */
    names: async (kind = "ConfigMap", apiVersion = "v1") =>
      (await kube.list({ apiVersion, kind }, { labels: "skerry.dev/bundle=pos" })).objects
        .map((object) => object.metadata.name)
        .toSorted(),
    data: async (name: string) => (await kube.get({ apiVersion: "v1", kind: "ConfigMap", namespace, name }))?.["data"],
    /** Edits an object as another client. */
    edit: (object: KubeObject) => kube.apply(object, FORCED),
    remove: async (name: string) => {
      const ref = { apiVersion: "v1", kind: "ConfigMap", namespace, name };
      const uid = String((await kube.get(ref))?.metadata["uid"]);
      await kube.remove(ref, { uid, propagation: "Background" });
    },
    /** Codes of the reported refusals. */
    refusals: () => store.nextEventBatch(100).flatMap(({ kind, code }) => (kind === "refused" ? [code] : [])),
    events: () =>
      store.nextEventBatch(100).map(({ kind, object }) => (object === undefined ? kind : `${kind} ${object}`)),
  };
}
