import { condition, isTrue, numberAt } from "../../shared/health/conditions.ts";
import {
  formatRef,
  groupKindOf,
  identityOf,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { needsOf } from "../../shared/render/losses.ts";
import type { ForeignPod } from "./foreign-pod.ts";
import { KindWatch, type WatchDeps, type WatchHandlers } from "./kind-watch.ts";
import { ownerRefOf, podSpecHash } from "./observe-pod.ts";
import { type CronRun, type PodFailure, type SeenPod, worstExitOf } from "./pod-failure.ts";

/** A Job that has no Pod, or only Pods that are being created, cannot start after this time. */
const START_MS = 60_000;
/** A Job that cannot start never fails by itself, so it counts as failed after this time. */
const GIVE_UP_MS = 600_000;
const NEEDED_KINDS: ReadonlySet<string> = new Set(["ConfigMap", "Secret", "ServiceAccount"]);

interface RunningJob extends CronRun {
  ref: ObjectRef;
  uid: string;
  template: string;
  /** The number of its Pods, or null if the Job is suspended or waits before its next attempt. */
  active: number | null;
  /** Names what its next Pod cannot start without, as `needsOf` does. */
  needs: readonly string[];
  /** An object is pruned when this Job ends. */
  isAwaited?: true;
  /** The Job has been reported as failed, because it cannot start. */
  isGivenUp?: true;
  cancelTimer(): void;
}

interface CronRunsDeps extends WatchDeps {
  onFailure?(failure: PodFailure): void;
  onChange(): void;
  podsOf(job: string): ForeignPod[];
}

/**
 * Follows the Jobs of CronJobs until they end. These Jobs lack the label of their bundle, so there
 * is one watch for each namespace in which a bundle has a CronJob.
 */
export class CronRuns {
  /** The namespaces in which RBAC refuses the watch. The watch keeps trying. */
  readonly forbidden = new Set<string>();
  private readonly watches = new Map<string, KindWatch>();
  private readonly listed = new Set<string>();
  /** The key is the name of the Job. */
  private readonly running = new Map<string, RunningJob>();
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

  /**
   * Returns the Jobs that cannot start. A Job with a Pod that the agent has not seen may be
   * running.
   */
  stalled(now: number): RunningJob[] {
    return [...this.running.values()].filter((run) => this.isStalled(run, now));
  }

  /** Returns why a Job may still need the object, or null. The end of that Job is a change. */
  whyNeeded(ref: ObjectRef): string | null {
    if (!NEEDED_KINDS.has(groupKindOf(ref))) return null;
    const { namespace } = ref;
    if (this.watches.has(namespace) && !this.listed.has(namespace) && !this.forbidden.has(namespace))
      return "the site has listed the Jobs that may need it";
    const job = [...this.running.values()].find(({ needs }) => needs.some((need) => need.endsWith(identityOf(ref))));
    if (job === undefined) return null;
    job.isAwaited = true;
    return `the Job ${job.ref.name}, which needs it, has ended`;
  }

  close(): void {
    for (const watch of this.watches.values()) watch.stop();
    for (const run of this.running.values()) run.cancelTimer();
  }

  private isStalled({ ref, active, createdAt }: RunningJob, now: number): boolean {
    const pods = this.deps.podsOf(formatRef(ref)).filter(({ hasEnded, deleting }) => !hasEnded && !deleting);
    const isLate = (since: number): boolean => now - since >= START_MS;
    const cannotStart = ({ isPending, problem, createdAt: since }: ForeignPod): boolean =>
      isPending && (problem === null ? isLate(since) : problem.kind === "blocked");
    return pods.length === active && (isLate(createdAt) || active > 0) && pods.every(cannotStart);
  }

  /** Returns a function that cancels the check. */
  private checkLater(name: string): () => void {
    const { clock, podsOf, onFailure } = this.deps;
    return clock.after(GIVE_UP_MS, () => {
      const run = this.running.get(name);
      if (run === undefined) return;
      if (!this.isStalled(run, clock.monotonic())) {
        run.cancelTimer = this.checkLater(name);
        return;
      }
      run.isGivenUp = true;
      const problem = podsOf(name).find((pod) => pod.problem !== null)?.problem;
      onFailure?.({ kind: "job", run, reason: problem?.message ?? "no Pod starts" });
    });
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
          if (name.startsWith(`batch/v1 Job ${namespace}/`) && !listed.has(name)) this.end(name);
        listed.clear();
        const isNews = this.forbidden.delete(namespace) || !this.listed.has(namespace);
        this.listed.add(namespace);
        if (isNews) this.deps.onChange();
      },
      onChange: (type, job) => (type === "deleted" ? this.end(formatRef(refOf(job))) : this.update(job)),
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

  private end(name: string): void {
    const run = this.running.get(name);
    this.running.delete(name);
    run?.cancelTimer();
    if (run?.isAwaited) this.deps.onChange();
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
      this.end(name);
      if (run && failure && !run.isGivenUp)
        this.deps.onFailure?.({ kind: "job", run, reason: String(failure["reason"]) });
      return;
    }
    const hasRun = numberAt(status, "failed") + numberAt(status, "succeeded") > 0;
    const pods = numberAt(status, "active");
    const active = (hasRun && pods === 0) || objectAt(job, "spec")["suspend"] === true ? null : pods;
    const facts = { ref: refOf(job), uid: String(job.metadata["uid"]), template: podSpecHash(job), active };
    if (run !== undefined) Object.assign(run, facts);
    else {
      const [first] = objectsAt(objectAt(objectAt(objectAt(job, "spec"), "template"), "spec"), "containers");
      const [cronJob, createdAt] = [formatRef(owner), this.deps.clock.monotonic()];
      this.running.set(name, {
        ...facts,
        needs: needsOf(job),
        cronJob,
        createdAt,
        pod: null,
        container: String(first?.["name"]),
        exitCode: 0,
        cancelTimer: this.checkLater(name),
      });
    }
  }
}
