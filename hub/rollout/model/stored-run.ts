import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { initialProgress } from "./progress-map.ts";
import { plannedSites, type Run } from "./run.ts";
import { pendingProgress, type SiteProgress } from "./site-progress.ts";

/**
 * This is a run as the database stores it. Only sites that have left their initial state have a
 * row.
 */
export interface StoredRun {
  run: Omit<Run, "sites">;
  sites: readonly (readonly [site: string, progress: SiteProgress])[];
}

/**
 * Returns the run with the sites that changed since `before`, which is undefined if nothing is
 * stored yet.
 */
export function changesToStore({ sites, ...run }: Run, before: Run | undefined): StoredRun {
  const planned = plannedSites(run);
  const isInitial = (index: number) => index < planned && !hasBegun(sites.at(index), run);
  const changed = sites.changedSince(before?.sites).filter((index) => before !== undefined || !isInitial(index));
  return { run, sites: changed.map((index) => [sites.idAt(index), sites.at(index)]) };
}

export function runFromStore({ run, sites }: StoredRun): Run {
  // Sites that are not in the plan joined later, and are added in the order in which they joined.
  return { ...run, sites: initialProgress(run.plan, run.startedAt).with(sites) };
}

function hasBegun(progress: SiteProgress, { startedAt }: StoredRun["run"]): boolean {
  return !equalJson(progress, pendingProgress(progress.wave, startedAt));
}
