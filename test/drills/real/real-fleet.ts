import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { groupKindOf, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { startControlPlane } from "../../k8s/cluster.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { clustersOf } from "../../lab/demo/clusters.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { filesOfBundle, keys, signedBundle } from "../../support/fleet.ts";
import { waitUntil } from "../../support/wait.ts";
import { SAFE_FILE } from "../drill-fleet.ts";
import { Fleet } from "../fleet.ts";
import { type Place, type SiteAgent, siteAgent } from "../site-agent.ts";
import { IMAGES } from "./objects.ts";
import { PlayedNode } from "./played-node.ts";

/** A real agent on a real API server, controller manager and scheduler. */
export interface RealSite extends SiteAgent {
  cluster: Cluster;
  /** This client is an administrator. */
  kube: Kube;
  node: PlayedNode;
}

export type Version = { objects: readonly KubeObject[] } & Partial<BundleManifest>;
/** The key is the name of the bundle. */
export type Versions = Readonly<Record<string, Version>>;

export const TWO_WAVES = { ...SAFE_FILE, waves: [SAFE_FILE.waves[0], SAFE_FILE.waves[2]] };
const NAMESPACES = ["shop", "skerry-system"];
const WORKLOADS = ["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"];
/** After a write, the controllers get this long for their next write. */
const REACTION = { everyMs: 200 };

/** Two sites with one node each. `s-1` is the first wave, and `s-2` the last. */
export class RealFleet extends Fleet<RealSite> {
  readonly #running: Versions;
  readonly #equip: ((site: RealSite) => Promise<void>) | undefined;
  readonly #seqs = new Map<string, number>();
  #revision = "";
  #isBusy = false;

  constructor(running: Versions, equip?: (site: RealSite) => Promise<void>) {
    super();
    [this.#running, this.#equip] = [running, equip];
  }

  /** The root allows the kinds of these objects, besides those that need no permission. */
  async start(objects: readonly KubeObject[], undo: Undo): Promise<void> {
    const kinds = ["*", ...new Set(objects.map(groupKindOf))];
    const signers = { keys: ["pos", "pos2"], threshold: 2, epoch: 1 };
    await this.open([{ pattern: "*", ...signers, namespaces: NAMESPACES, kinds, podSecurity: "privileged" }], undo);
  }

  protected async addSites(place: Place): Promise<void> {
    const plane = await startControlPlane({ sites: 2 });
    place.undo.add(() => plane.stop());
    for (const [index, access] of plane.sites.entries()) {
      const [cluster] = clustersOf([access], place.undo) as [Cluster];
      const kube = await connect({ kubeconfig: access.kubeconfig });
      place.undo.add(() => kube.close());
      for (const name of NAMESPACES)
        await ask(cluster, "POST", "/api/v1/namespaces", { metadata: { name } }, "application/json");
      const node = new PlayedNode(cluster, kube, this.clock);
      place.undo.add(() => node.stop());
      await node.start();
      const record = { labels: { ring: index === 0 ? "lab" : "shop", number: `${index + 1}` }, bundles: ["*"] };
      const agent = await siteAgent(index + 1, record, { ...access, token: access.agentToken }, place);
      const site = { ...agent, cluster, kube, node };
      await this.#equip?.(site);
      this.sites.push(site);
    }
  }

  protected install(): number {
    this.signRecords(() => ({}));
    for (const [bundle, version] of Object.entries(this.#running)) this.release(bundle, version, {});
    return Object.keys(this.#running).length;
  }

  /** The versions of a bundle are 1.0.0, 2.0.0 and so on. */
  release(name: string, { objects, ...rules }: Version, file: object = TWO_WAVES): void {
    const seq = (this.#seqs.get(name) ?? 0) + 1;
    this.#seqs.set(name, seq);
    const health = { holdFor: "40s", deadline: "2m" };
    const manifest = { name, seq, version: `${seq}.0.0`, health, images: IMAGES, ...rules };
    const signed = signedBundle(manifest, objects, { pos: keys.pos, pos2: keys.pos2 });
    this.commit(`bundles/${name}`, filesOfBundle(signed), manifest.version);
    this.name(name, manifest.version, file);
  }

  /** Returns true if each workload that ran before the drill has a ready Pod. */
  async isWorking({ node }: RealSite): Promise<boolean> {
    const apps = new Set((await node.list("v1 Pod")).filter(isReady).map(appOf));
    return Object.values(this.#running)
      .flatMap(({ objects }) => objects.filter(({ kind }) => WORKLOADS.includes(kind)))
      .every(({ metadata }) => apps.has(metadata.name));
  }

  /** The controllers run in other processes, so the clock also waits until etcd is at rest. */
  protected override async untilIdle(): Promise<void> {
    const isAtRest = async (): Promise<boolean> => {
      await super.untilIdle();
      const before = this.#revision;
      const namespaces = { apiVersion: "v1", kind: "Namespace" };
      this.#revision = (await this.sites[0]?.kube.list(namespaces, { name: "shop" }))?.resourceVersion ?? "";
      if (this.#revision === before && !this.#isBusy) return true;
      this.#isBusy = (await Promise.all(this.sites.map(hasWork))).includes(true);
      return false;
    };
    await waitUntil(isAtRest, "the clusters are at rest", REACTION);
  }
}

function isReady(pod: KubeObject): boolean {
  const { phase, containerStatuses } = objectAt(pod, "status");
  return phase === "Running" && (containerStatuses as { ready: boolean }[]).every(({ ready }) => ready);
}

function appOf({ metadata }: KubeObject): unknown {
  return objectAt(metadata, "labels")["app"];
}

/** Plays the node. A controller has work until it has seen its workload and counted the ready Pods. */
async function hasWork({ node }: RealSite): Promise<boolean> {
  if (await node.play()) return true;
  // A quota has no effect until its controller has written a status.
  if ((await node.list("v1 ResourceQuota")).some((quota) => !("used" in objectAt(quota, "status")))) return true;
  const ready = (await node.list("v1 Pod")).filter(isReady);
  const workloads = (await Promise.all(WORKLOADS.map((kind) => node.list(`apps/v1 ${kind}`)))).flat();
  return workloads.some((each) => {
    const { observedGeneration, readyReplicas, numberReady } = objectAt(each, "status");
    if (observedGeneration !== each.metadata["generation"]) return true;
    const pods = ready.filter((pod) => appOf(pod) === each.metadata.name);
    return each.kind !== "ReplicaSet" && (readyReplicas ?? numberReady ?? 0) !== pods.length;
  });
}
