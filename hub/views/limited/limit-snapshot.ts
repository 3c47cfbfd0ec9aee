import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { covers, coversBundle, coversLabels, type Grant } from "../../../shared/grants/grant.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Fault } from "../../fleet/trouble-times.ts";
import { limitMember } from "../../people/limit-member.ts";
import { isVisibleRun, limitRun, type RunLimits } from "../../people/limit-run.ts";
import type { ArchivedRun } from "../../rollout/model/archived-run.ts";
import { allOf } from "../../rollout/model/reason.ts";
import type { Standing } from "../../rollout/status/standing.ts";
import type { Dependency } from "../dependencies/dependency.ts";
import type { Snapshot } from "../snapshot.ts";
import { rolloutsToRevert } from "./limited-commands.ts";

/** Caches the limited copy of each member, so that the views cached for that copy stay valid. */
export type LimitedMembers = WeakMap<FleetMember, { member: FleetMember | null }>;

/**
 * Returns the fleet as a person with these grants may see it. The API builds its responses from
 * this snapshot, so whatever is left out here does not exist for that person.
 */
export function limitSnapshot(
  snapshot: Snapshot,
  grants: readonly Grant[],
  known: LimitedMembers = new WeakMap(),
): Snapshot {
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const limits = {
    grants,
    members,
    runs: snapshot.runs,
    stop: snapshot,
    isVisibleRollout: rolloutFilter(snapshot, grants, members),
  };
  const limited = (member: FleetMember) => {
    const entry = known.get(member) ?? { member: limitMember(member, grants) };
    known.set(member, entry);
    return entry.member;
  };
  const isVisibleBundle = (bundle: string) => grants.some((grant) => coversBundle(grant, bundle));
  const seesAllSites = (bundle: string) => grants.some((grant) => covers(grant, { bundle, labels: null }));
  return {
    ...snapshot,
    upkeep: undefined,
    alerts: undefined,
    trouble: snapshot.trouble && {
      ...snapshot.trouble,
      faults: snapshot.trouble.faults?.filter(faultFilter(members, grants)),
    },
    ...(snapshot.wrongClock && { wrongClock: { aheadMs: snapshot.wrongClock.aheadMs } }),
    dependencies: (snapshot.dependencies ?? []).map(limitDependency),
    lostHistory: (snapshot.lostHistory ?? []).filter(
      ({ branch }) => !branch.startsWith("bundles/") || isVisibleBundle(branch.slice("bundles/".length)),
    ),
    members: snapshot.members.flatMap((member) => limited(member) ?? []),
    runs: snapshot.runs.flatMap((run) => limitRun(run, limits) ?? []),
    // The summary of an archived run counts all its sites, so it needs a role for all sites.
    archive: snapshot.archive.filter(({ target }) => seesAllSites(target.bundle)),
    limited: {
      archive: snapshot.archive.filter(archiveFilter(limits)),
      isPartial: (bundle) => !seesAllSites(bundle),
      mayRevert: (bundle) => rolloutsToRevert(bundle, snapshot, grants).length > 0,
    },
    rollouts: snapshot.rollouts.filter(({ name }) => limits.isVisibleRollout(name)),
    standings: (snapshot.standings ?? [])
      .filter(({ rollout }) => limits.isVisibleRollout(rollout))
      .map((standing) => limitStanding(standing, limits)),
    crashes: (snapshot.crashes ?? []).map(({ bundle, entries }) => ({
      bundle,
      entries: entries.map((entry) => ({ ...entry, rollouts: entry.rollouts.filter(limits.isVisibleRollout) })),
      ...(!seesAllSites(bundle) && { isPartial: true as const }),
    })),
    bundles: new Map([...snapshot.bundles].filter(([bundle]) => isVisibleBundle(bundle))),
    rolloutFiles:
      snapshot.rolloutFiles && new Map([...snapshot.rolloutFiles].filter(([name]) => limits.isVisibleRollout(name))),
  };
}

/** A rollout keeps its selector over hundreds of runs, so each selector is tried only once. */
function archiveFilter({ grants, members }: RunLimits): (run: ArchivedRun) => boolean {
  const known = new Map<string, boolean>();
  return ({ target: { bundle }, selector }) => {
    const isCovered = (labels: FleetMember["labels"] | null) => grants.some((each) => covers(each, { bundle, labels }));
    if (isCovered(null)) return true;
    if (selector === undefined) return false;
    const key = JSON.stringify([bundle, selector]);
    const isVisible =
      known.get(key) ??
      [...members.values()].some(({ labels }) => matchesLabels(selector, labels) && isCovered(labels));
    known.set(key, isVisible);
    return isVisible;
  };
}

/** Everybody who may see a site may see those of its faults that are about no bundle. */
export function faultFilter(
  members: ReadonlyMap<string, FleetMember>,
  grants: readonly Grant[],
): (fault: Fault) => boolean {
  return ({ site, bundle }) =>
    grants.some(
      (grant) =>
        coversLabels(grant, members.get(site)?.labels ?? null) && (bundle === undefined || coversBundle(grant, bundle)),
    );
}

/** Messages about a mirror, and the answers of receivers, can name any bundle, image or site. */
function limitDependency(dependency: Dependency): Dependency {
  const isAboutContent = dependency.isForWholeFleet ?? ["mirror", "standby", "receivers"].includes(dependency.name);
  return isAboutContent ? { ...dependency, message: "only a role for the whole fleet shows the details" } : dependency;
}

function limitStanding(standing: Standing, { grants, members }: RunLimits): Standing {
  const { bundle, stable, serves } = standing;
  const isVisible = (site: string): boolean =>
    grants.some((grant) => covers(grant, { bundle, labels: members.get(site)?.labels ?? null }));
  const behind = new Map([...standing.behind].filter(([site]) => isVisible(site)));
  const limited = { ...standing, behind, ...(serves && { serves: new Set([...serves].filter(isVisible)) }) };
  if (stable?.pausedBy?.kind !== "gate") return limited;
  const { verdict } = stable.pausedBy;
  const sites = allOf(verdict.sites.first.filter(({ site }) => isVisible(site)));
  return { ...limited, stable: { ...stable, pausedBy: { kind: "gate", verdict: { ...verdict, sites } } } };
}

/**
 * A rollout is visible if its file selects something that the person may see. If the file cannot be
 * read, the rollout's last run decides.
 */
function rolloutFilter(
  { runs, rolloutFiles }: Snapshot,
  grants: readonly Grant[],
  members: ReadonlyMap<string, FleetMember>,
): (name: string) => boolean {
  const isVisible = (name: string) => {
    const file = rolloutFiles?.get(name);
    if (file?.kind !== "read") {
      const last = runs.findLast(({ run }) => run.rollout === name);
      return last !== undefined && isVisibleRun(last.run, { grants, members });
    }
    const { bundle, sites } = file.spec;
    const isCovered = (member: FleetMember | null) =>
      grants.some((grant) => covers(grant, { bundle, labels: member?.labels ?? null }));
    return (
      isCovered(null) || [...members.values()].some((site) => matchesLabels(sites, site.labels) && isCovered(site))
    );
  };
  const known = new Map<string, boolean>();
  return (name) => {
    const answer = known.get(name) ?? isVisible(name);
    known.set(name, answer);
    return answer;
  };
}
