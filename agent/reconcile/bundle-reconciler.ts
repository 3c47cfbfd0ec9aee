import { maxHoldMs } from "../../shared/documents/bundle-manifest.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { RUNNING_NOT_ON_DISK } from "../../shared/messages/blocked.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { isHealing, restoresSameContent } from "../apply/apply-object.ts";
import { type ExecutorDeps, executePlan } from "../apply/execute-plan.ts";
import { type Failure, failureCode } from "../apply/retry-policy.ts";
import { CheckRunner } from "../checks/check-runner.ts";
import { type EventDraft, eventOf, eventsOfSteps } from "../hub-link/events.ts";
import type { BundleDecision, BundleReportInput } from "../hub-link/report.ts";
import type { ObservedObjects } from "../hub-link/site-objects.ts";
import { waitingReason } from "../hub-link/waiting-on.ts";
import type { Kube } from "../kube/kube.ts";
import type { Fingerprinter } from "../observe/fingerprint.ts";
import type { LiveState } from "../observe/live-state.ts";
import { type ApplyPlan, isPruning } from "../plan/apply-plan.ts";
import { committedObjects } from "../plan/committed-objects.ts";
import type { Trust, Unseal } from "../sources/trust.ts";
import type { Counters } from "../status/counters.ts";
import type { AgentStore, BundleState } from "../store/store.ts";
import type { Decision, DecisionInput } from "../target/decide.ts";
import type { DesiredState } from "../target/desired-state.ts";
import { withJobUpdates } from "../target/job-records.ts";
import { BundleImages } from "./bundle-images.ts";
import { BundleResolver, type DecisionContext } from "./bundle-resolver.ts";
import { CauseTracker } from "./cause-tracker.ts";
import { podToAsk, withCheckHealth } from "./check-health.ts";
import { DriftTracker } from "./drift-tracker.ts";
import { type Evaluation, evaluate, isMoving, isUpdating } from "./evaluate.ts";
import { decideWithHandover } from "./handover.ts";
import type { ImageLoop } from "./image-loop.ts";
import { type FailedStep, logFailures, RetryTracker } from "./retry-tracker.ts";
import { recordTargetRefusal } from "./target-refusal.ts";
import { transitionOf } from "./transition.ts";
import type { TrialState } from "./trial-state.ts";
import { CONTENT_MISSING, updateProgress } from "./update-progress.ts";

export interface BundleReconcilerDeps {
  site: string;
  unseal: Unseal;
  fingerprint: Fingerprinter;
  store: AgentStore;
  live: LiveState;
  kube: Kube;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
  tally: Counters;
  trial: TrialState;
  /** Only an agent in the cluster has one. */
  imageLoop?: Pick<ImageLoop, "stateOf" | "want" | "stop"> | undefined;
}

/** After this time no further step of a plan starts, so that the other bundles get their turn. */
const MAX_APPLY_MS = 15_000;
/** State transitions and applied plans in one call of `reconcile`. */
const MAX_ROUNDS = 8;

/** Reconciles one bundle: decides what to run, applies it, and watches its health. */
export class BundleReconciler {
  readonly bundle: string;
  readonly resolver: BundleResolver;
  readonly images: BundleImages;
  readonly checks: CheckRunner;
  /** `createdAt` of the running manifest; null until this process has loaded it. */
  runningCreatedAt: string | null = null;
  /**
   * How long the running version lets the site postpone an update, ms; null until this process has
   * loaded it.
   */
  maxHoldMs: number | null = null;
  /** Null where no version is desired. */
  lastDecision: BundleDecision | null = null;
  /** The desired version, where it is adopted and not assigned. */
  adoptedVersion: { version: string; digest: string } | null = null;
  observed: ObservedObjects | null = null;
  private readonly deps: BundleReconcilerDeps;
  private readonly retries = new RetryTracker();
  private readonly driftTracker = new DriftTracker();
  private readonly causes: CauseTracker;
  private permanentFailure: Failure | null = null;
  private startedAt: number;
  /** Unlike `startedAt`, from which the deadline counts, it does not move during a download. */
  private updateBeganAt: number;
  private healthySince: number | null = null;
  private recoveryTimes: readonly number[] = [];
  /** When the desired version may start: wall clock, ms. */
  private earliestStart: number | null = null;
  private isPlanUnfinished = false;

  /** `onChange`: the result of a check has changed. */
  constructor(bundle: string, deps: BundleReconcilerDeps, onChange: () => void = () => {}) {
    this.bundle = bundle;
    this.deps = deps;
    this.startedAt = deps.clock.monotonic();
    this.updateBeganAt = this.startedAt;
    this.causes = new CauseTracker(deps);
    this.checks = new CheckRunner({ ...deps, bundle, onChange });
    const recordEvent = (event: EventDraft): void => this.recordEvent(event);
    this.resolver = new BundleResolver(bundle, deps, recordEvent);
    this.images = new BundleImages(bundle, { imageLoop: deps.imageLoop, resolver: this.resolver, recordEvent });
  }

  /** Repeats until nothing is left to do now. Returns null where nothing runs. */
  async reconcile(context: DecisionContext): Promise<BundleReportInput | null> {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const state = this.bundleState();
      const evaluation = state === null ? null : this.evaluate(state, context);
      const desired = this.resolver.resolve(context);
      const decided = this.decide(state, evaluation, desired, context);
      const decision = await this.causes.withCause(decided, evaluation, this.permanentFailure !== null);
      this.recordDecision(desired, decision, context);
      if (this.saveDecision(state, decision)) continue;
      if (state === null) return null;
      const hasSteps = evaluation !== null && evaluation.plan.steps.length > 0;
      if (context.suspension != null && !isMoving(state)) this.forgetRetries();
      else if (hasSteps && (await this.applyPlan(state, evaluation.plan))) continue;
      return this.reportInput(state, evaluation, decision, context.trust);
    }
    const state = this.bundleState();
    return state === null ? null : this.reportInput(state, this.evaluate(state, context), null, context.trust);
  }

  /** Milliseconds until the next call of `reconcile` is due; null: only after a change. */
  wakeIn(state: BundleState | undefined): number | null {
    const { clock } = this.deps;
    const now = clock.monotonic();
    const retries = [...this.retries.waiting.values()].map(({ until }) => until);
    const delays = [...retries, ...this.recoveryTimes, ...this.driftTracker.retryTimes()].map((until) =>
      Math.max(10, until - now),
    );
    if (state !== undefined && isUpdating(state)) delays.push(200);
    if (this.deps.trial.predecessor !== null) delays.push(1_000);
    if (this.isPlanUnfinished) delays.push(10);
    if (this.earliestStart !== null) delays.push(Math.max(10, this.earliestStart - clock.now()));
    return delays.length === 0 ? null : Math.min(...delays);
  }

  private bundleState(): BundleState | null {
    return this.deps.store.bundleState(this.bundle);
  }

  /** Null where the content of the running version is not on disk. */
  private evaluate(state: BundleState, { trust, claims }: DecisionContext): Evaluation | null {
    const { store, live, clock, trial } = this.deps;
    this.recoveryTimes = [];
    const content = this.resolver.content(state.running, trust);
    if (content === null || "unfit" in content) {
      this.healthySince = null;
      this.observed = null;
      return null;
    }
    const { manifest, rendered } = content;
    this.runningCreatedAt = manifest.createdAt;
    this.maxHoldMs = maxHoldMs(manifest);
    const inventory = store.inventory(this.bundle);
    live.setRules(this.bundle, rendered);
    live.watchPods(rendered.objects);
    live.watchKinds([...rendered.objects.map(({ ref }) => ref), ...inventory.map(({ object }) => object)]);
    const now = clock.monotonic();
    const ofObjects = evaluate(state, content, {
      live: live.view(),
      inventory,
      committed: committedObjects(state, (revision) => this.resolver.content(revision, trust)),
      backoff: this.retries.waiting,
      toleratedDrift: this.driftTracker.toleratedDrift,
      claims,
      trial,
      now,
      updateBeganAt: this.updateBeganAt,
    });
    const checked = this.withChecks(ofObjects, rendered, isUpdating(state));
    const evaluation = isUpdating(state) ? checked : this.driftTracker.otherTools.withHealth(checked, now);
    this.recoveryTimes = evaluation.recoveryTimes;
    this.retries.forgetUnneeded(evaluation.plan.steps, now);
    this.observed = { health: evaluation.health, drifted: evaluation.plan.drifted };
    if (!evaluation.isApplied || evaluation.summary.verdict.health !== "healthy") this.healthySince = null;
    else this.healthySince = Math.max(this.healthySince ?? now, evaluation.crashedAt);
    return evaluation;
  }

  /** Until the objects of an update are healthy, Pods of the old version could answer a check. */
  private withChecks(evaluation: Evaluation, rendered: RenderedBundle, updates: boolean): Evaluation {
    const { manifest, isApplied, summary } = evaluation;
    if (!updates || (isApplied && summary.verdict.health === "healthy"))
      this.checks.start(manifest.health.checks ?? [], updates, (check) =>
        podToAsk(check, rendered, this.deps.live.view()),
      );
    const live = this.deps.live.view();
    return withCheckHealth(evaluation, {
      objects: rendered.objects,
      live,
      verdictOf: (check) => this.checks.verdictOf(check, updates),
    });
  }

  private decide(
    bundleState: BundleState | null,
    evaluation: Evaluation | null,
    desired: DesiredState | null,
    { trust, ...context }: DecisionContext,
  ): Decision {
    // A download is not part of the deadline.
    if (this.images.isFirstDownload(bundleState, trust)) this.startedAt = this.deps.clock.monotonic();
    const progress = updateProgress(evaluation, {
      permanentFailure: this.permanentFailure,
      healthyForMs: this.healthyForMs(),
      elapsedMs: this.elapsedMs(evaluation),
    });
    const input: DecisionInput = {
      ...context,
      desired,
      bundleState,
      versionMarks: this.deps.store.versionMarks().get(this.bundle) ?? null,
      record: trust.record,
      ...(desired !== null && { images: this.images.stateOf(desired, trust) }),
      progress,
    };
    const { trial } = this.deps;
    const { decision, successor, isProven } = decideWithHandover(input, evaluation, trial);
    if (successor !== undefined) trial.onSuccessor(successor, progress.deadlineMs);
    if (isProven === true) trial.isProven = true;
    return decision;
  }

  /** What the status page, the next wake-up and the hub learn of a decision. */
  private recordDecision(desired: DesiredState | null, decision: Decision, { trust, time }: DecisionContext): void {
    const { store, clock } = this.deps;
    this.adoptedVersion = desired?.origin === "adopted" ? desired.onDisk : null;
    this.earliestStart = decision.do === "stay" && time.synced ? decision.until : null;
    this.lastDecision = desired === null ? null : { bundle: this.bundle, desired, decision };
    recordTargetRefusal(store, this.bundle, { decision, desired, trust }, clock.now(), (event) =>
      this.recordEvent(event),
    );
  }

  /** Returns false where the decision changes nothing now. */
  private saveDecision(state: BundleState | null, decision: Decision): boolean {
    const { store, clock, log } = this.deps;
    const transition = transitionOf(this.bundle, state, decision, formatTimestamp(clock.now()));
    // What runs is still healed while a decision cannot be stored.
    if (transition === null || store.diskFailure() !== null) return false;
    const { effect, next, event } = transition;
    const { digest, version } = next.running;
    if (event !== null) {
      const { kind, ...details } = event;
      log.info({ bundle: this.bundle, version, state: next.state, ...details }, kind);
    }
    store.transaction(effect, () => {
      store.saveBundleState(next);
      // A commit is the only event that raises the version marks.
      if (event?.kind === "committed") store.raiseVersionMarks(this.bundle, next.running);
      if (event !== null) this.recordEvent({ digest, ...event });
    });
    if (decision.do === "start" || decision.do === "give-up") this.resetProgress();
    if (decision.do === "give-up" && decision.undoesCommit === true) this.deps.trial.takenBack = null;
    if (decision.do === "commit") {
      this.driftTracker.retryRejected();
      this.resolver.deleteOldVersions(next);
    }
    return true;
  }

  private resetProgress(): void {
    this.startedAt = this.deps.clock.monotonic();
    this.updateBeganAt = this.startedAt;
    this.healthySince = null;
    this.permanentFailure = null;
    this.retries.clear();
    this.driftTracker.clear();
    this.checks.stop();
  }

  /** Nothing is applied during a suspension, and at its end everything at once. */
  private forgetRetries(): void {
    this.retries.clear();
    this.driftTracker.clear();
    this.isPlanUnfinished = false;
  }

  /** Returns false where steps are left because the time for one call was over. */
  private async applyPlan(state: BundleState, plan: ApplyPlan): Promise<boolean> {
    const { clock, random } = this.deps;
    const deadline = clock.monotonic() + MAX_APPLY_MS;
    const isTimeOver = () => clock.monotonic() >= deadline;
    const failures = await executePlan(plan, this.executorDeps(state), isTimeOver);
    const failed = this.retries.recordResults(plan.steps, failures, clock.monotonic(), random());
    logFailures(this.deps.log, this.bundle, failed);
    const fatal = failed.filter((each) => !this.tolerateFailedHeal(state, each) && !isPruning(each.step));
    this.permanentFailure ??= fatal.find(({ isPermanent }) => isPermanent)?.failure ?? null;
    this.isPlanUnfinished = isTimeOver();
    return !this.isPlanUnfinished;
  }

  private executorDeps(state: BundleState): ExecutorDeps {
    const { clock, store, tally, log } = this.deps;
    return {
      ...this.deps,
      ...this.driftTracker.healingDeps(() => clock.monotonic()),
      recordEvents: (completed) => {
        const events = eventsOfSteps(state, completed).map((event) => eventOf(this.bundle, event, clock.now()));
        if (events.length > 0) store.addEvents(events);
        for (const { kind, bundle, object, words } of events) log.info({ bundle, object, words }, kind);
        if (events.some(({ kind }) => kind === "drift"))
          tally.driftHealed += completed.filter(({ step, outcome }) => isHealing(step) && outcome === "applied").length;
      },
      recordJobs: (jobs) => {
        const current = this.bundleState();
        if (current !== null) store.saveBundleState(withJobUpdates(current, jobs));
      },
    };
  }

  /**
   * An object that the API server does not let us put back must not fail an update that does not
   * change the object. Returns true where the update goes on without it.
   */
  private tolerateFailedHeal(state: BundleState, failed: FailedStep): boolean {
    const { store, live } = this.deps;
    const { step, name, failure, message, isNewlyPermanent } = failed;
    const isTolerable =
      isUpdating(state) && failed.isPermanent && restoresSameContent(step, store.inventory(this.bundle));
    const observed = isTolerable ? live.view().objects.get(name) : undefined;
    if (observed !== undefined) this.driftTracker.tolerate(name, observed, message);
    if (isNewlyPermanent && isHealing(step) && (observed !== undefined || !isUpdating(state))) {
      const words = `cannot be put back: ${message}`;
      this.recordEvent({ kind: "drift", object: name, code: failureCode(failure), words });
    }
    return observed !== undefined;
  }

  private recordEvent(event: EventDraft): void {
    this.deps.store.addEvents([eventOf(this.bundle, event, this.deps.clock.now())]);
  }

  private elapsedMs(evaluation: Evaluation | null): number {
    const { clock, trial } = this.deps;
    const since = evaluation?.newAgent == null ? this.startedAt : Math.max(this.startedAt, trial.postponedAt);
    return clock.monotonic() - since;
  }

  private healthyForMs(): number {
    return this.healthySince === null ? 0 : this.deps.clock.monotonic() - this.healthySince;
  }

  /** Why the running version could not be compared with the cluster. */
  private missingContent({ running }: BundleState, trust: Trust): string {
    const content = this.resolver.content(running, trust);
    if (content === null || !("unfit" in content)) return RUNNING_NOT_ON_DISK;
    return `the running version cannot be rendered: ${content.unfit.words}`;
  }

  private reportInput(
    bundleState: BundleState,
    evaluation: Evaluation | null,
    decision: Decision | null,
    trust: Trust,
  ): BundleReportInput {
    return {
      bundleState,
      marks: this.deps.store.versionMarks().get(this.bundle) ?? null,
      flags: evaluation?.flags ?? [],
      summary: evaluation?.summary ?? { total: 0, healthy: 0, verdict: CONTENT_MISSING },
      drifted: evaluation?.plan.drifted.length ?? 0,
      healthyForMs: this.healthyForMs(),
      waitingOn: evaluation === null ? this.missingContent(bundleState, trust) : waitingReason(evaluation, decision),
    };
  }
}
