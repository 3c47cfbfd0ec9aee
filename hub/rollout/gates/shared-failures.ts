import { isSameVersion } from "../../fleet/commits.ts";
import { precedingOf } from "../facts/blockers.ts";
import { type BundleFacts, lastRunOf } from "../facts/bundle-facts.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { isFinal, isStopped, type Run } from "../model/run.ts";
import { awaitsRetry, UPDATING } from "../model/site-progress.ts";
import { isPausedByFailures } from "../status/reasons.ts";

/** A version that fails in one rollout must not go on in the others. */

/**
 * Returns the runs of a bundle after one of them has changed. If failures have just paused that
 * run, they also pause the other releases of its version. The run itself then waits for no other
 * rollout any more, so that two runs never wait for each other.
 */
export function withChangedRun(runs: readonly Run[], changed: Run): Run[] {
  const before = runs.find(({ id }) => id === changed.id) as Run;
  const hasJustFailed = isPausedByFailures(changed) && !isPausedByFailures(before);
  const isShared = hasJustFailed && hasSafeguard(changed, "sharedFailures");
  return runs.map((run) => {
    if (run === before) return isShared && changed.failedIn ? { ...changed, failedIn: [] } : changed;
    return isShared && mustPause(run, changed) ? { ...run, failedIn: [...(run.failedIn ?? []), changed.rollout] } : run;
  });
}

function mustPause(run: Run, { target, rollout }: Run): boolean {
  const hasEnded = isFinal(run) || isStopped(run) || run.stage.kind === "completed";
  if (hasEnded || !isSameVersion(run.target, target) || !hasSafeguard(run, "failuresElsewhere")) return false;
  const waitsAnyway = run.stage.kind === "planned" && precedingOf(run).includes(rollout);
  return !waitsAnyway && !isPausedByFailures(run) && run.failedIn?.includes(rollout) !== true;
}

/**
 * Returns a run that no longer has to wait for a rollout, because that rollout goes on with the
 * same version. A fix in that rollout says nothing good about this version, so the pause stays.
 */
export function withoutEndedFailures(facts: BundleFacts): Run | undefined {
  for (const { run } of facts.current) {
    const failedIn = run.failedIn?.filter((rollout) => !goesOn(lastRunOf(facts, rollout), run));
    if (failedIn !== undefined && failedIn.length !== run.failedIn?.length) return { ...run, failedIn };
  }
  return undefined;
}

function goesOn(other: Run | undefined, { target }: Run): boolean {
  if (other === undefined || !isSameVersion(other.target, target) || isStopped(other) || isPausedByFailures(other))
    return false;
  // A retry is only another attempt, so its result decides.
  return (
    other.stage.kind === "completed" ||
    [...other.sites].every(
      ([, site]) =>
        site.retriedAt === undefined ||
        !(site.outcome === "pending" || UPDATING.has(site.outcome) || awaitsRetry(site)),
    )
  );
}
