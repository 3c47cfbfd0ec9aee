import type { V1ConfigMap } from "@kubernetes/client-node";
import type { RecordedSizes } from "../../../shared/images/image-sizes.ts";
import { agentDeploymentRef } from "../../../shared/kubernetes/agent-deployment.ts";
import type { AsJson } from "../../../shared/kubernetes/api-types.ts";
import { FIELD_MANAGER, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { imagesOf } from "../../../shared/render/images.ts";
import { type Kube, KubeError, type KubeErrorClass, type Servers } from "../../kube/kube.ts";
import { type ClusterNode, clusterNode } from "../../observe/nodes.ts";
import { ballastPod, isBallast, type LiveBallast, liveBallast } from "./ballast-pod.ts";
import { DiskCleaner } from "./disk-cleaner.ts";
import { DiskMeter } from "./disk-meter.ts";
import {
  HOLDER_LABEL,
  type Holder,
  type HolderForm,
  holderParts,
  holderPod,
  holdersFor,
  type LiveHolder,
  liveHolder,
  withTwins,
} from "./holder-pod.ts";
import { hasPrograms } from "./holder-programs.ts";
import {
  bypassState,
  countsConfigMaps,
  countsHolders,
  holderState,
  type ImageState,
  type MirroredImage,
  missingImages,
  surplusHolders,
  worstOf,
} from "./image-state.ts";
import type { WorkloadImages } from "./needed-images.ts";
import { NodeDisks } from "./node-disks.ts";
import type { RegistryProbe } from "./registry-probe.ts";
import type { SiteMirror } from "./site-mirror.ts";
import { type NodeImages, sizesFrom } from "./space-needs.ts";

/** A revision whose images should be on the nodes. */
export interface WantedImages {
  /** Identifies the revision. */
  key: string;
  bundle: string;
  workloads: readonly WorkloadImages[];
  sizes: RecordedSizes;
  /**
   * This is true if the revision has not started. Its images are given up when the disk is too
   * full.
   */
  isNext: boolean;
  /** If this is true, the transfer limits do not apply to the download. */
  isEmergency?: boolean;
  /** If this is true, the download starts even if little of the disk is free. */
  isUrgent?: boolean;
  /** The images are kept only for a revert, and are given up when the disk is too full. */
  isSpare?: boolean;
}

export interface ImageKeeperDeps {
  kube: Pick<Kube, "get" | "list" | "apply" | "remove"> & Pick<Servers, "kubeletStats">;
  clock: Pick<Clock, "monotonic">;
  /** Name of the agent's own Deployment. */
  deployment: string;
  /** The node on which the agent runs, and has its volume. */
  ownNode: string | undefined;
  mirror: Pick<SiteMirror, "want" | "stateOf" | "layersOf" | "wasAskedFor">;
  registries: Pick<RegistryProbe, "answerFor" | "hasProxy">;
}

type PlannedImages = WantedImages & {
  holders: readonly Holder[];
  /** These holders of a spare revision must not run, because their nodes need the room. */
  givenUp: readonly Holder[];
};

const POD = { apiVersion: "v1", kind: "Pod" };
const APPLY = { manager: FIELD_MANAGER, force: true, dryRun: false };
/**
 * These errors mean that the API server does not work. Any other error concerns only the holder.
 */
const TEMPORARY: ReadonlySet<KubeErrorClass> = new Set(["unreachable", "throttled", "expired"]);

/**
 * Creates and deletes holder Pods. It stores nothing, so each pass starts from the state of the
 * cluster.
 */
export class ImageKeeper {
  private readonly deps: ImageKeeperDeps;
  private live: LiveHolder[] = [];
  private ballasts: LiveBallast[] = [];
  /** UIDs of the holders for which this process has applied the ConfigMap and the pull secrets. */
  private complete = new Set<string>();
  /** Namespaces in which a holder can have a ConfigMap. */
  private readonly withConfigMaps = new Set<string>();
  private readonly meter: DiskMeter;
  private readonly disks: NodeDisks;
  private readonly cleaner = new DiskCleaner();
  /** The keys of the revisions that wait for disk space, and of those that a person has let go. */
  private waitingForDisk: readonly string[] = [];
  private requested: readonly string[] = [];

  constructor(deps: ImageKeeperDeps) {
    this.deps = deps;
    this.meter = new DiskMeter(deps.kube, deps.clock);
    this.disks = new NodeDisks(this.meter, deps.clock);
  }

  /** Lets the downloads that wait for disk space start, because a person has asked for that. */
  endDiskWaits(): void {
    this.requested = [...new Set([...this.requested, ...this.waitingForDisk])];
    this.disks.endPauses();
  }

  /**
   * Makes one pass, and returns the state of each revision by its key. Throws if the API server
   * does not answer. `namespaces` are those in which an earlier process may have left holders.
   */
  async sync(wanted: readonly WantedImages[], namespaces: readonly string[]): Promise<Map<string, ImageState>> {
    const cluster = await this.readCluster().catch(unprotected);
    if ("state" in cluster) return new Map(wanted.map(({ key }) => [key, cluster]));
    const { nodes, agentImage } = cluster;
    const used = [...wanted.flatMap(({ workloads }) => workloads), ...this.live, ...this.ballasts].map(
      ({ namespace }) => namespace,
    );
    const closed = await this.listHolders([...namespaces, ...used]);
    const formOf = (namespace: string, node: ClusterNode): HolderForm => {
      if (!this.withConfigMaps.has(namespace) || !hasPrograms(node.platform)) return "busybox";
      const isLacking = this.live.some((pod) => pod.node === node.name && pod.lacksAgentImage === agentImage);
      return isLacking ? "agent-last" : "agent-first";
    };
    const hasPressure = nodes.some(({ hasDiskPressure }) => hasDiskPressure);
    this.requested = this.requested.filter((key) => !hasPressure && wanted.some((revision) => revision.key === key));
    const onNodes: NodeImages = { live: this.live, sizesOf: sizesFrom(wanted, this.deps.mirror) };
    const planned: PlannedImages[] = [];
    for (const revision of wanted) {
      const all = holdersFor(revision.bundle, revision.workloads, nodes, agentImage, formOf);
      const givenUp: Holder[] = [];
      for (const holder of revision.isSpare ? all : []) {
        const isCramped = this.cleaner.needsSpareImages(holder.node.name);
        if (await this.disks.givesUp(holder, onNodes, isCramped)) givenUp.push(holder);
      }
      const isUrgent = revision.isUrgent === true || this.requested.includes(revision.key);
      planned.push({ ...revision, isUrgent, holders: all.filter((holder) => !givenUp.includes(holder)), givenUp });
    }
    this.wantFromMirror(planned);
    const revisions = planned.map((revision) => ({
      ...revision,
      holders: revision.holders.map((holder) => this.withTwins(holder)),
    }));
    const holders = new Map(revisions.flatMap((revision) => revision.holders.map((holder) => [holder.name, holder])));
    const namesOf = (matches: (revision: WantedImages) => boolean): Set<string> =>
      new Set(revisions.filter(matches).flatMap((revision) => revision.holders.map(({ name }) => name)));
    const urgent = namesOf(({ isUrgent }) => isUrgent === true);
    const kept = namesOf(({ isNext }) => !isNext);
    const spares = planned.flatMap((revision) => (revision.isSpare ? [...revision.holders, ...revision.givenUp] : []));
    this.disks.forgetAllExcept(holders, spares, this.live);

    const states = new Map<string, ImageState>();
    const active: Holder[] = [];
    const cramped: Holder[] = [];
    for (const holder of holders.values()) {
      const ofMirror = this.checkMirror(holder, kept);
      const obstacle =
        ofMirror ??
        closed.get(holder.namespace) ??
        (await this.disks.check(holder, onNodes, { kept, isUrgent: urgent.has(holder.name) }));
      if (obstacle === null) active.push(holder);
      else if (obstacle.needsDiskSpace) {
        // The agent's own download needs room on the agent's node, whichever node wants the image.
        const ownNode = ofMirror && nodes.find(({ name }) => name === this.deps.ownNode);
        cramped.push({ ...holder, node: ownNode ?? holder.node });
      }
      states.set(holder.name, obstacle ?? (await this.apply(holder).catch(unprotected)));
    }
    const waiting = new Set(cramped.map(({ name }) => name));
    for (const [name, state] of await this.makeRoom(cramped, states)) states.set(name, state);
    for (const { name, namespace, uid } of surplusHolders(active, this.live)) {
      await this.deps.kube.remove({ ...POD, namespace, name }, { uid, propagation: "Background" }).catch(unprotected);
    }
    // A node that is down does not delay an update, unless all nodes are down.
    const counts = ({ node }: Holder): boolean => node.isReady || !nodes.some(({ isReady }) => isReady);
    const result = new Map(
      revisions.map((revision) => [
        revision.key,
        worstOf(revision.holders.filter(counts).flatMap(({ name }) => states.get(name) ?? [])),
      ]),
    );
    this.waitingForDisk = revisions.flatMap(({ key, holders: own }) =>
      own.some(({ name }) => waiting.has(name)) ? key : [],
    );
    return result;
  }

  /**
   * Gets unused images deleted on the nodes of these holders, whose downloads lack disk space.
   * Returns their new states.
   */
  private async makeRoom(
    cramped: readonly Holder[],
    states: ReadonlyMap<string, ImageState>,
  ): Promise<Map<string, ImageState>> {
    const { kube, clock } = this.deps;
    // Under disk pressure, the kubelet deletes all unused images by itself.
    const cleanable = cramped.filter(
      (holder) => holder.node.isReady && !holder.node.hasDiskPressure && !this.disks.isPaused(holder),
    );
    const byNode = Map.groupBy(cleanable, ({ node }) => node.name);
    this.cleaner.forgetAllExcept(byNode);
    const result = new Map<string, ImageState>();
    const staying: LiveBallast[] = [];
    for (const [name, holders] of byNode) {
      const [holder] = holders as [Holder];
      const ballast = this.ballasts.find(({ node }) => node === name);
      const space = await this.meter.diskOf(holder.node);
      const step = this.cleaner.step(name, ballast, space?.free ?? 0, clock.monotonic());
      if (step === "keep" && ballast !== undefined) staying.push(ballast);
      if (step === "start") {
        await kube.apply(ballastPod(holder), APPLY).then(
          () => this.cleaner.onStart(name, null),
          (error: unknown) => this.cleaner.onStart(name, unprotected(error).message),
        );
      }
      for (const each of holders)
        result.set(each.name, this.cleaner.explain(name, states.get(each.name) as ImageState));
    }
    for (const { name, namespace, uid } of this.ballasts.filter((ballast) => !staying.includes(ballast))) {
      await kube.remove({ ...POD, namespace, name }, { uid, propagation: "Background" }).catch(unprotected);
    }
    return result;
  }

  private async readCluster(): Promise<{ nodes: ClusterNode[]; agentImage: string } | ImageState> {
    const { kube, deployment } = this.deps;
    const own = await kube.get(agentDeploymentRef(deployment));
    const agentImage =
      own === null ? undefined : imagesOf(own).find(({ path }) => path.includes("/containers/"))?.image;
    if (agentImage === undefined) {
      return { state: "unprotected", message: `the Deployment ${deployment} is missing: run \`skerry-agent install\`` };
    }
    const { objects } = await kube.list({ apiVersion: "v1", kind: "Node" }, {});
    return { nodes: objects.map(clusterNode), agentImage };
  }

  /** Returns the namespaces in which no holder can run, with the reason. */
  private async listHolders(namespaces: readonly string[]): Promise<Map<string, ImageState>> {
    const { kube, clock } = this.deps;
    const closed = new Map<string, ImageState>();
    const pods: KubeObject[] = [];
    for (const namespace of new Set(namespaces)) {
      try {
        pods.push(...(await kube.list(POD, { namespace, labels: HOLDER_LABEL })).objects);
        const quotas = await kube.list({ apiVersion: "v1", kind: "ResourceQuota" }, { namespace });
        if (quotas.objects.some(countsConfigMaps)) this.withConfigMaps.delete(namespace);
        else if (!this.withConfigMaps.has(namespace)) await this.tryConfigMap(namespace);
        const name = quotas.objects.find(countsHolders)?.metadata.name;
        if (name === undefined) continue;
        const message = `ResourceQuota ${namespace}/${name} would count the Pods that keep them: give it a scopeSelector that leaves out the PriorityClass system-cluster-critical`;
        closed.set(namespace, { state: "unprotected", message });
      } catch (error) {
        closed.set(namespace, unprotected(error));
      }
    }
    const before = new Map(this.live.map((pod) => [pod.uid, pod]));
    this.ballasts = pods.filter(isBallast).map(liveBallast);
    this.live = pods
      .filter((pod) => !isBallast(pod))
      .map((pod) => liveHolder(pod, before.get(String(pod.metadata["uid"])), clock.monotonic()));
    this.complete = new Set(this.live.map(({ uid }) => uid).filter((uid) => this.complete.has(uid)));
    return closed;
  }

  /**
   * Uses a dry run, because an admission policy can refuse the ConfigMap even if RBAC allows it.
   */
  private async tryConfigMap(namespace: string): Promise<void> {
    const configMap = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "skerry-images", namespace },
    } satisfies AsJson<V1ConfigMap>;
    await this.deps.kube
      .apply(configMap, { ...APPLY, dryRun: true })
      .then(() => this.withConfigMaps.add(namespace), unprotected);
  }

  private wantFromMirror(revisions: readonly PlannedImages[]): void {
    const requests = revisions.flatMap(({ holders, givenUp, isEmergency = false, isNext, isUrgent, isSpare }) =>
      [...holders, ...givenUp]
        .filter(({ node }) => node.asksAgent)
        .flatMap((holder) => {
          const missing = missingImages(holder, this.live);
          const { name, platform, isReady, hasDiskPressure } = holder.node;
          const isGivenUp = isNext ? hasDiskPressure : givenUp.includes(holder);
          const twinsDue = new Set(this.live.flatMap((pod) => (isReady && pod.node === name ? pod.twinsDue : [])));
          return holder.images.map((image) => ({
            image,
            platform,
            isEmergency,
            isNeeded: missing.includes(image) && !givenUp.includes(holder),
            ...((isUrgent || (!isNext && !isSpare && missing.includes(image))) && { isUrgent: true }),
            ...(isGivenUp && { isGivenUp }),
            ...(twinsDue.has(image) && { isTwinDue: true }),
          }));
        }),
    );
    this.deps.mirror.want(requests);
  }

  private sourceOf({ node }: Holder, image: string): MirroredImage {
    return node.asksAgent ? this.deps.mirror.stateOf({ image, platform: node.platform }) : { at: "registry" };
  }

  private withTwins(holder: Holder): Holder {
    const twins = holder.images.flatMap((image) => {
      const source = this.sourceOf(holder, image);
      return source.at === "agent" && source.twin !== null ? [[image, source.twin] as const] : [];
    });
    return withTwins(holder, new Map(twins));
  }

  /**
   * A holder must wait while the agent downloads one of its images, or it would pull that image
   * from the registry too.
   */
  private checkMirror(holder: Holder, kept: ReadonlySet<string>): ImageState | null {
    if (kept.has(holder.name)) return null;
    const sources = missingImages(holder, this.live).map((image) => this.sourceOf(holder, image));
    const states = sources.flatMap((source) => (source.at === "mirror" ? [source.state] : []));
    return states.length === 0 ? null : worstOf(states);
  }

  private async apply(holder: Holder): Promise<ImageState> {
    const { kube, clock, mirror, registries } = this.deps;
    const existing = this.live.find(({ name }) => name === holder.name);
    const uid = existing?.uid ?? String((await kube.apply(holderPod(holder), APPLY)).object.metadata["uid"]);
    // A Pod needs its ConfigMap again after a reboot, and someone may have deleted the ConfigMap.
    if (existing?.hasStarted === false && holder.node.isReady) this.complete.delete(uid);
    for (const part of this.complete.has(uid) ? [] : holderParts(holder, uid)) {
      await kube.apply(part, APPLY).catch((error: unknown) => {
        if (part.kind === "ConfigMap") this.withConfigMaps.delete(holder.namespace);
        throw error;
      });
    }
    this.complete.add(uid);
    const isBypassed = (image: string): boolean => {
      const asked = holder.twins?.get(image) ?? image;
      return this.sourceOf(holder, image).at === "agent" && !mirror.wasAskedFor(asked);
    };
    const failed = holder.images.filter((image) => existing?.errors.has(image));
    if (failed.some(isBypassed)) return bypassState(holder);
    return holderState(holder, this.live, clock.monotonic(), registries);
  }
}

/** Turns a request that the API server refused into an image state. Rethrows any other error. */
function unprotected(error: unknown): ImageState {
  if (!(error instanceof KubeError) || TEMPORARY.has(error.errorClass) || error.status === 503) throw error;
  const fix =
    error.errorClass === "forbidden" ? "the agent lacks a right: run `skerry-agent install` at the site; " : "";
  return { state: "unprotected", message: `${fix}${error.message}` };
}
