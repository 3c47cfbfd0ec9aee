import type { Failure, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { SITE_OUTCOMES, type SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { healthySeconds } from "../../fleet/healthy-time.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { ProgressMap } from "../model/progress-map.ts";
import { SAMPLE_SIZE } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import { DeadlineHeap } from "./deadline-heap.ts";
import { GROUPS, type Group } from "./site-groups.ts";

/**
 * `out` means that the run brings the site the new version, `rollback` that the site rolls back,
 * and `stays` that the site cannot roll back.
 */
const ROLES = ["out", "rollback", "stays", "notReady"] as const;
export type SiteRole = (typeof ROLES)[number];

export interface LateResults {
  failed: Failure[];
  ended: number;
}

export interface MarkedSite {
  site: string;
  progress: SiteProgress;
}

/** A kind is a number that encodes an outcome together with a role. */
const KINDS = SITE_OUTCOMES.length * ROLES.length;
const OUTCOME_NUMBERS = new Map<SiteOutcome, number>(SITE_OUTCOMES.map((outcome, number) => [outcome, number]));
const NOT_COUNTED = 255;
/**
 * Healthy time is counted in at most this many steps, which gives a resolution of one second for a
 * soak of up to an hour.
 */
const SOAK_STEPS = 4_096;

/**
 * Counts the sites of a run by outcome, at a cost that depends on the changes and not on the size
 * of the run. The counts follow from the run and the fleet, so they can be rebuilt at any time.
 * Each step updates them in place for the next step, and `sites` says which progress they belong
 * to.
 */
export class SiteCounts {
  sites: ProgressMap;
  readonly deadlines = new DeadlineHeap();
  /** Counts the sites that are offline for the purpose of `offlineAtMost`. */
  offline = 0;
  readonly #waves: WaveCounts[];
  /**
   * Holds the index at which each wave of the plan begins. The last entry is the index of the first
   * site that joined later.
   */
  readonly #begins: readonly number[];
  /** Results after this time belong to sites that catch up. */
  readonly #lateAfter: number;
  readonly #lateFailures = new Set<number>();
  readonly #lateSuccesses = new Set<number>();
  #kinds = new Uint8Array(0);
  #waveOf = new Uint16Array(0);
  #soakStepOf = new Int16Array(0);
  #isOffline = new Uint8Array(0);

  constructor({ plan, sites, stage, lateSites }: Run, soakSeconds: (wave: PlannedWave) => number) {
    this.sites = sites;
    this.#lateAfter = stage.kind === "completed" ? (lateSites.resumedAt ?? stage.at) : Number.POSITIVE_INFINITY;
    this.#waves = plan.waves.map((wave) => new WaveCounts(soakSeconds(wave)));
    let begin = 0;
    this.#begins = [0, ...plan.waves.map((wave) => (begin += wave.sites.length))];
  }

  /** Counts the sites of one wave, or of all waves if `wave` is null. */
  count(wave: number | null, outcomes: Iterable<SiteOutcome>, roles: readonly SiteRole[] = ROLES): number {
    return kindsOf(outcomes, roles).reduce((sum, kind) => sum + this.#countOf(wave, kind), 0);
  }

  ofRoles(roles: readonly SiteRole[]): number {
    return this.count(null, SITE_OUTCOMES, roles);
  }

  /**
   * Yields the indexes in ascending order. The caller may change the outcome of a site that it has
   * received.
   */
  *indexes(
    wave: number | null,
    outcomes: Iterable<SiteOutcome>,
    roles: readonly SiteRole[] = ROLES,
  ): Generator<number> {
    const kinds = kindsOf(outcomes, roles).filter((kind) => this.#countOf(wave, kind) > 0);
    const cursors = kinds.map((kind) => ({ kind, index: this.#next(wave, kind, -1) }));
    for (;;) {
      let first = cursors[0];
      for (const cursor of cursors) if (first === undefined || cursor.index < first.index) first = cursor;
      if (first === undefined || first.index === Number.POSITIVE_INFINITY) return;
      const { index } = first;
      first.index = this.#next(wave, first.kind, index);
      yield index;
    }
  }

  sample(wave: number | null, outcomes: readonly SiteOutcome[], roles?: readonly SiteRole[]): SiteSample {
    const first: Failure[] = [];
    for (const index of this.indexes(wave, outcomes, roles)) {
      first.push(this.#describe(index));
      if (first.length === SAMPLE_SIZE) break;
    }
    return { count: this.count(wave, outcomes, roles), first };
  }

  list(wave: number | null, outcomes: Iterable<SiteOutcome>, roles?: readonly SiteRole[]): Failure[] {
    return [...this.indexes(wave, outcomes, roles)].map((index) => this.#describe(index));
  }

  /**
   * Returns how long at least `needed` sites of the wave have been healthy, up to the soak time.
   */
  healthySeconds(wave: number, needed: number): number {
    return this.#waves[wave]?.healthySeconds(needed) ?? 0;
  }

  update(index: number, progress: SiteProgress, member: FleetMember | undefined, bundle: string): void {
    if (index >= this.#kinds.length) this.#growFor(index);
    const { wave, outcome } = progress;
    const counts = this.#waves[wave];
    if (counts === undefined) throw new RangeError(`the run has no wave with the index ${wave}`);
    const offline = isOffline(progress, member) ? 1 : 0;
    this.offline += offline - (this.#isOffline[index] ?? 0);
    this.#isOffline[index] = offline;
    for (const { belongs, sites } of counts.groups) {
      if (belongs(progress)) sites.set(index, progress);
      else sites.delete(index);
    }
    if (progress.since > this.#lateAfter) this.#updateLate(index, progress);
    const kind = kindOf(outcome, roleOf(progress));
    const isHealthy = outcome === "succeeded" && member !== undefined;
    const soakStep = isHealthy ? counts.soakStep(healthySeconds(member.site, bundle)) : -1;
    const before = this.#kinds[index] ?? NOT_COUNTED;
    const soakStepBefore = this.#soakStepOf[index] ?? -1;
    if (before === kind && soakStepBefore === soakStep) return;
    if (before !== NOT_COUNTED) this.#waves[this.#waveOf[index] ?? 0]?.add(before, soakStepBefore, -1);
    counts.add(kind, soakStep, 1);
    this.#kinds[index] = kind;
    this.#waveOf[index] = wave;
    this.#soakStepOf[index] = soakStep;
  }

  /** Lists the sites of a wave that belong to a group, in the order of the plan. */
  group(name: Group, wave: number): MarkedSite[] {
    const entries = [...(this.#group(name, wave) ?? [])].toSorted(([a], [b]) => a - b);
    return entries.map(([index, progress]) => ({ site: this.sites.idAt(index), progress }));
  }

  sizeOf(name: Group, wave: number): number {
    return this.#group(name, wave)?.size ?? 0;
  }

  listOffline(): Failure[] {
    return Array.from(this.#isOffline.keys()).flatMap((index) => (this.#isOffline[index] ? this.#describe(index) : []));
  }

  /** Lists the failures, and counts all results, of the sites that finished after the run. */
  lateResults(): LateResults {
    const failed = [...this.#lateFailures].toSorted((a, b) => a - b).map((index) => this.#describe(index));
    return { failed, ended: failed.length + this.#lateSuccesses.size };
  }

  /**
   * A timeout is not counted, because it is also the outcome of a site that falls ill much later.
   */
  #updateLate(index: number, { outcome, isBroken }: SiteProgress): void {
    this.#lateFailures[(outcome === "failed" && !isBroken) || outcome === "reverted" ? "add" : "delete"](index);
    this.#lateSuccesses[outcome === "succeeded" ? "add" : "delete"](index);
  }

  #group(name: Group, wave: number): ReadonlyMap<number, SiteProgress> | undefined {
    return this.#waves[wave]?.groups.find((group) => group.name === name)?.sites;
  }

  #describe(index: number): Failure {
    const { outcome, code } = this.sites.at(index);
    return { site: this.sites.idAt(index), outcome, code };
  }

  #countOf(wave: number | null, kind: number): number {
    if (wave !== null) return this.#waves[wave]?.byKind[kind] ?? 0;
    return this.#waves.reduce((sum, { byKind }) => sum + (byKind[kind] ?? 0), 0);
  }

  /**
   * Finds the next site of this kind. The wave's planned sites come before those that joined later.
   */
  #next(wave: number | null, kind: number, after: number): number {
    const joined = this.#begins.at(-1) ?? 0;
    const [begin, end] = wave === null ? [0, joined] : [this.#begins[wave] ?? 0, this.#begins[wave + 1] ?? 0];
    const planned = this.#kinds.indexOf(kind, Math.max(begin, after + 1));
    if (planned !== -1 && planned < end) return planned;
    for (let from = Math.max(joined, after + 1); ;) {
      const index = this.#kinds.indexOf(kind, from);
      if (index === -1) return Number.POSITIVE_INFINITY;
      if (wave === null || this.#waveOf[index] === wave) return index;
      from = index + 1;
    }
  }

  #growFor(index: number): void {
    const size = Math.max(this.sites.size, 2 * index, 64);
    this.#kinds = copyInto(new Uint8Array(size).fill(NOT_COUNTED), this.#kinds);
    this.#waveOf = copyInto(new Uint16Array(size), this.#waveOf);
    this.#soakStepOf = copyInto(new Int16Array(size), this.#soakStepOf);
    this.#isOffline = copyInto(new Uint8Array(size), this.#isOffline);
  }
}

class WaveCounts {
  readonly byKind = new Int32Array(KINDS);
  /** The keys of the maps are indexes of sites. */
  readonly groups = Object.entries(GROUPS).map(([name, belongs]) => ({
    name,
    belongs,
    sites: new Map<number, SiteProgress>(),
  }));
  readonly #soakSeconds: number;
  readonly #stepSeconds: number;
  /**
   * Counts the healthy sites by how long they have been healthy. The last step is the whole soak.
   */
  readonly #bySoakStep: Int32Array;

  constructor(soakSeconds: number) {
    this.#soakSeconds = soakSeconds;
    this.#stepSeconds = Math.max(1, Math.ceil(soakSeconds / SOAK_STEPS));
    this.#bySoakStep = new Int32Array(Math.ceil(soakSeconds / this.#stepSeconds) + 1);
  }

  soakStep(seconds: number): number {
    const last = this.#bySoakStep.length - 1;
    return seconds >= this.#soakSeconds ? last : Math.min(last - 1, Math.floor(seconds / this.#stepSeconds));
  }

  /** `soakStep` is -1 for sites that are not healthy. */
  add(kind: number, soakStep: number, change: 1 | -1): void {
    this.byKind[kind] = (this.byKind[kind] ?? 0) + change;
    if (soakStep >= 0) this.#bySoakStep[soakStep] = (this.#bySoakStep[soakStep] ?? 0) + change;
  }

  healthySeconds(needed: number): number {
    const last = this.#bySoakStep.length - 1;
    let missing = needed;
    for (let step = last; step >= 0; step -= 1) {
      missing -= this.#bySoakStep[step] ?? 0;
      if (missing <= 0) return step === last ? this.#soakSeconds : step * this.#stepSeconds;
    }
    return 0;
  }
}

function isOffline({ outcome }: SiteProgress, member: FleetMember | undefined): boolean {
  if (outcome === "ineligible") return false;
  return outcome === "offline" || member?.site.presence === "offline";
}

function roleOf({ rollbackTo, notReady }: SiteProgress): SiteRole {
  if (rollbackTo !== undefined) return rollbackTo === null ? "stays" : "rollback";
  return notReady === true ? "notReady" : "out";
}

function kindOf(outcome: SiteOutcome, role: SiteRole): number {
  return (OUTCOME_NUMBERS.get(outcome) ?? 0) + SITE_OUTCOMES.length * ROLES.indexOf(role);
}

function kindsOf(outcomes: Iterable<SiteOutcome>, roles: readonly SiteRole[]): number[] {
  return [...outcomes].flatMap((outcome) => roles.map((role) => kindOf(outcome, role)));
}

function copyInto<T extends Uint8Array | Uint16Array | Int16Array>(to: T, from: T): T {
  to.set(from);
  return to;
}
