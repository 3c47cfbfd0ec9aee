import { versionKey } from "../../fleet/commits.ts";
import { hasSafeguard } from "../../rollout/model/purpose.ts";
import { hasPause, isFinal, type Run, servesOnlyLateSites, withLateSites, withPause } from "../../rollout/model/run.ts";
import type { CrashEntry } from "./crash-entry.ts";

export interface PausedRuns {
  entries: readonly CrashEntry[];
  /** Holds only the runs that have changed. */
  runs: readonly Run[];
}

/**
 * Pauses the runs of one bundle that would bring a blamed version to further sites. A run in its
 * waves then waits for a person. A completed run only keeps late sites from catching up, and does
 * that no longer than the entry lasts.
 */
export function pauseRuns(entries: readonly CrashEntry[], all: readonly Run[]): PausedRuns {
  const isOf = (run: Run, { version, state }: CrashEntry) => state === "open" && versionKey(run.target) === version;
  const runs = all
    .filter((run) => run.lateSites.pause?.kind === "crashes" && !entries.some((entry) => isOf(run, entry)))
    .map((run) => withLateSites(run, { pause: null }));
  const released = new Set(runs.map(({ id }) => id));
  const marked = entries.map((entry) => {
    const { blame, pausedRuns = [] } = entry;
    // If the entry opens again, it must be able to pause these runs again.
    if (pausedRuns.some((id) => released.has(id)))
      return { ...entry, pausedRuns: pausedRuns.filter((id) => !released.has(id)) };
    if (blame === undefined || blame.isImprovement) return entry;
    const due = all.filter((run) => isOf(run, entry) && mayPause(run) && !pausedRuns.includes(run.id));
    runs.push(...due.map(paused));
    return due.length === 0 ? entry : { ...entry, pausedRuns: [...pausedRuns, ...due.map(({ id }) => id)] };
  });
  return { entries: marked, runs };
}

function mayPause(run: Run): boolean {
  const { spec, stage, revert, lateSites } = run;
  if (spec.crashes !== "pause" || !hasSafeguard(run, "crashes")) return false;
  if (revert !== undefined || (isFinal(run) && !servesOnlyLateSites(run))) return false;
  return stage.kind === "completed" ? lateSites.pause === null : !hasPause(run, "crashes");
}

/** The reason has no counts, because they change, and because people with limited roles see it. */
function paused(run: Run): Run {
  const pause = { kind: "crashes", message: `${run.target.bundle} ${run.target.version} crashes too often` } as const;
  return run.stage.kind === "completed" ? withLateSites(run, { pause }) : withPause(run, pause);
}
