import type { FleetChange, RunChange, SiteChange } from "../../../shared/contract/api/change.ts";
import type { FleetView, RunView, SiteView, WaveView } from "../../../shared/contract/api/fleet.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";

const HOUR_SECONDS = 3600;

/**
 * Returns null if only the time has changed. Sites are compared by identity first, which is fast.
 */
export function fleetChange(before: FleetView, after: FleetView): FleetChange | null {
  const { sites: _sites, runs: _runs, now, ...others } = after;
  const fields = { ...changedFields(before, others), ...unsetFields(before, after) };
  const known = new Map(before.sites.map((site) => [site.id, site]));
  const sites = after.sites.flatMap((site) => siteChange(known.get(site.id), site) ?? []);
  for (const { id } of after.sites) known.delete(id);
  const removed = [...known.keys()];
  const runs = changedRuns(before.runs, after.runs);
  const isSame = Object.keys(fields).length + sites.length + removed.length === 0 && runs === undefined;
  return isSame ? null : { now, ...fields, sites, removed, ...(runs && { runs }) };
}

function siteChange(before: SiteView | undefined, after: SiteView): SiteChange | null {
  if (before === undefined) return after;
  if (before === after) return null;
  const { reportAgeSeconds, ...others } = after;
  const fields = { ...changedFields(before, others), ...unsetFields(before, after) };
  if (Object.keys(fields).length === 0 && shownAge(before) === shownAge(after)) return null;
  return { id: after.id, ...fields, reportAgeSeconds };
}

/** The age of a report is shown only once the report is stale. */
function shownAge({ stale, reportAgeSeconds }: SiteView): number | null {
  return stale && reportAgeSeconds !== null ? Math.floor(reportAgeSeconds / HOUR_SECONDS) : null;
}

function changedRuns(before: readonly RunView[], after: readonly RunView[]): FleetChange["runs"] {
  const known = new Map(before.map((run) => [run.id, run]));
  const runs = after.map((run) => runChange(known.get(run.id), run) ?? run.id);
  const isSame = before.length === after.length && runs.every((run, index) => run === before[index]?.id);
  return isSame ? undefined : runs;
}

function runChange(before: RunView | undefined, run: RunView): RunChange | null {
  if (before === undefined || !continues(before, run)) return { run, waves: null };
  const waves = run.waves.map(({ sites }, index) => changedOutcomes(before.waves[index]?.sites ?? [], sites));
  const [old, short] = [withoutSites(before), withoutSites(run)];
  return waves.every(({ places }) => places.length === 0) && equalJson(old, short) ? null : { run: short, waves };
}

/** Whether each wave's list of sites has only grown, which is true unless the hub was restored. */
function continues(before: RunView, run: RunView): boolean {
  return before.waves.every(({ sites }, wave) => {
    const now = run.waves[wave]?.sites ?? [];
    return sites.every(({ site }, index) => site === now[index]?.site);
  });
}

function changedOutcomes(before: WaveView["sites"], after: WaveView["sites"]) {
  const places = after.flatMap((site, index) => (equalJson(site, before[index]) ? [] : [index]));
  return { places, sites: places.flatMap((index) => after[index] ?? []) };
}

function withoutSites(run: RunView): RunView {
  return { ...run, waves: run.waves.map((wave) => ({ ...wave, sites: [] })) };
}

function changedFields<T extends object>(before: Readonly<Partial<T>>, after: T): Partial<T> {
  const changed = Object.entries(after).filter(([key, value]) => !equalJson(before[key as keyof T], value));
  return Object.fromEntries(changed) as Partial<T>;
}

function unsetFields(before: object, after: object): Pick<FleetChange, "unset"> {
  const unset = Object.keys(before).filter((key) => !(key in after));
  return unset.length === 0 ? {} : { unset };
}
