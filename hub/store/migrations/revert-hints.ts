/**
 * Hubs before 0.12.0 did not note in a run whether it brings only values. Without that, the advice
 * for a bad value would be to revert a good version.
 */

import { historyOf } from "../../rollout/facts/history.ts";
import { type AnyRun, oldestFirst } from "../../rollout/model/archived-run.ts";
import { keepsVersions, repeatsFor } from "../../rollout/model/purpose.ts";
import { rolloutOf } from "../../rollout/model/run-id.ts";
import { revertHints } from "../../rollout/requests/revert-target.ts";

type Hints = ReturnType<typeof revertHints>;

/** Returns the missing hints of runs, as today's hub would have noted them at their start. */
export function missingHints(runs: readonly AnyRun[]): Map<string, Hints> {
  const hints = new Map<string, Hints>();
  for (const ofBundle of Map.groupBy(oldestFirst(runs), ({ target }) => target.bundle).values()) {
    const digests = new Set<string>();
    for (const [index, run] of ofBundle.entries()) {
      // A history is costly, and nobody is advised to revert an archived run with new content.
      const mayNeedHints = "spec" in run || digests.has(run.target.digest);
      digests.add(run.target.digest);
      if (!mayNeedHints || keepsVersions(run) || run.keepsContent || run.revertsTo !== undefined) continue;
      const earlier = ofBundle.slice(0, index).map((each) => asItWas(each, run.startedAt));
      hints.set(run.id, hintsAfter(earlier, run));
    }
  }
  return hints;
}

function hintsAfter(earlier: readonly AnyRun[], run: AnyRun): Hints {
  const history = historyOf(earlier);
  const lastRuns = new Map(earlier.map((each) => [each.rollout, each]));
  const current = [...history.rollouts.values()].filter(
    ({ name }) => name === run.rollout || !hadEnded(lastRuns.get(name) as AnyRun, run.startedAt),
  );
  return revertHints(run, repeatsFor(run), { history, current: current.map((rollout) => ({ rollout })) });
}

/** A rollout ends when its file is deleted or renamed. */
function hadEnded({ rollout, superseded }: AnyRun, at: number): boolean {
  if (superseded === undefined || superseded.at > at) return false;
  return superseded.by === null || rolloutOf(superseded.by) !== rollout;
}

/** Takes from a run the completion, the revert and the abort that came after this time. */
function asItWas(run: AnyRun, at: number): AnyRun {
  const { revert, abort, ...past } = run;
  const before: AnyRun = past;
  if (run.stage.kind === "completed" && run.stage.at > at) before.stage = { kind: "rolling", wave: 0 };
  if (revert !== undefined && revert.at <= at) before.revert = revert;
  if (abort !== undefined && abort.at <= at) before.abort = abort;
  return before;
}
