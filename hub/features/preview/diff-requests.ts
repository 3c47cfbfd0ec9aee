import type { SiteGroup } from "./site-groups.ts";

/** At most this many diffs of a run are shown, starting with those that most sites share. */
export const MAX_DIFFS = 64;
/** More diffs are stored than shown, because sites may prepare again with different results. */
const MAX_STORED_DIFFS = 2 * MAX_DIFFS;
const MAX_PENDING = 8;
/** If a site has not answered after this time, the hub asks another site. */
export const ANSWER_TIMEOUT_MS = 30_000;
/** After this time, the hub may ask the same site again. */
export const RETRY_AFTER_MS = 300_000;

/** Times are in ms on the monotonic clock. */
export interface DiffRequest {
  run: string;
  diff: string;
  site: string;
  at: number;
}

export interface PreparingRun {
  run: string;
  groups: readonly SiteGroup[];
}

export interface DiffRequestsInput {
  runs: readonly PreparingRun[];
  isStored(run: string, diff: string): boolean;
  storedCount(run: string): number;
  isReachable(site: string): boolean;
  /** These requests have no valid answer yet. */
  requests: readonly DiffRequest[];
  now: number;
}

/** Chooses one site to ask for each diff that the hub does not have. */
export function nextDiffRequests(input: DiffRequestsInput): Omit<DiffRequest, "at">[] {
  const { runs, isStored, storedCount, isReachable, requests, now } = input;
  const isPending = ({ at }: DiffRequest) => now - at < ANSWER_TIMEOUT_MS;
  const recent = requests.filter(({ at }) => now - at < RETRY_AFTER_MS);
  const free = MAX_PENDING - recent.filter(isPending).length;
  const next: Omit<DiffRequest, "at">[] = [];
  for (const { run, groups } of runs) {
    if (storedCount(run) >= MAX_STORED_DIFFS) continue;
    for (const [diff, sites] of sitesByDiff(groups)) {
      if (next.length >= free) return next;
      const ofDiff = recent.filter((request) => request.run === run && request.diff === diff);
      if (isStored(run, diff) || ofDiff.some(isPending)) continue;
      const asked = new Set(ofDiff.map(({ site }) => site));
      const site = firstOf(sites, (id) => !asked.has(id) && isReachable(id));
      if (site !== undefined) next.push({ run, diff, site });
    }
  }
  return next;
}

function sitesByDiff(groups: readonly SiteGroup[]): ReadonlyMap<string, ReadonlySet<string>> {
  const byDiff = new Map<string, ReadonlySet<string>>();
  for (const { diff, sites } of groups) {
    if (byDiff.size === MAX_DIFFS) break;
    if (diff !== null && !byDiff.has(diff)) byDiff.set(diff, sites);
  }
  return byDiff;
}

function firstOf(sites: ReadonlySet<string>, matches: (site: string) => boolean): string | undefined {
  for (const site of sites) if (matches(site)) return site;
  return undefined;
}
