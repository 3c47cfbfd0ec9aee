import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { distinctLosses, type Loss, MAX_LOSSES } from "../../shared/contract/messages/losses.ts";
import { isSettled } from "../../shared/contract/messages/report.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { mountedClaims } from "../../shared/render/losses.ts";
import type { EventDraft } from "../hub-link/events.ts";
import type { Kube } from "../kube/kube.ts";
import type { AgentStore, BundleState, PossibleLoss, StoredLoss } from "../store/store.ts";
import { isRollingBack, isSameRevision } from "../target/bundle-state.ts";
import type { TrialState } from "../target/trial-state.ts";
import { changesWebhook, workloadsToProbe } from "./admission-changes.ts";
import { changedCronJobs, newNeedsOf } from "./changed-cron-jobs.ts";
import { deletedNeeds, findWorking } from "./find-working.ts";
import { judgeLoss } from "./judge-loss.ts";
import { LiveCluster } from "./live-cluster.ts";
import { type Probe, probePod } from "./probe-pod.ts";
import { droppedObjects, isOwn, objectsAfter, objectsBefore, type Update, withOwner } from "./update.ts";

/** Admission reads from caches, which need a moment to learn of a changed or pruned object. */
const SETTLE_MS = 2_000;
/** A loss must last this long, because an operator may be about to create what is missing. */
const CONFIRM_MS = 10_000;
/** While Pods are being deleted, the site waits up to this long for the cluster to settle. */
const CONFIRM_AT_MOST_MS = 90_000;
/**
 * For this long, the site looks at a new loss at growing intervals, to see whether it has ended.
 */
const FOLLOW_MS = 3_600_000;
/** After this time, no further dry run starts, so that the other bundles are not kept waiting. */
const MAX_PROBE_MS = 15_000;
/** An intended loss never ends, so an update forgets the losses that are older than this. */
const REMEMBER_MS = 30 * 86_400_000;

interface LossTrackerDeps {
  store: AgentStore;
  kube: Kube;
  clock: Clock;
  log: Log;
  trial: Pick<TrialState, "deployment">;
}

/**
 * Finds out what the updates of one bundle lose at the site. It does nothing while no version
 * changes. `update` is a function everywhere, because it may have to render the earlier version.
 */
export class LossTracker {
  private readonly deps: LossTrackerDeps;
  private readonly recordEvent: (event: EventDraft) => void;
  private probedUpdate = "";
  private reviewedSite = "";
  /** Names the update that the site last suspected of a loss, and the monotonic time in ms. */
  private suspected = { moment: "", at: Number.NEGATIVE_INFINITY };
  /** This is the monotonic time in ms at which `review` has something to do. */
  reviewAt: number | null = null;

  constructor(deps: LossTrackerDeps, recordEvent: (event: EventDraft) => void) {
    this.deps = deps;
    this.recordEvent = recordEvent;
  }

  /**
   * Notes what works, and whose Pods the API server accepts. Call this before an update applies
   * anything. Returns true if the bundle's state has changed.
   */
  async beforeUpdate(state: BundleState, update: () => Update): Promise<boolean> {
    if (state.state !== "applying" || returnsToCommitted(state) || this.probedUpdate === momentOf(state)) return false;
    const versions = update();
    const cluster = this.cluster(versions, new Set());
    const found = (await findWorking(versions, cluster)).filter((each) => !undoesClaim(each, state, versions));
    // The update cannot apply anything either, so the next cycle is early enough.
    if (cluster.isUnreachable) return false;
    this.probedUpdate = momentOf(state);
    const probes = await this.probe(state, workloadsToProbe(objectsBefore(versions), objectsAfter(versions)));
    const names = [...probes].flatMap(([name, probe]) => (probe.is === "admitted" ? name : []));
    if (cluster.failure !== null) this.goOnWithout(state, "what works before the update", cluster.failure);
    // What an interrupted update has noted comes first, because that update may have broken it.
    const working = Map.groupBy([...(state.working ?? []), ...found], placeOf);
    return this.save(state, (current) => ({
      ...current,
      ...(names.length > 0 && { admitted: [...new Set([...(state.admitted ?? []), ...names])] }),
      ...(working.size > 0 && { working: Array.from(working.values(), ([first]) => first as PossibleLoss) }),
    }));
  }

  /** Returns the state to commit. If anything may be lost, `review` must decide about it. */
  async atCommit(state: BundleState, update: () => Update): Promise<BundleState> {
    const known = (state.losses ?? []).filter(({ at }) => this.deps.clock.now() - at < REMEMBER_MS);
    // A rollback undoes what was never committed, so it may end losses, but has none of its own.
    if (returnsToCommitted(state)) return withLosses(state, known);
    const versions = update();
    const cluster = this.cluster(versions, droppedObjects(versions));
    const site = { cluster, manifests: objectsAfter(versions) };
    const cronJobs = changedCronJobs(versions);
    const working = [...(await deletedNeeds(versions, cluster)), ...newNeedsOf(cronJobs, versions)];
    // The controller of a new quota needs a moment to count the Pods.
    for (const each of state.working ?? [])
      if ((isRefusal(each) && state.admitted) || (await judgeLoss(each, site)).is !== "intact") working.push(each);
    const admitted = [...new Set([...(state.admitted ?? []), ...cronJobs.map(({ name }) => name)])];
    if (admitted.length + working.length + known.length === 0) return withLosses(state, known);
    return { ...withLosses(state, known), admitted, ...(working.length > 0 && { working }) };
  }

  /**
   * Looks at the cluster again once the site has pruned, and repeats the dry runs. It also drops
   * the losses that have ended. Returns true if the bundle's state has changed.
   */
  async review(state: BundleState, isPruning: boolean, update: (() => Update) | null): Promise<boolean> {
    const { store, clock } = this.deps;
    if (update === null || !isSettled(state) || (state.admitted ?? state.losses) === undefined) {
      [this.reviewedSite, this.reviewAt] = ["", null];
      return false;
    }
    const now = clock.monotonic();
    const site = store.bundleStates().map(momentOf).join();
    if (site !== this.reviewedSite || isPruning || store.diskFailure() !== null)
      [this.reviewedSite, this.reviewAt] = [site, now + SETTLE_MS];
    if (this.reviewAt === null || now < this.reviewAt) return false;
    const versions = update();
    const cluster = this.cluster(versions, droppedObjects(versions));
    const found = await lostAmong(state.working ?? [], versions, cluster, "drop");
    if (state.admitted !== undefined && this.suspected.moment !== momentOf(state))
      this.suspected = { moment: momentOf(state), at: now };
    const age = now - this.suspected.at;
    const isUnsure = state.working !== undefined && (found.length > 0 || cluster.failure !== null);
    if (isUnsure && age < (cluster.hasTerminatingPods || cluster.failure ? CONFIRM_AT_MOST_MS : CONFIRM_MS)) {
      this.reviewAt = now + SETTLE_MS;
      return false;
    }
    if (state.working && cluster.failure) this.goOnWithout(state, "what works after the update", cluster.failure);
    const { refused, lasting } = await this.repeatDryRuns(state, versions);
    const observed = (state.losses ?? []).filter((loss) => !isOfDryRun(loss));
    const known = [...lasting, ...(await lostAmong(observed, versions, cluster, "keep"))];
    const losses = [
      ...[...found, ...refused].map((loss) => ({ ...withOwner(loss, versions), at: clock.now() })),
      ...known,
    ];
    this.reviewAt = losses.length > 0 && age < FOLLOW_MS ? now + Math.max(age, CONFIRM_MS) : null;
    return this.save(state, (current) => withLosses(current, losses));
  }

  private async repeatDryRuns(
    state: BundleState,
    versions: Update,
  ): Promise<{ refused: Loss[]; lasting: StoredLoss[] }> {
    const { admitted = [], losses = [] } = state;
    const [after, known] = [objectsAfter(versions), losses.filter(isOfDryRun)];
    const names = new Set([...admitted, ...known.map(({ object }) => object)]);
    const workloads = after.filter((object) => names.has(formatRef(refOf(object))));
    const probes = await this.probe(state, workloads);
    // Any webhook can be down for a moment, so only one that the update has changed is a cause.
    const isLoss = (probe: Probe): boolean =>
      probe.is === "refused" ||
      (probe.is === "unanswered" && changesWebhook(probe.webhook, objectsBefore(versions), after));
    const refused = [...probes].flatMap(([object, probe]): Loss[] =>
      "message" in probe && admitted.includes(object) && isLoss(probe)
        ? [{ kind: "refused", object, what: probe.message }]
        : [],
    );
    return {
      refused,
      lasting: known.filter(({ object }) => probes.has(object) && probes.get(object)?.is !== "admitted"),
    };
  }

  /** Only an agent in a Pod reaches other Pods, and it connects only to those of the bundle. */
  private cluster(versions: Update, dropped: ReadonlySet<string>): LiveCluster {
    const { kube, trial } = this.deps;
    return new LiveCluster(kube, { dropped, mayConnect: (pod) => trial.deployment !== null && isOwn(pod, versions) });
  }

  private async probe(state: BundleState, workloads: readonly KubeObject[]): Promise<Map<string, Probe>> {
    const { kube, clock } = this.deps;
    const deadline = clock.monotonic() + MAX_PROBE_MS;
    const probes = new Map<string, Probe>();
    for (const workload of workloads) {
      const isLate = clock.monotonic() >= deadline;
      const probe: Probe = isLate
        ? { is: "unknown", message: "the API server is slow" }
        : await probePod(workload, kube);
      probes.set(formatRef(refOf(workload)), probe);
    }
    const [name, first] = [...probes].find(([, probe]) => probe.is === "unknown") ?? [];
    if (first?.is === "unknown") this.goOnWithout(state, `whether ${name} can get a new Pod`, first.message);
    return probes;
  }

  private goOnWithout({ bundle, running }: BundleState, check: string, cause: string): void {
    const words = `the site cannot check ${check}, and goes on: ${cause}`;
    this.deps.log.warn({ bundle, words }, "a loss may go unnoticed");
    if (this.deps.store.diskFailure() === null) this.recordEvent({ kind: "source", digest: running.digest, words });
  }

  private save(state: BundleState, change: (current: BundleState) => BundleState): boolean {
    const { store } = this.deps;
    const current = store.bundleState(state.bundle) ?? state;
    const next = change(current);
    if (equalJson(next, current) || store.diskFailure() !== null) return false;
    store.saveBundleState(next);
    return true;
  }
}

function momentOf({ running: { digest, values, record }, since }: BundleState): string {
  return `${digest} ${values} ${record} ${since}`;
}

function returnsToCommitted({ committed, running }: BundleState): boolean {
  return committed !== null && isSameRevision(committed, running);
}

/** A revert or a fix is meant to give a workload the claim back that it had before. */
function undoesClaim({ kind, object }: Loss, state: BundleState, { running }: Update): boolean {
  if (kind !== "claim" || isRollingBack(state)) return kind === "claim";
  const workload = running.objects.find(({ ref }) => formatRef(ref) === object)?.object;
  const claims = new Set(workload && mountedClaims(workload));
  return (state.losses ?? []).some((loss) => loss.object === object && claims.has(loss.what));
}

function placeOf({ kind, object, what, route }: PossibleLoss): string {
  return [kind, object, kind === "backend" ? "" : what, route].join(" ");
}

function isRefusal({ kind }: Loss): boolean {
  return kind === "refused";
}

/** A quota refuses the Pods of a namespace, and the site sees that without a dry run. */
function isOfDryRun(loss: Loss): boolean {
  return isRefusal(loss) && !loss.object.startsWith("v1 Namespace ");
}

/** `ifUnknown` says what happens to an entry about which the cluster gives no answer. */
async function lostAmong<Each extends PossibleLoss>(
  entries: readonly Each[],
  versions: Update,
  cluster: LiveCluster,
  ifUnknown: "keep" | "drop",
): Promise<Each[]> {
  const [site, lost] = [{ cluster, manifests: objectsAfter(versions) }, [] as Each[]];
  for (const entry of entries) {
    const verdict = await judgeLoss(entry, site);
    if (verdict.is === "lost") lost.push({ ...entry, what: verdict.what });
    else if (verdict.is === "unknown" && ifUnknown === "keep") lost.push(entry);
  }
  return lost;
}

function withLosses(state: BundleState, all: readonly StoredLoss[]): BundleState {
  const { losses: _losses, admitted: _admitted, working: _working, ...rest } = state;
  const losses = distinctLosses(all).slice(0, MAX_LOSSES);
  return { ...rest, ...(losses.length > 0 && { losses }) };
}
