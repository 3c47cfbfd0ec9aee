import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { EventKind } from "../../../shared/contract/messages/event.ts";
import { isSettled } from "../../../shared/contract/messages/report.ts";
import { describeSuspension, type ReportedSuspension } from "../../../shared/contract/messages/suspension.ts";
import { formatError, messageOf } from "../../../shared/errors.ts";
import { formatRef, identityOf, type ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { shortHash, type Trial, type TrialObject } from "../../../shared/kubernetes/trial-leases.ts";
import { KubeError } from "../../kube/kube.ts";
import type { WatchDeps } from "../../observe/kind-watch.ts";
import type { BundleView } from "../../reconcile/bundle-view.ts";
import type { Trials } from "../../reconcile/loop.ts";
import type { Trust } from "../../sources/trust.ts";
import type { RunningBundle } from "../../target/running-bundle.ts";
import { classifyObject, isLab, type TriedBundle, triedBundle, whyNoTrial } from "./admit-trial.ts";
import { type LeaseRequest, MAX_LEASE_SECONDS, TrialLeases } from "./trial-leases.ts";
import {
  deleteBlockingPods,
  firstUnrestored,
  removeAdded,
  requestRestore,
  restartReaders,
  type UndoDeps,
  withManualChanges,
} from "./undo-trial.ts";

const UNDO_POLL_MS = 1_000;
/** This is the pause after an error, and between attempts to undo a trial after its deadline. */
const RETRY_MS = 10_000;
/** A site whose rights do not cover trials asks only this often whether it has one to undo. */
const REREAD_MS = 600_000;

export interface BundleTrialsDeps extends UndoDeps, WatchDeps {
  fleet: string;
  site: string;
  trust(): Trust;
  bundles(): readonly RunningBundle[];
  viewOf(bundle: string): BundleView | undefined;
  isSuspended(bundle: string): boolean;
  onChange(): void;
}

/**
 * Allows, ends and undoes the trials of `skerry try`. The agent's answer in the cluster is the only
 * record of a trial, so that a trial is also undone after a kill, or by an agent with a new disk.
 */
export class BundleTrials implements Trials {
  private readonly deps: BundleTrialsDeps;
  private readonly leases: TrialLeases;
  /** The key is the name of the bundle. */
  private readonly trials = new Map<string, Trial>();
  /** Says when this process began to undo the trial of a bundle. All times are monotonic, in ms. */
  private readonly undoingSince = new Map<string, number>();
  private readonly restoresRequested = new Set<string>();
  /** These trials ran before this process started, which has not seen their Lease yet. */
  private readonly resumed = new Set<string>();
  private loadedAt: number | null = null;
  private loadAt = Number.NEGATIVE_INFINITY;
  private failure: unknown = null;

  constructor(deps: BundleTrialsDeps) {
    this.deps = deps;
    this.leases = new TrialLeases(deps);
  }

  async update(): Promise<void> {
    const { trust, log } = this.deps;
    const before = this.failure;
    try {
      if (!(await this.load())) return;
      if (isLab(trust())) this.leases.start();
      else this.leases.stop();
      await this.followAll();
      this.failure = null;
    } catch (error) {
      this.failure = error;
      if (before === null && isLab(trust())) log.warn({ words: formatError(error) }, "cannot serve `skerry try`");
    }
  }

  message(bundle: string): string | null {
    const trial = this.trials.get(bundle);
    return trial?.stage === "running" ? describeSuspension(suspensionOf(trial)) : null;
  }

  /**
   * The hub must not blame the signed version for the restarts that end a trial. So a trial is
   * reported until the bundle has recovered, but no longer than an update may take.
   */
  suspensions(): ReportedSuspension[] {
    const isReported = ({ bundle }: Trial): boolean => {
      const tried = this.bundleOf(bundle);
      return tried !== undefined && isSettled(tried.state) && !this.isLate(tried);
    };
    return this.unfinished().filter(isReported).map(suspensionOf);
  }

  wakeIn(): number | null {
    const now = this.deps.clock.monotonic();
    const delays = this.unfinished().map((trial) => {
      const bundle = this.bundleOf(trial.bundle);
      if (trial.stage !== "running") return bundle === undefined || this.isLate(bundle) ? RETRY_MS : UNDO_POLL_MS;
      // The cycle that has just ended may have found a revert.
      return this.whyOver(trial, bundle) === null ? this.expiryOf(trial) - now : 0;
    });
    const lacksRights = this.failure instanceof KubeError && this.failure.errorClass === "forbidden";
    if (this.failure !== null && !lacksRights && isLab(this.deps.trust())) delays.push(RETRY_MS);
    return delays.length === 0 ? null : Math.min(...delays);
  }

  stop(): void {
    this.leases.stop();
  }

  private unfinished(): Trial[] {
    return [...this.trials.values()].filter(({ stage }) => stage !== "ended");
  }

  private bundleOf(name: string): TriedBundle | undefined {
    const running = this.deps.bundles().find(({ state }) => state.bundle === name);
    return running && triedBundle(running, this.deps.viewOf(name));
  }

  /** Every site reads its answer once, because it may have been a test site when it was stopped. */
  private async load(): Promise<boolean> {
    const { clock, trust } = this.deps;
    if (this.loadedAt !== null) return true;
    if (!isLab(trust()) && clock.monotonic() < this.loadAt) return false;
    this.loadAt = clock.monotonic() + REREAD_MS;
    for (const trial of (await this.leases.readAnswer())?.trials ?? []) {
      this.trials.set(trial.bundle, trial);
      if (trial.stage === "running") this.resumed.add(trial.bundle);
    }
    this.loadedAt = clock.monotonic();
    return true;
  }

  /** Trials end before any request is sent, so that no failure of the API server prolongs one. */
  private async followAll(): Promise<void> {
    for (const trial of this.unfinished()) if (trial.stage === "running") this.endIfOver(trial);
    // The command must learn of the end before the agent undoes anything, or it would write again.
    if (this.unfinished().some(({ stage }) => stage !== "running")) await this.publish().catch(() => {});
    for (const trial of this.unfinished()) if (trial.stage !== "running") await this.undo(trial);
    for (const name of this.leases.hasListed ? this.bundleNames() : []) {
      const request = this.leases.requestFor(name);
      const bundle = request?.holder ? this.bundleOf(name) : undefined;
      if (request === undefined || bundle === undefined) continue;
      if (this.mayAnswer(request, this.trials.get(name))) this.begin(request, bundle);
      const trial = this.trials.get(name);
      if (trial?.stage === "running" && trial.id === request.id) await this.followObjects(trial, request, bundle);
    }
    await this.publish();
  }

  private bundleNames(): string[] {
    return this.deps.store.bundleStates().map(({ bundle }) => bundle);
  }

  private async publish(): Promise<void> {
    const { fleet, site, trust } = this.deps;
    const trials = [...this.trials.values()];
    await this.leases.publish({ fleet, site, isLab: isLab(trust()), bundles: this.bundleNames(), trials });
  }

  /** A new trial need not wait until the bundle is healthy, but the last one must be undone. */
  private mayAnswer({ id }: LeaseRequest, last: Trial | undefined): boolean {
    if (last === undefined) return true;
    return last.id !== id && (last.stage === "ended" || (last.stage === "recovering" && last.problem === undefined));
  }

  private begin({ id, holder }: LeaseRequest, bundle: TriedBundle): void {
    const { bundle: name, running } = bundle.state;
    const base = { bundle: name, id, holder, version: running.version };
    const reason = whyNoTrial(bundle) ?? (this.deps.isSuspended(name) ? `${name} is suspended there` : null);
    const last = this.trials.get(name);
    this.undoingSince.delete(name);
    this.restoresRequested.delete(name);
    if (reason !== null) {
      this.trials.set(name, { ...base, stage: "ended", reason, signed: {}, objects: [] });
      return;
    }
    const signed = Object.fromEntries((bundle.objects ?? []).map((each) => [identityOf(each.ref), shortHash(each)]));
    // A Pod of the last trial may still block its StatefulSet.
    const objects = last?.objects.filter(({ is }) => is === "changed") ?? [];
    const trial: Trial = { ...base, stage: "running", signed, objects };
    this.trials.set(name, trial);
    this.record("held", name, describeSuspension(suspensionOf(trial)));
  }

  /** Answers for each new object of the request, and removes added objects that it has dropped. */
  private async followObjects(trial: Trial, request: LeaseRequest, bundle: TriedBundle): Promise<void> {
    const wanted = new Map(request.objects.map((ref) => [identityOf(ref), ref]));
    const objects: TrialObject[] = [];
    for (const each of trial.objects) {
      const isWanted = wanted.delete(identityOf(each.ref));
      if (isWanted || each.is === "changed") objects.push(each);
      else if (each.is === "added") await this.remove(each.ref, bundle);
    }
    for (const ref of wanted.values()) objects.push(await this.admit(ref, bundle));
    this.trials.set(trial.bundle, { ...trial, objects });
  }

  private async admit(ref: ObjectRef, bundle: TriedBundle): Promise<TrialObject> {
    const { kube, store } = this.deps;
    const object = classifyObject(ref, bundle, store);
    if (object.is !== "added") return object;
    try {
      if ((await kube.get(ref)) === null) return object;
      return { ref, is: "refused", reason: "it exists already, and does not belong to the bundle" };
    } catch (error) {
      if (!(error instanceof KubeError) || !["forbidden", "manifest"].includes(error.errorClass)) throw error;
      return { ref, is: "refused", reason: `the agent could not remove it later: ${error.message}` };
    }
  }

  private async remove(ref: ObjectRef, bundle: TriedBundle): Promise<void> {
    const reason = await removeAdded(ref, bundle, this.deps);
    if (reason !== null) this.record("refused", bundle.state.bundle, `${formatRef(ref)} stays: ${reason}`);
  }

  private endIfOver(running: Trial): void {
    const bundle = this.bundleOf(running.bundle);
    const request = this.leases.requestFor(running.bundle);
    const isFirstLook = request !== undefined && this.resumed.delete(running.bundle);
    // Otherwise an agent that restarts every minute would never see a Lease expire.
    const isAbandoned = isFirstLook && request.renewal === running.renewalAtStart;
    const trial = isFirstLook ? { ...running, renewalAtStart: request.renewal } : running;
    const reason = isAbandoned ? EXPIRED : this.whyOver(trial, bundle);
    this.trials.set(trial.bundle, trial);
    if (reason === null) return;
    this.resumed.delete(trial.bundle);
    const objects = bundle === undefined ? trial.objects : withManualChanges(trial, bundle);
    this.trials.set(trial.bundle, { ...trial, stage: "restoring", reason, signed: {}, objects });
    this.record("released", trial.bundle, `the trial of ${trial.bundle} by ${trial.holder} has ended: ${reason}`);
  }

  private whyOver(trial: Trial, bundle: TriedBundle | undefined): string | null {
    if (!isLab(this.deps.trust())) return "the site's record no longer has `ring: lab`";
    if (bundle === undefined) return "the agent has lost its data";
    if (this.deps.clock.monotonic() >= this.expiryOf(trial)) return EXPIRED;
    const request = this.leases.requestFor(trial.bundle);
    const isReleased = this.leases.hasListed && (request?.id !== trial.id || request.holder === "");
    return isReleased ? "its Lease was released" : whyNoTrial(bundle);
  }

  private expiryOf({ bundle }: Trial): number {
    if (!this.leases.hasListed) return (this.loadedAt ?? 0) + MAX_LEASE_SECONDS * 1000;
    return this.leases.requestFor(bundle)?.expiresAt ?? Number.POSITIVE_INFINITY;
  }

  private isLate({ state, healthDeadlineMs }: TriedBundle): boolean {
    const since = this.undoingSince.get(state.bundle);
    return since !== undefined && this.deps.clock.monotonic() - since > healthDeadlineMs;
  }

  /** Takes the next step. An object that cannot be removed does not keep the others as they are. */
  private async undo(trial: Trial): Promise<void> {
    const bundle = this.bundleOf(trial.bundle);
    this.undoingSince.getOrInsert(trial.bundle, this.deps.clock.monotonic());
    // An agent with a new disk must first get a version of the bundle.
    if (bundle?.objects == null) return;
    const problems: string[] = [];
    const objects: TrialObject[] = [];
    const attempt = <T>(work: Promise<T>) => work.catch((error: unknown) => void problems.push(messageOf(error)));
    // The list is kept, so that a write which was under way at the end is found in the next round.
    for (const each of trial.objects) {
      const reason = each.is === "added" ? await attempt(removeAdded(each.ref, bundle, this.deps)) : null;
      if (typeof reason !== "string") objects.push(each);
      else this.record("refused", trial.bundle, `${formatRef(each.ref)} stays after a trial: ${reason}`);
    }
    const next = (await attempt(this.nextStage(trial, bundle))) ?? trial.stage;
    const stage = next === "ended" && problems.length > 0 ? trial.stage : next;
    const unrestored = this.isLate(bundle) ? firstUnrestored(trial, bundle, this.deps.store) : null;
    const [problem = unrestored && `${unrestored} cannot be applied again`] = problems;
    if (problem !== null && trial.problem === undefined)
      this.record("refused", trial.bundle, `a trial is not undone yet: ${problem}`);
    const { problem: _, ...rest } = trial;
    const remaining = stage === "ended" ? [] : objects;
    this.trials.set(trial.bundle, { ...rest, stage, objects: remaining, ...(problem !== null && { problem }) });
  }

  /** Each call looks at what the reconciler has done since the call before. */
  private async nextStage(trial: Trial, bundle: TriedBundle): Promise<Trial["stage"]> {
    const { store } = this.deps;
    if (!this.restoresRequested.has(trial.bundle)) {
      if (trial.stage === "restoring") requestRestore(trial, bundle, store);
      this.restoresRequested.add(trial.bundle);
      return trial.stage;
    }
    if (trial.stage === "restoring") {
      if (firstUnrestored(trial, bundle, store) !== null) return "restoring";
      await restartReaders(trial, bundle, this.deps);
      return "recovering";
    }
    await deleteBlockingPods(trial, bundle, this.deps);
    const isHealthy = bundle.view?.observed?.health.every(([, { health }]) => health === "healthy") === true;
    return isHealthy || this.isLate(bundle) ? "ended" : "recovering";
  }

  /** A full disk must not keep a trial from ending. */
  private record(kind: EventKind, bundle: string, words: string): void {
    const { store, clock, log } = this.deps;
    log.info({ bundle, words }, kind);
    try {
      store.addEvents([{ at: formatTimestamp(clock.now()), kind, bundle, words }]);
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot store an event");
    }
  }
}

const EXPIRED = "its Lease has expired";

function suspensionOf({ bundle, holder, stage }: Trial): ReportedSuspension {
  return {
    bundle,
    by: "trial",
    note: holder,
    seconds: MAX_LEASE_SECONDS,
    ...(stage !== "running" && { isEnding: true }),
  };
}
