/**
 * A connected site reports each commit, and then gets its next assignment. A drive must bring the
 * end of that exchange at once, so this file plays it through with the usual rules.
 */
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { commitsOf, isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Assigned, DriveEntry, FleetMember } from "../../fleet/site.ts";
import { type BundleFacts, contentOf } from "../facts/bundle-facts.ts";
import { itemOf, type SiteState, siteState } from "../facts/evidence.ts";
import { comesAfter } from "../facts/lineage.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import type { Desired } from "./desired-version.ts";
import { compareRunning, ownerOf } from "./membership.ts";
import { isChange, NO_REPORT, offeredVersion } from "./offered-version.ts";

export type Move = Desired & { revision: Revision };

/** A site may roll back, catch up to the stable version, and then get a new site record. */
const MAX_MOVES = 3;

/** Returns what the hub would assign, one after the other, if the site committed each at once. */
export function movesOf(member: FleetMember, facts: BundleFacts, left = MAX_MOVES): Move[] {
  const desired = offeredVersion(member, facts, "drive");
  const { revision } = desired;
  if (left === 0 || revision === null || !isChange(desired)) return [];
  const later =
    desired.reason === "admitted" ? [] : movesOf(afterCommit(member, entryOf(revision), facts), facts, left - 1);
  return [{ ...desired, revision }, ...later];
}

export function entryOf({ target, record, run }: Pick<Revision, "target" | "record" | "run">): DriveEntry {
  return { digest: shortenDigest(target.digest), values: target.values, record, run };
}

export function runOfEntry({ run }: DriveEntry, { hub }: BundleFacts): AnyRun | undefined {
  return hub.runs.get(run) ?? hub.archive.get(run);
}

/** Returns the site as the hub would know it after the report of this commit. */
export function afterCommit(member: FleetMember, entry: DriveEntry, facts: BundleFacts): FleetMember {
  const [{ site }, { bundle }, { digest, values, record }] = [member, facts, entry];
  const body = site.report?.body ?? NO_REPORT;
  const content = contentOf(digest, facts.hub);
  const marks = itemOf(site, bundle)?.marks ?? (content?.floor && [content.pair, content.floor]);
  const item: ReportItem = {
    bundle,
    digest,
    values,
    record,
    state: "committed",
    since: "",
    healthyFor: 0,
    ...(marks && { marks }),
  };
  const items = [...body.items.filter((each) => each.bundle !== bundle), item];
  const commits = { ...site.commits, [bundle]: commitsOf(site, bundle) };
  const report = { at: 0, ...site.report, body: { ...body, items } };
  return givenBy({ ...member, site: { ...site, commits, report } }, entry, facts);
}

/**
 * The rules learn from a site's assignment which run gave it its version. A site that is served by
 * drive has no assignment, or one from the day on which it lost its connection.
 */
export function asServedByDrive(before: FleetMember, facts: BundleFacts): FleetMember {
  const entries = ownValue(before.site.onDrives, facts.bundle) ?? [];
  const member = withEndedPin(before, entries, facts);
  const site = siteState(member, facts.bundle);
  const { item, sent } = site;
  if (item === undefined) return afterFirstDrive(member, entries, facts);
  if (member.site.report?.imported !== true) return member;
  const same = [...(sent ? [sent] : []), ...entries].filter((each) => isSameVersion(each, item));
  const run =
    (same.findLast(({ record }) => record === item.record) ?? same[0])?.run ??
    ownerOf(site, facts)?.rollout.versions.get(versionKey(item))?.id;
  return run === undefined ? member : givenBy(withLostCommits(site, entries, facts), { ...item, run }, facts);
}

/** If the reports of all good versions were lost, earlier drives show where a rollback can go. */
function withLostCommits(state: SiteState, entries: readonly DriveEntry[], facts: BundleFacts): FleetMember {
  const { member, bundle } = state;
  const lower = ownerOf(state, facts)?.rollout.proven.filter(({ target }) => compareRunning(state, target, facts) > 0);
  const known = commitsOf(member.site, bundle);
  const lost = entries.filter((entry) => lower?.some(({ target }) => isSameVersion(target, entry)));
  if (known.length === 0 || lost.length === 0) return member;
  return { ...member, site: { ...member.site, commits: { ...member.site.commits, [bundle]: [...lost, ...known] } } };
}

/**
 * A site that has reported no version may have got one by drive, and then needs the steps from it.
 * An empty machine skips the steps by itself.
 */
function afterFirstDrive(member: FleetMember, entries: readonly DriveEntry[], facts: BundleFacts): FleetMember {
  const offered = offeredVersion(member, facts, "drive");
  const first = entries.find((entry) =>
    offered.owner?.rollout.proven.some(({ target }) => isSameVersion(target, entry)),
  );
  if (first === undefined || !isChange(offered)) return member;
  const installed = afterCommit(member, first, facts);
  const end = movesOf(installed, facts).at(-1)?.revision.target ?? first;
  return isSameVersion(offered.revision?.target, end) ? installed : member;
}

function givenBy(
  member: FleetMember,
  { digest, values, record, run }: DriveEntry,
  { bundle, hub }: BundleFacts,
): FleetMember {
  const { origins } = ownValue(member.assigned, bundle) ?? {};
  const sent: Assigned = {
    run,
    digest,
    values,
    record,
    kind: "repeat",
    introduced: [hub.term, 0],
    at: 0,
    ...(origins && { origins }),
  };
  return { ...member, assigned: { ...member.assigned, [bundle]: sent } };
}

/** A pin must not take the site down from a later version that a drive may have brought. */
function withEndedPin(member: FleetMember, entries: readonly DriveEntry[], facts: BundleFacts): FleetMember {
  const [{ site }, { bundle }] = [member, facts];
  const { pin, ...asked } = ownValue(site.asked, bundle) ?? {};
  if (pin === undefined) return member;
  const runs = entries
    .filter((entry) => versionKey(entry) !== pin.from)
    .flatMap((entry) => runOfEntry(entry, facts) ?? []);
  if (!runs.some((run) => !keepsVersions(run) && comesAfter(run, pin.run))) return member;
  return {
    ...member,
    site: { ...site, asked: { ...site.asked, [bundle]: { ...asked, pin: { ...pin, ended: true } } } },
  };
}
