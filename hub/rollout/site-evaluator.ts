import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { durationMs } from "../../shared/documents/schema-types.ts";
import { ownValue } from "../../shared/own-value.ts";
import { ineligibleReason } from "../common/waves/eligibility.ts";
import type { Fleet, FleetMember } from "../fleet/site.ts";
import { isPausedWithFleet } from "./fleet-pause.ts";
import { soakOf } from "./gates/wave-gate.ts";
import { freeSlots, recordAssignments } from "./pace.ts";
import { isOver, isRollback, openWave, rollbackOf } from "./phase.ts";
import { isUnselected } from "./rollback.ts";
import type { Phase, Run } from "./run.ts";
import { itemOf } from "./sites/evidence.ts";
import { isAssigning, nextProgress, takenOverSinceStart } from "./sites/outcome.ts";
import { canPrepare, preparesFirst } from "./sites/readiness.ts";
import type { SiteContext, SiteTimeouts, WaveState } from "./sites/site-context.ts";
import { SiteCounts } from "./sites/site-counts.ts";
import { nextSiteCheck } from "./sites/site-next-check.ts";
import { pendingProgress, type SiteProgress } from "./sites/site-progress.ts";
import { returnTargets, withReturn } from "./sites/site-return.ts";
import { type WindowStates, windowsAt } from "./windows.ts";

/** Lets a step evaluate only the sites that changed. */
export interface PreviousStep {
  counts: SiteCounts;
  /** Sites that changed since that step, and those that joined or left the fleet. */
  changed: Iterable<string>;
}

/**
 * Keeps the progress of a run's sites up to date during one step, and lets sites begin as the pace
 * allows. It evaluates the sites that changed or are due; all of them if there is no previous step,
 * or if the phase or a window changed.
 */
export class SiteEvaluator {
  readonly fleet: Fleet;
  readonly now: number;
  readonly counts: SiteCounts;
  /** Indexes of the sites that were evaluated; null: all. */
  evaluated: Set<number> | null = new Set();
  #run: Run;
  readonly #timeouts: SiteTimeouts;
  readonly #windows: WindowStates;
  /** False while a hub that has just started waits for its sites. */
  readonly #mayAssign: boolean;
  /** Sites that may have joined; null: any of the fleet. */
  #changedMembers: readonly string[] | null;

  constructor(run: Run, fleet: Fleet, now: number, previous: PreviousStep | undefined, mayAssign: boolean) {
    this.#run = run;
    this.fleet = fleet;
    this.now = now;
    this.#mayAssign = mayAssign;
    const { deadline, offlineAfter, reportEvery } = run.spec.site;
    this.#timeouts = {
      deadline: durationMs(deadline),
      offlineAfter: durationMs(offlineAfter),
      reportEvery: durationMs(reportEvery),
    };
    const usable = previous?.counts.sites === run.sites ? previous : undefined;
    this.#windows = windowsAt(run.spec.windows, now, usable?.counts.windows ?? null);
    this.counts = usable?.counts ?? new SiteCounts(run, (wave) => soakOf(run, wave));
    this.#changedMembers = usable === undefined ? null : [...usable.changed];
    if (this.#changedMembers === null || this.#windows.changedSince(this.counts.windows)) {
      this.#evaluateAll();
      return;
    }
    const changed = this.#changedMembers.flatMap((site) => run.sites.indexOf(site) ?? []);
    this.#evaluate([...changed, ...this.counts.deadlines.takeDue(now)]);
  }

  get run(): Run {
    return this.#run;
  }

  /** Continues with a changed run, and evaluates the sites that the change concerns. */
  update(run: Run): void {
    const before = this.#run;
    const changed = run.sites.changedSince(before.sites);
    this.#run = run;
    this.counts.sites = run.sites;
    if (waveKey(before) !== waveKey(run)) this.#evaluateAll();
    else if (changed.length > 0) this.#evaluate(changed);
  }

  /**
   * Adds sites that joined the fleet, or became eligible, after the run was planned. They go to a
   * wave that has not opened, or wait until the run is completed, and so never decide an open gate.
   */
  addNewSites(): void {
    const run = this.#run;
    const [wave, rollback] = [waveForNewSites(run), rollbackOf(run)];
    if (wave === null && rollback === null) return;
    const members = this.#changedMembers?.map((id) => this.fleet.get(id)) ?? this.fleet.values();
    const joined: [string, SiteProgress][] = [];
    for (const member of members) {
      if (member === undefined) continue;
      const progress =
        rollback !== null && isUnselected(run, rollback, member)
          ? pendingProgress(run.plan.waves.length - 1, this.now)
          : progressOfNewSite(run, member, wave, this.now);
      if (progress !== null) joined.push([member.id, progress]);
    }
    if (joined.length > 0) this.update({ ...run, sites: run.sites.with(joined) });
  }

  #evaluateAll(): void {
    this.counts.deadlines.takeDue(this.now);
    this.evaluated = null;
    this.#changedMembers = null;
    this.#evaluate(Array.from({ length: this.#run.sites.size }, (_, index) => index));
  }

  #evaluate(indexes: readonly number[]): void {
    if (isOver(this.#run)) this.#releaseUnacknowledged();
    else if (!this.#mayAssign) this.#evaluateSites(indexes, () => false);
    else if (this.#run.spec.pace === undefined) this.#evaluateSites(indexes, () => true);
    else {
      // Sites that have ended or are offline make room for others, so they are evaluated first.
      this.#evaluateSites(indexes, () => false);
      this.#startWaitingSites();
    }
    this.counts.windows = this.#windows;
  }

  #startWaitingSites(): void {
    const free = freeSlots(this.#run, this.counts, this.now);
    let started = 0;
    const reserveSlot = () => {
      if (started === free) return false;
      started += 1;
      return true;
    };
    const waiting = waitingSites(this.#run, this.counts);
    this.#evaluateSites(
      takeWhile(waiting, () => started < free),
      reserveSlot,
    );
    this.#run = recordAssignments(this.#run, started, this.now);
  }

  /**
   * A run that ends keeps its outcomes, except of sites that did not acknowledge their assignment:
   * it is withdrawn.
   */
  #releaseUnacknowledged(): void {
    const { sites } = this.#run;
    const released = [...this.counts.indexes(null, ["notified", "offline"])];
    this.#save(released.map((index) => [sites.idAt(index), pendingProgress(sites.at(index).wave, this.now)]));
  }

  #evaluateSites(indexes: Iterable<number>, reserveSlot: SiteContext["reserveSlot"]): void {
    const { counts, fleet, now } = this;
    const run = this.#run;
    const rollback = rollbackOf(run);
    const ignoresWindows = run.back || run.spec.lane === "emergency" || rollback !== null;
    const isWindowOpen: SiteContext["isWindowOpen"] = ignoresWindows ? () => true : this.#windows.isOpen;
    const common = { run, timeouts: this.#timeouts, now, isWindowOpen, reserveSlot };
    const changes: [string, SiteProgress][] = [];
    for (const index of indexes) {
      this.evaluated?.add(index);
      const stored = run.sites.at(index);
      const site = run.sites.idAt(index);
      const member = fleet.get(site);
      const before = rollback && member ? withReturn(run, rollback, stored, member, now) : stored;
      const context = { ...common, waveState: waveStateOf(run, before), isAssigning: isAssigning(run, before) };
      const after = nextProgress(before, member, context);
      counts.update(index, after, member, run.target.bundle);
      counts.deadlines.add(index, nextSiteCheck(after, member, context));
      if (after !== stored) changes.push([site, after]);
    }
    this.#save(changes);
  }

  #save(changes: readonly [site: string, progress: SiteProgress][]): void {
    if (changes.length === 0) return;
    this.#run = { ...this.#run, sites: this.#run.sites.with(changes) };
    this.counts.sites = this.#run.sites;
  }
}

/** Null where the run has the site already, or must leave it alone. */
function progressOfNewSite(run: Run, member: FleetMember, wave: number | null, now: number): SiteProgress | null {
  if (run.spec.late === "ignore" || !matchesLabels(run.spec.sites, member.labels)) return null;
  if (wave === null) return progressAfterRollback(run, member, now);
  if (run.sites.has(member.id) || ineligibleReason(member, run.target) !== null) return null;
  return takenOverSinceStart(run, member) ? null : pendingProgress(wave, now);
}

/**
 * After a rollback, a site that joined since the plan and has nothing of the bundle gets what the
 * fleet went back to. Sites of the plan do not: a rollback must not bring them a new application.
 */
function progressAfterRollback(run: Run, member: FleetMember, now: number): SiteProgress | null {
  const { phase, plan, sites, target } = run;
  const returnTo = phase.kind === "reverted" ? (phase.forNewSites ?? -1) : -1;
  const wanted = isPausedWithFleet(run) ? undefined : returnTargets(run)[returnTo];
  const planned = plan.waves.reduce((sum, wave) => sum + wave.sites.length, 0);
  if (wanted === undefined || (sites.indexOf(member.id) ?? planned) < planned) return null;
  const before = sites.get(member.id);
  if (before?.returnTo !== undefined || before?.outcome === "skipped") return null;
  const hasBundle = (ownValue(member.assigned, target.bundle) ?? itemOf(member.site, target.bundle)) !== undefined;
  if (hasBundle || ineligibleReason(member, wanted) !== null) return null;
  return { ...pendingProgress(before?.wave ?? plan.waves.length - 1, now), returnTo };
}

function* takeWhile(indexes: Iterable<number>, condition: () => boolean): Generator<number> {
  for (const index of indexes) {
    if (!condition()) return;
    yield index;
  }
}

/** Sites that would begin if the pace let them, wave by wave. */
function* waitingSites(run: Run, counts: SiteCounts): Generator<number> {
  const { phase, plan } = run;
  if (isRollback(run)) yield* counts.indexes(null, ["pending"], ["back"]);
  const last = phase.kind === "rolling" ? phase.wave : phase.kind === "completed" ? plan.waves.length - 1 : -1;
  for (let wave = 0; wave <= last; wave += 1) yield* counts.indexes(wave, ["pending", "ready"], ["out"]);
  if (!preparesFirst(run) || !canPrepare(phase)) return;
  for (let wave = last + 1; wave < plan.waves.length; wave += 1) yield* counts.indexes(wave, ["pending"], ["out"]);
}

/** Changes whenever all sites must be evaluated again. */
function waveKey(run: Run): string {
  const { phase } = run;
  const wave = phase.kind === "rolling" ? phase.wave : phase.kind === "paused" ? phase.resume.wave : "";
  return `${phase.kind} ${wave} ${rollbackOf(run)?.because.kind} ${isPausedWithFleet(run)}`;
}

function waveStateOf(run: Run, { wave, returnTo, outcome }: SiteProgress): WaveState {
  const { kind } = run.phase;
  if (kind === "planned" || kind === "preparing") return "closed";
  // A site that is back on its old version may be silent while others are on their way.
  if (kind === "reverting") return returnTo === undefined || outcome === "reverted" ? "passed" : "gate";
  if (kind !== "rolling" && kind !== "paused") return "passed";
  const open = openWave(run);
  if (open === null || wave > open) return "closed";
  return wave === open ? "gate" : "passed";
}

/** -1 while sites prepare for the first wave; null where the run opens no waves. */
function lastOpenedWave(phase: Phase): number | null {
  if (phase.kind === "preparing") return -1;
  if (phase.kind === "rolling") return phase.wave;
  if (phase.kind !== "paused") return null;
  return phase.resume.before === "preparing" ? -1 : phase.resume.wave;
}

function waveForNewSites({ phase, plan, spec }: Run): number | null {
  const last = plan.waves.length - 1;
  if (phase.kind === "completed") return last;
  const opened = lastOpenedWave(phase) ?? last;
  if (opened >= last) return null;
  return spec.late === "last" ? last : opened + 1;
}
