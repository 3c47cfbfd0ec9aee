import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import { waitsForOtherRollout } from "../facts/blockers.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { isStopped, type Run, troubleCountsFrom } from "../model/run.ts";
import { exposureOf, type SiteProgress } from "../model/site-progress.ts";

const KEPT_BY_EDIT = ["updatedAt", "exposedAt", "silentSince", "isBroken", "unhealthyBefore"] as const;

/**
 * Gives a new run what speaks against its version, so that neither an edit of the file nor an
 * unrelated merge lets a bad change pass. `earlier` are the runs whose place it takes.
 */
export function withDoubts(run: Run, earlier: readonly Run[], facts: BundleFacts): Run {
  if (!hasSafeguard(run, "earlierDoubts")) return run;
  // A revert accepts the downtime so far.
  const unfinished = earlier.filter(({ stage, revert }) => stage.kind !== "completed" && revert === undefined);
  const same = unfinished.filter((each) => isSameVersion(each.target, run.target) && !isStopped(each));
  // Only a run that a person began with `start` has a reason.
  const failedIn =
    run.reason === undefined ? same.filter(waitsForOtherRollout).flatMap((each) => each.failedIn ?? []) : [];
  const stopsPods = same.length > 0 ? same.some((each) => each.stopsPods) : takesPodsAway(run, earlier, facts);
  return {
    ...run,
    ...(unfinished.length > 0 && { harmCountsFrom: Math.min(run.startedAt, ...unfinished.map(troubleCountsFrom)) }),
    sites: run.sites.with(unfinished.flatMap((each) => keptProgress(run, each, same.includes(each)))),
    ...(failedIn.length > 0 && { failedIn }),
    ...(stopsPods && { stopsPods }),
  };
}

/**
 * A site that has the version of an unfinished run keeps the time at which it got it. An edit of
 * the file also keeps what the site has shown about the version so far.
 */
function keptProgress({ sites }: Run, earlier: Run, isEdit: boolean): [string, SiteProgress][] {
  return [...earlier.sites].flatMap(([site, before]): [string, SiteProgress][] => {
    const progress = sites.get(site);
    if (progress === undefined || (before.updatedAt ?? before.exposedAt) === undefined) return [];
    // A person has let the run go on without this site, which may now be in a much later wave.
    if (before.isWaived && !isEdit) return [];
    const keys = [...KEPT_BY_EDIT, ...(before.isSecondTry ? (["isSecondTry", "retriedAt"] as const) : [])];
    const kept = Object.fromEntries(keys.flatMap((key) => (key in before ? [[key, before[key]]] : [])));
    return [[site, { ...progress, ...(isEdit ? kept : exposureOf(before)) }]];
  });
}

function takesPodsAway({ target }: Run, earlier: readonly Run[], { history, hub }: BundleFacts): boolean {
  if (target.hasPods !== false || target.removes) return false;
  const own = earlier.flatMap(({ rollout }) => history.rollouts.get(rollout)?.stables ?? []);
  const before = own.length > 0 ? own : [...history.lastRuns.values()];
  return before.some(({ target: { hasPods, digest } }) => hasPods ?? hub.published.get(shortenDigest(digest))?.hasPods);
}
