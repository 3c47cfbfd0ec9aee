import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, type ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import type { Failure } from "../apply/retry-policy.ts";
import { type Exemption, exemptionExpression, writeExemptions } from "../apply/write-exemptions.ts";
import type { EventDraft } from "../hub-link/events.ts";
import { admissionRefusalIn } from "../kube/admission-refusal.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import type { LiveState } from "../observe/live-state.ts";
import type { Suspect } from "../observe/pod-health.ts";
import { readCause } from "../observe/read-cause.ts";
import {
  type Blockage,
  type GuardInput,
  guardsBehind,
  isPartOf,
  type OwnGuard,
  ownAdmissionObjects,
  partsOf,
  remedyFor,
  SETTLE_MS,
} from "../plan/own-guards.ts";
import type { AgentStore, BundleState } from "../store/store.ts";
import { isMoving, isSameRevision, isUpdating } from "../target/bundle-state.ts";
import type { Evaluation } from "./evaluate.ts";

/** A bundle can be stuck for days, and each search for refused Pods lists a namespace's Events. */
const STUCK_SEARCH_MS = 60_000;
/** Within this time an exemption takes effect, even if the first attempts to write it fail. */
const EFFECTIVE_WITHIN_MS = 30_000;

interface ExemptionDeps {
  store: AgentStore;
  live: LiveState;
  kube: Kube;
  clock: Clock;
  journal: Journal;
  log: Log;
  recordEvent(event: EventDraft): void;
  /** Ends the backoff of an object that has become exempt. */
  retrySoon(object: string): void;
}

/** One guard refuses an object, or the Pods of a workload. Times are monotonic, in ms. */
interface Refused {
  guard: OwnGuard;
  subject: Exemption;
  since: number;
  /** The last time at which the object was not applied, or the workload was not healthy. */
  neededAt: number;
  /** The last time at which the repair of the guard was not done. */
  repairingAt: number;
  exemptSince: number | null;
}

/**
 * Lets an update or a rollback pass the bundle's own admission webhooks and policies. It stores
 * nothing, so a new process removes every exemption that it finds in the cluster.
 */
export class ExemptionTracker {
  private readonly deps: ExemptionDeps;
  private readonly refused = new Map<string, Refused>();
  private searchAt = 0;
  /** This is set after the API server has refused to change a guard. */
  retryAt: number | null = null;

  constructor(deps: ExemptionDeps) {
    this.deps = deps;
  }

  /** Call this when another revision is about to run. */
  clear(): void {
    this.refused.clear();
    this.searchAt = 0;
  }

  /** Writes the exemptions that are needed now, and removes all others, before each plan. */
  async sync(state: BundleState, evaluation: Evaluation): Promise<void> {
    const now = this.deps.clock.monotonic();
    for (const [key, entry] of this.refused) {
      if (isNeeded(entry.subject, evaluation)) entry.neededAt = now;
      if (repairOf(entry.guard, evaluation) !== "done") entry.repairingAt = now;
      if (!isUpdating(state) || now - entry.neededAt >= SETTLE_MS) this.refused.delete(key);
    }
    if (isUpdating(state) && now >= this.searchAt) {
      for (const suspect of evaluation.suspects) await this.reviewPods(suspect, state, evaluation);
      this.searchAt = this.deps.clock.monotonic() + (isMoving(state) ? SETTLE_MS : STUCK_SEARCH_MS);
    }
    if (now >= (this.retryAt ?? now)) await this.write(evaluation);
  }

  /** Turns a refusal into a temporary failure if a repair or an exemption will overcome it. */
  review(failure: Failure, state: BundleState, evaluation: Evaluation): Failure {
    const { error, step } = failure;
    if (!(error instanceof KubeError) || error.refusal === undefined || !isUpdating(state)) return failure;
    const { answer } = error.refusal;
    const remedies = guardsBehind(error.refusal, this.inputOf(evaluation)).map((guard) =>
      this.record(guard, { of: "object", ref: step.ref }, answer, state, evaluation),
    );
    if (remedies.every((remedy) => remedy === "respect")) return failure;
    const { message, status, reason } = error;
    return { ...failure, error: new KubeError("wait", message, { status, reason, cause: error }) };
  }

  /**
   * Only a controller's Events tell who refuses its Pods. A dead webhook can refuse these Events
   * too, so for a webhook's own server it is enough that a Pod is missing.
   */
  private async reviewPods(suspect: Suspect, state: BundleState, evaluation: Evaluation): Promise<void> {
    const { ref } = suspect.workload;
    const input = this.inputOf(evaluation);
    const { objects } = input.desired;
    const workload = objects.find((each) => formatRef(each.ref) === suspect.name)?.object;
    const isMakingRoom = input.live.pods?.get(suspect.name)?.some(({ deleting }) => deleting);
    if (workload === undefined || suspect.pod !== null || isMakingRoom || isPending(ref, evaluation)) return;
    const served = ownAdmissionObjects(input)
      .filter(({ guard }) => guard?.checksPods)
      .map((guard): OwnGuard => ({ ref: guard.ref, parts: partsOf([guard.ref], objects) }))
      .filter((guard) => isPartOf(guard, ref));
    const refusal = admissionRefusalIn((await readCause(suspect, this.deps)).warnings.at(-1) ?? "");
    for (const guard of [...served, ...(refusal === undefined ? [] : guardsBehind(refusal, input))])
      this.record(guard, { of: "pods", ref, workload }, refusal?.answer ?? "none", state, evaluation);
  }

  private record(
    guard: OwnGuard,
    subject: Exemption,
    answer: Blockage["answer"],
    state: BundleState,
    evaluation: Evaluation,
  ): ReturnType<typeof remedyFor> {
    const now = this.deps.clock.monotonic();
    const what = `${subject.of === "pods" ? "the Pods of " : ""}${formatRef(subject.ref)}`;
    const key = `${formatRef(guard.ref)} ${what}`;
    const first: Refused = { guard, subject, since: now, neededAt: now, repairingAt: now, exemptSince: null };
    const entry = this.refused.get(key) ?? first;
    this.refused.set(key, entry);
    // If the exemption does not help, another owner's webhook has the same name.
    if (entry.exemptSince !== null) return now - entry.exemptSince < EFFECTIVE_WITHIN_MS ? "wait" : "respect";
    // An Event can be as old as the controller's backoff, which grows as long as it is refused.
    const lagMs = SETTLE_MS + (subject.of === "pods" ? entry.repairingAt - entry.since : 0);
    const repair = repairOf(guard, evaluation);
    if (repair === "done" && now - entry.repairingAt < lagMs) return "wait";
    const times = { blockedForMs: now - entry.since, deadlineMs: durationMs(evaluation.manifest.health.deadline) };
    const remedy = remedyFor({ guard, ...subject, answer, repair, isRollback: isRollback(state), ...times });
    if (remedy !== "exempt") return remedy;
    entry.exemptSince = now;
    this.deps.retrySoon(formatRef(subject.ref));
    const words = `it blocks its own bundle, so the agent exempts ${what} from it for this update`;
    this.deps.log.info({ bundle: state.bundle, object: formatRef(guard.ref), words }, "exemption");
    this.deps.recordEvent({ kind: "drift", object: formatRef(guard.ref), words });
    return remedy;
  }

  private async write(evaluation: Evaluation): Promise<void> {
    const { live, clock, log } = this.deps;
    this.retryAt = null;
    for (const observed of ownAdmissionObjects(this.inputOf(evaluation))) {
      const name = formatRef(observed.ref);
      const exemptions = [...this.refused.values()]
        .filter(({ guard, exemptSince }) => formatRef(guard.ref) === name && exemptSince !== null)
        .map(({ subject }) => subject);
      // An apply could not remove a webhook in which another field manager still has a condition.
      const isNext = evaluation.plan.steps.some((step) => step.do === "apply" && formatRef(step.ref) === name);
      const expression = exemptionExpression(observed.ref, isNext ? [] : exemptions);
      if (expression === (observed.guard?.exemption ?? "")) continue;
      try {
        live.recordApplied(await writeExemptions(observed, expression, this.deps));
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        log.warn({ bundle: observed.bundle, object: name, words: error.message }, "cannot change an exemption");
        this.retryAt = clock.monotonic() + SETTLE_MS;
      }
    }
  }

  private inputOf({ desired }: Evaluation): GuardInput {
    return { desired, live: this.deps.live.view(), inventory: this.deps.store.inventory(desired.bundle) };
  }
}

function isPending(ref: ObjectRef, { plan }: Evaluation): boolean {
  const name = formatRef(ref);
  const isWaiting = [...plan.waiting, ...plan.leftOver].some(({ object }) => object === name);
  return isWaiting || plan.steps.some((step) => formatRef(step.ref) === name);
}

function isUnhealthy(ref: ObjectRef, { health }: Evaluation): boolean {
  return health.some(([name, verdict]) => name === formatRef(ref) && verdict.health !== "healthy");
}

function isNeeded({ of, ref }: Exemption, evaluation: Evaluation): boolean {
  return of === "pods" ? isUnhealthy(ref, evaluation) : isPending(ref, evaluation);
}

function repairOf({ parts }: OwnGuard, evaluation: Evaluation): Blockage["repair"] {
  const names = new Set(parts.map(({ ref }) => formatRef(ref)));
  if (evaluation.plan.waiting.some(({ reason, object }) => reason === "phase" && names.has(object))) return "later";
  return parts.some(({ ref }) => isPending(ref, evaluation) || isUnhealthy(ref, evaluation)) ? "under-way" : "done";
}

/** A revert from the hub counts too, although the site runs it as an update. */
function isRollback({ running, committed, up }: BundleState): boolean {
  if (committed === null) return false;
  return isSameRevision(running, committed) || (up !== true && running.digest !== committed.digest);
}
