import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import { type BundleFacts, type RunFacts, targetOf } from "../facts/bundle-facts.ts";
import { assignmentOfRun, isUpdating, isVisited, requestFor, type SiteState } from "../facts/evidence.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import type { Wait } from "../model/wait.ts";
import { admission } from "./admission.ts";
import { missedRun, runOfStep, whyNoCatchUp, whyNoStep } from "./catch-up.ts";
import { whyNewestIsRefused } from "./kept-values.ts";
import { ownerOf } from "./membership.ts";
import type { TakeSlot } from "./pace.ts";
import { activePin, hasReachedPin, pinnedRevision } from "./pin.ts";
import { type RollbackPlan, rollbackPlan } from "./revert-destination.ts";
import { presentRevision } from "./staying.ts";
import { waitForOwner } from "./wait-for-owner.ts";
import { waitForPace } from "./wait-for-pace.ts";

/** Says which version and site record a site should run for one bundle, and why. */
export interface Desired {
  reason: "admitted" | "pinned" | "rolling-back" | "finishing" | "catching-up" | "staying";
  /** This is null if the site should start nothing and the hub cannot name what the site runs. */
  revision: Revision | null;
  /** This is the newest run of the rollout to which the site belongs. */
  owner: RunFacts | undefined;
  /** Says why the owner does not admit the site. It is null if it does, or if there is no owner. */
  waits: Wait | null;
  /** This is set if a revert covers the version that the site has. */
  rollbackPlan: RollbackPlan | null;
  /** This is set if the site lacks the stable version of a superseded run, or needs its step. */
  catchUp: { stable: RunFacts; waits: Wait | null } | null;
  /** This is set if the site must take a step first. `catchUp` is then about that step. */
  climb?: Wait;
}

const PINNED: Wait = { reason: "pinned" };

/** The first rule that matches decides. `takeSlot` says whether a run's pace has a free slot. */
export function desiredVersion(site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Desired {
  const owner = ownerOf(site, facts);
  if (isVisited(site)) return untilItConnects(owner, site, facts);
  if (owner === undefined) return unlessAdmitted(owner, null, site, facts, takeSlot);
  if (keepsVersions(owner.run)) return withNewestRecord(owner, site, facts, takeSlot);
  const admitted = activePin(site)?.from === owner.version ? PINNED : admission(owner, site, facts, takeSlot);
  if (!("target" in admitted)) return unlessAdmitted(owner, admitted, site, facts, takeSlot);
  return { reason: "admitted", revision: admitted, owner, waits: null, rollbackPlan: null, catchUp: null };
}

const VISITED: Wait = { reason: "ineligible", code: "unreachable", why: "it is updated by USB drive" };

/** Another drive may have reached the site since its report, so the site starts nothing. */
function untilItConnects(owner: RunFacts | undefined, site: SiteState, facts: BundleFacts): Desired {
  const present = presentRevision(site, owner, facts);
  const revision = present && { ...present, mayStart: false };
  return {
    reason: "staying",
    revision,
    owner,
    waits: owner === undefined ? null : VISITED,
    rollbackPlan: null,
    catchUp: null,
  };
}

/** Applies the rules for a site that the owner does not admit. */
function unlessAdmitted(
  owner: RunFacts | undefined,
  waits: Wait | null,
  site: SiteState,
  facts: BundleFacts,
  takeSlot: TakeSlot,
): Desired {
  const idle: Desired = { reason: "staying", revision: null, owner, waits, rollbackPlan: null, catchUp: null };
  // Like the version that it leads to, a step ends a pin and spares the site a rollback.
  const desired = owner && waits?.reason === "step" ? climbing(idle, waits, owner, site, facts, takeSlot) : idle;
  if (desired.revision !== null) return desired;
  const pin = activePin(site);
  if (pin !== undefined) {
    const revision = pinnedRevision(pin, site, facts);
    return revision === null ? staying(desired, site, facts) : { ...desired, reason: "pinned", revision };
  }

  // A site that only waits for a slot in its run's pace need not roll back first.
  const rollback = waits?.reason === "pace" && site.sent?.kind !== "rollback" ? null : rollbackPlan(site, facts);
  if (rollback?.kind === "rollback") return rollingBack(desired, rollback, site, facts, takeSlot);

  // A site that cannot roll back may still catch up, because the stable version may be its fix.
  const late = afterMissedRun({ ...desired, rollbackPlan: rollback }, site, facts, takeSlot);
  return late.revision === null ? staying(late, site, facts) : { ...late, rollbackPlan: null };
}

/** The result has no revision unless the site may start the stable version or its step now. */
function afterMissedRun(desired: Desired, site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Desired {
  const { owner } = desired;
  const stable = owner && desired.climb === undefined ? missedRun(owner, site, facts) : undefined;
  if (owner === undefined || stable === undefined) return desired;
  const refusal = whyNoCatchUp(stable, owner, site, facts);
  const isNoFix = refusal !== null || isSameVersion(site.item, stable.run.target);
  if (desired.rollbackPlan !== null && isNoFix) return desired;
  const admitted = refusal ?? admission(stable, site, facts, takeSlot);
  return "reason" in admitted && admitted.reason === "step"
    ? climbing(desired, admitted, owner, site, facts, takeSlot)
    : catchingUp(desired, stable, admitted);
}

/** The result has no revision if the site may not start the step now. */
function climbing(
  desired: Desired,
  climb: Wait,
  owner: RunFacts,
  site: SiteState,
  facts: BundleFacts,
  takeSlot: TakeSlot,
): Desired {
  const step = runOfStep(climb, owner, site, facts);
  if (step === undefined) return { ...desired, climb };
  const admitted = whyNoStep(step, site) ?? admission(step, { ...site, asStep: true }, facts, takeSlot);
  return catchingUp({ ...desired, climb }, step, admitted);
}

function catchingUp(desired: Desired, stable: RunFacts, admitted: Revision | Wait): Desired {
  if (!("target" in admitted)) return { ...desired, catchUp: { stable, waits: admitted } };
  return { ...desired, reason: "catching-up", revision: admitted, catchUp: { stable, waits: null } };
}

function rollingBack(
  desired: Desired,
  plan: Extract<RollbackPlan, { kind: "rollback" }>,
  site: SiteState,
  facts: BundleFacts,
  takeSlot: TakeSlot,
): Desired {
  const { target, mayGoDown, run } = plan;
  const { record = plan.record, retry } = requestFor(site, run.id, target) ?? {};
  const revision = { target, record, run: run.id, mayStart: true, mayGoDown, retry };
  const waits =
    plan.waits ??
    waitForOwner(revision, site) ??
    waitForPace(facts.runs.get(run.id)?.run, "rollback", revision, site, facts, takeSlot);
  if (waits !== null) return staying({ ...desired, rollbackPlan: { ...plan, waits } }, site, facts);
  return { ...desired, reason: "rolling-back", revision, rollbackPlan: plan };
}

/** The site may finish an update that it has begun, and otherwise keeps what it runs. */
function staying(desired: Desired, site: SiteState, facts: BundleFacts): Desired {
  const { owner, catchUp } = desired;
  const reason = site.item !== undefined && isUpdating(site.item) ? "finishing" : "staying";
  const serving = catchUp !== null && catchUp.stable.run.id === site.sent?.run ? catchUp.stable : owner;
  return { ...desired, reason, revision: presentRevision(site, serving, facts) };
}

const NO_VERSION: Wait = { reason: "ineligible", code: "not-found", why: "it runs no version that the hub knows" };
const CHANGES_VERSION: Wait = { reason: "other-update", why: "it first changes its version" };

/**
 * A run that keeps each site's version leaves that version to the other rules. It admits a site
 * once those rules have nothing more to do there.
 */
function withNewestRecord(owner: RunFacts, site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Desired {
  const { item, sent } = site;
  const desired = unlessAdmitted(owner, null, site, facts, takeSlot);
  const pin = activePin(site);
  if (pin !== undefined && !hasReachedPin(pin, site)) return { ...desired, waits: PINNED };
  const target = item && targetOf(item, sent, facts);
  if (item === undefined || target === undefined) return { ...desired, waits: NO_VERSION };
  const isBusy = isUpdating(item) && assignmentOfRun(owner.run, site) === undefined;
  if (isBusy || desired.reason === "catching-up" || desired.rollbackPlan?.kind === "rollback") {
    return { ...desired, waits: CHANGES_VERSION };
  }
  // After a revert, the site may run a version that is older than the values of this run.
  const isLeftOver = owner.run.stage.kind === "completed" && sent?.kind === "rollback";
  const why = isLeftOver ? whyNewestIsRefused(target, site, facts) : null;
  if (why !== null) return { ...desired, waits: { reason: "ineligible", code: "variable", why } };
  const admitted = admission(
    { ...owner, run: { ...owner.run, target }, version: versionKey(item) },
    site,
    facts,
    takeSlot,
  );
  return "target" in admitted
    ? { ...desired, reason: "admitted", revision: admitted }
    : { ...desired, waits: admitted };
}

/** Returns the run that may ask the site to prepare a version, if there is one. */
export function preparingRun({ owner, catchUp }: Desired): RunFacts | undefined {
  if (catchUp?.stable.run.lateSites.rules?.prepare === undefined) return owner;
  return isCatchingUp(catchUp) ? catchUp.stable : undefined;
}

const NO_CATCH_UP: ReadonlySet<Wait["reason"] | undefined> = new Set([
  "pinned",
  "candidate",
  "ahead",
  "gave-up",
  "ineligible",
]);

/** Returns true if the site gets the stable version, now or after a wait. */
export function isCatchingUp({ waits }: NonNullable<Desired["catchUp"]>): boolean {
  return !NO_CATCH_UP.has(waits?.reason);
}
