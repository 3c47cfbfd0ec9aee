import { setTimeout as sleep } from "node:timers/promises";
import type { Kube } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { BundleReconciler } from "../../../agent/reconcile/bundle-reconciler.ts";
import { newTrialState } from "../../../agent/reconcile/trial-state.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import type { JsonObject, KubeObject, ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { type Clock, type Journal, noJournal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { DIGEST } from "../../shared/render/sample.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { keys, NOW, signedBundle, signedRoot, signedSite, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint, unsealing } from "../../support/secrets.ts";
import { trustUnder } from "../hub-link/session-site.ts";

const GIVE_UP_MS = 120_000;

/** A cluster with access for the agent, and plain requests for other clients. */
export interface Cluster {
  kube: Kube;
  /** One request of somebody else, under this manager. Throws for another answer than 2xx. */
  send(manager: string, method: string, path: string, body?: unknown, type?: string): Promise<JsonObject>;
  namespace: string;
}

/**
 * One site with one bundle. The clock of the agent can be advanced, and its requests are counted.
 */
export function driftSite({ kube, namespace }: Cluster, journal: Journal = noJournal) {
  const root = {
    bundles: [
      {
        pattern: "pos*",
        // Admission rules need two signatures.
        keys: ["pos", "pos2"],
        threshold: 2,
        epoch: 1,
        namespaces: [namespace],
        kinds: [
          "*",
          "ClusterRole.rbac.authorization.k8s.io",
          "RoleBinding.rbac.authorization.k8s.io",
          "ValidatingWebhookConfiguration.admissionregistration.k8s.io",
        ],
      },
    ],
  };
  const cache = inMemoryAgentStore(journal);
  cache.saveRoot(1, signedRoot(root));
  cache.saveRecord({ number: 1, root: 1, document: signedSite() });
  const requests: Record<"apply" | "reown" | "remove" | "get", string[]> = {
    apply: [],
    reown: [],
    remove: [],
    get: [],
  };
  const written = async <T>(writing: Promise<T>): Promise<T> => {
    const answer = await writing;
    await meanwhile();
    return answer;
  };
  const counting: Kube = {
    apply: (object, options) => {
      requests.apply.push(object.metadata.name);
      return answered(written(kube.apply(object, options)));
    },
    readLog: (pod, options) => kube.readLog(pod, options),
    setManagedFields: (of, ownership) => {
      requests.reown.push(of.metadata.name);
      return answered(written(kube.setManagedFields(of, ownership)));
    },
    remove: (ref, options) => {
      requests.remove.push(ref.name);
      return answered(kube.remove(ref, options));
    },
    get: (ref) => {
      requests.get.push(ref.name);
      return kube.get(ref);
    },
    list: (kind, options) => kube.list(kind, options),
    watch: (kind, options) => kube.watch(kind, options),
  };
  let skipped = 0;
  let meanwhile = async () => {};
  const clock: Clock = { ...systemClock, monotonic: () => systemClock.monotonic() + skipped };
  let live: LiveState;
  let cycle: BundleReconciler;
  let item: Parameters<BundleReconciler["reconcile"]>[0]["assignment"] = null;

  function restart(): void {
    live?.close();
    const world = { kube: counting, clock, random: () => 0.1, log: quiet, fingerprint };
    live = new LiveState({ ...world, onChange: () => {} });
    const rest = {
      site: "s-1",
      unseal: unsealing,
      store: cache,
      live,
      journal,
      tally: newCounters(),
      trial: newTrialState(null),
    };
    cycle = new BundleReconciler("pos", { ...world, ...rest });
  }
  restart();

  const run = () =>
    cycle.reconcile({
      assignment: item,
      adopt: false,
      adoption: null,
      trust: trustUnder(trustedRoot(root)),
      time: { now: NOW, synced: true },
      boot: "0".repeat(16),
      maintenanceHold: null,
      versionMarksKnown: true,
      committedByOthers: new Map(),
      claims: new Map(),
    });
  const state = () => `${cache.bundleStates()[0]?.state} ${cache.bundleStates()[0]?.running.version}`;
  const until = async (what: string, holds: () => boolean | Promise<boolean>) => {
    for (const end = Date.now() + GIVE_UP_MS; ; ) {
      const situation = await run();
      if (await holds()) return;
      if (Date.now() > end) throw new Error(`not ${what}: ${JSON.stringify({ ...situation, hold: undefined })}`);
      await sleep(10);
    }
  };

  return {
    requests,
    cache,
    run,
    state,
    restart,
    until,
    /** Deadlines, backoffs and what is remembered of contests pass at once. */
    skip: (ms: number) => {
      skipped += ms;
    },
    close: () => live.close(),
    /** What happens after each write of ours, before its answer arrives. */
    beforeAnswers: (act: () => Promise<void>) => {
      meanwhile = act;
    },
    /** What the watch has shown of an object: its resource version. */
    seen: (name: string) => [...live.view().objects.values()].find(({ ref }) => ref.name === name)?.resourceVersion,
    /** A version comes, and is run until it is committed; `ends` names another end. */
    take: async (
      seq: number,
      objects: readonly KubeObject[],
      more: Partial<BundleManifest> = {},
      ends = "committed",
    ) => {
      const health = { holdFor: "0", deadline: "60s" };
      const images = [{ ref: "registry.example/till:1", digest: DIGEST }];
      const here = objects.map((object) => placed(object, namespace));
      const made = signedBundle({ seq, health, images, ...more }, here, { pos: keys.pos, pos2: keys.pos2 });
      const version = { bundle: "pos", version: `1.${seq - 1}.0`, digest: made.digest, root: 1 };
      const pair: [number, number] = [1, seq];
      cache.saveManifest({ ...version, pair, floor: [1, 1] }, [...made.checked.keys()], made.document);
      for (const bytes of made.files.values()) cache.saveBlob(sha256Hex(bytes), bytes);
      const rest = { mode: "run" as const, run: "pos-1", wave: "all", values: {}, record: 1 };
      const whole = { bundle: "pos", version: version.version, digest: made.digest, pair, ...rest };
      item = { item: whole, expires: "2999-01-01T00:00:00Z" };
      if (ends !== "") await until(ends, () => state().startsWith(ends) && state().endsWith(version.version));
    },
    /**
     * `drift: words` for each event of the object that was not read yet; of all objects without a
     * name.
     */
    events: (name?: string) => {
      const all = cache.nextEventBatch(200);
      cache.acknowledge(
        { report: 0, event: Math.max(0, ...all.map(({ number }) => number)), frame: new Uint8Array([1]) },
        NOW,
      );
      return all
        .filter(({ object }) => name === undefined || object?.endsWith(`/${name}`) === true)
        .map(({ kind, words, code }) => [kind, code, words].filter((part) => part !== undefined).join(": "));
    },
    /** Runs so long that every event of the watch is there, and says what was written meanwhile. */
    writesMeanwhile: async (act: () => Promise<unknown>, turns = 15) => {
      const before = writesOf(requests);
      await act();
      for (let turn = 0; turn < turns; turn += 1) {
        await run();
        await sleep(20);
      }
      return writesOf(requests) - before;
    },
  };
}

/** The agent may have been killed before the answer. */
function answered<T>(answer: Promise<T>): Promise<T> {
  answer.catch(() => {});
  return answer;
}

export type DriftSite = ReturnType<typeof driftSite>;

export function writesOf({ apply, reown, remove }: DriftSite["requests"]): number {
  return apply.length + reown.length + remove.length;
}

export function placed(object: KubeObject, namespace: string): KubeObject {
  if (object.metadata["namespace"] === "") {
    const { namespace: _namespace, ...metadata } = object.metadata;
    return { ...object, metadata };
  }
  return { ...object, metadata: { ...object.metadata, namespace } };
}

const PLURAL: Record<string, string> = {
  ValidatingWebhookConfiguration: "validatingwebhookconfigurations",
  NetworkPolicy: "networkpolicies",
  PriorityClass: "priorityclasses",
  StorageClass: "storageclasses",
  Ingress: "ingresses",
};

export function pathOf({ apiVersion, kind, namespace, name }: ObjectRef): string {
  const base = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const plural = PLURAL[kind] ?? `${kind.toLowerCase()}s`;
  return `${base}/${namespace === "" ? "" : `namespaces/${namespace}/`}${plural}/${name}`;
}
