import { maxHoldMs } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatTimestamp, matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { Assignment, AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import { cutWaitingText } from "../../shared/contract/messages/blocked.ts";
import type { AgentProblem, PreparedRevision } from "../../shared/contract/messages/report.ts";
import type { ReportedSuspension } from "../../shared/contract/messages/suspension.ts";
import { formatError } from "../../shared/errors.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { SerialRunner } from "../../shared/process/serial-runner.ts";
import type { CommittedVersion } from "../../shared/verify/requirements.ts";
import type { CrashCounter } from "../features/crashes/crash-counter.ts";
import type { CrashFinder } from "../features/crashes/crash-finder.ts";
import { countableCrashes } from "../features/crashes/crash-owners.ts";
import type { HoldTracker } from "../features/hold/hold-tracker.ts";
import type { OperationTracker } from "../features/operations/operation-tracker.ts";
import type { HubSession } from "../hub-link/hub-session.ts";
import {
  type BundleImageState,
  type BundleReportInput,
  buildReport,
  type ReportInput,
  type UnnumberedReport,
  withProblem,
} from "../hub-link/report.ts";
import { blockOf } from "../hub-link/waiting-on.ts";
import type { BackupSync } from "../identity/backup-sync.ts";
import { type BundleOwnership, without } from "../plan/ownership.ts";
import { delegationsFor } from "../rights/delegations-for.ts";
import type { RootFollower } from "../rights/follow-root.ts";
import { missingDigests } from "../sources/accept-version.ts";
import { staleSince } from "../sources/freeze-detection.ts";
import { neededDigests, neededRecords } from "../sources/needed-content.ts";
import type { Trust } from "../sources/trust.ts";
import type { BundleState, MaintenanceHold } from "../store/store.ts";
import { activeAdoption, remainingSteps, reportIntervalMs } from "../target/active-adoption.ts";
import type { OwnerState } from "../target/owner-rules.ts";
import type { RunningBundle } from "../target/running-bundle.ts";
import { minimumTimeAfter, type TrustedTime } from "../target/trusted-time.ts";
import { BundleReconciler, type BundleReconcilerDeps } from "./bundle-reconciler.ts";
import type { BundleResolver, DecisionContext } from "./bundle-resolver.ts";
import type { BundleView } from "./bundle-view.ts";
import { cycleInputsKey } from "./cycle-inputs.ts";
import { Preparer } from "./preparer.ts";
import { CONTENT_MISSING } from "./progress.ts";
import { refusedVersions } from "./refused-versions.ts";
import { TARGET_REFUSAL_ID } from "./target-refusal.ts";
import { reportedOwner, type Upcoming, upcomingOf } from "./waiting-updates.ts";

const RETRY_MS = 5_000;
/**
 * A site reports at least this often during a download, because the hub would take a silent site
 * for offline.
 */
const DOWNLOAD_REPORT_MS = 120_000;
/**
 * A cycle runs at least this often, so that the status of a quiet site stays fresh, and its metrics
 * show that the loop works.
 */
const RESYNC_MS = 300_000;

export interface DecisionInputs {
  resolver: Pick<BundleResolver, "resolve" | "objectsHash" | "rendered" | "isRemoved">;
  context: DecisionContext;
}

/** A person at a test site can try a change of a bundle, which the loop then leaves alone. */
export interface Trials {
  /** This is called before the bundles are reconciled, and does not throw. */
  update(): Promise<void>;
  /** Says who is trying the bundle, or returns null if nobody is. */
  message(bundle: string): string | null;
  suspensions(): ReportedSuspension[];
  /** Returns the time in ms after which `update` must be called again, or null. */
  wakeIn(): number | null;
}

export interface ReconcileLoopDeps extends BundleReconcilerDeps {
  /** Returns the free disk space in bytes, or null if it is unknown. */
  freeBytes(): number | null;
  hubSession: HubSession;
  backupSync: BackupSync;
  holdTracker: Pick<HoldTracker, "update" | "message">;
  /** This is set if the owner of the site decides when a version starts. */
  ownerState?: (() => OwnerState) | undefined;
  operationTracker?: Pick<OperationTracker, "update" | "message" | "suspensions">;
  trials?: Trials;
  crashCounter?: Pick<CrashCounter, "update" | "reported" | "lastLog">;
  crashFinder?: Pick<CrashFinder, "unreadable">;
  rootFollower?: RootFollower;
  boot: string;
  /** This is true if the site has no hub, and takes the newest version on its disk. */
  adopt: boolean;
  /** Returns why the agent may not act at the moment, or null if it may. */
  pauseReason?(): string | null;
  time(): TrustedTime;
  trust(): Trust;
  /** Returns the current assignment set, or null if the site has none. */
  assignments(): AssignmentSet | null;
  /** Receives the digests of versions that are assigned or running, but not on disk. */
  onMissingVersions(digests: readonly string[]): void;
}

/** The inputs of one cycle, which are read once when it begins. */
interface Cycle {
  trust: Trust;
  assignments: AssignmentSet | null;
  time: TrustedTime;
  maintenanceHold: MaintenanceHold | "unknown" | null;
  owner: OwnerState | undefined;
  /** The state of each bundle, as it was stored when the cycle began. */
  states: ReadonlyMap<string, BundleState>;
  /**
   * What each bundle has committed, and which objects it owns. Both maps are updated when a bundle
   * changes.
   */
  committed: Map<string, CommittedVersion>;
  ownership: Map<string, BundleOwnership>;
}

/** Reconciles all bundles of the site, one after the other, and reports the result. */
export class ReconcileLoop {
  private readonly deps: ReconcileLoopDeps;
  private readonly bundles = new Map<string, BundleReconciler>();
  private readonly preparer: Preparer;
  private readonly runner: SerialRunner;
  private lastNeededRecords = "";
  private lastCommits = "";
  private lastInputs = "";
  private wasPaused = false;
  /** The bundles that were not healthy in the last cycle. */
  private readonly unhealthy = new Set<string>();
  /** Says for each bundle with which error the last cycle has failed to reconcile it. */
  private failures: ReadonlyMap<string, string> = new Map();
  private upcoming: readonly Upcoming[] = [];
  private lastReport: UnnumberedReport | null = null;

  constructor(deps: ReconcileLoopDeps) {
    this.deps = deps;
    this.runner = new SerialRunner(deps.clock, () => this.runCycle());
    this.preparer = new Preparer({ ...deps, onChange: () => this.wake() });
  }

  /** Requests a cycle. */
  wake(): void {
    this.runner.wake();
  }

  /**
   * Requests a cycle only if something was stored since the last cycle began, or if a document has
   * expired since then.
   */
  wakeIfOutdated(): void {
    try {
      if (this.inputsKey() === this.lastInputs) return;
    } catch {
      // The cycle reports that the database cannot be read.
    }
    this.wake();
  }

  async stop(): Promise<void> {
    await this.runner.stop();
    for (const { checks } of this.bundles.values()) checks.stop();
    await this.preparer.stop();
    await this.deps.imageLoop?.stop();
  }

  /** Returns the report of the last cycle, or null before the first cycle. */
  latestReport(): UnnumberedReport | null {
    return this.lastReport;
  }

  views(): BundleView[] {
    return [...this.bundles.values()].map(({ view }) => view);
  }

  /** Returns the assigned or adopted version and digest of each bundle. */
  desiredVersions(): ReadonlyMap<string, { version: string; digest: string; reverted?: true | undefined }> {
    const assigned = (this.deps.assignments()?.items ?? []).filter(({ mode }) => mode === "run");
    const adopted = this.views().flatMap(({ bundle, lastDecision }) => {
      const desired = lastDecision?.desired;
      return desired?.origin === "adopted" && desired.onDisk !== null ? [{ bundle, ...desired.onDisk }] : [];
    });
    return new Map([...assigned, ...adopted].map((each) => [each.bundle, each]));
  }

  /** Returns the revisions that waited in the last cycle, at most one for each bundle. */
  waitingUpdates(): Upcoming[] {
    const shown = this.upcoming.filter((each) => each.shown !== null);
    return shown.filter(({ bundle }, index) => shown.findIndex((each) => each.bundle === bundle) === index);
  }

  /** Returns true while a cycle is requested or under way, so that the last report may be old. */
  isBusy(): boolean {
    return this.runner.isBusy();
  }

  /** Returns what a decision about the bundle would read now. It changes nothing at the site. */
  decisionInputs(bundle: string): DecisionInputs {
    const cycle = this.readSite();
    for (const [name, state] of cycle.states) this.updateOwnership(cycle, name, state);
    return { resolver: this.reconcilerOf(bundle).resolver, context: this.contextOf(cycle, bundle, "run") };
  }

  runningBundles(): RunningBundle[] {
    const [trust, { objects }] = [this.deps.trust(), this.deps.live.view()];
    return this.deps.store.bundleStates().map((state) => ({
      state,
      trust,
      content: (revision) => this.reconcilerOf(state.bundle).resolver.content(revision, trust),
      owns: (ref) => (objects.get(formatRef(ref))?.bundle ?? state.bundle) === state.bundle,
    }));
  }

  viewOf(bundle: string): BundleView | undefined {
    return this.bundles.get(bundle)?.view;
  }

  /**
   * Returns the longest time, in ms, for which a running bundle lets the site postpone an update.
   */
  longestHoldMs(): number {
    if (this.deps.ownerState !== undefined) return Number.POSITIVE_INFINITY;
    const limits = this.views().map(({ running }) => running?.maxHoldMs ?? maxHoldMs({}));
    return limits.length === 0 ? maxHoldMs({}) : Math.max(...limits);
  }

  private async runCycle(): Promise<void> {
    const { store, clock, counters, log, pauseReason } = this.deps;
    const pause = pauseReason?.() ?? null;
    if (pause !== null) {
      this.wasPaused = true;
      this.runner.wakeIn(RETRY_MS);
      return this.reportFailure(pause);
    }
    try {
      if (this.wasPaused) for (const bundle of this.bundles.values()) bundle.resume();
      this.wasPaused = false;
      const startedAt = clock.monotonic();
      store.retryDisk();
      this.lastInputs = this.inputsKey();
      await this.reconcileAll();
      counters.cycles += 1;
      counters.cycleSeconds += (clock.monotonic() - startedAt) / 1000;
      counters.lastSuccess.set("cycle", clock.now());
    } catch (error) {
      // The next cycle starts from what is stored.
      log.error({ words: formatError(error) }, "reconcile cycle failed; retrying in 5 seconds");
      this.runner.wakeIn(RETRY_MS);
      this.reportFailure(formatError(error));
    }
  }

  private inputsKey(): string {
    const { store, trust, assignments, time } = this.deps;
    return cycleInputsKey(store, trust(), assignments(), time());
  }

  /** Without a new report, the hub would keep showing the last one, which may say "healthy". */
  private reportFailure(message: string): void {
    const { assignments, clock, log } = this.deps;
    try {
      const report = this.lastReport ?? this.storedReport();
      // The first error is kept. Each new text would cause a report, whose ack would start the next
      // cycle.
      const failure = report.problem?.kind === "cycle" ? report.problem : { kind: "cycle" as const, message };
      const problem = this.diskProblem() ?? failure;
      this.setReport(
        withProblem({ ...report, at: formatTimestamp(clock.now()) }, problem, false),
        reportIntervalMs(assignments()?.items ?? []),
      );
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot report the failed cycle");
    }
  }

  /** Builds a report from the database alone, for an agent that has not finished a cycle yet. */
  private storedReport(): UnnumberedReport {
    const { store, trust, assignments, time } = this.deps;
    const bundles = store.bundleStates().map((state) => this.withoutEvaluation(state, null));
    const site = this.siteFacts({ trust: trust(), assignments: assignments(), time: time() });
    return buildReport({ ...site, staleSince: null, bundles, refused: [], prepared: [] });
  }

  private withoutEvaluation(bundleState: BundleState, waitingOn: string | null): BundleReportInput {
    return {
      bundleState,
      marks: this.deps.store.marksOf(bundleState.bundle),
      flags: [],
      summary: { total: 0, healthy: 0, verdict: CONTENT_MISSING },
      drifted: 0,
      healthyForMs: 0,
      waitingOn,
    };
  }

  private diskProblem(): AgentProblem | null {
    const message = this.deps.store.diskFailure();
    return message === null ? null : { kind: "storage", message };
  }

  private setReport(report: UnnumberedReport, intervalMs: number): void {
    const { hubSession, log } = this.deps;
    const { root, record, problem } = report;
    const wasDiskFailing = this.lastReport?.problem?.kind === "storage";
    this.lastReport = report;
    if (problem?.kind === "storage" && !wasDiskFailing)
      log.error({ words: problem.message }, "cannot write to the disk: drift is still corrected, but no update starts");
    if (problem?.kind !== "storage" && wasDiskFailing) log.info({}, "the disk can be written again");
    if (root > 0 && record > 0) void hubSession.sendReport(report, intervalMs);
  }

  private async reconcileAll(): Promise<void> {
    const cycle = this.readSite();
    const bundles = this.activeBundles(cycle);
    this.forgetAllExcept(bundles);
    // The ownership of all bundles must be known before the first bundle is reconciled. With a
    // single bundle, there can be no conflict.
    if (bundles.size > 1) for (const bundle of bundles) this.updateOwnership(cycle, bundle, cycle.states.get(bundle));
    const namespaces = await this.followRoot(cycle, bundles);
    await this.deps.trials?.update();
    const results = (await this.reconcileEach(cycle, bundles)).map((result) =>
      this.withRefusedRights(result, namespaces.get(result.bundleState.bundle) ?? []),
    );
    this.wakeIfCommitsChanged();
    this.upcoming = this.findUpcoming(cycle);
    const prepared = this.prepareBundles(cycle);
    const images = this.keepImages(cycle);
    this.learnTime(cycle);
    this.deleteUnusedRecords(cycle);
    this.deps.backupSync.sync();
    this.report(cycle, this.withCrashes(results), prepared, images);
  }

  /** Grants the rights that the bundles need. Returns the namespaces of each bundle. */
  private async followRoot(cycle: Cycle, bundles: ReadonlySet<string>): Promise<Map<string, string[]>> {
    const { rootFollower } = this.deps;
    const { root, record } = cycle.trust;
    const byBundle = new Map<string, string[]>();
    if (rootFollower === undefined || root === null || record === null) return byBundle;
    const used = new Map<string, "healthy" | "not healthy">();
    for (const bundle of bundles) {
      const { resolver } = this.reconcilerOf(bundle);
      const desired = [this.contextOf(cycle, bundle, "run"), this.contextOf(cycle, bundle, "prepare")].map((context) =>
        resolver.resolve(context),
      );
      const namespaces = resolver.namespacesOf([cycle.states.get(bundle)?.running, ...desired], cycle.trust);
      byBundle.set(bundle, namespaces);
      for (const namespace of namespaces) {
        if (this.unhealthy.has(bundle)) used.set(namespace, "not healthy");
        else used.getOrInsert(namespace, "healthy");
      }
    }
    await rootFollower.follow(root.document, record, used);
    return byBundle;
  }

  /** Without its rights, a bundle sees only that requests are forbidden, and not the cause. */
  private withRefusedRights(result: BundleReportInput, namespaces: readonly string[]): BundleReportInput {
    const { bundle } = result.bundleState;
    if (result.summary.verdict.health === "healthy") {
      this.unhealthy.delete(bundle);
      return result;
    }
    this.unhealthy.add(bundle);
    return { ...result, waitingOn: this.deps.rootFollower?.refusalIn(namespaces) ?? result.waitingOn };
  }

  /**
   * An error in one bundle must not keep the others from being updated, healed or reported. If all
   * bundles fail, the cause is the site's, and so the cycle fails.
   */
  private async reconcileEach(cycle: Cycle, bundles: ReadonlySet<string>): Promise<BundleReportInput[]> {
    const { store, log } = this.deps;
    const results: BundleReportInput[] = [];
    const errors = new Map<string, unknown>();
    for (const bundle of bundles) {
      try {
        const result = await this.reconcilerOf(bundle).reconcile(this.contextOf(cycle, bundle, "run"));
        if (result === null) continue;
        results.push(result);
        const isChanged = !equalJson(result.bundleState, cycle.states.get(bundle));
        if (isChanged && bundles.size > 1) this.updateOwnership(cycle, bundle, result.bundleState);
      } catch (error) {
        errors.set(bundle, error);
      }
    }
    if (errors.size > 0 && results.length === 0) throw errors.values().next().value;
    // The first text is kept. Each new one would cause a report, whose ack would start a cycle.
    this.failures = new Map(
      [...errors].map(([bundle, error]) => [bundle, this.failures.get(bundle) ?? formatError(error)]),
    );
    for (const [bundle, words] of this.failures) {
      log.error({ bundle, words }, "cannot reconcile the bundle; retrying in 5 seconds");
      const state = store.bundleState(bundle);
      if (state !== null)
        results.push(this.withoutEvaluation(state, `the agent cannot reconcile the bundle: ${words}`));
    }
    return results;
  }

  private withCrashes(results: readonly BundleReportInput[]): BundleReportInput[] {
    const { crashCounter, crashFinder, live } = this.deps;
    const view = live.view();
    const objects = Map.groupBy(view.objects.values(), ({ bundle }) => bundle);
    // Without the content of a version, the agent does not know which Pods to watch.
    const canCount = (bundle: string) =>
      this.reconcilerOf(bundle).view.observed === null
        ? { own: false, further: false }
        : countableCrashes(objects.get(bundle) ?? [], view, crashFinder?.unreadable() ?? []);
    const isSuspended = (bundle: string) => this.reconcilerOf(bundle).view.suspendedUntil === Number.POSITIVE_INFINITY;
    crashCounter?.update(
      results.map(({ bundleState: state }) => ({
        state,
        canCount: canCount(state.bundle),
        isSuspended: isSuspended(state.bundle),
      })),
    );
    return results.map((result) => ({ ...result, crashes: crashCounter?.reported(result.bundleState.bundle) }));
  }

  private readSite(): Cycle {
    const { store, trust, assignments, time, holdTracker, operationTracker } = this.deps;
    operationTracker?.update();
    return {
      trust: trust(),
      assignments: assignments(),
      time: time(),
      maintenanceHold: holdTracker.update(),
      owner: this.deps.ownerState?.(),
      states: new Map(store.bundleStates().map((state) => [state.bundle, state])),
      committed: new Map(),
      ownership: new Map(),
    };
  }

  /** Returns the bundles that are assigned, are running, or may be adopted. */
  private activeBundles({ assignments, states, trust: { record } }: Cycle): Set<string> {
    const { store, adopt } = this.deps;
    const assigned = (assignments?.items ?? []).map(({ bundle }) => bundle);
    const bundles = new Set([...assigned, ...states.keys(), ...store.adoptions().keys()]);
    if (!adopt || record === null) return bundles;
    for (const { bundle } of store.versions()) if (matchesAnyPattern(record.bundles, bundle)) bundles.add(bundle);
    return bundles;
  }

  private forgetAllExcept(bundles: ReadonlySet<string>): void {
    const { store } = this.deps;
    for (const bundle of this.bundles.keys()) if (!bundles.has(bundle)) this.bundles.delete(bundle);
    for (const { bundle, id } of store.refusals()) {
      if (id === TARGET_REFUSAL_ID && !bundles.has(bundle)) store.deleteRefusal(bundle, id);
    }
  }

  private updateOwnership(cycle: Cycle, bundle: string, state: BundleState | undefined): void {
    const { resolver } = this.reconcilerOf(bundle);
    const committed = state === undefined ? null : resolver.committed(state, cycle.trust);
    if (committed === null) cycle.committed.delete(bundle);
    else cycle.committed.set(bundle, committed);
    cycle.ownership.set(bundle, resolver.ownershipOf(state ?? null, this.contextOf(cycle, bundle, "run")));
  }

  private contextOf(cycle: Cycle, bundle: string, mode: Assignment["mode"]): DecisionContext {
    const { store, adopt, boot, backupSync, operationTracker, trials } = this.deps;
    const { trust, assignments: set, time, maintenanceHold, committed, ownership } = cycle;
    const item = set?.items.find((entry) => entry.bundle === bundle && entry.mode === mode);
    return {
      assignment: item === undefined || set === null ? null : { item, expires: set.expires, boot: set.boot },
      adopt,
      adoption: mode === "run" ? activeAdoption(store, bundle, set) : null,
      trust,
      time,
      boot,
      // A maintenance hold postpones updates. It does not stop a preparation, which changes nothing
      // in the cluster.
      maintenanceHold: mode === "run" ? maintenanceHold : null,
      owner: mode === "run" ? cycle.owner : undefined,
      suspension: mode === "run" ? (operationTracker?.message(bundle) ?? trials?.message(bundle) ?? null) : null,
      versionMarksKnown: backupSync.areVersionMarksKnown(),
      lostUpdate: backupSync.lostUpdate(bundle),
      committedByOthers: without(bundle, committed),
      ownership: without(bundle, ownership),
      agentNeeds: () =>
        store.bundleStates().flatMap((state) => this.reconcilerOf(state.bundle).resolver.agentNeeds(state, trust)),
      otherBundles: () =>
        store
          .bundleStates()
          .filter((state) => state.bundle !== bundle)
          .flatMap((state) => this.reconcilerOf(state.bundle).resolver.rendered(state.running, trust) ?? []),
    };
  }

  private reconcilerOf(bundle: string): BundleReconciler {
    const known = this.bundles.get(bundle);
    if (known !== undefined) return known;
    const created = new BundleReconciler(bundle, this.deps, () => this.wake());
    this.bundles.set(bundle, created);
    return created;
  }

  /**
   * A bundle may have waited for a version that another bundle committed later in the same cycle,
   * or may get an object back from a version that has failed.
   */
  private wakeIfCommitsChanged(): void {
    const commits = this.deps.store
      .bundleStates()
      .map(({ bundle, state, running, committed }) => [bundle, running.digest, committed?.digest, state === "failed"])
      .join();
    if (commits !== this.lastCommits) this.wake();
    this.lastCommits = commits;
  }

  private findUpcoming(cycle: Cycle): Upcoming[] {
    const { store, holdTracker } = this.deps;
    return [...this.bundles].flatMap(([bundle, { resolver, view }]) => {
      const [toRun, toPrepare] = [this.contextOf(cycle, bundle, "run"), this.contextOf(cycle, bundle, "prepare")];
      const isHeld = blockOf(view.lastDecision?.decision ?? null)?.reason === "held" && toRun.suspension == null;
      return upcomingOf({ bundle, resolver, toRun, toPrepare, hold: holdTracker.message(), isHeld }, store);
    });
  }

  private prepareBundles(cycle: Cycle): PreparedRevision[] {
    const items = (cycle.assignments?.items ?? []).filter(({ mode }) => mode === "prepare");
    // An owner also sees the dry run of a version that comes from a USB drive.
    const forOwner = cycle.owner === undefined ? [] : this.waitingUpdates();
    const contexts = new Map([
      ...forOwner.map(
        ({ bundle, context }) => [bundle, { ...context, owner: undefined, maintenanceHold: null }] as const,
      ),
      ...items.map(({ bundle }) => [bundle, this.contextOf(cycle, bundle, "prepare")] as const),
    ]);
    return this.preparer.update(
      [...contexts].map(([bundle, context]) => ({ bundle, resolver: this.reconcilerOf(bundle).resolver, context })),
    );
  }

  private keepImages(cycle: Cycle): BundleImageState[] {
    const { store, imageLoop } = this.deps;
    const { root, record } = cycle.trust;
    if (imageLoop === undefined || root === null) return [];
    const updates = [...this.bundles].map(([bundle, { resolver, images }]) => {
      const toRun = this.contextOf(cycle, bundle, "run");
      // The drive is gone when a later step starts, so the images of all steps are kept.
      const steps = toRun.adoption === null ? [null] : remainingSteps(toRun.adoption, store.bundleState(bundle));
      const contexts = [
        ...steps.map((adoption) => ({ ...toRun, adoption })),
        { ...this.contextOf(cycle, bundle, "prepare"), adopt: false },
      ];
      return images.update(
        store.bundleState(bundle),
        contexts.flatMap((context) => resolver.resolve(context) ?? []),
        cycle.trust,
      );
    });
    const namespaces = delegationsFor(root.document, record?.bundles ?? []).flatMap(
      (delegation) => delegation.namespaces,
    );
    imageLoop.want(
      updates.flatMap(({ wanted }) => wanted),
      namespaces.filter((namespace) => !namespace.endsWith("*")),
    );
    return updates.flatMap(({ reported }) => reported);
  }

  /** Verified documents prove that the time of their creation has passed. */
  private learnTime({ trust: { root, record, head }, time }: Cycle): void {
    const { store } = this.deps;
    const manifests = this.views().map(({ running }) => running?.createdAt);
    const documents = [root?.document.createdAt, record?.createdAt, head?.createdAt, ...manifests];
    const createdAt = documents.filter((at) => typeof at === "string");
    const minimumTime = minimumTimeAfter(store.minimumTime(), createdAt, time);
    if (minimumTime > store.minimumTime()) store.raiseMinimumTime(minimumTime);
  }

  private deleteUnusedRecords({ assignments }: Cycle): void {
    const { store } = this.deps;
    if (store.diskFailure() !== null) return;
    const needed = neededRecords(store, assignments);
    const key = [...needed].toSorted((a, b) => a - b).join();
    if (key === this.lastNeededRecords) return;
    store.deleteRecordsExcept(needed);
    this.lastNeededRecords = key;
  }

  private report(
    { trust, assignments, time }: Cycle,
    bundles: readonly BundleReportInput[],
    prepared: readonly PreparedRevision[],
    images: readonly BundleImageState[],
  ): void {
    const { store, onMissingVersions } = this.deps;
    const content = { versions: store.versions(), refusals: store.refusals() };
    // Nothing can be stored on a full disk, so nothing is fetched. Once there is free space, the
    // versions count as missing again.
    const needed = store.diskFailure() === null ? [...neededDigests(store, assignments).values()].flat() : [];
    onMissingVersions(missingDigests(content.versions, needed));
    const stale = staleSince(trust, content, time);
    const report = buildReport({
      ...this.siteFacts({ trust, assignments, time }),
      staleSince: stale === null ? null : formatTimestamp(stale),
      bundles,
      refused: refusedVersions({ ...content, needed }, trust, bundles),
      prepared,
      images,
      decisions: this.views().flatMap(({ lastDecision }) => lastDecision ?? []),
    });
    const askedMs = reportIntervalMs(assignments?.items ?? []);
    const isDownloading = images.some(({ state }) => state === "downloading");
    const intervalMs = isDownloading ? Math.min(askedMs, DOWNLOAD_REPORT_MS) : askedMs;
    const problem = this.diskProblem();
    this.setReport(problem === null ? report : withProblem(report, problem, true), intervalMs);
    this.scheduleNext(intervalMs);
  }

  private siteFacts({ trust, assignments, time }: Pick<Cycle, "trust" | "assignments" | "time">) {
    const { store, clock, boot, holdTracker, operationTracker, trials } = this.deps;
    const [hold, owner] = [holdTracker.message(), this.deps.ownerState?.()];
    return {
      boot,
      assignment: assignments === null ? null : [assignments.term, assignments.number],
      root: trust.root?.document.number ?? 0,
      // A site record that the current root no longer accepts is still the newest record that this
      // site has.
      record: trust.record?.number ?? store.latestRecord()?.number ?? 0,
      head: trust.head?.number ?? null,
      now: clock.now(),
      synced: time.synced,
      holdReason: hold === null ? null : cutWaitingText(hold),
      suspended: [...(operationTracker?.suspensions() ?? []), ...(trials?.suspensions() ?? [])],
      owner: owner && reportedOwner(owner, this.upcoming),
    } satisfies Partial<ReportInput>;
  }

  private scheduleNext(reportIntervalMs: number): void {
    const { store, hubSession } = this.deps;
    const states = new Map(store.bundleStates().map((state) => [state.bundle, state]));
    const bundles = [...this.bundles.values()].map((bundle) => bundle.wakeIn(states.get(bundle.bundle)));
    const delays = [...bundles, this.preparer.wakeIn(), hubSession.wakeIn(reportIntervalMs)];
    delays.push(this.deps.rootFollower?.wakeIn() ?? null, this.deps.trials?.wakeIn() ?? null);
    if (store.diskFailure() !== null || this.failures.size > 0) delays.push(RETRY_MS);
    // The hub learns from the report that the owner's window has opened or closed.
    const windowChange = this.deps.ownerState?.().window.changesAt ?? null;
    if (windowChange !== null) delays.push(Math.max(0, windowChange - this.deps.clock.now()));
    this.runner.wakeIn(Math.min(RESYNC_MS, ...delays.filter((delay) => delay !== null)));
  }
}
