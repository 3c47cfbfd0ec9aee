/** This file lists the rollouts of each bundle in the order in which a version passes them. */
import type { RolloutView, RunView } from "../../contract/api/fleet.ts";
import type { BundleStages, Stage, StageState } from "../../contract/api/status.ts";
import { hasFailed, runVersion } from "../../texts/labels.ts";
import { runCounts } from "../../texts/run-headline.ts";
import { decisiveReason } from "../../texts/verdict.ts";
import type { EntryContext } from "./entry.ts";

export function bundleStages({ fleet: { rollouts, runs }, now }: EntryContext): BundleStages[] {
  const lastRuns = new Map(runs.map((run) => [run.rollout, run]));
  const byBundle = Map.groupBy(rollouts, ({ name, bundle }) => lastRuns.get(name)?.bundle ?? bundle ?? name);
  return Array.from(byBundle, ([bundle, files]) => ({
    bundle,
    stages: inOrder(files).map((level) => level.map((file) => stageOf(file, lastRuns.get(file.name), now))),
  })).toSorted((a, b) => (a.bundle < b.bundle ? -1 : 1));
}

/** Files that wait for each other in a circle stand side by side. */
function inOrder(files: readonly RolloutView[]): (readonly RolloutView[])[] {
  const first = files.filter(({ after = [] }) => !files.some(({ name }) => after.includes(name)));
  if (first.length === 0 || first.length === files.length) return [files];
  return [first, ...inOrder(files.filter((file) => !first.includes(file)))];
}

function stageOf(file: RolloutView, run: RunView | undefined, now: number): Stage {
  const { name: rollout, behind = 0, refused, waiting } = file;
  if (run === undefined || (refused !== null && run.phase === "completed"))
    return {
      rollout,
      version: file.version ?? "-",
      state: refused === null ? "waiting" : "refused",
      behind,
      waiting,
      waves: [],
    };
  const state = stateOf(run, file);
  const isComplete = run.phase === "completed";
  // The first sites of a wave may start in a window long before the next wave opens.
  const times =
    state === "rolling" || state === "waiting" ? [run.opensAt, run.forecast?.nextWave?.at, run.forecast?.end] : [];
  return {
    rollout,
    version: run.recordsOnly ? run.version : runVersion(run),
    change: run.change,
    state,
    since: run.since,
    nextAt: times.flatMap((at) => (at && Date.parse(at) > now ? at : [])).toSorted()[0],
    behind,
    waiting,
    waves: isComplete
      ? []
      : run.waves.map((wave) => ({
          name: wave.name,
          isOpen: wave.name === run.wave,
          ...runCounts({ ...run, waves: [wave] }),
        })),
  };
}

function stateOf(run: RunView, { warnings = [] }: RolloutView): StageState {
  const { phase } = run;
  if (hasFailed(run)) return "failed";
  if (decisiveReason(run, "approval", "takeovers")) return "approval";
  if (decisiveReason(run, "after", "queued") || phase === "planned") return "waiting";
  if (run.heldBy?.[0]?.effect === "doubts") return "waiting";
  const isStopped = warnings.some(({ code }) => code === "stable-stopped" || code === "catch-up-paused");
  if (phase === "completed" && run.versionWasReverted) return "reverted";
  if (phase === "completed") return isStopped ? "stopped" : "done";
  return phase === "preparing" ? "rolling" : phase === "superseded" ? "aborted" : phase;
}
