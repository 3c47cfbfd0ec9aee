import { withoutLane } from "../../../shared/contract/documents/rollout.ts";
import { withPlannedPace } from "../../../shared/waves/auto-waves.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import { jobsOfDowngrades } from "../../../shared/waves/finished-jobs.ts";
import type { Plan } from "../../../shared/waves/plan.ts";
import { commitsOf, versionKey } from "../../fleet/commits.ts";
import type { Fleet, FleetMember } from "../../fleet/site.ts";
import { hasProvedVersion } from "../desired/admission.ts";
import { precedingOf } from "../facts/blockers.ts";
import { type BundleFacts, lastRunOf, runOfFile } from "../facts/bundle-facts.ts";
import { getsNewValues, itemOf, siteState } from "../facts/evidence.ts";
import { completionsOf, type History, stopsReaching } from "../facts/history.ts";
import { withInherited } from "../facts/lineage.ts";
import { interruptedRun } from "../facts/newer-versions.ts";
import { initialProgress } from "../model/progress-map.ts";
import {
  hasSafeguard,
  isRollbackRun,
  keepsVersions,
  type Purpose,
  type Repeats,
  type RollbackRun,
  repeatsFor,
  waveAfter,
  withRepeats,
} from "../model/purpose.ts";
import {
  isFinal,
  isUnrevertedRollbackRun,
  isWhollyReverted,
  type Order,
  type Run,
  UNTOUCHED,
  withoutPauses,
} from "../model/run.ts";
import { nextRunId } from "../model/run-id.ts";
import { isRevertInGit, waitsForHotfix } from "./file-change.ts";
import { withBrokenSitesKept } from "./keep-broken-sites.ts";
import { withDoubts } from "./kept-doubts.ts";
import { withKnownLosses } from "./known-losses.ts";
import { planOwnSites, siteToPlan } from "./planned-sites.ts";
import { revertHints } from "./revert-target.ts";
import { withKeptRecords } from "./reverted-values.ts";
import { keptPauses, successionOf, withKeptSkips, withSuccession } from "./succession.ts";

export interface RunOrder extends Order {
  seed: string;
  /** Is true if a person asks for the version, with `start` or with a file that goes up to it. */
  liftsStops: boolean;
}

/**
 * Creates a run before its first step, with its plan and with what it inherits from the rollout's
 * last run and from the deleted files whose place it takes. Throws the errors of `createPlan`.
 */
export function startRun(
  { seed, liftsStops, stopChecks, ...order }: RunOrder,
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Run {
  const { rollout, target } = order;
  const { history, now } = facts;
  const version = versionKey(target);
  const succession = successionOf(order, facts, fleet);
  const own = succession.isNew ? undefined : runOfFile(facts, rollout);
  // For a renamed file, the last run and the history are still those of the old name.
  const last = own ?? succession.predecessors.find((run) => versionKey(run.target) === version);
  const past = { ...order, rollout: last?.rollout ?? rollout };
  // What speaks against a run that waits for a hotfix concerns the run after that hotfix.
  const isHotfix = last !== undefined && waitsForHotfix(last, order, history);
  const interrupted = own && interruptedRun(own, order, facts);
  const isUnfinished = last !== undefined && last.stage.kind !== "completed" && last.revert === undefined;
  // A new run with the same version continues the change that an unfinished run began.
  const continued = isUnfinished && versionKey(last.target) === version ? last : undefined;
  const members = new Map(fleet.map((member) => [member.id, member]));
  const had = continued === undefined ? sitesWith(past, facts, fleet) : continued.plan.had;
  const repeats = continued === undefined ? repeatedFor(past, last, history, had, members) : repeatsFor(continued);
  const cargo = repeats === "records" ? "records" : "version";
  // The fast lane was meant for the version, and not for site records that come later.
  const spec = cargo === "records" && order.spec.lane === "fast" ? withoutLane(order.spec) : order.spec;
  const planned = planOwnSites({ ...order, spec, seed, cargo }, succession.continued, facts, fleet);
  const whole = withBrokenSitesKept(planned, isUnfinished && !isHotfix ? last : interrupted);
  // A person who runs `start` asks for the newest records.
  const preceding = order.reason === undefined ? lastRunOf(facts, past.rollout) : undefined;
  const plan = preceding === undefined ? whole : withKeptRecords(whole, { last: preceding, target }, facts, fleet);
  const isRenamedRollbackRun = succession.continued.length > 0 && succession.continued.every(isUnrevertedRollbackRun);
  const isRevert = continued
    ? isRollbackRun(continued)
    : isRenamedRollbackRun || (last !== undefined && !isHotfix && isRevertInGit(last, target, history));
  const proof = isRevert ? proofOf({ ...past, plan, startedAt: now }, members, history) : null;
  const jobs = () => jobsOfDowngrades(plan, fleet, target, [...facts.hub.published.values()]);
  const purpose: Purpose =
    proof !== null && (hasCompleted(past, history) || proof.provenFrom === 0)
      ? { kind: "return", ...proof, jobs: jobs(), confirmedIn: null }
      : { kind: "release" };
  const lifts = liftsStops
    ? stopsReaching(history, version, rollout, ...precedingOf(order)).map(({ id }) => id)
    : (continued?.lifts ?? []);
  // The pauses are in the newest run, even if that run only brings site records.
  const edited = order.reason === undefined ? own : undefined;
  const pauses = edited
    ? keptPauses({ ...(lastRunOf(facts, rollout) as Run), target: edited.target }, { ...order, purpose })
    : [];
  const earlierPauses = edited && interrupted ? keptPauses(interrupted, { ...order, purpose }) : [];
  const sites = initialProgress(plan, now);
  // A revert must not wait, and a person who asks for a stopped version again knows what it has.
  const isExempt =
    isRevert ||
    !hasSafeguard({ purpose, spec: order.spec }, "stoppedChanges") ||
    lifts.length > 0 ||
    repeats !== undefined;
  const checks = isExempt ? undefined : continued === undefined ? stopChecks : continued.stopChecks;
  const run: Run = {
    ...order,
    ...(checks && { stopChecks: checks }),
    ...UNTOUCHED,
    spec: withPlannedPace(spec, plan),
    purpose: withRepeats(purpose, repeats),
    ...revertHints(past, repeats, facts),
    lifts,
    pauses: [...new Set([...pauses, ...earlierPauses])],
    // A new run inherits the queue position of the unfinished run that it supersedes.
    place: isUnfinished && !isFinal(last) ? last.place : now,
    plan: had === undefined ? plan : { ...plan, had },
    startedAt: now,
    stage: { kind: "planned" },
    phase: { kind: "planned" },
    sites: edited ? withKeptSkips(sites, edited, order) : sites,
  };
  const earlier = [...facts.runs.values()].flatMap((each) => (each.run.rollout === rollout ? each.run : []));
  const replaced = [interrupted ?? [], own ?? [], succession.predecessors].flat();
  const doubted = isHotfix ? run : withDoubts(run, replaced, facts);
  const known = withKnownLosses(
    doubted,
    [(own && lastRunOf(facts, rollout)) ?? [], succession.predecessors].flat(),
    fleet,
  );
  return withSuccession(withInherited(known, earlier), succession, facts);
}

/**
 * Creates a run that brings each site its newest site record with the version that the site runs.
 * It has the settings of the rollout's last run. Throws the errors of `createPlan`.
 */
export function startRunOfRecords(
  last: Run,
  { who, reason }: { who: string; reason: string },
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Run {
  const { history, bundle, now } = facts;
  const { rollout, commit, inherits } = last;
  const { after: _after, prepare: _prepare, lane: _lane, ...spec } = last.spec;
  const target = history.rollouts.get(rollout)?.stables[0]?.target ?? last.target;
  // No site gets the target, so neither its scope nor a site's floor keeps a site out of the plan.
  const { scope: _scope, ...anywhere } = target;
  const known = spec.waves === "auto" ? fleet.map((member) => siteToPlan(member, [], facts)) : fleet;
  const plan = createPlan(spec, { ...anywhere, pair: [Number.MAX_SAFE_INTEGER, 1] }, known, last.plan.seed, "records");
  const had = fleet.map(({ id, site, record }) => [id, itemOf(site, bundle)?.record ?? record]);
  const run: Run = {
    id: nextRunId(rollout, last),
    rollout,
    commit,
    spec: withPlannedPace(spec, plan),
    target,
    startedBy: who,
    reason,
    ...UNTOUCHED,
    purpose: { kind: "records" },
    place: now,
    ...(inherits && { inherits }),
    plan: { ...plan, had: Object.fromEntries(had) },
    startedAt: now,
    stage: { kind: "planned" },
    phase: { kind: "planned" },
    sites: initialProgress(plan, now),
  };
  return withKnownLosses(run, [last], fleet);
}

function proofOf(
  run: Pick<Run, "rollout" | "target" | "plan" | "startedAt">,
  members: ReadonlyMap<string, FleetMember>,
  history: History,
): Pick<RollbackRun, "provenFrom" | "withNewValues"> {
  const { plan, target } = run;
  const stateOf = (site: string) => siteState(members.get(site) as FleetMember, target.bundle);
  const planned = plan.waves.flatMap(({ sites }) => sites);
  const ofVersion = waveAfter(
    plan,
    planned.filter((site) => !hasProvedVersion(run, stateOf(site), history)),
  );
  const sites = planned.filter((site) => getsNewValues(run, stateOf(site)));
  const provenFrom = waveAfter(plan, sites, ofVersion);
  return provenFrom === ofVersion ? { provenFrom } : { provenFrom, withNewValues: { sites, provenFrom: ofVersion } };
}

/** Returns true if the rollout has completed with this target, and no stop has reached it since. */
function hasCompleted({ rollout, target }: Pick<Run, "rollout" | "target">, history: History): boolean {
  if (stopsReaching(history, versionKey(target), rollout).length > 0) return false;
  return completionsOf(history, target).some((each) => each.rollout === rollout);
}

/**
 * Returns the sites that already have the target, with their site records. A site does not count if
 * the version is stopped, or if the site got it from a run that never completed.
 */
function sitesWith(
  order: Pick<Run, "rollout" | "target">,
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Plan["had"] {
  const { rollout, target } = order;
  const version = versionKey(target);
  if (
    stopsReaching(facts.history, version, rollout).some(
      ({ run }) => run.revert !== undefined && repeatsFor(run) === undefined,
    )
  )
    return undefined;
  const unfinished = hasCompleted(order, facts.history)
    ? undefined
    : [...facts.runs.values()].findLast((each) => each.version === version && !keepsVersions(each.run))?.run;
  const had = fleet.flatMap(({ id, site }) => {
    if (unfinished?.sites.has(id) === true && !Object.hasOwn(unfinished.plan.had ?? {}, id)) return [];
    const commit = commitsOf(site, target.bundle).at(-1);
    return commit?.record !== undefined && versionKey(commit) === version ? [[id, commit.record] as const] : [];
  });
  return had.length === 0 ? undefined : Object.fromEntries(had);
}

function repeatedFor(
  order: Pick<Run, "rollout" | "target" | "reason">,
  last: Run | undefined,
  history: History,
  had: Plan["had"],
  members: ReadonlyMap<string, FleetMember>,
): Repeats | undefined {
  if (!hasCompleted(order, history)) {
    // An automatic revert has stopped the version at the new sites, but it is still the stable one.
    const isStillStable = last !== undefined && repeatsFor(last) === "sites" && !isWhollyReverted(last);
    return isStillStable && versionKey(last.target) === versionKey(order.target) ? "sites" : undefined;
  }
  const hasNewRecord = Object.entries(had ?? {}).some(([site, record]) => members.get(site)?.record !== record);
  // Only a run that a person began with `start` has a reason.
  return order.reason !== undefined && hasNewRecord ? "records" : "sites";
}

/**
 * Returns the run after a person has ended the pause that followed a restore. A hub that lost its
 * database planned the run before any site had reported. If all sites turn out to run the version
 * already, the run only brings their newer site records, and a revert takes back only those
 * records.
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
  // The hub knows nothing about sites without a commit, so a revert leaves them as they are.
  const had = Object.fromEntries(sites.map(({ member, commit }) => [member.id, commit?.record ?? member.record]));
  return { ...run, purpose: withRepeats(run.purpose, "records"), plan: { ...plan, had } };
}
