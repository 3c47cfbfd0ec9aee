import { isDeepStrictEqual } from "node:util";
import type { DownNode, KubeObject, ObservedPod } from "../../shared/kubernetes/kube-object.ts";
import { type ContainerExit, type KnownExits, mayHaveWaited, NOTICE_MS, newExits } from "./container-exits.ts";
import { KindWatch, type WatchDeps, type WatchHandlers } from "./kind-watch.ts";
import { isJob, observePod } from "./observe-pod.ts";

/**
 * This selector leaves out holder Pods, which only keep images on a node and belong to no workload.
 */
const LABELS = "!skerry.dev/holder";

export interface LivePodsDeps extends WatchDeps {
  /** This is called once for each end of a container that may be a crash. */
  onContainerExit?(pod: ObservedPod, exit: ContainerExit): void;
}

/**
 * Keeps a summary of each Pod in the namespaces with workloads. Pods do not have the label of their
 * bundle, so there is one watch for each namespace.
 */
export class LivePods {
  private readonly watches = new Map<string, KindWatch>();
  /** The key is the UID of the Pod. */
  private readonly pods = new Map<string, ObservedPod>();
  private readonly exits = new Map<string, KnownExits>();
  /** The monotonic time in ms at which a Pod last went away or finished starting, by workload. */
  private readonly changedAt = new Map<string, number>();
  /**
   * The namespaces in which RBAC refuses the watch. The watch keeps trying, because the permission
   * may be granted later.
   */
  readonly forbidden = new Set<string>();
  private grouped: ReadonlyMap<string, readonly ObservedPod[]> | null = null;
  /** A Pod on one of these nodes is not ready, but it is not starting either. */
  downNodes: readonly DownNode[] = [];
  private readonly deps: LivePodsDeps;
  private readonly onChange: (workload: string) => void;

  constructor(deps: LivePodsDeps, onChange: (workload: string) => void) {
    this.deps = deps;
    this.onChange = onChange;
  }

  watch(namespace: string): void {
    if (this.watches.has(namespace)) return;
    const kind = { apiVersion: "v1", kind: "Pod" };
    const selection = { namespace, labels: LABELS };
    this.watches.set(namespace, new KindWatch(kind, selection, this.deps, this.handlersOf(namespace)));
  }

  byWorkload(): ReadonlyMap<string, readonly ObservedPod[]> {
    this.grouped ??= Map.groupBy(this.pods.values(), ({ workload }) => workload);
    return this.grouped;
  }

  close(): void {
    for (const watch of this.watches.values()) watch.stop();
  }

  private handlersOf(namespace: string): WatchHandlers {
    const listed = new Set<string>();
    const removeUnlisted = (): void => {
      for (const { uid, ref } of this.pods.values())
        if (ref.namespace === namespace && !listed.has(uid)) this.remove(uid);
      listed.clear();
    };
    return {
      onListing: () => listed.clear(),
      onListed: (pod) => {
        listed.add(uidOf(pod));
        this.update(pod);
      },
      onSynced: () => {
        this.forbidden.delete(namespace);
        removeUnlisted();
      },
      onChange: (type, pod) => (type === "deleted" ? this.remove(uidOf(pod)) : this.update(pod)),
      onVisibilityChange: () => {},
      onForbidden: () => {
        if (!this.forbidden.has(namespace)) {
          const fix = "run `skerry-agent install` again, or apply the output of `skerry-agent rbac`";
          this.deps.log.warn({ namespace, fix }, "the agent may not watch Pods, so restarts do not count for health");
        }
        this.forbidden.add(namespace);
        removeUnlisted();
        this.watches.get(namespace)?.relist();
        return false;
      },
    };
  }

  private update(object: KubeObject): void {
    const previous = this.pods.get(uidOf(object));
    const pod = observePod(object, previous, this.reachablePods(), this.deps.clock.monotonic());
    const hasStarted = previous?.startingSince != null && (pod.isReady || pod.hasEnded) && pod.startingSince === null;
    if (hasStarted || (pod.deleting && previous?.deleting === false && !pod.hasEnded))
      this.changedAt.set(pod.workload, this.deps.clock.monotonic());
    this.reportExits(object, pod);
    if (isDeepStrictEqual(pod, previous)) return;
    this.pods.set(pod.uid, pod);
    this.grouped = null;
    this.onChange(pod.workload);
  }

  private reportExits(object: KubeObject, pod: ObservedPod): void {
    const now = this.deps.clock.monotonic();
    for (const [workload, at] of this.changedAt) if (now - at > NOTICE_MS) this.changedAt.delete(workload);
    // A Job has its own limit of attempts, and fails as a whole.
    if (isJob(pod.workload)) return;
    const { known, exits } = newExits(object, this.exits.get(pod.uid));
    this.exits.set(pod.uid, known);
    for (const exit of exits) {
      const site = { pods: [...this.reachablePods()], changed: [...this.changedAt.keys()], now };
      if (!mayHaveWaited(exit, pod, site)) this.deps.onContainerExit?.(pod, exit);
    }
  }

  private *reachablePods(): Iterable<ObservedPod> {
    for (const pod of this.pods.values()) if (!this.downNodes.some(({ name }) => name === pod.node)) yield pod;
  }

  private remove(uid: string): void {
    const pod = this.pods.get(uid);
    if (pod === undefined) return;
    this.pods.delete(uid);
    this.exits.delete(uid);
    this.grouped = null;
    this.onChange(pod.workload);
  }
}

function uidOf({ metadata }: KubeObject): string {
  return String(metadata["uid"]);
}
