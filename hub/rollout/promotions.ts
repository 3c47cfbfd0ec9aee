import { ownValue } from "../../shared/own-value.ts";
import type { AnyRun } from "./archived-run.ts";
import type { Run, RunInput } from "./run.ts";
import { completionOf, versionHistory } from "./version-history.ts";

const FOLLOWS_STAGING: ReadonlySet<Run["phase"]["kind"]> = new Set(["planned", "preparing", "rolling", "paused"]);

/**
 * The rollouts of `after` that have completed with the version of the run, or have taken it back.
 */
export function promotionInputs({ phase, spec, target, promoted }: Run, allRuns: () => AnyRun[]): RunInput[] {
  if (!FOLLOWS_STAGING.has(phase.kind)) return [];
  return (spec.after ?? []).flatMap(({ rollout }): RunInput[] => {
    const history = versionHistory(allRuns(), rollout, target.bundle);
    const [at, before] = [completionOf(history, target.digest), ownValue(promoted, rollout)];
    if (at !== undefined) return at === before ? [] : [{ kind: "promoted", rollout, at }];
    const isTakenBack = [...history.takenBack.values()].some(({ digest }) => digest === target.digest);
    return before !== undefined && isTakenBack ? [{ kind: "promoted", rollout, at: null }] : [];
  });
}
