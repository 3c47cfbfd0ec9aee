import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteFacts } from "../../shared/contract/messages/facts.ts";
import { formatError } from "../../shared/errors.ts";
import { type DownNode, type JsonObject, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { RateLimit } from "../../shared/rate-limit.ts";
import { type Kube, KubeError, type Rights, type Servers, type Validity, type WatchEvent } from "../kube/kube.ts";
import {
  diskStep,
  factText,
  firstCertificateEnd,
  freeInStats,
  type ObservedNode,
  observeNode,
  withNodes,
} from "../observe/node-facts.ts";
import { loadSteps, measureLoad, type NodeLoad, urgentSteps } from "../observe/node-load.ts";
import { type ClusterNode, clusterNode, isPlaceForAgent } from "../observe/nodes.ts";
import { GRANT_COMMAND } from "../rights/missing-rights.ts";
import { asDownNode } from "./down-nodes.ts";

const MINUTE_MS = 60_000;
const DISKS_EVERY_MS = 10 * MINUTE_MS;
/**
 * More free space is reported only this often, because each change causes a report. A disk that
 * gets fuller is always reported.
 */
const RISES_A_DAY = 4;
/** For the same reason, the load changes only this often. A high load is always reported. */
const LOAD_CHANGES_A_DAY = 4;
/** In `disks`, this key stands for the agent's volume. The other keys are names of nodes. */
const VOLUME = "";

export interface FactsWatcherDeps {
  kube: Pick<Kube, "watch"> & Rights & Servers;
  clock: Clock;
  log: Log;
  /**
   * Returns the free space on the agent's volume in percent. It is null for an agent outside of the
   * cluster.
   */
  volumeFree: (() => number | null) | null;
  /** This is set only for an agent in a Pod. */
  place?: SiteFacts["agent"];
  onChange(): void;
  /**
   * This is called before `onChange`. The list is empty if no node is ready, because a version may
   * then be the cause.
   */
  onDownNodes?(nodes: readonly DownNode[]): void;
  /** The list has all nodes while any of them is cordoned or tainted, and is empty otherwise. */
  onTaintedNodes?(nodes: readonly ClusterNode[]): void;
  /** This is called when a node's disk pressure has begun or ended, with a text for people. */
  onDiskPressure(message: string): void;
  /**
   * This is called when the wall clock jumps, because the hub learns the clock's error only from
   * the time in a report.
   */
  onClockJump(): void;
}

interface WatchedNode extends ObservedNode {
  down: DownNode | null;
  place: ClusterNode;
}

function pressureMessage(node: string, hasPressure: boolean, free: number | undefined): string {
  const space = free === undefined ? "" : `, with ${Math.floor(free)} % of its disk free`;
  return hasPressure
    ? `node ${node} is under disk pressure${space}: the kubelet evicts Pods, and downloads wait`
    : `node ${node} is no longer under disk pressure${space}`;
}

function watchedNode(node: KubeObject): WatchedNode {
  return { ...observeNode(node), down: asDownNode(node), place: clusterNode(node) };
}

/**
 * Keeps the facts about the machines up to date. If the agent lacks the permission for some facts,
 * it still collects the others.
 */
export class FactsWatcher {
  private readonly deps: FactsWatcherDeps;
  private readonly stopped = new AbortController();
  private readonly rises: RateLimit;
  private readonly loadChanges = new RateLimit(LOAD_CHANGES_A_DAY, 1440 * MINUTE_MS);
  private cancelTick = () => {};
  private isWatching = false;
  /** The nodes by name. It is null until the API server has answered. */
  private nodes: Map<string, WatchedNode> | null = null;
  private readonly disks = new Map<string, number>();
  /** The last measurement of each disk, in percent. `disks` has the reported steps. */
  private readonly measured = new Map<string, number>();
  /** Holds for each node its last statistics, and the steps of its load that are reported. */
  private readonly loads = new Map<string, { stats: JsonObject; steps: NodeLoad }>();
  /** The names of the nodes that are under disk pressure. */
  private underPressure: ReadonlySet<string> = new Set();
  /**
   * The certificates of the kubelets, by node. The last known certificate stays while a kubelet
   * does not answer.
   */
  private readonly certificates = new Map<string, Validity>();
  private disksReadAt = Number.NEGATIVE_INFINITY;
  private mayListNodes = true;
  private mayReadDisks: boolean | null = null;
  private hasWarned = false;
  private clockOffset: number;
  private facts: SiteFacts | null = null;

  constructor(deps: FactsWatcherDeps) {
    this.deps = deps;
    this.rises = new RateLimit(RISES_A_DAY, 1440 * MINUTE_MS);
    this.clockOffset = deps.clock.now() - deps.clock.monotonic();
  }

  current(): SiteFacts | null {
    return this.facts;
  }

  /**
   * Runs again every minute, so that an agent that may list but not watch nodes still sees changes.
   */
  start(): void {
    const { clock, onClockJump } = this.deps;
    this.cancelTick = clock.after(MINUTE_MS, () => this.start());
    const offset = clock.now() - clock.monotonic();
    if (Math.abs(offset - this.clockOffset) >= MINUTE_MS) {
      this.clockOffset = offset;
      onClockJump();
    }
    if (!this.isWatching) void this.watchNodes();
    if (this.nodes !== null) void this.refresh();
  }

  stop(): void {
    this.cancelTick();
    this.stopped.abort();
  }

  private async watchNodes(): Promise<void> {
    const { kube, log } = this.deps;
    const nodes = new Map<string, WatchedNode>();
    const onEvent = (event: WatchEvent): void => {
      if (event.type === "synced") [this.nodes, this.mayListNodes] = [nodes, true];
      else if (event.type === "deleted") nodes.delete(event.object.metadata.name);
      else if (event.type !== "bookmark") nodes.set(event.object.metadata.name, watchedNode(event.object));
      if (this.nodes === nodes) void this.refresh();
    };
    this.isWatching = true;
    try {
      await kube.watch({ apiVersion: "v1", kind: "Node" }, { onEvent, signal: this.stopped.signal });
    } catch (error) {
      log.debug({ words: formatError(error) }, "cannot watch the nodes");
      if (error instanceof KubeError && error.errorClass === "forbidden" && this.nodes !== nodes) {
        [this.nodes, this.mayListNodes] = [new Map(), false];
        void this.refresh();
      }
    }
    this.isWatching = false;
  }

  private async refresh(): Promise<void> {
    const { clock, volumeFree, onDownNodes, onTaintedNodes, onDiskPressure } = this.deps;
    const down = [...(this.nodes?.values() ?? [])].flatMap((node) => node.down ?? []);
    onDownNodes?.(down.length === this.nodes?.size ? [] : down);
    const places = [...(this.nodes?.values() ?? [])].map(({ place }) => place);
    onTaintedNodes?.(places.some((node) => node.taints.length + node.temporaryTaints.length > 0) ? places : []);
    const changed = this.notePressure();
    if (changed.length > 0) {
      // A measurement from before the change would contradict the pressure.
      for (const name of [...changed, VOLUME]) for (const values of [this.disks, this.measured]) values.delete(name);
      this.disksReadAt = Number.NEGATIVE_INFINITY;
    }
    if (volumeFree !== null && clock.monotonic() - this.disksReadAt >= DISKS_EVERY_MS) {
      this.disksReadAt = clock.monotonic();
      this.setDisk(VOLUME, volumeFree());
      await this.readNodeStats();
    }
    if (this.stopped.signal.aborted) return;
    for (const name of changed)
      onDiskPressure(pressureMessage(name, this.underPressure.has(name), this.measured.get(name)));
    this.publish();
  }

  /** Returns the nodes whose disk pressure has begun or ended since the last call. */
  private notePressure(): string[] {
    const before = this.underPressure;
    const nodes = [...(this.nodes ?? [])];
    this.underPressure = new Set(
      nodes.flatMap(([name, { facts }]) => (facts.pressure?.includes("DiskPressure") ? name : [])),
    );
    return nodes.flatMap(([name]) => (before.has(name) === this.underPressure.has(name) ? [] : name));
  }

  /**
   * A node whose kubelet does not answer keeps its last value, because a full disk may be the
   * reason.
   */
  private async readNodeStats(): Promise<void> {
    const { kube, log } = this.deps;
    const nodes = [...(this.nodes ?? [])];
    for (const name of this.disks.keys()) if (name !== VOLUME && !this.nodes?.has(name)) this.disks.delete(name);
    for (const name of this.loads.keys()) if (!this.nodes?.has(name)) this.loads.delete(name);
    for (const [name, { kubelet, facts, cores }] of nodes) {
      if (kubelet === null || facts.notReadySince !== undefined || this.stopped.signal.aborted) continue;
      try {
        this.mayReadDisks ||= await kube.mayI({ group: "", resource: "nodes/stats", verb: "get" });
        if (!this.mayReadDisks) return;
        const { summary, certificate } = await kube.kubeletStats(kubelet.host, kubelet.port);
        this.setDisk(name, freeInStats(summary));
        this.setLoad(name, objectAt(summary, "node"), cores);
        if (certificate !== null) this.certificates.set(name, certificate);
      } catch (error) {
        log.debug({ node: name, words: formatError(error) }, "cannot read the disk of a node");
      }
    }
  }

  private setDisk(name: string, free: number | null): void {
    if (free === null) return;
    this.measured.set(name, free);
    const last = this.disks.get(name);
    const step = diskStep(free, last);
    if (last === undefined || step <= last || this.rises.allows(this.deps.clock.monotonic()))
      this.disks.set(name, step);
  }

  private setLoad(name: string, stats: JsonObject, cores: number): void {
    const last = this.loads.get(name);
    const steps = loadSteps(measureLoad(stats, last?.stats ?? {}, cores), last?.steps);
    const urgent = urgentSteps(steps, last?.steps);
    const mayChange = !equalJson(steps, urgent) && this.loadChanges.allows(this.deps.clock.monotonic());
    this.loads.set(name, { stats, steps: mayChange ? steps : urgent });
  }

  private publish(): void {
    const { kube, log, place, onChange } = this.deps;
    const diskOf = (name: string) => {
      const diskFree = this.disks.get(name);
      return diskFree === undefined ? {} : { diskFree };
    };
    const forbidden = this.mayListNodes ? (this.mayReadDisks === false ? "disks" : null) : "nodes";
    if (forbidden !== null && !this.hasWarned) {
      this.hasWarned = true;
      log.warn(
        { fix: GRANT_COMMAND },
        `the agent lacks the right to read the ${forbidden}, so the hub cannot show them`,
      );
    }
    const ofKubelets = [...(this.nodes?.keys() ?? [])].flatMap((name) => this.certificates.get(name) ?? []);
    const endsAt = firstCertificateEnd(kube.certificateEndsAt, ofKubelets);
    const hasOtherPlace = [...(this.nodes ?? [])].some(
      ([name, node]) => name !== place?.node && isPlaceForAgent(node.place),
    );
    const facts = withNodes(
      {
        ...diskOf(VOLUME),
        ...(place && hasOtherPlace && { agent: { ...place, node: factText(place.node) } }),
        ...(endsAt !== null && { certificateEnds: formatTimestamp(endsAt) }),
        ...(forbidden !== null && { forbidden }),
      },
      [...(this.nodes ?? [])].map(([name, node]) => ({
        ...node.facts,
        ...diskOf(name),
        ...this.loads.get(name)?.steps,
      })),
    );
    if (equalJson(facts, this.facts)) return;
    this.facts = facts;
    onChange();
  }
}
