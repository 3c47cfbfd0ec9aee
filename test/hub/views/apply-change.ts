import type { FleetChange, RunChange } from "../../../shared/contract/api/change.ts";
import type { FleetView, RunView } from "../../../shared/contract/api/fleet.ts";

/** Applies a `change` event of `GET /api/v1/changes`, as a client of the API does. */
export function applyChange(fleet: FleetView, { sites, removed, runs, ...fields }: FleetChange): FleetView {
  return {
    ...withFields(fleet, fields),
    sites: changedSites(fleet.sites, sites, removed),
    runs: runs === undefined ? fleet.runs : changedRuns(fleet.runs, runs),
  };
}

function withFields<View extends object>(
  before: View | undefined,
  { unset = [], ...fields }: Pick<FleetChange, "unset">,
): View {
  return Object.fromEntries(Object.entries({ ...before, ...fields }).filter(([key]) => !unset.includes(key))) as View;
}

function changedSites<Site extends { id: string }>(
  before: Site[],
  changes: FleetChange["sites"],
  removed: readonly string[],
): Site[] {
  if (changes.length + removed.length === 0) return before;
  const byId = new Map(before.map((site) => [site.id, site]));
  for (const id of removed) byId.delete(id);
  const isNew = changes.some(({ id }) => !byId.has(id));
  for (const change of changes) byId.set(change.id, withFields(byId.get(change.id), change));
  const sites = [...byId.values()];
  return isNew ? sites.toSorted((a, b) => (a.id < b.id ? -1 : 1)) : sites;
}

function changedRuns(before: readonly RunView[], changes: readonly (string | RunChange)[]): RunView[] {
  const byId = new Map(before.map((run) => [run.id, run]));
  return changes.flatMap((change) =>
    typeof change === "string" ? (byId.get(change) ?? []) : changedRun(byId.get(change.run.id), change),
  );
}

function changedRun(before: RunView | undefined, { run, waves }: RunChange): RunView {
  if (waves === null) return run;
  return {
    ...run,
    waves: run.waves.map((wave, index) => {
      const sites = [...(before?.waves[index]?.sites ?? [])];
      const { places = [], sites: changed = [] } = waves[index] ?? {};
      for (const [at, site] of changed.entries()) sites[places[at] ?? sites.length] = site;
      return { ...wave, sites };
    }),
  };
}
