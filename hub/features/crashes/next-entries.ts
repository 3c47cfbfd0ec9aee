import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { versionKey } from "../../fleet/commits.ts";
import { type BundleFacts, contentOf } from "../../rollout/facts/bundle-facts.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { blameOf } from "./blame.ts";
import {
  type CountingSite,
  comparedSites,
  hasLeft,
  predecessorsAt,
  type SitesOfVersion,
  sitesByVersion,
} from "./counting-sites.ts";
import { type CrashEntry, ended, isListed, type PassedFrom } from "./crash-entry.ts";
import { crashesMoreThanBefore, DAY, isQuiet, MIN_SITES } from "./rules.ts";

/** This file decides when an entry opens, when it ends, and how it passes to the next version. */

const DAY_MS = DAY * 1000;
const MINUTE_MS = 60_000;

/** Returns the entries of a bundle for what its sites have reported. It reads all sites. */
export function nextEntries(stored: readonly CrashEntry[], facts: BundleFacts): CrashEntry[] {
  const { bundle, hub, now } = facts;
  // Only a crash can open the first entry.
  if (stored.length === 0 && ![...hub.members.values()].some(({ site }) => hasCrashed(itemOf(site, bundle)))) return [];
  const versions = sitesByVersion(hub.members.values(), bundle, now);
  const entries = stored.map((entry) => withoutFutureTimes(entry, now));
  const all = { versions, entries, facts };
  const unknown = [...versions].filter(([version]) => !entries.some((entry) => entry.version === version));
  return [
    ...entries.flatMap((entry) => {
      const sites = versions.get(entry.version);
      return sites?.counting.length ? judge(entry, all) : withoutSites(entry, sites !== undefined, now);
    }),
    ...unknown.flatMap(([version, { counting }]) => {
      const content = contentOf(counting[0]?.item.digest ?? "", hub);
      // A removal ends the crashes, but is not a fix that has to prove itself.
      if (content?.removes) return [];
      const passedFrom = passedTo(counting, entries, now);
      if (passedFrom === undefined && counting.every(({ recent }) => recent.crashes === 0)) return [];
      const blank = { version, name: content?.version ?? version.slice(0, 12), since: now, rollouts: [] };
      const entry = judge(passedFrom ? { ...blank, state: "watched", passedFrom } : { ...blank, state: "ended" }, all);
      return isListed(entry) ? entry : [];
    }),
  ];
}

function hasCrashed(item: ReportItem | undefined): boolean {
  return (item?.crashes?.last ?? item?.crashes?.further?.last) !== undefined;
}

interface Bundle {
  versions: ReadonlyMap<string, SitesOfVersion>;
  entries: readonly CrashEntry[];
  facts: BundleFacts;
}

function judge(entry: CrashEntry, bundle: Bundle): CrashEntry {
  const { versions, facts } = bundle;
  const { now } = facts;
  const { counting, running } = versions.get(entry.version) as SitesOfVersion;
  const sites = comparedSites(counting, entry, now);
  // The last sites on an old version are no canaries, so they cannot open an entry alone.
  const movedOn =
    sites.length < MIN_SITES ? otherSites(entry, bundle).filter((site) => hasLeft(site, entry.version)) : [];
  const isWorse = crashesMoreThanBefore(sites, running, movedOn.length);
  if (!isWorse && entry.state === "ended") return entry;
  // A quiet day of an open entry is one of its own version, but a fix may be younger than that.
  const from = entry.state === "watched" ? Math.min(entry.since, entry.passedFrom?.crashedAt ?? now) : entry.since;
  if (!isWorse && (entry.state === "left" || now - from >= DAY_MS) && isQuiet(sites, running)) return ended(entry, now);
  const state = isWorse || entry.state === "left" ? "open" : entry.state;
  const since = state === entry.state ? entry.since : now;
  const next = { ...entry, state, since, rollouts: rolloutsOf(entry.version, sites, facts) };
  const crashedAt = sites.reduce((last, { recent, lastAt }) => Math.max(last, recent.crashes && (lastAt ?? 0)), 0);
  if (state !== "open" || crashedAt === 0) return next;
  const { blame: _blame, isCleared: _isCleared, ...rest } = next;
  const verdict = blameOf(next, sites, { others: otherSites(entry, bundle), running }, facts);
  // The entry is stored whenever it changes, so the time is rounded.
  return { ...rest, ...verdict, crashedAt: Math.floor(crashedAt / MINUTE_MS) * MINUTE_MS };
}

/**
 * Returns the sites of all other versions. A blamed version and a fix that has not fixed it crash
 * for the same reason, so they are not compared with each other.
 */
function otherSites(entry: CrashEntry, { versions, entries }: Bundle): CountingSite[] {
  const blamedBefore = ({ passedFrom }: CrashEntry) => (passedFrom?.wasBlamed ? passedFrom.versions : []);
  const fixes = entries.filter((each) => each.state === "open" && blamedBefore(each).includes(entry.version));
  const related = new Set([entry.version, ...blamedBefore(entry), ...fixes.map(({ version }) => version)]);
  return [...versions].flatMap(([version, { counting }]) => (related.has(version) ? [] : counting));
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
function passedTo(sites: readonly CountingSite[], entries: readonly CrashEntry[], now: number): PassedFrom | undefined {
  const unended = entries.filter(({ state }) => state !== "ended");
  const updated = unended.length === 0 ? [] : sites.filter(({ age }) => age < DAY);
  // A version that the sites had before the entry opened is no answer to it.
  const isReplaced = ({ version, state, since }: CrashEntry): boolean =>
    updated.some(
      (site) =>
        (state === "left" || site.age * 1000 <= now - since) && predecessorsAt(site).at(-1)?.version === version,
    );
  const source = unended.findLast(isReplaced);
  if (source === undefined) return undefined;
  const { version, name, blame, passedFrom, crashedAt } = source;
  // A version that was only watched has not crashed, so it hands the entry on as it got it.
  if (passedFrom !== undefined && crashedAt === undefined && blame === undefined)
    return { crashedAt: source.since, ...passedFrom };
  const versions = [...(passedFrom?.versions ?? []), version];
  const wasBlamed = blame !== undefined || passedFrom?.wasBlamed === true;
  return { versions, name, wasBlamed, crashedAt: crashedAt ?? source.since };
}

function rolloutsOf(version: string, sites: readonly CountingSite[], { current }: BundleFacts): string[] {
  return current
    .filter(({ run }) => versionKey(run.target) === version || sites.some(({ member }) => run.sites.has(member.id)))
    .map(({ run }) => run.rollout)
    .toSorted();
}

/** After the hub's clock has gone back, an acceptance must not cover future crashes. */
function withoutFutureTimes(entry: CrashEntry, now: number): CrashEntry {
  const accepted = entry.accepted && { accepted: { ...entry.accepted, at: Math.min(entry.accepted.at, now) } };
  return { ...entry, ...accepted, since: Math.min(entry.since, now) };
}
