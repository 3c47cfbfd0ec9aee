import { formatRef, type KubeObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { condition, isTrue } from "./conditions.ts";
import { KindWatch, type WatchDeps, type WatchHandlers } from "./kind-watch.ts";
import { ownerRefOf } from "./observe-pod.ts";
import { type CronRun, type PodFailure, type SeenPod, worstExitOf } from "./pod-failure.ts";

interface CronRunsDeps extends WatchDeps {
  onFailure?(failure: PodFailure): void;
  onChange(): void;
}

/**
 * Follows the Jobs of CronJobs until they end. These Jobs lack the label of their bundle, so there
 * is one watch for each namespace in which a bundle has a CronJob.
 */
export class CronRuns {
  /** The namespaces in which RBAC refuses the watch. The watch keeps trying. */
  readonly forbidden = new Set<string>();
  private readonly watches = new Map<string, KindWatch>();
  /** The key is the name of the Job. */
  private readonly running = new Map<string, CronRun>();
  private readonly deps: CronRunsDeps;

  constructor(deps: CronRunsDeps) {
    this.deps = deps;
  }

  watch(namespace: string): void {
    if (this.watches.has(namespace)) return;
    const kind = { apiVersion: "batch/v1", kind: "Job" };
    this.watches.set(namespace, new KindWatch(kind, { namespace }, this.deps, this.handlersOf(namespace)));
  }

  /** Must be called with each status of the Pod of a Job. */
  notePod(object: KubeObject, pod: SeenPod): void {
    const run = this.running.get(pod.workload);
    // The exit code of a Pod that is being deleted only says that it was stopped.
    if (run === undefined || object.metadata["deletionTimestamp"] !== undefined) return;
    const exit = worstExitOf(object);
    const isNew = run.pod?.uid !== pod.uid || run.exitCode !== exit.exitCode;
    Object.assign(run, exit, { pod });
    if (isNew && exit.exitCode !== 0) this.deps.onFailure?.({ kind: "attempt", run });
  }

  close(): void {
    for (const watch of this.watches.values()) watch.stop();
  }

  private handlersOf(namespace: string): WatchHandlers {
    const listed = new Set<string>();
    return {
      onListing: () => listed.clear(),
      onListed: (job) => {
        listed.add(formatRef(refOf(job)));
        this.update(job);
      },
      onSynced: () => {
        for (const name of this.running.keys())
          if (name.startsWith(`batch/v1 Job ${namespace}/`) && !listed.has(name)) this.running.delete(name);
        listed.clear();
        if (this.forbidden.delete(namespace)) this.deps.onChange();
      },
      onChange: (type, job) => (type === "deleted" ? this.running.delete(formatRef(refOf(job))) : this.update(job)),
      onVisibilityChange: () => {},
      onForbidden: () => {
        if (!this.forbidden.has(namespace)) {
          const fix = "run `skerry-agent install` again, or apply the output of `skerry-agent rbac`";
          this.deps.log.warn({ namespace, fix }, "the agent may not watch Jobs, so failures of CronJobs are unknown");
          this.forbidden.add(namespace);
          this.deps.onChange();
        }
        this.watches.get(namespace)?.relist();
        return false;
      },
    };
  }

  /**
   * A Job that has ended when it is first seen ran while no agent counted, or is counted already.
   */
  private update(job: KubeObject): void {
    const owner = ownerRefOf(job);
    if (owner?.kind !== "CronJob") return;
    const [name, status] = [formatRef(refOf(job)), objectAt(job, "status")];
    const run = this.running.get(name);
    // Kubernetes sets `FailureTarget` first, while the Job's Pods and their logs still exist.
    const failure = ["FailureTarget", "Failed"].map((type) => condition(status, type)).find(isTrue);
    if (failure !== undefined || isTrue(condition(status, "Complete"))) {
      this.running.delete(name);
      if (run && failure) this.deps.onFailure?.({ kind: "job", run, reason: String(failure["reason"]) });
    } else if (run === undefined) {
      const [first] = objectsAt(objectAt(objectAt(objectAt(job, "spec"), "template"), "spec"), "containers");
      const [cronJob, createdAt] = [formatRef(owner), this.deps.clock.monotonic()];
      this.running.set(name, { cronJob, createdAt, pod: null, container: String(first?.["name"]), exitCode: 0 });
    }
  }
}
