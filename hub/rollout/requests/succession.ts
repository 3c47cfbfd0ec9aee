/**
 * This file decides which rollouts take the place of a deleted file, and what they take over from
 * it. Renaming, splitting and merging files must not change what sites run.
 */

import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { selectorsOverlap } from "../../../shared/render/selector-overlap.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { type BundleFacts, deletedRollouts, newestOfFile } from "../facts/bundle-facts.ts";
import { completionsOf } from "../facts/history.ts";
import { comesAfter, withInherited } from "../facts/lineage.ts";
import type { ProgressMap } from "../model/progress-map.ts";
import { hasSafeguard, isRollbackRun, repeatsFor, withRepeats } from "../model/purpose.ts";
import { hasEnded, isStopped, type Pause, type Run } from "../model/run.ts";

type Successor = Pick<Run, "rollout" | "spec" | "target">;

export interface Succession {
  /** Holds the last run of each deleted file whose place the rollout takes. */
  predecessors: readonly Run[];
  /** Is true if the rollout has no past of its own, or its file comes back after it was renamed. */
  isNew: boolean;
  /**
   * Holds the predecessors with the rollout's version, if they select all its sites between them.
   * The rollout then only continues their work under another name.
   */
  continued: readonly Run[];
}

/** Says whose place a run of this file would take. A removal neither inherits nor is inherited. */
export function successionOf(successor: Successor, facts: BundleFacts, fleet: readonly FleetMember[]): Succession {
  const { rollout, spec, target } = successor;
  const { history, runs } = facts;
  const own = runs.get(history.rollouts.get(rollout)?.newest ?? "")?.run;
  const deleted = deletedRollouts(facts)
    .flatMap(({ newest }) => runs.get(newest)?.run ?? [])
    .filter((run) => !target.removes && !run.target.removes && run.rollout !== rollout)
    .filter(({ id }) => own === undefined || !comesAfter(own, id));
  const isNew = own === undefined || deleted.some((run) => comesAfter(run, own.id));
  const selected = fleet.filter(({ labels }) => matchesLabels(spec.sites, labels));
  const replaced = deleted.filter((run) => {
    if (isServing(run, facts) && selected.some((member) => isSelectedBy(run, member)))
      return isNew || keepsNoSiteAhead(run, successor, facts);
    // One part of a split file may get its first site long after the other parts have taken over.
    const hadVersion = history.rollouts.get(run.rollout)?.versions.has(versionKey(target)) === true;
    return isNew && hadVersion && selectorsOverlap([run.spec.sites, spec.sites]);
  });
  const predecessors = replaced.filter(({ id }) => !replaced.some((other) => comesAfter(other, id)));
  const same = predecessors.filter((run) => isServing(run, facts) && isSameVersion(run.target, target));
  const isRenamed = isNew && selected.every((member) => same.some((run) => isSelectedBy(run, member)));
  return { predecessors, isNew, continued: isRenamed ? same : [] };
}

export function isServing({ rollout }: Run, { current }: BundleFacts): boolean {
  return current.some(({ run }) => run.rollout === rollout);
}

function isSelectedBy({ spec }: Run, { labels }: FleetMember): boolean {
  return matchesLabels(spec.sites, labels);
}

/**
 * A rollout may take sites down from the versions in its history. An existing rollout therefore
 * inherits nothing from a file with a higher version, such as a hotfix for a few sites.
 */
function keepsNoSiteAhead(deleted: Run, { target }: Successor, { history }: BundleFacts): boolean {
  const kept = deleted.revert === undefined ? deleted : history.rollouts.get(deleted.rollout)?.stables[0];
  return kept === undefined || compareVersions(kept.target, target) <= 0;
}

/**
 * Gives a run that has not begun what an edit of the deleted files would have kept: their history,
 * their pauses, their skipped sites, and their stop.
 */
export function withSuccession(run: Run, { predecessors, continued }: Succession, facts: BundleFacts): Run {
  const heir = withInherited(
    run,
    predecessors.map((each) => lastOf(each, facts)),
  );
  // Only a run that a person began with `start` has a reason, and `start` overrides all of this.
  if (predecessors.length === 0 || run.reason !== undefined) return heir;
  const isOpen = (each: Run) => !hasEnded(each) || completionsOf(facts.history, each.target).length === 0;
  const inherited = predecessors.filter(isOpen).flatMap((each) => keptPauses(lastOf(each, facts), run));
  const pauses = [...run.pauses, ...inherited];
  const sites = predecessors.reduce((progress, each) => withKeptSkips(progress, each, run), run.sites);
  const next: Run = { ...heir, sites, pauses };
  const [only, second] = continued;
  if (only === undefined) return next;
  return second === undefined && isStopped(only) ? withStopOf(only, next) : { ...next, renamed: { stoppedAs: null } };
}

/** Returns the rollout's newest run, which has its pauses even if it only brings site records. */
function lastOf(run: Run, { current }: BundleFacts): Run {
  return { ...(current.find((each) => each.run.rollout === run.rollout)?.run ?? run), target: run.target };
}

/** The run shows the revert or abort of the run that it continues, and takes its commands. */
function withStopOf(stopped: Run, run: Run): Run {
  const { id, renamed, revert, abort, plan } = stopped;
  // The waves of the new run have other sites, so the rollback of a wave stays with the old run.
  const covers = typeof revert?.covers === "number" ? -1 : revert?.covers;
  return {
    ...run,
    renamed: { stoppedAs: renamed?.stoppedAs ?? id },
    // An aborted return halts its rollback until a person confirms it, also under the new name.
    purpose: isRollbackRun(stopped) ? stopped.purpose : withRepeats(run.purpose, repeatsFor(stopped)),
    ...(revert && covers !== undefined && { revert: { ...revert, covers } }),
    ...(abort && { abort }),
    ...(plan.had && { plan: { ...run.plan, had: plan.had } }),
  };
}

/**
 * Another version ends all pauses, but a merge does not overrule the person who has paused. New
 * values end only a gate's pause, because they may fix the failures but do not address a person's
 * reason to pause. Crashes pause each run anew, because the file may no longer ask for that.
 */
export function keptPauses(
  { pauses, target, revert, abort }: Run,
  next: Pick<Run, "target" | "spec" | "purpose" | "isOfApply">,
): Pause[] {
  if (revert !== undefined || abort !== undefined) return [];
  if (target.digest !== next.target.digest)
    return next.isOfApply && hasSafeguard(next, "earlierPauses") ? pauses.filter(({ kind }) => kind === "person") : [];
  return pauses.filter(({ kind }) => kind !== "crashes" && (kind !== "gate" || target.values === next.target.values));
}

/** An edit of another line of the file does not bring back the sites that a person has skipped. */
export function withKeptSkips(sites: ProgressMap, last: Run, { target }: Pick<Run, "target">): ProgressMap {
  if (versionKey(last.target) !== versionKey(target)) return sites;
  const skipped = [...sites].filter(([site]) => last.sites.get(site)?.outcome === "skipped");
  return sites.with(skipped.map(([site, progress]) => [site, { ...progress, outcome: "skipped" }]));
}

/**
 * People may add the new file first, and delete the old one later. Returns the last runs of the
 * rollouts that have already started in place of the deleted files, with what they inherit.
 */
export function earlierSuccessors(facts: BundleFacts, fleet: readonly FleetMember[]): Run[] {
  return facts.current.flatMap(({ run: last, rollout }) => {
    if (rollout.isDeleted) return [];
    const run = newestOfFile(rollout, facts);
    const hasBegun = rollout.begunAt !== 0;
    const found = successionOf(run, hasBegun ? facts : withoutRollout(facts, run.rollout), fleet);
    const predecessors = found.predecessors.filter(({ startedAt }) => startedAt < run.startedAt);
    if (predecessors.length === 0) return [];
    if (!hasBegun && !isStopped(run) && run === last) {
      const continued = found.continued.every((each) => predecessors.includes(each)) ? found.continued : [];
      return withSuccession(run, { ...found, predecessors, continued }, facts);
    }
    const inherited = predecessors.map((each) => lastOf(each, facts));
    return [...new Set([run, last])].map((each) => withInherited(each, inherited));
  });
}

/** A rollout that has never begun counts as new. */
function withoutRollout(facts: BundleFacts, rollout: string): BundleFacts {
  const rollouts = new Map([...facts.history.rollouts].filter(([name]) => name !== rollout));
  return { ...facts, history: { ...facts.history, rollouts } };
}
