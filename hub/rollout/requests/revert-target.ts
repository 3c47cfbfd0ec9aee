/** This file finds the version to which `skerry revert` takes a bundle. */

import { AppError } from "../../../shared/errors.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { type BundleFacts, newestOfFile } from "../facts/bundle-facts.ts";
import { completedAt, type History } from "../facts/history.ts";
import type { RolloutRecord } from "../facts/rollout-record.ts";
import type { Repeats } from "../model/purpose.ts";
import { isUnrevertedRollbackRun, type Run } from "../model/run.ts";

interface Choice {
  target: Target;
  rollouts: string[];
}

export function namedTarget(version: string, rollouts: readonly RolloutRecord[], { bundle, hub }: BundleFacts): Choice {
  const ofRuns = rollouts.flatMap(({ versions }) => [...versions.values()].map(({ target }) => target));
  const known = [...ofRuns, ...hub.published.values()];
  const target = known.find((each) => each.bundle === bundle && each.version === version);
  if (target !== undefined) return { target, rollouts: [] };
  throw new AppError("not-found", `${bundle} has no version ${version}`, {
    fix: `run \`skerry bundle ls ${bundle}\` to see its versions`,
  });
}

/** Groups the rollouts by the version to which each would go back, with the highest one first. */
export function defaultTargets(rollouts: readonly RolloutRecord[], facts: BundleFacts): Choice[] {
  const choices = new Map<string, Choice>();
  for (const rollout of rollouts) {
    const present = newestOfFile(rollout, facts);
    // After a revert in Git, the file already names the version before the bad one.
    const target = isUnrevertedRollbackRun(present)
      ? present.target
      : (completedBefore(present, [rollout]) ?? completedBefore(present, rollouts));
    if (target === undefined) continue;
    choices.set(target.digest, { target, rollouts: [...(choices.get(target.digest)?.rollouts ?? []), rollout.name] });
  }
  return [...choices.values()].toSorted((a, b) => compareVersions(b.target, a.target));
}

export function completedBefore(present: Pick<Run, "target">, rollouts: readonly RolloutRecord[]): Target | undefined {
  return rollouts
    .flatMap(({ proven }) => proven.map(({ target }) => target))
    .filter((target) => compareVersions(target, present.target) < 0 && !target.removes)
    .toSorted(compareVersions)
    .at(-1);
}

/** Notes in a new run what the advice to revert it needs to know. */
export function revertHints(
  run: Pick<Run, "rollout" | "target">,
  repeats: Repeats | undefined,
  { history, current }: { history: History; current: readonly { rollout: RolloutRecord }[] },
): Pick<Run, "keepsContent" | "revertsTo"> {
  if (repeats !== "sites" && completedAt(history, run.rollout, run.target) !== undefined) return { keepsContent: true };
  const all = current.map(({ rollout }) => rollout);
  const own = all.filter(({ name }) => name === run.rollout);
  const before = own.length === all.length ? undefined : (completedBefore(run, own) ?? completedBefore(run, all));
  return before === undefined ? {} : { revertsTo: before.version };
}
