import type { BundleReportInput, ReportInput } from "../../../agent/hub-link/report.ts";
import { waitingReason } from "../../../agent/hub-link/waiting-on.ts";
import { transitionOf } from "../../../agent/reconcile/transition.ts";
import type { BundleState, VersionMarks } from "../../../agent/store/store.ts";
import { type Decision, decide, type UpdateProgress } from "../../../agent/target/decide.ts";
import { type DesiredState, fromAssignment, type VersionOnDisk } from "../../../agent/target/desired-state.ts";
import type { VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { compareVersionOrder, formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import { HEALTHY, type HealthVerdict } from "../../../shared/kubernetes/health.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import type { VerifiedAssignment } from "../../../shared/verify/assignment.ts";

/** What a test decides about a site. The agent's code decides the rest. */
export interface SiteFacts {
  boot: string;
  set: VerifiedAssignment | null;
  holds: { record: number };
  sick: ReadonlySet<string>;
  floor: VersionOrder;
  conflict: VersionOnDisk["ownershipConflict"];
  waits: boolean;
  applies: boolean;
  verifies: boolean;
}

const CRASHING: HealthVerdict = { health: "failed", reason: "Deployment shop/till is in a crash loop" };
const STARTING: HealthVerdict = { health: "progressing", reason: "Deployment shop/till: ready: 0/1" };

/** One bundle at a `FakeSite`. It has no cluster, and goes through the transitions of the agent. */
export class FakeBundle {
  private readonly name: string;
  private readonly site: SiteFacts;
  private state: BundleState | null = null;
  private marks: VersionMarks | null = null;
  private decision: Decision | null = null;
  private healthySince: number | null = null;

  constructor(name: string, site: SiteFacts) {
    this.name = name;
    this.site = site;
  }

  /** Takes all steps that are possible now. */
  reconcile(now: number): void {
    const { boot, holds } = this.site;
    for (;;) {
      const progress = this.progress(now);
      this.decision = decide({
        desired: this.desired(),
        bundleState: this.state,
        versionMarks: this.marks,
        versionMarksKnown: true,
        maintenanceHold: null,
        record: { number: holds.record },
        time: { now, synced: true },
        boot,
        progress,
      });
      const transition = transitionOf(this.name, this.state, this.decision, formatTimestamp(now));
      if (transition === null) return;
      if (transition.next.running !== this.state?.running) this.healthySince = null;
      this.state = transition.next;
      const { pair, floor } = this.state.running;
      const isHighest = this.marks === null || compareVersionOrder(pair, this.marks.pair) > 0;
      if (transition.event?.kind === "committed" && isHighest) this.marks = { pair, floor };
    }
  }

  /** Empty until a version has started. */
  reportInput(now: number): BundleReportInput[] {
    if (this.state === null) return [];
    const { health, healthyForMs } = this.progress(now);
    const summary = { total: 1, healthy: health === HEALTHY ? 1 : 0, verdict: health };
    const waitingOn = "reason" in health ? health.reason : waitingReason(null, this.decision);
    return [{ bundleState: this.state, marks: this.marks, flags: [], summary, drifted: 0, healthyForMs, waitingOn }];
  }

  refused(): ReportInput["refused"] {
    const code = this.decision?.do === "stay" ? this.decision.code : null;
    const desired = this.desired();
    return code === null || desired === null ? [] : [{ bundle: this.name, digest: desired.digest, code }];
  }

  private desired(): DesiredState | null {
    const { set, waits } = this.site;
    const item = set?.items.find(({ bundle }) => bundle === this.name);
    if (set === null || item === undefined) return null;
    const disk = {
      values: hashValues(item.values),
      isRecordOnDisk: true,
      onDisk: waits ? null : onDisk(item, this.site),
    };
    return fromAssignment(item, set, disk);
  }

  /** Also starts or ends the healthy time. */
  private progress(now: number): UpdateProgress {
    const { sick, applies, verifies } = this.site;
    const { state, running } = this.state ?? {};
    const isApplied = !(applies && state === "applying");
    const isSick = running !== undefined && sick.has(running.version);
    const health = isApplied ? (isSick ? CRASHING : HEALTHY) : STARTING;
    this.healthySince = health === HEALTHY ? (this.healthySince ?? now) : null;
    return {
      isApplied,
      permanentFailure: null,
      lastFailure: null,
      failedPhase: null,
      unknownJob: null,
      passed: null,
      health,
      // A test may set the clock back.
      healthyForMs: Math.max(0, now - (this.healthySince ?? now)),
      elapsedMs: 0,
      requiredHealthyMs: verifies ? Number.POSITIVE_INFINITY : 0,
      deadlineMs: Number.POSITIVE_INFINITY,
    };
  }
}

function onDisk({ digest, version, pair }: Assignment, { floor, conflict }: SiteFacts): VersionOnDisk {
  return {
    digest,
    version,
    pair,
    floor,
    from: null,
    inScope: true,
    earliestStart: null,
    requirementMessage: null,
    maxHoldMs: 0,
    ownershipConflict: conflict,
    renderError: null,
  };
}
