import { shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import { isSettled, type Report, type ReportItem } from "../../shared/contract/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Commit, DriveEntry, Site } from "./site.ts";

/**
 * This file tracks the versions that a site has committed. A report names only the last two, so the
 * hub keeps a longer list.
 */

const MAX_COMMITS = 8;
/** A site can report any bundle name, so the number of bundles needs a limit too. */
const MAX_BUNDLES = 128;

/**
 * Identifies a version with its values. A report, an assignment and a run all give the same key.
 */
export function versionKey({ digest, values }: { digest: string; values: string }): string {
  return `${shortenDigest(digest)} ${values}`;
}

/**
 * Returns the site's commits, oldest first. The list is empty if the site has committed nothing, or
 * if the hub has not seen any commit.
 */
export function commitsOf(site: Site, bundle: string): readonly Commit[] {
  const item = site.report?.body.items.find((each) => each.bundle === bundle);
  const stored = ownValue(site.commits, bundle) ?? [];
  return item === undefined ? stored : withCommit(stored, item);
}

/**
 * Returns true if `commits` ends with the version that the site has currently committed. A report
 * during an update does not name that version, so the hub cannot know it if earlier reports were
 * lost.
 */
export function isUpToDate(commits: readonly Commit[], item: ReportItem): boolean {
  if (runsCommit(item)) return true;
  const previous = previousOf(item);
  if (previous === undefined) return commits.length > 0 || item.marks === undefined;
  return isSameVersion(commits.at(-2), previous);
}

/**
 * Saves the commits that the report `next` does not name any more. Call this before `next` replaces
 * the site's last report.
 */
export function rememberCommits(site: Site, next: Report): Site {
  const replaced = (site.report?.body.items ?? []).filter((item) => {
    const after = next.items.find(({ bundle }) => bundle === item.bundle);
    return runsCommit(item) && !(after !== undefined && runsCommit(after) && isSameCommit(item, after));
  });
  if (replaced.length === 0) return site;
  // A machine that has lost its disk reports no bundles, but the hub still needs their commits.
  const bundles = new Set([...replaced.map(({ bundle }) => bundle), ...Object.keys(site.commits ?? {})]);
  const kept = [...bundles].slice(0, MAX_BUNDLES).map((bundle) => [bundle, commitsOf(site, bundle)]);
  return { ...site, commits: Object.fromEntries(kept) };
}

/** Notes what a drive brings to the site. Returns the same site if all entries are known. */
export function rememberDrive(site: Site, bundle: string, entries: readonly DriveEntry[]): Site {
  const known = ownValue(site.onDrives, bundle) ?? [];
  const news = entries.filter((entry) => !known.some((each) => each.run === entry.run && isSameCommit(each, entry)));
  if (news.length === 0) return site;
  return { ...site, onDrives: { ...site.onDrives, [bundle]: news.reduce(append<DriveEntry>, known) } };
}

function withCommit(commits: readonly Commit[], item: ReportItem): readonly Commit[] {
  if (!runsCommit(item) || isSameCommit(commits.at(-1), item)) return commits;
  const { digest, values, record } = item;
  const previous = previousOf(item);
  const missed = previous === undefined || isSameVersion(commits.at(-1), previous) ? [] : [previous];
  return [...missed, { digest, values, record }].reduce(append<Commit>, commits);
}

/**
 * If the list is full, a commit whose version appears again later is dropped first. New site
 * records therefore never push an older version out of the list.
 */
function append<T extends Commit>(commits: readonly T[], commit: T): readonly T[] {
  const all = [...commits, commit];
  if (all.length <= MAX_COMMITS) return all;
  const repeated = all
    .slice(0, -2)
    .findIndex((each, index) => all.slice(index + 1).some((later) => isSameVersion(later, each)));
  return all.toSpliced(Math.max(0, repeated), 1);
}

/** A site that rolls back on its own runs the version that it had committed. */
function runsCommit(item: ReportItem): boolean {
  return isSettled(item) || item.state === "reverting";
}

function previousOf({ previous, previousValues = "" }: ReportItem): Commit | undefined {
  return previous === undefined ? undefined : { digest: previous, values: previousValues };
}

/** Either version may have the short digest of a report, or the full digest. */
export function isSameVersion(a: Commit | undefined, b: Commit): boolean {
  return a?.values === b.values && shortenDigest(a.digest) === shortenDigest(b.digest);
}

function isSameCommit(a: Commit | undefined, b: Commit): boolean {
  return isSameVersion(a, b) && a?.record === b.record;
}
