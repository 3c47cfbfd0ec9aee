/**
 * Decisions compare stored times with each other and with the clock. After the clock has gone back,
 * some stored times are in the future. Newer things would then look older, and waits would last
 * until the clock had caught up. This file therefore moves such times into the past, and keeps
 * their order.
 */
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import type { Site } from "../fleet/site.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SiteProgress } from "../rollout/model/site-progress.ts";
import type { Meta, SiteAssignment } from "../store/store.ts";

export interface TimedState {
  meta: Meta;
  runs: readonly Run[];
  sites: readonly Site[];
  assignments: readonly SiteAssignment[];
}

type Timed = { since?: number; at?: number; finishedAt?: number };
type Move = (time: number) => number;

/** Returns the parts of the state that change, or null if no time is after `now`. */
export function rewind(state: TimedState, now: number): TimedState | null {
  const times = new Set<number>();
  const collect: Move = (time) => {
    times.add(time);
    return time;
  };
  moveAll(state, collect, Number.POSITIVE_INFINITY);
  if (![...times].some((time) => time > now)) return null;
  const moved = pastTimes(
    [...times].toSorted((a, b) => a - b),
    now,
  );
  return moveAll(state, (time) => moved.get(time) ?? time, now);
}

/** Future times keep their distances as far as possible, so that an old report stays old. */
function pastTimes(ascending: readonly number[], now: number): Map<number, number> {
  const ahead = (ascending.at(-1) ?? now) - now;
  const moved = new Map<number, number>();
  let previous = 0;
  for (const [index, time] of ascending.entries()) {
    const wanted = time > now ? Math.max(time - ahead, previous + 1) : time;
    // Each later time needs a millisecond of its own before `now`.
    previous = Math.min(wanted, now - (ascending.length - index));
    moved.set(time, previous);
  }
  return moved;
}

function moveAll({ meta, runs, sites, assignments }: TimedState, move: Move, now: number): TimedState {
  return {
    // The dates of a freeze are not moved, because a person chose them.
    meta: update(meta, "paused", (paused) => moveKeys(paused, ["at"], move)),
    runs: changed(runs, (run) => moveRun(run, move, now)),
    sites: changed(sites, (site) => moveSite(site, move)),
    assignments: changed(assignments, (assignment) =>
      update(assignment, "assigned", (assigned) => updateEach(assigned, (one) => moveKeys(one, ["at"], move))),
    ),
  };
}

function moveSite(before: Site, move: Move): Site {
  const heard = update(moveKeys(before, ["heardAt", "offlineAt"], move), "valuesChangedAt", (times) =>
    updateEach(times, move),
  );
  const reported = update(heard, "report", (report) => moveKeys(report, ["at"], move));
  const site = update(reported, "outages", (outages) => moveEach(outages, (one) => moveKeys(one, ["since"], move)));
  return update(site, "asked", (asked) =>
    updateEach(asked, (one) => update(one, "pin", (pin) => moveKeys(pin, ["at"], move))),
  );
}

function moveRun(before: Run, move: Move, now: number): Run {
  const latestDeadline = now + durationMs(before.spec.site.deadline);
  const sites = [...before.sites].flatMap(([site, progress]): [string, SiteProgress][] => {
    const past = moveKeys(progress, ["since", "assignedAt", "updatedAt", "exposedAt", "silentSince"], move);
    const next = update(past, "dueAt", (dueAt) => Math.min(dueAt, latestDeadline));
    return next === progress ? [] : [[site, next]];
  });
  let run = moveKeys(before, ["startedAt", "begunAt", "place", "soaksSince", "clearedAt"], move);
  // This is the millisecond after a person's command.
  run = update(run, "harmCountsFrom", (time) => move(time - 1) + 1);
  run = update(run, "openedAt", (times) => updateEach(times, move));
  run = update(run, "suspicion", (suspicion) => {
    const moved = update(moveKeys(suspicion, ["since"], move), "causes", (times) => updateEach(times, move));
    return update(moved, "certain", (times) => updateEach(times, move));
  });
  run = update(run, "lateSites", (lateSites) => moveKeys(lateSites, ["resumedAt"], move));
  for (const key of ["phase", "stage", "revert", "abort", "superseded"] as const) {
    run = update(run, key, (fact) => moveKeys(fact as typeof fact & Timed, ["since", "at", "finishedAt"], move));
  }
  run = update(run, "milestones", (milestones) => moveKeys(milestones, ["failed", "completed", "reverted"], move));
  run = update(run, "slotsTakenAt", (times) => moveEach(times, move));
  return sites.length === 0 ? run : { ...run, sites: run.sites.with(sites) };
}

function moveKeys<T extends Partial<Record<K, number | null | undefined>>, K extends keyof T>(
  object: T,
  keys: readonly K[],
  move: Move,
): T {
  return keys.reduce((moved, key) => update(moved, key, (time) => move(time) as T[K]), object);
}

/** Returns the object itself if the value is missing or stays the same. */
function update<T, K extends keyof T>(object: T, key: K, change: (value: NonNullable<T[K]>) => T[K]): T {
  const value = object[key];
  const next = value === undefined || value === null ? value : change(value);
  return next === value ? object : { ...object, [key]: next };
}

function updateEach<T>(record: Readonly<Record<string, T>>, change: (value: T) => T): Readonly<Record<string, T>> {
  return Object.keys(record).reduce((all, key) => update(all, key, change), record);
}

function moveEach<T>(items: readonly T[], move: (item: T) => T): readonly T[] {
  return changed(items, move).length === 0 ? items : items.map(move);
}

function changed<T>(items: readonly T[], change: (item: T) => T): T[] {
  return items.map(change).filter((item, index) => item !== items[index]);
}
