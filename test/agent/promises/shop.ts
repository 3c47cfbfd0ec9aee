import { setImmediate as tick } from "node:timers/promises";
import type { AgentStore } from "../../../agent/store/store.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "../../lab/kube/catalog.ts";
import { isDeleting } from "../../lab/kube/deletion.ts";
import { isLost, phaseOf } from "../../lab/kube/pods.ts";
import { labelsOf } from "../../lab/kube/selectors.ts";
import { uidOf } from "../../lab/kube/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { waitUntil } from "../../support/wait.ts";
import { labSite, siteOn } from "../reconcile/lab-site.ts";
import { mortal } from "../reconcile/mortal.ts";
import { Judge } from "./judge.ts";
import { HOLD_MS, objectsOf, rulesOf } from "./phased-bundle.ts";

const PODS = kindNamed("pods");
const ROOT = {
  bundles: [{ pattern: "pos*", keys: ["pos", "site"], threshold: 2, epoch: 1, namespaces: ["shop*"], kinds: ["*"] }],
};

export type Shop = Awaited<ReturnType<typeof openShop>>;

interface ShopOptions {
  noReturn?: boolean;
  backoffLimit?: number;
  /** Left out: the phased bundle. */
  bundle?: { objectsOf(seq: number): KubeObject[]; rules: Partial<BundleManifest> };
}

/** A site with one bundle, all that can happen to it, and the judge of the order of its writes. */
export async function openShop({ noReturn = true, backoffLimit = 0, bundle }: ShopOptions = {}) {
  const contentOf = (seq: number) =>
    [bundle?.objectsOf(seq) ?? objectsOf(seq, backoffLimit), bundle?.rules ?? rulesOf(noReturn)] as const;
  const life = mortal();
  /** Only the agent's own writes count towards its kill, not those that store a version for it. */
  let isRunning = false;
  /** What an agent on another node would find: the state is stored before each write. */
  let restoreState: (store: AgentStore) => void = () => {};
  const journal = (effect: string, place: string): void => {
    if (isRunning) life.journal(effect, place);
    if (effect.startsWith("kube.") && place === "before") restoreState = copyOf(site.cache, true);
  };
  const first = await labSite(journal, { root: ROOT });
  const { lab, kube } = first;
  let site: Omit<typeof first, "lab"> = first;
  await site.edit({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop-2" } });
  const judge = new Judge(noReturn);
  lab.store.subscribe((change) => judge.read(change));
  const released = new Set<number>();
  const records: Partial<SiteRecord>[] = [];
  const downNodes: string[] = [];
  let assigned: [seq: number, item: Partial<Assignment>] | null = null;

  const tellDownNodes = (): void =>
    site.live().setDownNodes(downNodes.map((name) => ({ name, since: Date.now(), hasCapacityFor: () => true })));
  const pods = (): KubeObject[] =>
    lab.store.list(PODS).filter((pod) => phaseOf(pod) === "Pending" && !isLost(pod) && !isDeleting(pod));
  const assign = (seq: number, item: Partial<Assignment> = {}): void => {
    released.add(seq);
    assigned = [seq, item];
    site.assign(seq, ...contentOf(seq), item);
  };
  const restart = (): void => {
    life.dieAfter(Number.POSITIVE_INFINITY);
    site.restart();
    tellDownNodes();
  };
  const replaceDisk = async (restore: (store: AgentStore) => void): Promise<void> => {
    life.dieAfter(Number.POSITIVE_INFINITY);
    site.close();
    const store = inMemoryAgentStore(journal);
    restore(store);
    site = await siteOn(kube, { journal, store, root: ROOT });
    for (const seq of released) site.shelve(seq, ...contentOf(seq));
    for (const record of records) site.record(record);
    if (assigned !== null) assign(...assigned);
    tellDownNodes();
  };
  /** The agent has seen each Pod and each object as the datastore has it. */
  const isUpToDate = (): boolean => {
    const view = site.live().view();
    const seen = new Map([...(view.pods?.values() ?? [])].flat().map((pod) => [pod.uid, pod]));
    const versions = new Set([...lab.store.all()].map(([, object]) => object.metadata["resourceVersion"]));
    const isPodSeen = (pod: KubeObject) => seen.get(uidOf(pod))?.hasEnded === /Succeeded|Failed/.test(phaseOf(pod));
    const isCurrent = [...view.objects.values()].every(({ resourceVersion }) => versions.has(resourceVersion));
    return view.unseen.size === 0 && isCurrent && lab.store.list(PODS).every(isPodSeen);
  };
  const isKubeletBusy = (): boolean => pods().some((pod) => labelsOf(pod)["skerry.dev/test"] !== "stuck");
  /** Runs the agent until neither it nor the cluster has anything left to do. */
  const settle = async (): Promise<void> => {
    const isQuiet = async (): Promise<boolean> => {
      const before = JSON.stringify([lab.store.revision, site.hold()]);
      const wasUpToDate = isUpToDate();
      isRunning = true;
      await site.run().catch((error: Error) => {
        if (error.message !== "killed") throw error;
        restart();
      });
      isRunning = false;
      await tick();
      return (
        wasUpToDate && isUpToDate() && !isKubeletBusy() && before === JSON.stringify([lab.store.revision, site.hold()])
      );
    };
    await waitUntil(isQuiet, () => `the site is quiet in the state ${site.state()}`, { everyMs: 2 });
  };
  /** Lets the waiting Pods of these workloads, or of all, become ready, succeed or fail. */
  const endPods = async (fate: "ready" | "crash", ...names: string[]): Promise<void> => {
    for (const pod of pods()) {
      const labels = labelsOf(pod);
      if (names.length > 0 && !names.includes(labels["app"] ?? "")) continue;
      lab.store.put(PODS, { ...pod, metadata: { ...pod.metadata, labels: { ...labels, "skerry.dev/test": fate } } });
    }
    await settle();
  };
  const pass = async (ms: number): Promise<void> => {
    site.skip(ms);
    await settle();
  };

  return {
    lab,
    broken: judge.broken,
    site: () => site,
    state: () => site.state(),
    assigned: () => assigned,
    assign,
    giveRecord: (record: Partial<SiteRecord>): void => {
      records.push(record);
      site.record(record);
    },
    settle,
    endPods,
    pass,
    restart,
    killAfter: life.dieAfter,
    loseDisk: () => replaceDisk(copyOf(site.cache, false)),
    move: () => replaceDisk(restoreState),
    release: async (seq: number, item: Partial<Assignment> = {}): Promise<void> => {
      assign(seq, item);
      await settle();
    },
    /** Lets all go well until the version is committed, or nothing moves any more. */
    finish: async (): Promise<void> => {
      while (pods().length > 0) await endPods("ready");
      await pass(HOLD_MS);
    },
    failNode: async (): Promise<void> => {
      downNodes.push(lab.node.fail());
      tellDownNodes();
      await settle();
      lab.node.evict();
      await settle();
    },
    deleteDeadNodes: async (): Promise<void> => {
      lab.node.remove();
      downNodes.length = 0;
      tellDownNodes();
      await settle();
    },
    /** Another tool runs the application already, and has left a Deployment without a version. */
    runElsewhere: async (): Promise<void> => {
      const app = objectsOf(0).find((object) => refOf(object).name === "app");
      await site.edit(app as KubeObject);
    },
  };
}

/** The version marks survive the loss of a disk, in a Secret. All the rest survives only a move. */
function copyOf(from: AgentStore, isWhole: boolean): (to: AgentStore) => void {
  const [marks, state, inventory] = [from.versionMarks(), from.bundleState("pos"), from.inventory("pos")];
  return (to) => {
    for (const [bundle, ofBundle] of marks) to.raiseVersionMarks(bundle, ofBundle);
    if (!isWhole || state === null) return;
    to.saveBundleState(state);
    to.saveInventory("pos", inventory);
  };
}
