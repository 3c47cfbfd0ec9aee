/**
 * A stop keeps a version from the sites, but a later version may have the same change. This file
 * says which stopped versions a later one must be compared with. A release does that if the hub
 * answers, and the hub does it for all that the release did not know.
 */
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isFinal, isStopped, type Run } from "../model/run.ts";
import type { History } from "./history.ts";
import { comesAfter } from "./lineage.ts";
import type { Stop } from "./stops.ts";

/** Each stop costs a release the reading of two versions. */
const MAX_STOPS = 10;
/** After this time, a field that gets the same value again is more likely a new decision. */
const COUNTS_FOR_MS = 90 * 86_400_000;

export interface StoppedVersion {
  /** These are the ids of its stops, because several rollouts may each have stopped it. */
  ids: readonly string[];
  stopped: Target;
  /** The changes of the stopped version are its differences from this one. */
  good: Target;
}

/** A rollout, with those in its `after`. */
export interface Reach {
  rollout: string;
  after: readonly string[];
}

/** Returns the stopped versions whose changes the rollout's sites must not get, newest first. */
export function stoppedVersions(history: History, reach: Reach, now: number): StoppedVersion[] {
  const all = [...history.stops.values()].flat();
  const counting = all
    .filter((stop) => reaches(stop, reach) && !isAccepted(stop, all, history, reach))
    .filter((stop) => !hasExpired(stop, history, reach, now))
    .toSorted((a, b) => stoppedAt(b) - stoppedAt(a) || compareVersions(b.target, a.target));
  const found = [...Map.groupBy(counting, ({ target }) => target.digest).values()].flatMap((stops) => {
    const [first] = stops.flatMap((stop) => {
      const good = goodBefore(stop, history);
      return good === undefined ? [] : { stopped: stop.target, good };
    });
    return first === undefined ? [] : { ...first, ids: stops.map(({ id }) => id) };
  });
  return found.slice(0, MAX_STOPS);
}

export interface RunAgainstStops {
  /** Nobody has compared the run's version with these yet. */
  due: StoppedVersion[];
  /** The run's version has changes of these, which nobody has accepted. */
  kept: (StoppedVersion & { changes: readonly string[] | null })[];
}

/** A run that has passed all waves is not judged again. */
export function runAgainstStops(run: Run, history: History, now: number): RunAgainstStops {
  const { stopChecks, rollout, spec, stage, target } = run;
  const found: RunAgainstStops = { due: [], kept: [] };
  if (stopChecks === undefined || history.stops.size === 0) return found;
  if (stage.kind === "completed" || isFinal(run) || isStopped(run)) return found;
  const after = (spec.after ?? []).map((each) => each.rollout);
  for (const stop of stoppedVersions(history, { rollout, after }, now)) {
    if (stop.good.digest === target.digest) continue;
    if (stop.stopped.digest === target.digest && isBlockedByStop(target, after, history)) continue;
    const changes = stopChecks.find(({ version }) => version === stop.stopped.version)?.kept;
    if (changes === undefined) found.due.push(stop);
    else if (changes === null || changes.length > 0) found.kept.push({ ...stop, changes });
  }
  return found;
}

/**
 * A stop of the same content blocks a run by itself if it has the same values, or comes from a
 * rollout in `after`. A rollout with other values would otherwise go on with that content.
 */
function isBlockedByStop({ digest, values }: Target, after: readonly string[], { stops }: History): boolean {
  const ofContent = [...stops.values()].flat().filter(({ target }) => target.digest === digest);
  return ofContent.some(
    ({ target, rollouts }) => target.values === values || rollouts.some((name) => after.includes(name)),
  );
}

/**
 * Returns the versions of the run's rollout whose changes need no question: the stable one, and the
 * last one that has begun although this stop was known.
 */
export function acceptedBefore(run: Run, { stopped }: StoppedVersion, history: History): Target[] {
  const { stables = [], versions = new Map<string, AnyRun>() } = history.rollouts.get(run.rollout) ?? {};
  const wasLetPass = ({ begunAt, stopChecks, target }: AnyRun): boolean =>
    begunAt !== undefined &&
    !isStoppedContent(target, history) &&
    (stopChecks?.some(({ version, kept }) => version === stopped.version && kept?.length === 0) ?? true);
  const last = [...versions.values()].findLast((each) => comesAfter(run, each.id) && wasLetPass(each));
  const isLater = last !== undefined && compareVersionOrder(last.target.pair, stopped.pair) > 0;
  return [...stables, ...(isLater ? [last] : [])].map(({ target }) => target);
}

export function isStoppedContent({ digest }: Pick<Target, "digest">, { stops }: History): boolean {
  return [...stops.values()].some((all) => all.some(({ target }) => target.digest === digest));
}

/** Returns the run after a person has let it go on with the changes that it has kept. */
export function withStopsAccepted(run: Run, history: History, now: number, isLocal: boolean): Run {
  const ids = runAgainstStops(run, history, now).kept.flatMap((stop) => stop.ids);
  const accepted = ids.map((id) => (isLocal ? { id, isLocal } : { id }));
  return { ...run, acceptedStops: [...(run.acceptedStops ?? []), ...accepted] };
}

function reaches({ isLocal, rollouts }: Stop, { rollout, after }: Reach): boolean {
  return !isLocal || rollouts.some((name) => name === rollout || after.includes(name));
}

/** Who asks for a version again also asks for the earlier ones that were stopped with it. */
function isAccepted(stop: Stop, all: readonly Stop[], { accepting }: History, { rollout }: Reach): boolean {
  const isLifted = ({ run, target, liftedIn }: Stop): boolean =>
    run.id === stop.run.id && compareVersions(target, stop.target) >= 0 && liftedIn.has(rollout);
  const accepts = (run: AnyRun): boolean =>
    run.acceptedStops?.some(({ id, isLocal }) => id === stop.id && (!isLocal || run.rollout === rollout)) === true;
  return all.some(isLifted) || accepting.some(accepts);
}

/** Until a later version has completed, `main` may still have the change, however old it is. */
function hasExpired(stop: Stop, { rollouts }: History, { rollout }: Reach, now: number): boolean {
  const isLater = ({ target }: AnyRun): boolean => compareVersions(target, stop.target) > 0;
  return now - stoppedAt(stop) > COUNTS_FOR_MS && rollouts.get(rollout)?.stables.some(isLater) === true;
}

function stoppedAt({ run }: Stop): number {
  return (run.revert ?? run.abort)?.at ?? 0;
}

/**
 * Returns the version to which the rollout went back, or else the one that it had completed before.
 * It is undefined if the stop says nothing about the content, as after a revert of values.
 */
function goodBefore({ run: stopping, target }: Stop, history: History): Target | undefined {
  const record = history.rollouts.get(stopping.rollout);
  // A removal lacks all objects, so each object that is dropped later would count as its change.
  if (record === undefined || target.removes) return undefined;
  const proven = record.proven.findLast(({ id }) => comesAfter(stopping, id))?.target;
  if (proven !== undefined && compareVersions(proven, target) >= 0) return undefined;
  const earlier = [...record.versions.values()].filter((run) => compareVersions(run.target, target) < 0);
  const lower = earlier.filter((run) => !isStoppedContent(run.target, history));
  const named = lower.filter((run) => comesAfter(run, stopping.id)).map((run) => run.target);
  // If no completed version is left, the sites had nothing to go back to, and still run the first.
  const base = proven ?? earlier[0]?.target;
  return base && [base, ...named].toSorted(compareVersions).at(-1);
}
