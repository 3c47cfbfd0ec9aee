import type { CrashCounts } from "../../../shared/contract/api/crashes.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { mostCommon } from "./blame.ts";
import { type CountingSite, comparedSites, type SitesOfVersion, sitesByVersion } from "./counting-sites.ts";
import type { CrashEntry } from "./crash-entry.ts";
import { DAY } from "./rules.ts";

const FIRST_SITES = 10;
const MINUTE_MS = 60_000;

/** Returns the sites of the entry's version among these members, as the entry compares them. */
export function sitesOfEntry(
  bundle: string,
  entry: CrashEntry,
  members: Iterable<FleetMember>,
  now: number,
): SitesOfVersion {
  const { running = 0, counting = [] } = sitesByVersion(members, bundle, now).get(entry.version) ?? {};
  // People see the past before the version, also if an accepted day has replaced it in the rules.
  const accepted = entry.accepted && { accepted: { ...entry.accepted, isLasting: false } };
  return { running, counting: comparedSites(counting, { ...entry, ...accepted }, now) };
}

/** Adds up the counts that people see in place of the rules. */
export function crashCounts(entry: CrashEntry, { running, counting }: SitesOfVersion, now: number): CrashCounts {
  const crashing = counting
    .filter(({ recent }) => recent.crashes > 0)
    .toSorted((a, b) => b.recent.crashes - a.recent.crashes || (a.member.id < b.member.id ? -1 : 1));
  const seconds = counting.reduce((longest, { age }) => Math.max(longest, Math.min(DAY, age)), 0);
  const since = Math.max(now - seconds * 1000, entry.accepted?.at ?? 0);
  return {
    crashes: sum(counting, ({ recent }) => recent.crashes),
    sites: crashing.length,
    first: crashing.slice(0, FIRST_SITES).map(({ member }) => member.id),
    of: counting.length,
    unknown: running - counting.length,
    since: formatTimestamp(Math.floor(since / MINUTE_MS) * MINUTE_MS),
    cause: causeOf(crashing),
    before: crashesBefore(counting),
  };
}

/** A site reports the cause of its last crash only, so the causes are counted by site. */
function causeOf(crashing: readonly CountingSite[]): CrashCounts["cause"] {
  const known = crashing.flatMap(({ last }) => last ?? []);
  const same = mostCommon(known, ({ workload, reason }) => `${workload} ${reason}`);
  const [last] = same;
  if (last === undefined) return null;
  const { workload, container, reason, exitCode, detail } = last;
  return { workload, container, reason, exitCode, ...(detail && { detail }), sites: same.length };
}

/** A past that is shorter than the time since the update is not scaled up. */
function crashesBefore(counting: readonly CountingSite[]): CrashCounts["before"] {
  const sites = counting.filter(({ past }) => past.watched > 0);
  if (sites.length === 0) return null;
  const crashes = sum(sites, ({ past, recent }) => past.crashes * Math.min(1, recent.watched / past.watched));
  const compared = sum(sites, ({ past, recent }) => Math.min(past.watched, recent.watched));
  const isAsLong = compared >= 0.9 * sum(counting, ({ recent }) => recent.watched);
  return { crashes: Math.round(crashes), isAsLong };
}

function sum(sites: readonly CountingSite[], countOf: (site: CountingSite) => number): number {
  return sites.reduce((all, site) => all + countOf(site), 0);
}
