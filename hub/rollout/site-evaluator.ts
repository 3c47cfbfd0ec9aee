import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import type { ReconnectStatus } from "../fleet/reconnects.ts";
import type { Fleet } from "../fleet/site.ts";
import { type Desired, desiredVersion } from "./desired/desired-version.ts";
import { offeredVersion } from "./desired/offered-version.ts";
import { freeSlots, recordAssignments, type TakeSlot } from "./desired/pace.ts";
import { isStop } from "./facts/blockers.ts";
import { type BundleFacts, deletedRollouts, type RunFacts } from "./facts/bundle-facts.ts";
import { preparesFirst } from "./facts/dry-run.ts";
import { isVisited, siteState } from "./facts/evidence.ts";
import { SiteCounts } from "./facts/site-counts.ts";
import { hasSafeguard } from "./model/purpose.ts";
import { isFinal, lastOpenedWave, type Run, rulesOf, servesOnlyLateSites, soakOf } from "./model/run.ts";
import { FAILURES, pendingProgress, type SiteProgress } from "./model/site-progress.ts";
import { whyBehind } from "./progress/behind.ts";
import { nextProgress } from "./progress/outcome.ts";
import type { SiteContext } from "./progress/site-context.ts";
import { nextSiteCheck } from "./progress/site-next-check.ts";
import { needsDeletedFile } from "./requests/deleted-files.ts";
import type { Behind } from "./status/standing.ts";

/**
 * Tracks a run whose sites can still change their outcome, with the changes of the current batch.
 */
interface Tracked {
  seen: RunFacts;
  counts: SiteCounts;
  context: SiteContext;
  changes: [site: string, progress: SiteProgress][];
}

/** Each step updates these tallies in place for the next step. */
export interface Tallies {
  /** The keys are run ids. */
  counts: ReadonlyMap<string, SiteCounts>;
  /** Holds the sites that are behind, by rollout and site. */
  behind: ReadonlyMap<string, Map<string, Behind>>;
  /** Holds, for each rollout without a file, the sites that keep it from ending. */
  served: ReadonlyMap<string, Set<string>>;
  /** Holds the id of the run with each site's next step, by rollout and site. */
  steps: ReadonlyMap<string, Map<string, string>>;
  /**
   * Holds the sites that have to do with the bundle and are not settled (see `settled-sites.ts`).
   * It is null while a run is open, because no site counts as settled then.
   */
  unsettled: Set<string> | null;
}

/**
 * During one step, the evaluator computes the sites' desired versions for one bundle, and derives
 * their progress in the bundle's runs. It writes the progress into the runs of `facts`.
 */
export class SiteEvaluator {
  /** Holds the desired version of each evaluated site that has anything to do with the bundle. */
  readonly desired = new Map<string, Desired>();
  readonly counts: Map<string, SiteCounts>;
  behind: Tallies["behind"];
  served: Tallies["served"];
  steps: Tallies["steps"];
  unsettled: Tallies["unsettled"];
  readonly #fleet: Fleet;
  readonly #mayStart: boolean;
  /** The tallies are those of these facts, except for the sites that have changed since. */
  #evaluated: { facts: BundleFacts; changed: Iterable<string> | null } | undefined;

  /**
   * No site starts anything while a hub that has just started waits for its sites. `changed` has
   * the sites that have changed since the `previous` step, or is null if any of them may have.
   */
  constructor(
    fleet: Fleet,
    reconnecting: ReconnectStatus | null,
    previous: (Tallies & { facts: BundleFacts }) | undefined,
    changed: Iterable<string> | null,
  ) {
    this.#evaluated = previous && { facts: previous.facts, changed };
    this.#fleet = fleet;
    this.#mayStart = reconnecting === null;
    this.counts = new Map(previous?.counts);
    this.behind = previous?.behind ?? new Map();
    this.served = previous?.served ?? new Map();
    this.steps = previous?.steps ?? new Map();
    this.unsettled = previous?.unsettled ?? null;
  }

  /**
   * Evaluates the changed sites and the sites whose deadline has come. If the facts that concern
   * sites have changed, it evaluates the whole fleet.
   */
  evaluate(facts: BundleFacts): void {
    const last = this.#evaluated;
    const changed = last !== undefined && isSameForSites(facts, last.facts) ? last.changed : null;
    this.#evaluated = { facts, changed: [] };
    const runs = [...facts.runs.values()].filter(
      ({ run }) => run.revert !== undefined || servesOnlyLateSites(run) || !isFinal(run),
    );
    const isCounted = changed !== null && runs.every(({ run }) => this.counts.get(run.id)?.sites === run.sites);
    if (!isCounted) {
      this.counts.clear();
      this.unsettled = runs.every(({ run }) => run.stage.kind === "completed" || run.revert) ? new Set() : null;
      this.behind = new Map(facts.current.map(({ run }) => [run.rollout, new Map()]));
      this.steps = new Map(facts.current.map(({ run }) => [run.rollout, new Map()]));
      this.served = new Map(deletedRollouts(facts).map(({ name }) => [name, new Set()]));
      for (const { run } of runs) this.counts.set(run.id, new SiteCounts(run, (wave) => soakOf(run, wave)));
    }
    const sites = isCounted ? new Set(changed) : new Set(this.#fleet.keys());
    for (const { run } of runs) {
      const due = isCounted
        ? this.#countsOf(run).deadlines.takeDue(facts.now)
        : Array.from({ length: run.sites.size }).keys();
      for (const index of due) sites.add(run.sites.idAt(index));
    }
    // Sites that have finished or are offline free their slots, so they are evaluated first.
    this.#evaluateSites(facts, runs, sites, (run) => rulesOf(run).pace === undefined);
    // The newest run comes first, so that a fix does not wait for the end of a long rollback.
    for (const seen of this.#mayStart ? runs.toReversed() : []) {
      if (rulesOf(seen.run).pace !== undefined) this.#startWaitingSites(facts, runs, seen);
    }
  }

  #startWaitingSites(facts: BundleFacts, runs: readonly RunFacts[], seen: RunFacts): void {
    const counts = this.#countsOf(seen.run);
    const others = runs
      .filter(({ run }) => run.rollout === seen.run.rollout && run.id !== seen.run.id)
      .map(({ run }) => ({ run, counts: this.#countsOf(run) }));
    const free = freeSlots({ run: seen.run, counts }, others, facts.now);
    let started = 0;
    function* sites(): Generator<string> {
      for (const index of waitingSites(seen, counts)) {
        if (started === free) return;
        yield seen.run.sites.idAt(index);
      }
    }
    this.#evaluateSites(facts, runs, sites(), (run) => {
      if (run.id !== seen.run.id || started === free) return rulesOf(run).pace === undefined;
      started += 1;
      return true;
    });
    seen.run = recordAssignments(seen.run, started, facts.now);
  }

  #evaluateSites(
    facts: BundleFacts,
    runs: readonly RunFacts[],
    sites: Iterable<string>,
    hasCapacity: (run: Run) => boolean,
  ): void {
    const takeSlot: TakeSlot = this.#mayStart ? hasCapacity : null;
    const tracked = runs.map((seen): Tracked => {
      const { run, blockers } = seen;
      const { deadline, offlineAfter, reportEvery } = rulesOf(run).site;
      const timeouts = {
        deadline: durationMs(deadline),
        offlineAfter: durationMs(offlineAfter),
        reportEvery: durationMs(reportEvery),
      };
      const context = { run, facts, isBlocked: blockers.length > 0, timeouts, now: facts.now, takeSlot };
      return { seen, counts: this.#countsOf(run), context, changes: [] };
    });
    const again: string[] = [];
    for (const id of sites) if (this.#evaluateSite(id, facts, tracked, takeSlot)) again.push(id);
    for (const { seen, counts, changes } of tracked) {
      if (changes.length > 0) seen.run = { ...seen.run, sites: seen.run.sites.with(changes) };
      counts.sites = seen.run.sites;
    }
    if (again.length > 0) this.#evaluateSites(facts, runs, again, hasCapacity);
  }

  /**
   * Returns true if the site has joined a run, or if a failure at the site has begun, changed or
   * ended. The desired version depends on these facts, so the caller then evaluates the site again.
   */
  #evaluateSite(id: string, facts: BundleFacts, tracked: readonly Tracked[], takeSlot: TakeSlot): boolean {
    const member = this.#fleet.get(id);
    const site = member && siteState(member, facts.bundle);
    const desired = site && desiredVersion(site, facts, takeSlot);
    const isConcerned = desired && (desired.owner ?? desired.revision ?? site.sent ?? member.prepares);
    if (isConcerned) this.desired.set(id, desired);
    let isUnsettled = Boolean(isConcerned) && desired?.reason !== "admitted";
    const behind = desired && whyBehind(site, desired, facts);
    for (const sites of this.behind.values()) sites.delete(id);
    if (behind) this.behind.get(desired.owner?.run.rollout as string)?.set(id, behind);
    for (const sites of this.steps.values()) sites.delete(id);
    if (desired?.climb?.step) this.steps.get(desired.owner?.run.rollout as string)?.set(id, desired.climb.step);
    for (const sites of this.served.values()) sites.delete(id);
    if (site && desired?.owner && needsDeletedFile(site, desired.owner, facts))
      this.served.get(desired.owner.run.rollout)?.add(id);
    let hasNewFact = false;
    for (const { counts, context, changes } of tracked) {
      const { run, now } = context;
      const index = run.sites.indexOf(id);
      if (index === undefined) {
        // The run assigns nothing to a visited site, but a drive has its version only if it joins.
        const wanted = site && isVisited(site) ? offeredVersion(site.member, facts, "drive") : desired;
        const wave = wanted ? waveToJoin(run, wanted) : null;
        if (wave !== null) changes.push([id, pendingProgress(wave, now)]);
        hasNewFact ||= wave !== null;
        continue;
      }
      const before = run.sites.at(index);
      const after = desired ? nextProgress(before, site, desired, context) : withoutRecord(before, now);
      isUnsettled ||= after.outcome !== "succeeded" || run.revert !== undefined;
      // Most sites had the stable version before the candidate came, and need not be counted again.
      if (servesOnlyLateSites(run) && after === before && isEarlierSuccess(before, run)) continue;
      counts.update(index, after, member, facts.bundle);
      if (desired) counts.deadlines.add(index, nextSiteCheck(after, member, desired, context));
      if (after === before) continue;
      changes.push([id, after]);
      hasNewFact ||= after.isSecondTry !== before.isSecondTry;
      hasNewFact ||= after.outcome !== before.outcome && (FAILURES.has(after.outcome) || FAILURES.has(before.outcome));
    }
    if (isUnsettled) this.unsettled?.add(id);
    else this.unsettled?.delete(id);
    return hasNewFact;
  }

  #countsOf({ id }: Run): SiteCounts {
    return this.counts.get(id) as SiteCounts;
  }
}

function isSameForSites(facts: BundleFacts, before: BundleFacts): boolean {
  if (facts.fingerprint !== before.fingerprint) return false;
  return ![...facts.runs.values()].some(({ run, windows }) =>
    windows.changedSince(before.runs.get(run.id)?.windows ?? null),
  );
}

function isEarlierSuccess({ outcome, since }: SiteProgress, { stage }: Run): boolean {
  return outcome === "succeeded" && stage.kind === "completed" && since <= stage.at;
}

/** A skipped site that leaves the fleet and comes back stays skipped. */
function withoutRecord(before: SiteProgress, now: number): SiteProgress {
  if (before.outcome === "skipped" || (before.outcome === "ineligible" && before.code === "record")) return before;
  return { ...pendingProgress(before.wave, now), outcome: "ineligible", code: "record" };
}

/**
 * Returns the wave for a site that is not in the plan, or null if the site does not join the run
 * yet. The site enters a wave that has not opened, or waits until the run has completed, so it
 * never affects the gate of an open wave.
 */
function waveToJoin(run: Run, { owner, waits, rollbackPlan, catchUp }: Desired): number | null {
  const { stage, plan } = run;
  const { late } = rulesOf(run);
  const last = plan.waves.length - 1;
  if (run.revert !== undefined) return rollbackPlan?.run.id === run.id ? last : null;
  const isOwn = owner?.run.id === run.id && waits?.reason !== "ineligible";
  const catchesUp = catchUp?.stable.run.id === run.id && catchUp.waits?.reason === "late";
  if (stage.kind === "planned" || late === "ignore" || !(isOwn || catchesUp)) return null;
  if (stage.kind === "completed") return last;
  const opened = lastOpenedWave(run);
  return opened >= last ? null : late === "last" ? last : opened + 1;
}

/** Yields the sites that would start if the pace allowed it, wave by wave. */
function* waitingSites({ run, blockers }: RunFacts, counts: SiteCounts): Generator<number> {
  if (run.revert !== undefined) return yield* counts.indexes(null, ["pending"], ["rollback"]);
  // A site that runs nothing gets the stable version even if it is stopped.
  const isBlocked = run.stage.kind === "completed" ? !blockers.every(isStop) : blockers.length > 0;
  if (isBlocked || run.stage.kind === "planned") return;
  const opened = lastOpenedWave(run);
  for (let wave = 0; wave < run.plan.waves.length; wave += 1) {
    if (wave <= opened) yield* counts.indexes(wave, ["pending", "ready"], ["out"]);
    else if (!hasSafeguard(run, "waves") || preparesFirst(run)) yield* counts.indexes(wave, ["pending"], ["out"]);
  }
}
