import type { V1ConfigMap } from "@kubernetes/client-node";
import { agentDeploymentRef } from "../../shared/kubernetes/agent-deployment.ts";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import { FIELD_MANAGER, type KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import { imagesOf } from "../../shared/render/images.ts";
import { type Kube, KubeError, type KubeErrorClass, type Servers } from "../kube/kube.ts";
import { type ClusterNode, clusterNode } from "../observe/nodes.ts";
import { DiskMeter } from "./disk-meter.ts";
import { DiskWaits } from "./disk-waits.ts";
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
import type { RegistryProbe } from "./registry-probe.ts";
import type { SiteMirror } from "./site-mirror.ts";
import { neededSpace } from "./space-needs.ts";

/** A revision whose images should be on the nodes. */
export interface WantedImages {
  /** Identifies the revision. */
  key: string;
  bundle: string;
  workloads: readonly WorkloadImages[];
  /**
   * This is true if the revision has not started. Its images are given up when the disk is too
   * full.
   */
  isNext: boolean;
  /** If this is true, the transfer limits do not apply to the download. */
  isEmergency?: boolean;
  /** If this is true, the download starts even if little of the disk is free. */
  isUrgent?: boolean;
  /** The images are kept only for a revert, and are given up under disk pressure. */
  isSpare?: boolean;
}

export interface ImageKeeperDeps {
  kube: Pick<Kube, "get" | "list" | "apply" | "remove"> & Pick<Servers, "kubeletStats">;
  clock: Pick<Clock, "monotonic">;
  /** Name of the agent's own Deployment. */
  deployment: string;
  mirror: Pick<SiteMirror, "want" | "stateOf" | "layersOf" | "wasAskedFor">;
  registries: Pick<RegistryProbe, "answerFor" | "hasProxy" | "layersOf" | "forgetLayers">;
}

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
  /** UIDs of the holders for which this process has applied the ConfigMap and the pull secrets. */
  private complete = new Set<string>();
  /** Namespaces in which a holder can have a ConfigMap. */
  private readonly withConfigMaps = new Set<string>();
  private readonly meter: DiskMeter;
  private readonly diskWaits = new DiskWaits();
  /** The bytes that each running download is known to take, by the name of its holder. */
  private readonly downloads = new Map<string, { node: string; bytes: number }>();
  /** The keys of the revisions that wait for disk space, and of those that a person has let go. */
  private waitingForDisk: readonly string[] = [];
  private requested: readonly string[] = [];

  constructor(deps: ImageKeeperDeps) {
    this.deps = deps;
    this.meter = new DiskMeter(deps.kube, deps.clock);
  }

  /** Lets the downloads that wait for disk space start, because a person has asked for that. */
  endDiskWaits(): void {
    this.requested = [...new Set([...this.requested, ...this.waitingForDisk])];
    this.diskWaits.endPauses();
  }

  /**
   * Makes one pass, and returns the state of each revision by its key. Throws if the API server
   * does not answer. `namespaces` are those in which an earlier process may have left holders.
   */
  async sync(wanted: readonly WantedImages[], namespaces: readonly string[]): Promise<Map<string, ImageState>> {
    const cluster = await this.readCluster().catch(unprotected);
    if ("state" in cluster) return new Map(wanted.map(({ key }) => [key, cluster]));
    const { nodes, agentImage } = cluster;
    const used = [...wanted.flatMap(({ workloads }) => workloads), ...this.live].map(({ namespace }) => namespace);
    const closed = await this.listHolders([...namespaces, ...used]);
    const formOf = (namespace: string, node: ClusterNode): HolderForm => {
      if (!this.withConfigMaps.has(namespace) || !hasPrograms(node.platform)) return "busybox";
      const isLacking = this.live.some((pod) => pod.node === node.name && pod.lacksAgentImage === agentImage);
      return isLacking ? "agent-last" : "agent-first";
    };
    const hasPressure = nodes.some(({ hasDiskPressure }) => hasDiskPressure);
    this.requested = this.requested.filter((key) => !hasPressure && wanted.some((revision) => revision.key === key));
    if (!wanted.some(({ isNext }) => isNext)) this.deps.registries.forgetLayers();
    const planned = wanted.map((revision) => ({
      ...revision,
      isUrgent: revision.isUrgent === true || this.requested.includes(revision.key),
      holders: holdersFor(revision.bundle, revision.workloads, nodes, agentImage, formOf),
    }));
    this.wantFromMirror(planned);
    const revisions = planned.map((revision) => ({
      ...revision,
      holders: revision.holders.map((holder) => this.withTwins(holder)),
    }));
    const holders = new Map(revisions.flatMap((revision) => revision.holders.map((holder) => [holder.name, holder])));
    const namesOf = (matches: (revision: WantedImages) => boolean): Set<string> =>
      new Set(revisions.filter(matches).flatMap((revision) => revision.holders.map(({ name }) => name)));
    const [needed, urgent] = [namesOf(({ isSpare }) => !isSpare), namesOf(({ isUrgent }) => isUrgent === true)];
    const kept = namesOf(({ isNext }) => !isNext);
    this.diskWaits.forgetAllExcept(holders);
    for (const name of this.downloads.keys()) {
      const holder = holders.get(name);
      if (holder === undefined || missingImages(holder, this.live).length === 0) this.downloads.delete(name);
    }

    const states = new Map<string, ImageState>();
    const active: Holder[] = [];
    for (const holder of holders.values()) {
      if (!needed.has(holder.name) && (await this.givesUp(holder))) continue;
      const obstacle =
        this.checkMirror(holder, kept) ??
        closed.get(holder.namespace) ??
        (await this.checkDisk(holder, kept, urgent.has(holder.name)));
      if (obstacle === null) active.push(holder);
      states.set(holder.name, obstacle ?? (await this.apply(holder).catch(unprotected)));
    }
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
    this.waitingForDisk = [...result].flatMap(([key, { needsDiskSpace }]) => (needsDiskSpace ? key : []));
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
    this.live = pods.map((pod) => liveHolder(pod, before.get(String(pod.metadata["uid"])), clock.monotonic()));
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

  private wantFromMirror(revisions: readonly (WantedImages & { holders: readonly Holder[] })[]): void {
    const requests = revisions.flatMap(({ holders, isEmergency = false, isNext, isUrgent, isSpare }) =>
      holders
        .filter(({ node }) => node.asksAgent)
        .flatMap((holder) => {
          const missing = missingImages(holder, this.live);
          const { name, platform, isReady, hasDiskPressure } = holder.node;
          const twinsDue = new Set(this.live.flatMap((pod) => (isReady && pod.node === name ? pod.twinsDue : [])));
          return holder.images.map((image) => ({
            image,
            platform,
            isEmergency,
            isNeeded: missing.includes(image),
            ...((isUrgent || (!isNext && !isSpare && missing.includes(image))) && { isUrgent: true }),
            ...(isNext && hasDiskPressure && { isGivenUp: true }),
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

  /**
   * Returns null if the holder may run. `kept` has the names of the holders of versions that have
   * started.
   */
  private async checkDisk(holder: Holder, kept: ReadonlySet<string>, isUrgent: boolean): Promise<ImageState | null> {
    const { name, node } = holder;
    const keeping = this.live.filter((pod) => kept.has(pod.name));
    if (kept.has(name) || missingImages(holder, keeping).length === 0) return null;
    const pod = this.live.find((each) => each.name === name && !each.isDeleting);
    // The free space decides only whether a download starts.
    const space = pod === undefined && !node.hasDiskPressure ? await this.meter.diskOf(node) : undefined;
    const { mirror, registries, clock } = this.deps;
    const layersOf = (image: string) =>
      mirror.layersOf({ image, platform: node.platform }) ?? registries.layersOf(image, node.platform);
    const own =
      space === undefined || isUrgent ? { known: 0, assumed: 0 } : neededSpace(holder, this.live, space, layersOf);
    if (own === null) return { state: "downloading", message: "checking the size of the images" };
    const others = [...this.downloads].filter(([other, each]) => other !== name && each.node === node.name);
    const bytes = own.known + own.assumed;
    const needed = bytes === 0 ? 0 : others.reduce((sum, [, each]) => sum + each.bytes, bytes);
    const wait = this.diskWaits.check(holder, pod, { space, needed, now: clock.monotonic() });
    if (wait !== null) this.downloads.delete(name);
    else if (space !== undefined) this.downloads.set(name, { node: node.name, bytes: own.known });
    return wait;
  }

  private async givesUp(holder: Holder): Promise<boolean> {
    const space = this.diskWaits.hasGivenUp(holder) ? await this.meter.diskOf(holder.node) : undefined;
    return this.diskWaits.givesUp(holder, space);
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
