import { ownValue } from "../../shared/own-value.ts";
import type { BlockingRun } from "../common/contract/run-status.ts";
import type { FleetMember } from "../fleet/site.ts";
import { precedingRollout } from "./gates/start-gate.ts";
import { phaseBeforeRestore } from "./phase.ts";
import type { Effect, Run, RunInput } from "./run.ts";
import type { ProgressMap } from "./sites/progress-map.ts";

/** Two rollouts never update a site for the same bundle at the same time: one of them waits. */

/** For a run that has not started: an input if the run that it waits for changed. */
export function orderInputs(run: Run, runs: ReadonlyMap<string, Run>, now: number, overlaps: SiteOverlaps): RunInput[] {
  if (hasStarted(run) || isFinal(run)) return [];
  const blocking = [...runs.values()].find(
    (other) => mayConflict(run, other) && goesFirst(other, run, now) && overlaps.overlap(run, other),
  );
  if ((blocking?.id ?? null) === (run.behind?.run ?? null)) return [];
  return [{ kind: "queue", behind: blocking === undefined ? null : blockingRun(run, blocking) }];
}

/** A run of another rollout that updates sites of this one now; null if there is none. */
export function updatingSameSites(run: Run, runs: ReadonlyMap<string, Run>): BlockingRun | null {
  for (const other of runs.values()) {
    if (!hasStarted(other) || !mayConflict(run, other)) continue;
    const blocking = blockingRun(run, other);
    if (blocking.sites > 0) return blocking;
  }
  return null;
}

/** A new run keeps the place in the queue of the unfinished runs that it supersedes. */
export function inheritedPlace(older: readonly Run[]): { place: number } | object {
  const places = older.filter((run) => !isSettled(run)).map(placeOf);
  return places.length === 0 ? {} : { place: Math.min(...places) };
}

/** A site that joins a run may still be updated by another rollout, which finishes first. */
export function isBlockedByOtherRollout(
  effect: Effect,
  runs: ReadonlyMap<string, Run>,
  fleet: ReadonlyMap<string, FleetMember>,
): boolean {
  if (effect.kind !== "assign") return false;
  const run = runs.get(effect.run);
  const current = runs.get(ownValue(fleet.get(effect.site)?.assigned, effect.bundle)?.run ?? "");
  return run !== undefined && current !== undefined && current.rollout !== run.rollout && hasStarted(current);
}

/** The run will never assign anything again. */
export function isFinal({ phase }: Run): boolean {
  return phase.kind === "aborted" || phase.kind === "superseded";
}

/**
 * All waves have opened, or the rollback is done. Only sites that were offline still get an
 * assignment.
 */
function isSettled(run: Run): boolean {
  const { kind } = phaseBeforeRestore(run);
  return kind === "completed" || kind === "reverted";
}

/** Sites prepare the version or are being updated, or will be when a paused run resumes. */
export function hasStarted(run: Run): boolean {
  const phase = phaseBeforeRestore(run);
  if (phase.kind === "paused") return phase.resume.before !== "planned";
  return phase.kind === "preparing" || phase.kind === "rolling" || phase.kind === "reverting";
}

/** A run that was paused before it started, or waits for another rollout, lets others go first. */
function goesFirst(other: Run, run: Run, now: number): boolean {
  if (hasStarted(other)) return true;
  if (other.phase.kind !== "planned" || precedingRollout(other, now) !== null) return false;
  return placeOf(other) < placeOf(run) || (placeOf(other) === placeOf(run) && other.id < run.id);
}

function placeOf({ place, startedAt }: Run): number {
  return place ?? startedAt;
}

function mayConflict(run: Run, other: Run): boolean {
  if (other.rollout === run.rollout || other.target.bundle !== run.target.bundle) return false;
  return !isFinal(other) && !isSettled(other);
}

/**
 * Which runs have sites in common, during one decision. Sites never leave a run, so only those that
 * joined since the previous decision are compared.
 */
export class SiteOverlaps {
  readonly #previous: ReadonlyMap<string, Comparison>;
  readonly #current = new Map<string, Comparison>();

  constructor(previous?: SiteOverlaps) {
    this.#previous = previous === undefined ? new Map() : previous.#current;
  }

  overlap(run: Run, other: Run): boolean {
    const key = `${run.id} ${other.id}`;
    const known = this.#current.get(key) ?? this.#previous.get(key) ?? { overlap: false, sizes: [0, 0] };
    const [size, otherSize] = known.sizes;
    const overlap = known.overlap || hasAny(other.sites, run.sites, size) || hasAny(run.sites, other.sites, otherSize);
    this.#current.set(key, { overlap, sizes: [run.sites.size, other.sites.size] });
    return overlap;
  }
}

interface Comparison {
  overlap: boolean;
  /** Numbers of sites that were compared. */
  sizes: readonly [number, number];
}

/** Whether `sites` has one of `others`, whose first ones were compared before. */
function hasAny(sites: ProgressMap, others: ProgressMap, compared: number): boolean {
  for (let index = compared; index < others.size; index += 1) if (sites.has(others.idAt(index))) return true;
  return false;
}

function blockingRun(run: Run, other: Run): BlockingRun {
  const common = [...run.sites].filter(([site]) => other.sites.has(site));
  return { run: other.id, rollout: other.rollout, site: common[0]?.[0] ?? "", sites: common.length };
}
