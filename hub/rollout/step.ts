import type { ReconnectStatus } from "../fleet/reconnects.ts";
import type { Fleet, FleetMember } from "../fleet/site.ts";
import { followFile, followSteps, judgeLateSites, rolloutWithStable } from "./desired/catch-up.ts";
import type { Desired } from "./desired/desired-version.ts";
import { type Blocker, restorePause, withoutEndedPasses } from "./facts/blockers.ts";
import { type BundleFacts, bundleFacts, type HubFacts, type RunFacts } from "./facts/bundle-facts.ts";
import { getsNewValues, hasOldValuesBack, siteState, valuesOfRunSince } from "./facts/evidence.ts";
import type { SiteCounts } from "./facts/site-counts.ts";
import { begin, type GateContext, passGate, type Transition } from "./gates/pass-gates.ts";
import { nextRunCheck } from "./gates/run-next-check.ts";
import { withChangedRun, withoutEndedFailures } from "./gates/shared-failures.ts";
import type { RunOutlook } from "./model/outlook.ts";
import { withOldValuesAt, withoutProof } from "./model/purpose.ts";
import { enterWave, hasPause, isFinal, openWave, type Run, servesOnlyLateSites, withPause } from "./model/run.ts";
import { exposureOf, pendingProgress, type SiteProgress, UPDATING } from "./model/site-progress.ts";
import { standingsOf } from "./progress/behind.ts";
import { untouchedBundles } from "./progress/settled-sites.ts";
import { outlookOfFinalRun, withEndOfRollout } from "./requests/deleted-files.ts";
import { SiteEvaluator, type Tallies } from "./site-evaluator.ts";
import { withPhase } from "./status/phase.ts";
import type { Standing } from "./status/standing.ts";

export interface StepInput {
  bundle: string;
  /** These are the bundle's runs that are not archived, oldest first. */
  runs: readonly Run[];
  hub: HubFacts;
  fleet: Fleet;
  /** Describes the sites that a hub waits for after its start. It is null once they are back. */
  reconnecting: ReconnectStatus | null;
  now: number;
}

export interface Step extends Tallies {
  /** A run that has not changed is the same object as before. */
  runs: readonly RunState[];
  /** Holds only the sites that the step evaluated. */
  desired: ReadonlyMap<string, Desired>;
  facts: BundleFacts;
  standings: readonly Standing[];
  wasReconnecting: boolean;
}

export interface RunState extends RunOutlook {
  run: Run;
  blockers: readonly Blocker[];
}

/** Lets a step evaluate only the sites that have changed since the previous step. */
export interface PreviousStep {
  step: Pick<Step, "facts" | "counts" | "behind" | "served" | "steps" | "unsettled" | "wasReconnecting">;
  changed: ReadonlySet<string>;
}

/**
 * A step is one pass over a bundle, as a pure function. It computes each site's desired version,
 * and moves the runs through as many gates as the reports allow. A second step at the same time
 * changes nothing. With `previous`, the cost depends on what has changed rather than on the size of
 * the fleet, and the decision is the same.
 */
export function step(input: StepInput, previous?: PreviousStep): Step {
  const { bundle, hub, fleet, reconnecting, now } = input;
  const evaluator = new SiteEvaluator(
    fleet,
    reconnecting,
    previous?.step,
    previous ? sitesToEvaluate(input, previous) : null,
  );
  const runs = input.runs.map((run) =>
    withNewValues(afterRestore(withoutEndedPasses(run, hub.fleetPauses), hub), fleet, previous?.changed, now),
  );
  const first = bundleFacts(bundle, runs, hub, now, previous?.step.facts);
  const { facts, states } = advanceRuns(first, evaluator, input);
  const { desired, counts, behind, served, steps, unsettled } = evaluator;
  const tallies = { counts, behind, served, steps, unsettled };
  const standings = standingsOf(facts, tallies);
  return { runs: states, desired, facts, ...tallies, standings, wasReconnecting: reconnecting !== null };
}

/** Changes one run at a time until all runs wait, because each change can concern the others. */
function advanceRuns(
  first: BundleFacts,
  evaluator: SiteEvaluator,
  input: StepInput,
): { facts: BundleFacts; states: RunState[] } {
  const { bundle, hub, fleet, reconnecting, now } = input;
  let facts = first;
  let next = nextChange({ facts, fleet, reconnecting }, evaluator);
  while ("run" in next) {
    const runs = [...facts.runs.values()].map(({ run }) => run);
    facts = bundleFacts(bundle, withChangedRun(runs, next.run), hub, now, facts);
    next = nextChange({ facts, fleet, reconnecting }, evaluator);
  }
  return { facts, states: next.states };
}

/** Returns the first run that changes, or else the states in which all runs wait. */
function nextChange(context: GateContext, evaluator: SiteEvaluator): { run: Run } | { states: RunState[] } {
  const { facts } = context;
  // These changes need no reports, so they come before the costly evaluation of the sites.
  const started = [
    ...facts.current.map((seen) => begin(seen, context)),
    ...[...facts.runs.values()].map(({ run }) => followFile(run, facts)),
  ].find((run) => run !== null);
  if (started !== undefined) return { run: started };

  evaluator.evaluate(facts);
  const idle = facts.current.find(({ run }) => evaluator.served.get(run.rollout)?.size === 0);
  if (idle !== undefined) return { run: withEndOfRollout(idle.run, facts.now) };
  const serving = withNeededSteps(facts, evaluator);
  if (serving !== undefined) return { run: serving };

  const states: RunState[] = [];
  for (const seen of facts.runs.values()) {
    const found = transition(seen, evaluator.counts.get(seen.run.id), context);
    if ("run" in found) return found;
    states.push({ run: withPhase(seen.run, found, facts.now), ...found, blockers: seen.blockers });
  }
  // This comes after the gates, because a run that a person has resumed may pause again at once.
  const freed = context.reconnecting === null ? withoutEndedFailures(facts) : undefined;
  return freed === undefined ? { states } : { run: freed };
}

/** Neither a new version in the repository nor the wait after a start concerns a settled site. */
function sitesToEvaluate(
  { hub, reconnecting }: StepInput,
  { step: last, changed }: PreviousStep,
): Iterable<string> | null {
  const isSame = last.facts.hub.published === hub.published && last.wasReconnecting === (reconnecting !== null);
  return isSame ? changed : last.unsettled && [...last.unsettled, ...changed];
}

/** Returns a run that begins or ends to serve as a step, if there is one. */
function withNeededSteps(facts: BundleFacts, { steps, counts }: Tallies): Run | undefined {
  const needed = new Set([...steps.values()].flatMap((bySite) => [...bySite.values()]));
  for (const { run } of facts.runs.values()) {
    // The run also waits for the results of the sites that have begun the step.
    const isAwaited = servesOnlyLateSites(run) && counts.get(run.id)?.count(null, UPDATING) !== 0;
    const changed = followSteps(run, needed.has(run.id) || isAwaited, facts);
    if (changed !== null) return changed;
  }
  return undefined;
}

/** Only the runs whose sites can still change have counts. */
function transition(seen: RunFacts, counts: SiteCounts | undefined, context: GateContext): Transition {
  const { run } = seen;
  const hasLateSites = servesOnlyLateSites(run) || rolloutWithStable(run, context.facts) !== undefined;
  const judged = counts && hasLateSites ? judgeLateSites(run, counts) : null;
  if (judged !== null) return { run: judged };
  return isFinal(run) ? outlookOfFinalRun(run) : passGate(seen, counts as SiteCounts, context);
}

/**
 * A restored hub does not know what its runs did since the backup, so each run waits for a person.
 */
function afterRestore(run: Run, { restored }: HubFacts): Run {
  if (restored === null || isFinal(run) || hasPause(run, "restore")) return run;
  return withPause(run, restorePause(run, restored));
}

/**
 * If newer site records change the values of sites that the run has reached, the run reopens the
 * first wave with such a site. New values therefore pass the same gates as a new version.
 */
function withNewValues(run: Run, fleet: Fleet, changed: Iterable<string> | undefined, now: number): Run {
  const open = openWave(run);
  if (open === null) return run;
  let wave = open;
  const outdated: [string, SiteProgress][] = [];
  // The waves of these sites have no proof already.
  const awaited = new Set(run.purpose.kind === "return" ? run.purpose.withNewValues?.sites : []);
  let hasNewValues = false;
  const back = new Set<string>();
  for (const id of changed ?? fleet.keys()) {
    const member = fleet.get(id);
    if (member === undefined || (member.site.valuesSince ?? member.recordFloors) === undefined) continue;
    const [site, progress] = [siteState(member, run.target.bundle), run.sites.get(id)];
    if (progress === undefined) continue;
    const since = valuesOfRunSince(run, site);
    hasNewValues ||= getsNewValues(run, site) && !awaited.has(id);
    if (awaited.has(id) && hasOldValuesBack(run, site)) back.add(id);
    if (progress.assignedAt === null || site.sent?.run !== run.id || site.sent.record >= since) continue;
    outdated.push([id, { ...pendingProgress(progress.wave, now), ...exposureOf(progress) }]);
    wave = Math.min(wave, progress.wave);
  }
  // A rollback run normally skips the soaks, but no site has proved these new values.
  const purpose = hasNewValues ? withoutProof(run.purpose) : withOldValuesAt(run.purpose, run.plan, back);
  if (outdated.length === 0 && purpose === run.purpose) return run;
  const promotedWaves = run.promotedWaves.filter((index) => index < wave);
  return { ...enterWave(run, wave, now), purpose, promotedWaves, sites: run.sites.with(outdated) };
}

/** Returns the last step of each bundle, with the changed sites that concern this bundle. */
export function previousSteps(
  steps: Iterable<PreviousStep["step"]>,
  changed: ReadonlyMap<string, FleetMember | undefined>,
  fleet: Fleet,
): Map<string, PreviousStep> {
  const previous = [...steps].map((last) => ({ step: last, changed: new Set<string>() }));
  for (const [id, before] of changed) {
    let untouched: string[] | undefined;
    for (const { step: last, changed: ofBundle } of previous) {
      const isSettled = last.unsettled?.has(id) === false;
      if (isSettled) untouched ??= untouchedBundles(before, fleet.get(id));
      if (!isSettled || !untouched?.includes(last.facts.bundle)) ofBundle.add(id);
    }
  }
  return new Map(previous.map((each) => [each.step.facts.bundle, each]));
}

/** Returns the times at which the runs need another step if nothing else happens. */
export function nextChecks({ runs, counts, facts }: Step, now: number): number[] {
  return runs.flatMap((state) => {
    const ofRun = counts.get(state.run.id);
    return ofRun === undefined ? [] : [nextRunCheck(state, ofRun, facts.history, now)];
  });
}
