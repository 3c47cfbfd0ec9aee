import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { PreparedRevision } from "../../shared/contract/messages/report.ts";
import { type ErrorCode, formatError } from "../../shared/errors.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import { hashDiff } from "../../shared/verify/diff.ts";
import { buildDiff } from "../features/dry-run/diff.ts";
import { type DryRunInput, type DryRunResult, dryRunBundle } from "../features/dry-run/dry-run-bundle.ts";
import { missingDiskSpace, presentImages } from "../features/dry-run/images.ts";
import { dryRunInputsHash } from "../features/dry-run/inputs-hash.ts";
import { changeSummary } from "../features/dry-run/summary.ts";
import { isHarmlessTakeover } from "../features/dry-run/takeover.ts";
import { eventOf } from "../hub-link/events.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import type { LiveState } from "../observe/live-state.ts";
import { committedObjects } from "../plan/committed-objects.ts";
import { withReruns } from "../plan/job-reruns.ts";
import { historyOf } from "../plan/object-history.ts";
import { movesAfterStart } from "../plan/owner-of-moving-object.ts";
import { missingDigests } from "../sources/accept-version.ts";
import type { BundleContent } from "../sources/rendered-bundles.ts";
import type { Trust } from "../sources/trust.ts";
import type { AgentStore, Preparation } from "../store/store.ts";
import { startUpdate } from "../target/bundle-state.ts";
import { decidePreparation, isSameRequest, type PreparationDecision } from "../target/decide-preparation.ts";
import type { DesiredState } from "../target/desired-state.ts";
import { isUpgrade, jobRecordsAtStart } from "../target/job-records.ts";
import type { BundleResolver, DecisionContext } from "./bundle-resolver.ts";
import { TARGET_REFUSAL_ID } from "./target-refusal.ts";

export interface PreparerDeps {
  store: AgentStore;
  live: Pick<LiveState, "view">;
  kube: Pick<Kube, "get" | "apply" | "list">;
  clock: Clock;
  random: Random;
  log: Log;
  /** Returns the free disk space in bytes, or null if it is unknown. */
  freeBytes(): number | null;
  /** This is called when a dry run has ended. */
  onChange(): void;
}

/** A request to prepare a version of a bundle. */
export interface PrepareRequest {
  bundle: string;
  resolver: BundleResolver;
  context: DecisionContext;
}

/** Pause between two dry runs of the same revision. */
const DRY_RUN_INTERVAL_MS = 60_000;
const RETRY: Backoff = { firstMs: 1_000, maxMs: 300_000, jitter: "half" };
/** A missing answer is reported after this many attempts. */
const REPORTED_AFTER_ATTEMPTS = 3;

type RenderedContent = Exclude<BundleContent, { renderError: unknown }>;
type Result = Pick<Preparation, "code" | "words" | "diff" | "basis">;

/** A revision that is being prepared. */
interface Target {
  bundle: string;
  desired: DesiredState;
  /** No dry run starts before this monotonic time, in ms. */
  pauseUntil: number;
  attempts: number;
}

/**
 * Uses dry runs to check whether the cluster would accept a version before it starts. It checks one
 * version at a time, outside of the reconcile cycle.
 */
export class Preparer {
  private readonly deps: PreparerDeps;
  private readonly targets = new Map<string, Target>();
  private running: Promise<void> | null = null;
  private wakeAt: number | null = null;
  private isStopped = false;

  constructor(deps: PreparerDeps) {
    this.deps = deps;
  }

  /** Starts a dry run if one is due. Returns the results so far, for the report. */
  update(requests: readonly PrepareRequest[]): PreparedRevision[] {
    this.wakeAt = null;
    const stored = new Map(this.deps.store.preparations().map((preparation) => [preparation.bundle, preparation]));
    this.forgetAllExcept(new Set(requests.map(({ bundle }) => bundle)), stored.keys());
    return requests.flatMap((request) => {
      const desired = request.resolver.resolve(request.context);
      if (desired === null) return [];
      const result = this.prepare(request, desired, stored.get(request.bundle) ?? null);
      if (result === null || !isSameRequest(result, desired)) return [];
      return [preparedRevision(result, this.deps.store.bundleState(request.bundle) === null)];
    });
  }

  /**
   * Returns the time in ms until the next call of `update` is due, or null if only a change
   * requires one.
   */
  wakeIn(): number | null {
    return this.wakeAt === null ? null : Math.max(10, this.wakeAt - this.deps.clock.monotonic());
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  private prepare(
    { bundle, resolver, context }: PrepareRequest,
    desired: DesiredState,
    stored: Preparation | null,
  ): Preparation | null {
    const { store, clock, live } = this.deps;
    const { trust, ownership } = context;
    const bundleState = store.bundleState(bundle);
    const versionMarks = store.marksOf(bundle);
    const content = renderedContent(resolver.content(desired, trust));
    const refs = content?.rendered.objects.map(({ ref }) => ref) ?? [];
    const basis = dryRunInputsHash(refs, store.inventory(bundle), live.view());
    const target = this.targetOf(bundle, desired);
    const decision = decidePreparation({
      ...context,
      desired,
      bundleState,
      versionMarks,
      record: trust.record,
      pullRefusal: this.pullRefusal(desired.digest, trust),
      previous: stored === null ? null : { ...stored, ready: stored.code === null },
      basis,
      now: clock.now(),
      isThrottled: this.running !== null || target.pauseUntil > clock.monotonic(),
    });
    this.scheduleWake(decision, target.pauseUntil);
    if (decision.do === "refuse") return this.saveRefusal(target, stored, decision);
    if (decision.do === "dry-run" && content !== null && basis !== null && !this.isStopped) {
      const running = bundleState === null ? null : renderedContent(resolver.content(bundleState.running, trust));
      const { onDisk, digest } = desired;
      const isUp =
        onDisk !== null && isUpgrade(bundleState, versionMarks, onDisk, resolver.isRemoved(bundleState, trust));
      const jobs = jobRecordsAtStart(bundleState, { digest }, isUp);
      const committed = committedObjects(bundleState, (revision) => resolver.content(revision, trust));
      const next =
        onDisk &&
        startUpdate(bundleState, content.rendered.bundle, { state: { ...desired, ...onDisk }, run: "", up: isUp }, "");
      this.startDryRun(target, basis, {
        manifest: content.manifest,
        desired: content.rendered,
        running: running?.rendered ?? null,
        committed,
        jobs: withReruns({ run: jobs.up, records: jobs.jobs }, content.rendered, bundleState, committed),
        history: next === null ? undefined : historyOf(next, () => running?.rendered ?? null),
        others: ownership,
        moves: movesAfterStart(content.rendered, resolver.ownershipOf(bundleState, context), ownership, live.view()),
      });
    }
    return stored;
  }

  private startDryRun(
    target: Target,
    basis: string,
    input: Omit<DryRunInput, "live" | "inventory" | "kube" | "isCancelled">,
  ): void {
    const { store, live, kube, log, onChange } = this.deps;
    const { bundle } = target;
    const isCancelled = () => this.isStopped || this.targets.get(bundle) !== target;
    const run = async (): Promise<void> => {
      const inventory = store.inventory(bundle);
      const result = await dryRunBundle({ ...input, live: live.view(), inventory, kube, isCancelled });
      const { images } = input.manifest;
      const present = presentImages(images, images.length === 0 ? [] : await this.listNodes());
      if (isCancelled()) return;
      if (result.retryReason !== null) this.retryLater(target, result.retryReason);
      else this.saveResult(target, basis, result, { images, present });
    };
    this.running = run()
      .catch((error: unknown) => log.error({ bundle, words: formatError(error) }, "dry run failed"))
      .finally(() => {
        this.running = null;
        if (!this.isStopped) onChange();
      });
  }

  /** Without the permission to read nodes, no image counts as present. */
  private async listNodes(): Promise<KubeObject[]> {
    try {
      return (await this.deps.kube.list({ apiVersion: "v1", kind: "Node" }, {})).objects;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      return [];
    }
  }

  private retryLater(target: Target, reason: string): void {
    const { clock, random, log } = this.deps;
    target.attempts += 1;
    target.pauseUntil = clock.monotonic() + backoffMs(RETRY, target.attempts - 1, random());
    log.debug({ bundle: target.bundle, words: reason }, "dry run got no answer; retrying");
    if (target.attempts >= REPORTED_AFTER_ATTEMPTS)
      this.save(target, { code: "kube", words: reason, diff: null, basis: "" });
  }

  private saveResult(
    target: Target,
    basis: string,
    { changes, refused }: DryRunResult,
    { images, present }: { images: DryRunInput["manifest"]["images"]; present: ReturnType<typeof presentImages> },
  ): void {
    const { clock, freeBytes } = this.deps;
    target.attempts = 0;
    target.pauseUntil = clock.monotonic() + DRY_RUN_INTERVAL_MS;
    const diff = buildDiff(changes);
    const diskMessage = missingDiskSpace(images, present, freeBytes());
    const problem = refused ?? (diskMessage === null ? null : { code: "storage" as const, message: diskMessage });
    const imageCount = new Set(images.map(({ digest }) => digest)).size;
    const message = problem?.message ?? changeSummary(changes, { present: present.size, of: imageCount });
    this.save(target, {
      code: problem?.code ?? null,
      words: message,
      diff: { hash: hashDiff(diff), changes: diff },
      basis,
    });
  }

  private saveRefusal(
    target: Target,
    stored: Preparation | null,
    { code, message }: { code: ErrorCode; message: string },
  ): Preparation {
    const isStored = stored !== null && isSameRequest(stored, target.desired);
    if (isStored && stored.code === code && stored.words === message) return stored;
    return this.save(target, { code, words: message, diff: null, basis: "" });
  }

  /** Records an event only if the result is new. */
  private save({ bundle, desired: { digest, values, record, run } }: Target, result: Result): Preparation {
    const { store, clock, log } = this.deps;
    const before = store.preparations().find((preparation) => preparation.bundle === bundle);
    const preparation: Preparation = { bundle, digest, values, record, run, at: clock.now(), ...result };
    const { code, words } = result;
    const isNews = before === undefined || !isSameRequest(before, preparation) || !isSameResult(before, preparation);
    store.transaction("prepare.keep", () => {
      store.savePreparation(preparation);
      if (!isNews) return;
      const event = { kind: "prepared", digest, words, ...(code !== null && { code }) } as const;
      store.addEvents([eventOf(bundle, event, clock.now())]);
    });
    if (isNews) log.info({ bundle, code, words }, code === null ? "ready" : "not ready");
    return preparation;
  }

  /**
   * Returns why this version was refused when it was pulled, under the current root and site
   * record.
   */
  private pullRefusal(digest: string, { root, record }: Trust): { code: ErrorCode; message: string } | null {
    const { store } = this.deps;
    const ofSources = store.refusals().filter((entry) => entry.digest === digest && entry.id !== TARGET_REFUSAL_ID);
    const refusal = ofSources.find((entry) => entry.root === root?.document.number && entry.record === record?.number);
    if (refusal === undefined || missingDigests(store.versions(), [digest]).length === 0) return null;
    return { code: refusal.code, message: refusal.words };
  }

  private scheduleWake(decision: PreparationDecision, pauseUntil: number): void {
    const { clock } = this.deps;
    const now = clock.monotonic();
    const times = pauseUntil > now ? [pauseUntil] : [];
    if ("until" in decision && decision.until !== null) times.push(now + decision.until - clock.now());
    for (const at of times) this.wakeAt = Math.min(this.wakeAt ?? at, at);
  }

  private forgetAllExcept(bundles: ReadonlySet<string>, stored: Iterable<string>): void {
    for (const bundle of this.targets.keys()) if (!bundles.has(bundle)) this.targets.delete(bundle);
    for (const bundle of stored) if (!bundles.has(bundle)) this.deps.store.deletePreparation(bundle);
  }

  private targetOf(bundle: string, desired: DesiredState): Target {
    const known = this.targets.get(bundle);
    if (known !== undefined && isSameRequest(known.desired, desired)) return known;
    const target = { bundle, desired, pauseUntil: 0, attempts: 0 };
    this.targets.set(bundle, target);
    return target;
  }
}

function renderedContent(content: BundleContent | null): RenderedContent | null {
  return content === null || "renderError" in content ? null : content;
}

/**
 * Ignores digits in error messages, because two messages of an API server may differ only in ports
 * and times.
 */
function isSameResult(a: Preparation, b: Preparation): boolean {
  const comparable = ({ code, words }: Preparation) => (code === null ? words : words.replaceAll(/\d+/g, ""));
  return a.code === b.code && comparable(a) === comparable(b);
}

function preparedRevision(
  { bundle, digest, values, record, code, diff }: Preparation,
  isFirst: boolean,
): PreparedRevision {
  return {
    bundle,
    digest: shortenDigest(digest),
    values,
    record,
    ...(code !== null && { code }),
    ...(diff !== null && { diff: diff.hash }),
    ...(isFirst && diff !== null && isHarmlessTakeover(diff.changes) && { harmless: true }),
  };
}
