import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { isSettled, type Report, type ReportItem } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Commit, Site } from "./site.ts";

/** What a site has committed. A report names only the last two commits, so the hub keeps a list. */

const MAX_COMMITS = 8;
/** A site can report any name, so the number of bundles needs a limit, too. */
const MAX_BUNDLES = 128;

/** The same for a version with its values in a report, in an assignment and in a run. */
export function versionKey({ digest, values }: { digest: string; values: string }): string {
  return `${shortenDigest(digest)} ${values}`;
}

/** Oldest first. Empty where the site has committed nothing, or the hub has not seen it. */
export function commitsOf(site: Site, bundle: string): readonly Commit[] {
  const item = site.report?.body.items.find((each) => each.bundle === bundle);
  const stored = ownValue(site.commits, bundle) ?? [];
  return item === undefined ? stored : withCommit(stored, item);
}

/**
 * Whether `commits` ends with what the site has committed now. A report of an update does not name
 * that, so it is unknown if the reports before were lost.
 */
export function isUpToDate(commits: readonly Commit[], item: ReportItem): boolean {
  if (runsCommit(item)) return true;
  const previous = previousOf(item);
  if (previous === undefined) return commits.length > 0 || item.marks === undefined;
  return isSameVersion(commits.at(-2), previous);
}

/**
 * Call it before `next` replaces the last report. It keeps the commits that `next` no longer has.
 */
export function rememberCommits(site: Site, next: Report): Site {
  const replaced = (site.report?.body.items ?? []).filter((item) => {
    const after = next.items.find(({ bundle }) => bundle === item.bundle);
    return runsCommit(item) && !(after !== undefined && runsCommit(after) && isSameCommit(item, after));
  });
  if (replaced.length === 0) return site;
  // A machine that has lost its disk reports none of its bundles, and still needs their commits.
  const bundles = new Set([...replaced.map(({ bundle }) => bundle), ...Object.keys(site.commits ?? {})]);
  const kept = [...bundles].slice(0, MAX_BUNDLES).map((bundle) => [bundle, commitsOf(site, bundle)]);
  return { ...site, commits: Object.fromEntries(kept) };
}

function withCommit(commits: readonly Commit[], item: ReportItem): readonly Commit[] {
  if (!runsCommit(item) || isSameCommit(commits.at(-1), item)) return commits;
  const { digest, values, record } = item;
  const previous = previousOf(item);
  const missed = previous === undefined || isSameVersion(commits.at(-1), previous) ? [] : [previous];
  return [...missed, { digest, values, record }].reduce(append, commits);
}

/** A new record never pushes out an older version: an older record of some version goes first. */
function append(commits: readonly Commit[], commit: Commit): readonly Commit[] {
  const all = [...commits, commit];
  if (all.length <= MAX_COMMITS) return all;
  const repeated = all
    .slice(0, -2)
    .findIndex((each, index) => all.slice(index + 1).some((later) => isSameVersion(later, each)));
  return all.toSpliced(Math.max(0, repeated), 1);
}

/** In a rollback of its own, a site runs what it had committed. */
function runsCommit(item: ReportItem): boolean {
  return isSettled(item) || item.state === "reverting";
}

function previousOf({ previous, previousValues = "" }: ReportItem): Commit | undefined {
  return previous === undefined ? undefined : { digest: previous, values: previousValues };
}

function isSameVersion(a: Commit | undefined, b: Commit): boolean {
  return a?.digest === b.digest && a.values === b.values;
}

function isSameCommit(a: Commit | undefined, b: Commit): boolean {
  return isSameVersion(a, b) && a?.record === b.record;
}
