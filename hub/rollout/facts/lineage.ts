/**
 * A rollout that takes the place of a deleted file is its successor, and inherits its runs as the
 * beginning of its own history. This file says which runs belong to the history of which rollout.
 */
import type { Run } from "../model/run.ts";
import { rolloutOf, runNumber } from "../model/run-id.ts";

type Numbered = Pick<Run, "id" | "rollout" | "inherits">;

/** Returns true if the run with this id comes earlier in the history of the run's rollout. */
export function comesAfter(run: Numbered, id: string): boolean {
  const rollout = rolloutOf(id);
  if (rollout === run.rollout) return runNumber(id) < runNumber(run.id);
  return inheritsFrom(run, rollout) && runNumber(id) <= (run.inherits?.[rollout] ?? 0);
}

export function inheritsFrom({ inherits }: Pick<Run, "inherits">, rollout: string): boolean {
  return inherits !== undefined && Object.hasOwn(inherits, rollout);
}

/** Returns the run with these runs, and all runs before them, in its history. */
export function withInherited<Heir extends Numbered>(run: Heir, earlier: readonly Numbered[]): Heir {
  const entries = [run, ...earlier]
    .flatMap(({ id, rollout, inherits }) => [...Object.entries(inherits ?? {}), [rollout, runNumber(id)] as const])
    .filter(([rollout]) => rollout !== run.rollout);
  // Of several numbers for one rollout, the last one is kept.
  return entries.length === 0 ? run : { ...run, inherits: Object.fromEntries(entries.toSorted((a, b) => a[1] - b[1])) };
}

/**
 * Counts the runs in the history up to this one. Sorting by it puts each run after those that it
 * inherits, whatever the clock did meanwhile.
 */
export function positionOf({ id, inherits }: Numbered): number {
  return Object.values(inherits ?? {}).reduce((sum, count) => sum + count, runNumber(id));
}

/** Returns each rollout's own and inherited runs. `runs` must be sorted by their position. */
export function lineagesOf<Each extends Numbered>(runs: readonly Each[]): Map<string, Each[]> {
  const lineages = Map.groupBy(runs, ({ rollout }) => rollout);
  for (const [rollout, own] of lineages) {
    const last = own.at(-1) as Each;
    if (last.inherits !== undefined)
      lineages.set(
        rollout,
        runs.filter((run) => run === last || comesAfter(last, run.id)),
      );
  }
  return lineages;
}
