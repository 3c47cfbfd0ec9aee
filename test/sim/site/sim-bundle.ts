import { eventOf } from "../../../agent/hub-link/events.ts";
import type { BundleDecision, BundleReportInput } from "../../../agent/hub-link/report.ts";
import { waitingReason } from "../../../agent/hub-link/waiting-on.ts";
import { recordTargetRefusal } from "../../../agent/reconcile/target-refusal.ts";
import { type Transition, transitionOf } from "../../../agent/reconcile/transition.ts";
import type { Trust } from "../../../agent/sources/trust.ts";
import type { AgentStore, BundleState, MaintenanceHold, VersionMarks } from "../../../agent/store/store.ts";
import { type Decision, decide } from "../../../agent/target/decide.ts";
import { type DesiredState, fromAssignment, type VersionOnDisk } from "../../../agent/target/desired-state.ts";
import { withJobUpdates } from "../../../agent/target/job-records.ts";
import type { TrustedTime } from "../../../agent/target/trusted-time.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { recordFloor } from "../../../shared/contract/documents/site-secrets.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import { earliestStart, isInScope } from "../../../shared/verify/bundle.ts";
import { brokenRequirement, type CommittedVersion, unmetRequirement } from "../../../shared/verify/requirements.ts";
import type { VerifiedSiteRecord } from "../../../shared/verify/site-record.ts";
import type { SimContext } from "../sim-context.ts";
import type { Version } from "../versions.ts";
import type { SimCluster } from "./sim-cluster.ts";
import type { SimHold } from "./sim-hold.ts";

const ROUNDS = 8;
const JOB = { apiVersion: "batch/v1", kind: "Job", namespace: "shop", name: "migrate" };

interface Circumstances {
  time: TrustedTime;
  versionMarksKnown: boolean;
  suspension: string | null;
  maintenanceHold: MaintenanceHold | "unknown" | null;
}

interface Deps {
  context: SimContext;
  site: string;
  cache: AgentStore;
  vault: Map<string, VersionMarks>;
  cluster: SimCluster;
  versions: ReadonlyMap<string, Version>;
  boot: string;
  hold: SimHold;
  record(): VerifiedSiteRecord;
  recordOnDisk(number: number): SiteRecord | undefined;
  trust(): Trust;
  time(): TrustedTime;
  stored(digest: string): Version | null;
  fetch(version: Version): void;
}

/**
 * One bundle at a site. Like `agent/reconcile/bundle-reconciler.ts`, with the agent's real
 * decisions over a simulated cluster.
 */
export class SimBundle {
  /** Null where no version is desired. */
  lastDecision: BundleDecision | null = null;
  private readonly bundle: string;
  private readonly deps: Deps;
  private hold: BundleState | null;
  private startedAt: number;
  private healthySince: number | null = null;
  private startsAt: number | null = null;

  constructor(bundle: string, deps: Deps) {
    this.bundle = bundle;
    this.deps = deps;
    this.hold = deps.cache.bundleStates().find((hold) => hold.bundle === bundle) ?? null;
    this.startedAt = deps.context.queue.now;
  }

  isMoving(): boolean {
    return this.hold !== null && ["applying", "verifying", "reverting", "stuck"].includes(this.hold.state);
  }

  /** Acts until nothing is left to do. Null if nothing runs. */
  run(set: AssignmentSet | null, circumstances: Circumstances): BundleReportInput | null {
    for (let round = 0; round < ROUNDS; round += 1) {
      this.observe();
      const wanted = set === null ? null : this.wanted(set, "run");
      const decision = this.decide(wanted, circumstances);
      this.checkHold(decision, wanted);
      if (decision.do === "start") this.checkTime(set, circumstances.time);
      this.startsAt = decision.do === "stay" && circumstances.time.synced ? decision.until : null;
      this.recordDecision(decision, wanted);
      if (!this.carryOut(decision, set)) return this.hold === null ? null : this.situation(decision);
    }
    return this.hold === null ? null : this.situation(null);
  }

  wakeIn(now: number): number | null {
    const waits: number[] = [];
    // The agent looks five times a second. Here less is enough, because nothing changes in between.
    const version = this.running();
    if (this.isMoving() && version !== undefined) {
      const ends = [this.startedAt + version.deadlineMs, (this.healthySince ?? 0) + version.holdForMs];
      waits.push(...ends.filter((at) => at > now).map((at) => at - now));
    }
    const changes = this.deps.cluster.changesAt(now);
    if (changes !== null) waits.push(changes - now);
    if (this.startsAt !== null) waits.push(Math.max(10, this.startsAt - this.deps.time().now));
    return waits.length === 0 ? null : Math.min(...waits);
  }

  private running(): Version | undefined {
    return this.deps.versions.get(this.hold?.running.digest ?? "");
  }

  private observe(): void {
    const { hold } = this;
    const { context, cluster } = this.deps;
    if (hold === null) return;
    const { now } = context.queue;
    const version = this.running();
    const isTried = hold.state === "applying";
    const runsJobs = isTried && version?.hasJob === true && hold.up === true;
    if (version !== undefined) cluster.apply(hold.running, version, { isTried, runsJobs, now });
    if (runsJobs && cluster.isApplied(now))
      this.keep(withJobUpdates(hold, [{ object: JOB, uid: "job", result: "complete" }]));
    if (!cluster.isApplied(now) || cluster.verdict(now).health !== "healthy") this.healthySince = null;
    else this.healthySince ??= now;
  }

  wanted(set: AssignmentSet, mode: "run" | "prepare"): DesiredState | null {
    const item = set.items.find((candidate) => candidate.bundle === this.bundle && candidate.mode === mode);
    if (item === undefined) return null;
    const { recordOnDisk, fetch, versions } = this.deps;
    const record = recordOnDisk(item.record);
    const onDisk = this.onDisk(item.digest, record === undefined ? 0 : recordFloor(record, this.bundle));
    const version = versions.get(item.digest);
    if (onDisk === null && version !== undefined) fetch(version);
    const isRecordOnDisk = record !== undefined;
    return fromAssignment(item, set, { values: hashValues(item.values), isRecordOnDisk, onDisk });
  }

  private onDisk(digest: string, lowestRecord: number): VersionOnDisk | null {
    const found = this.deps.stored(digest);
    if (found === null) return null;
    const { version, pair, floor, holdAtMostMs: maxHoldMs } = found;
    const record = this.deps.record();
    const fits = {
      from: found.from ?? null,
      inScope: isInScope(found, record),
      earliestStart: earliestStart(found as Partial<BundleManifest> as BundleManifest, record, this.deps.time().now),
      requirementMessage: this.requirementMessage(found),
      renderError: null,
      ownershipConflict: null,
    };
    return { digest, version, pair, floor, recordFloor: lowestRecord, maxHoldMs, ...fits };
  }

  private requirementMessage(next: Version): string | null {
    const { cache, versions } = this.deps;
    const others = new Map<string, CommittedVersion>();
    for (const { bundle, committed } of cache.bundleStates()) {
      if (bundle === this.bundle || committed === null) continue;
      others.set(bundle, { version: committed.version, requires: versions.get(committed.digest)?.requires });
    }
    const missed = unmetRequirement(next, others) ?? brokenRequirement({ ...next, name: next.bundle }, others);
    return missed === null ? null : `needs ${missed.bundle} ${missed.atLeast} or newer`;
  }

  private recordDecision(decision: Decision, desired: DesiredState | null): void {
    const { cache, context, trust } = this.deps;
    const { now } = context.queue;
    this.lastDecision = desired === null ? null : { bundle: this.bundle, desired, decision };
    recordTargetRefusal(cache, this.bundle, { decision, desired, trust: trust() }, now, (event) =>
      cache.addEvents([eventOf(this.bundle, event, now)]),
    );
  }

  private decide(desired: DesiredState | null, circumstances: Circumstances): Decision {
    const { cache, cluster, context, boot } = this.deps;
    const { hold: bundleState } = this;
    const { now } = context.queue;
    const version = this.running();
    const record = this.deps.record();
    const refused = bundleState !== null && cluster.isRefused(now);
    return decide({
      desired,
      bundleState,
      versionMarks: cache.versionMarks().get(this.bundle) ?? null,
      ...circumstances,
      record: { number: record.number, retired: record.retired === true },
      boot,
      progress: {
        isApplied: bundleState !== null && cluster.isApplied(now),
        permanentFailure: refused ? { code: "kube", message: "an object was refused" } : null,
        lastFailure: null,
        failedPhase: null,
        unknownJob: null,
        passed: (cluster.isApplied(now) && version?.phases?.find(({ noReturn }) => noReturn)?.name) || null,
        health: bundleState === null ? { health: "progressing", reason: "nothing runs" } : cluster.verdict(now),
        healthyForMs: this.healthySince === null ? 0 : now - this.healthySince,
        elapsedMs: now - this.startedAt,
        requiredHealthyMs: version?.holdForMs ?? 0,
        deadlineMs: version?.deadlineMs ?? Number.POSITIVE_INFINITY,
      },
    });
  }

  /** A hold must delay new versions, and no longer than allowed. */
  private checkHold(decision: Decision, wanted: DesiredState | null): void {
    const { site, hold: requests, context } = this.deps;
    const atMost = wanted?.onDisk?.maxHoldMs;
    if (atMost === undefined) return;
    const isNew = decision.do === "start" && this.hold?.committed?.digest !== decision.state.digest;
    if (isNew && requests.certainly(atMost))
      context.checker.fail("held", `${site} starts ${wanted?.onDisk?.version}, and is held`, [site]);
    if (decision.do === "stay" && decision.reason === "held" && requests.isOver(atMost))
      context.checker.fail("held", `${site} is held still, for longer than ${wanted?.onDisk?.version} allows`, [site]);
  }

  /** Checks the expiry of the set, unless the clock of the site is wrong. */
  private checkTime(set: AssignmentSet | null, { now }: TrustedTime): void {
    const { site, context } = this.deps;
    if (set !== null && now === context.queue.now && Date.parse(set.expires) <= now)
      context.checker.fail("lapsed", `${site} starts what set ${set.term}.${set.number} allowed until ${set.expires}`, [
        site,
      ]);
  }

  /** Returns whether the state changed. */
  private carryOut(decision: Decision, set: AssignmentSet | null): boolean {
    const { hold } = this;
    const { context, site } = this.deps;
    const transition = transitionOf(this.bundle, hold, decision, formatTimestamp(context.queue.now));
    if (transition === null) return false;
    if (decision.do === "start") context.checker.atSites.updateStarted(site, this.bundle, { decision, hold, set });
    this.move(transition);
    if (decision.do === "start" || decision.do === "give-up") this.restart();
    return true;
  }

  private move({ effect, next, event }: Transition): void {
    const { cache, vault, context, site } = this.deps;
    const { bundle } = this;
    if (event === null) return this.keep(next);
    context.trace.note(`${site} ${event.kind}`, () => `${bundle} ${next.running.version} ${event.words ?? ""}`);
    cache.transaction(effect, () => {
      this.keep(next);
      if (event.kind === "committed") {
        cache.raiseVersionMarks(bundle, next.running);
        vault.set(bundle, cache.versionMarks().get(bundle) ?? next.running);
        context.checker.atSites.revisionCommitted(site, bundle, next.running);
      }
      cache.addEvents([eventOf(bundle, { digest: next.running.digest, ...event }, context.queue.now)]);
    });
  }

  private keep(next: BundleState): void {
    this.hold = next;
    this.deps.cache.saveBundleState(next);
  }

  private restart(): void {
    this.startedAt = this.deps.context.queue.now;
    this.healthySince = null;
  }

  private situation(decision: Decision | null): BundleReportInput | null {
    const { hold: bundleState, deps } = this;
    if (bundleState === null) return null;
    const { now } = deps.context.queue;
    const verdict = deps.cluster.verdict(now);
    const healthy = deps.cluster.isApplied(now) && verdict.health === "healthy" ? 1 : 0;
    return {
      bundleState,
      marks: deps.cache.versionMarks().get(this.bundle) ?? null,
      flags: [],
      summary: { total: 1, healthy, verdict },
      drifted: 0,
      healthyForMs: this.healthySince === null ? 0 : now - this.healthySince,
      waitingOn: waitingReason(null, decision),
    };
  }
}
