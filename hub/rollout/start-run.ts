import { createPlan } from "../common/waves/create-plan.ts";
import { jobsOfDowngrades } from "../common/waves/finished-jobs.ts";
import type { Plan, Target } from "../common/waves/plan.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { Fleet, FleetMember } from "../fleet/site.ts";
import { hasProved } from "./admission.ts";
import { type BundleFacts, lastRunOf } from "./bundle-facts.ts";
import { goesBack } from "./file-change.ts";
import { completionsOf } from "./history.ts";
import { isFinal, type Pause, type Run, withoutPauses } from "./run.ts";
import { siteState } from "./sites/evidence.ts";
import { ProgressMap } from "./sites/progress-map.ts";
import { pendingProgress, type SiteProgress } from "./sites/site-progress.ts";

type Ordered = "id" | "rollout" | "commit" | "committedAt" | "spec" | "target" | "startedBy" | "author" | "reason";

export interface RunOrder extends Pick<Run, Ordered> {
  seed: string;
  /** A person asks for the version, by `start` or by a file that goes up to it. */
  liftsStops: boolean;
}

/**
 * A run before its first step, with its plan and with what it takes over from the last run of its
 * rollout. Throws what `createPlan` throws.
 */
export function startRun(
  { seed, liftsStops, ...order }: RunOrder,
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Run {
  const { rollout, spec, target } = order;
  const { history, now } = facts;
  const version = versionKey(target);
  const last = lastRunOf(facts, rollout);
  const isUnfinished = last !== undefined && last.stage.kind !== "completed" && last.revert === undefined;
  // The next run with the same version continues the change of a run that has not finished.
  const continued = isUnfinished && versionKey(last.target) === version ? last : undefined;
  const plan = createPlan(spec, target, fleet, seed);
  const members = new Map(fleet.map((member) => [member.id, member]));
  const isProven = (site: string) =>
    hasProved(target, siteState(members.get(site) as FleetMember, target.bundle), history);
  const hasCompleted = completionsOf(history, target).some((each) => each.rollout === rollout);
  const isBack = continued?.back ?? (last !== undefined && goesBack(last, target, history));
  const provenFrom = isBack ? plan.waves.findLastIndex(({ sites }) => !sites.every(isProven)) + 1 : undefined;
  const back = isBack && !history.stops.has(version) && (hasCompleted || provenFrom === 0);
  const had = continued === undefined ? sitesWith(target, hasCompleted, facts, fleet) : continued.plan.had;
  const repeats = continued === undefined ? repeatedFor(order, hasCompleted, had, members) : continued.repeats;
  const ran = back ? jobsOfDowngrades(plan, fleet, target) : [];
  const lifts = liftsStops ? (history.stops.get(version) ?? []).map(({ id }) => id) : [];
  const pauses = last === undefined || order.reason !== undefined ? [] : inheritedPauses(last, target);
  return {
    ...order,
    back,
    ...(back && provenFrom !== undefined && { provenFrom }),
    ...(ran.length > 0 && { ran }),
    ...(repeats && { repeats }),
    ...(lifts.length > 0 && { lifts }),
    ...(pauses.length > 0 && { pauses }),
    // A new run keeps the place in the queue of the unfinished run that it supersedes.
    ...(isUnfinished && !isFinal(last) && { place: last.place ?? last.startedAt }),
    plan: had === undefined ? plan : { ...plan, had },
    startedAt: now,
    stage: { kind: "planned" },
    phase: { kind: "planned" },
    sites: initialProgress(plan, now),
  };
}

/** Another version ends all pauses. New values may cure failures, but do not answer a person. */
function inheritedPauses({ pauses = [], target, revert, abort }: Run, next: Target): Pause[] {
  if (target.digest !== next.digest || revert !== undefined || abort !== undefined) return [];
  return pauses.filter(({ kind }) => kind !== "gate" || target.values === next.values);
}

/**
 * The sites that have the target already, with their records. A site is not meant to have a version
 * that is stopped, or that it got from a run which never completed.
 */
function sitesWith(
  target: Target,
  hasCompleted: boolean,
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Plan["had"] {
  const version = versionKey(target);
  if (facts.history.stops.get(version)?.some(({ run }) => run.revert !== undefined && run.repeats === undefined))
    return undefined;
  const unfinished = hasCompleted
    ? undefined
    : [...facts.runs.values()].findLast((each) => each.version === version)?.run;
  const had = fleet.flatMap(({ id, site }) => {
    if (unfinished?.sites.has(id) === true && !Object.hasOwn(unfinished.plan.had ?? {}, id)) return [];
    const commit = commitsOf(site, target.bundle).at(-1);
    return commit?.record !== undefined && versionKey(commit) === version ? [[id, commit.record] as const] : [];
  });
  return had.length === 0 ? undefined : Object.fromEntries(had);
}

function repeatedFor(
  { reason }: Pick<Run, "reason">,
  hasCompleted: boolean,
  had: Plan["had"],
  members: ReadonlyMap<string, FleetMember>,
): Run["repeats"] {
  if (!hasCompleted) return undefined;
  const hasNewRecord = Object.entries(had ?? {}).some(([site, record]) => members.get(site)?.record !== record);
  // Only `start` gives a reason.
  return reason !== undefined && hasNewRecord ? "records" : "sites";
}

/**
 * The run when a person ends its pause after a restore. A hub that has lost its database planned it
 * before any site had reported. If all sites have turned out to run its version, it brings only
 * their newer records, and so a revert takes back only these.
 */
export function withoutRestorePause(paused: Run, { history }: BundleFacts, fleet: Fleet): Run {
  const run = withoutPauses(paused, "restore");
  const { rollout, target, stage, plan } = run;
  const isFirst = history.rollouts.get(rollout)?.versions.size === 1 && plan.had === undefined;
  if (!isFirst || stage.kind === "completed" || run.revert !== undefined) return run;
  const sites = [...run.sites].flatMap(([id]) => {
    const member = fleet.get(id);
    return member === undefined ? [] : [{ member, commit: commitsOf(member.site, target.bundle).at(-1) }];
  });
  const hasOtherVersion = sites.some(({ commit }) => commit && versionKey(commit) !== versionKey(target));
  const hasNewRecord = sites.some(({ member, commit }) => (commit?.record ?? member.record) < member.record);
  if (hasOtherVersion || !hasNewRecord) return run;
  // Nothing is known of the other sites, so a revert leaves them as they are.
  const had = Object.fromEntries(sites.map(({ member, commit }) => [member.id, commit?.record ?? member.record]));
  return { ...run, repeats: "records", plan: { ...plan, had } };
}

export function initialProgress({ waves }: Plan, startedAt: number): ProgressMap {
  return ProgressMap.of(
    waves.flatMap(({ sites }, wave) =>
      sites.map((site): [string, SiteProgress] => [site, pendingProgress(wave, startedAt)]),
    ),
  );
}
