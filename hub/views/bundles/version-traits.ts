/** This module derives facts for the hub's lists from the content of published versions. */

import type { BundleView } from "../../../shared/contract/api/fleet.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { type LabelSelector, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { hasEnded, hasPause, type Run } from "../../rollout/model/run.ts";
import { lastRuns, type Snapshot } from "../snapshot.ts";

/** Returns the short digests of the published versions that have this trait. */
export function digestsWith(trait: "removes" | "readsLabels", { bundles }: Pick<Snapshot, "bundles">): Set<string> {
  const versions = [...bundles.values()].flatMap((each) => [...each.values()]);
  return new Set(
    versions.flatMap((each) => (each.kind === "accepted" && each[trait] ? shortenDigest(each.digest) : [])),
  );
}

/** Whether the hub knows that this site would refuse to send the logs of the version. */
export function forbidsLogs({ logSites }: { logSites?: LabelSelector | null }, { labels }: FleetMember): boolean {
  return logSites === null || (logSites !== undefined && !matchesLabels(logSites, labels));
}

/** Whether the site has committed a version that removes the bundle, and should run no other. */
export function hasRemoved(member: FleetMember, bundle: string, removals: ReadonlySet<string>): boolean {
  const item = itemOf(member.site, bundle);
  if (item?.state !== "committed" || !removals.has(item.digest)) return false;
  const assigned = ownValue(member.assigned, bundle);
  return assigned === undefined || removals.has(shortenDigest(assigned.digest));
}

/** Returns the bundles that their last runs have removed, and that no active site still has. */
export function removedBundles(snapshot: Pick<Snapshot, "bundles" | "runs" | "members">): Set<string> {
  const removals = digestsWith("removes", snapshot);
  const removed = [...Map.groupBy(lastRuns(snapshot).values(), ({ target }) => target.bundle)].filter(
    ([bundle, runs]) => {
      const isGoneAt = (member: FleetMember) =>
        member.retired === true || itemOf(member.site, bundle) === undefined || hasRemoved(member, bundle, removals);
      const isRemoval = ({ target }: Run) => removals.has(shortenDigest(target.digest));
      const haveEnded =
        runs.some(isRemoval) &&
        runs.every((run) => hasEnded(run) || (run.phase.kind === "completed" && isRemoval(run)));
      return haveEnded && snapshot.members.every(isGoneAt);
    },
  );
  return new Set(removed.map(([bundle]) => bundle));
}

/**
 * Returns the number below which site records may have other values for the bundle than the newest
 * record. A hub that has not seen the earlier records assumes that their values differ.
 */
export function valuesMayDifferBefore(member: FleetMember, bundle: string): number {
  const hasValues = [member.sets, member.recordFloors].some((byBundle) => Object.hasOwn(byBundle ?? {}, bundle));
  return ownValue(member.site.valuesSince, bundle) ?? (hasValues ? member.record : 0);
}

/** Whether a restored hub may give this site other values as soon as a person resumes the run. */
export function getsOtherValuesOnResume(run: Run, member: FleetMember): boolean {
  const { bundle } = run.target;
  if (!hasPause(run, "restore") || run.stage.kind === "completed" || run.revert !== undefined) return false;
  const record = run.sites.has(member.id) ? itemOf(member.site, bundle)?.record : undefined;
  return record !== undefined && record < valuesMayDifferBefore(member, bundle);
}

/**
 * Explains that a site may still run objects that it rendered with an older site record. Returns
 * null if the version uses nothing from the record, or if the hub knows that the values and
 * labels are unchanged.
 */
export function outdatedReason(
  member: FleetMember,
  { bundle, digest, record, wanted }: BundleView,
  readsLabels: ReadonlySet<string>,
): string | null {
  const { sameLabels } = member.site;
  const labelsSince = sameLabels?.to === member.record ? sameLabels.from : member.record;
  const since = Math.max(readsLabels.has(digest ?? "") ? labelsSince : 0, valuesMayDifferBefore(member, bundle));
  if (member.retired === true || record === null || record >= since) return null;
  const cure =
    wanted?.record === member.record
      ? "it is assigned again"
      : `run \`skerry site redeploy ${member.id} --reason TEXT\``;
  return `may be out of date: rendered with site record ${record}, not ${member.record}; ${cure}`;
}
