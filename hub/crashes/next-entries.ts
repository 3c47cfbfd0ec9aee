import { versionKey } from "../fleet/commits.ts";
import { type BundleFacts, contentOf } from "../rollout/facts/bundle-facts.ts";
import { blameOf } from "./blame.ts";
import {
  type CountingSite,
  comparedSites,
  predecessorsAt,
  type SitesOfVersion,
  sitesByVersion,
} from "./counting-sites.ts";
import { type CrashEntry, ended, isListed, type PassedFrom } from "./crash-entry.ts";
import { crashesMoreThanBefore, DAY, isQuiet, MIN_SITES } from "./rules.ts";

/** This file decides when an entry opens, when it ends, and how it passes to the next version. */

const DAY_MS = DAY * 1000;

/** Returns the entries of a bundle for what its sites have reported. It reads all sites. */
export function nextEntries(stored: readonly CrashEntry[], facts: BundleFacts): CrashEntry[] {
  const { bundle, hub, now } = facts;
  const versions = sitesByVersion(hub.members.values(), bundle, now);
  const entries = stored.map((entry) => withoutFutureTimes(entry, now));
  const unknown = [...versions].filter(([version]) => !entries.some((entry) => entry.version === version));
  return [
    ...entries.flatMap((entry) => {
      const sites = versions.get(entry.version);
      return sites?.counting.length ? judge(entry, versions, facts) : withoutSites(entry, sites !== undefined, now);
    }),
    ...unknown.flatMap(([version, { counting }]) => {
      const passedFrom = passedTo(counting, entries);
      if (passedFrom === undefined && counting.every(({ recent }) => recent.crashes === 0)) return [];
      const name = contentOf(counting[0]?.item.digest ?? "", hub)?.version ?? version.slice(0, 12);
      const blank = { version, name, since: now, rollouts: [] };
      const entry = judge(
        passedFrom === undefined ? { ...blank, state: "ended" } : { ...blank, state: "watched", passedFrom },
        versions,
        facts,
      );
      return isListed(entry) ? entry : [];
    }),
  ];
}

function judge(entry: CrashEntry, versions: ReadonlyMap<string, SitesOfVersion>, facts: BundleFacts): CrashEntry {
  const { now } = facts;
  const { counting, running } = versions.get(entry.version) as SitesOfVersion;
  const sites = comparedSites(counting, entry, now);
  const isWorse = crashesMoreThanBefore(sites, running < MIN_SITES ? running + movedOn(entry, versions) : running);
  if (!isWorse && entry.state === "ended") return entry;
  if (!isWorse && (entry.state === "left" || now - entry.since >= DAY_MS) && isQuiet(sites, running))
    return ended(entry, now);
  const state = isWorse || entry.state === "left" ? "open" : entry.state;
  const { blame: before, ...rest } = entry;
  const hasCrashes = sites.some(({ recent }) => recent.crashes > 0);
  const blame = state === "open" && hasCrashes ? blameOf(entry, sites, versions, facts) : before;
  return {
    ...rest,
    state,
    since: state === entry.state ? entry.since : now,
    rollouts: rolloutsOf(entry.version, sites, facts),
    ...(blame && { blame }),
  };
}

/**
 * Counts the sites that have just left the version. The last site on an old version is no canary,
 * so it cannot open an entry alone.
 */
function movedOn({ version }: CrashEntry, versions: ReadonlyMap<string, SitesOfVersion>): number {
  const others = [...versions].flatMap(([other, { counting }]) => (other === version ? [] : counting));
  return others.filter(
    ({ item: { previous = "", previousValues = "" } }) =>
      versionKey({ digest: previous, values: previousValues }) === version,
  ).length;
}

/** While all sites are updating, no site has committed the next version, so the entry must wait. */
function withoutSites(entry: CrashEntry, isRunning: boolean, now: number): CrashEntry[] {
  if (isListed(entry)) return [{ ...entry, state: "left", since: now }];
  return isRunning || (entry.state === "left" && now - entry.since < DAY_MS) ? [entry] : [];
}

/**
 * The sites' own past includes the crashes of the version that they have left. A fix that fixes
 * nothing would look harmless against that past, so it takes over the entry and its older past.
 */
function passedTo(sites: readonly CountingSite[], entries: readonly CrashEntry[]): PassedFrom | undefined {
  const unended = entries.filter(({ state }) => state !== "ended");
  const updated = unended.length === 0 ? [] : sites.filter(({ age }) => age < DAY);
  const replaced = new Set(updated.map((site) => predecessorsAt(site).at(-1)?.version));
  const source = unended.findLast(({ version }) => replaced.has(version));
  if (source === undefined) return undefined;
  const { version, name, blame, passedFrom } = source;
  const wasBlamed = blame !== undefined || passedFrom?.wasBlamed === true;
  return { versions: [...(passedFrom?.versions ?? []), version], name, wasBlamed };
}

function rolloutsOf(version: string, sites: readonly CountingSite[], { current }: BundleFacts): string[] {
  return current
    .filter(({ run }) => versionKey(run.target) === version || sites.some(({ member }) => run.sites.has(member.id)))
    .map(({ run }) => run.rollout)
    .toSorted();
}

/** After the hub's clock has gone back, an acceptance must not cover future crashes. */
function withoutFutureTimes(entry: CrashEntry, now: number): CrashEntry {
  const { since, accepted } = entry;
  return {
    ...entry,
    since: Math.min(since, now),
    ...(accepted && accepted.at > now && { accepted: { ...accepted, at: now } }),
  };
}
