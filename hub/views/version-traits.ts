/** What follows for the lists of the hub from the content of published versions. */
import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { BundleView } from "../common/contract/fleet.ts";
import type { FleetMember } from "../fleet/site.ts";
import { hasPause, type Run } from "../rollout/run.ts";
import { itemOf } from "../rollout/sites/evidence.ts";
import type { Snapshot } from "./snapshot.ts";

/** Short digests of the published versions with a trait. */
export function digestsWith(trait: "removes" | "readsLabels", { bundles }: Pick<Snapshot, "bundles">): Set<string> {
  const versions = [...bundles.values()].flatMap((each) => [...each.values()]);
  return new Set(
    versions.flatMap((each) => (each.kind === "accepted" && each[trait] ? shortenDigest(each.digest) : [])),
  );
}

/** The site has committed a version that removes the bundle, and should run no other. */
export function hasRemoved(member: FleetMember, bundle: string, removals: ReadonlySet<string>): boolean {
  const item = itemOf(member.site, bundle);
  if (item?.state !== "committed" || !removals.has(item.digest)) return false;
  const assigned = ownValue(member.assigned, bundle);
  return assigned === undefined || removals.has(shortenDigest(assigned.digest));
}

/** Bundles whose last runs have removed them, and that no site in service has any more. */
export function removedBundles(snapshot: Pick<Snapshot, "bundles" | "runs" | "members">): Set<string> {
  const removals = digestsWith("removes", snapshot);
  const lastRuns = new Map(snapshot.runs.map(({ run }) => [run.rollout, run]));
  const removed = [...Map.groupBy(lastRuns.values(), ({ target }) => target.bundle)].filter(([bundle, runs]) => {
    const isGoneAt = (member: FleetMember) =>
      member.retired === true || itemOf(member.site, bundle) === undefined || hasRemoved(member, bundle, removals);
    const haveEnded = runs.every(
      ({ phase, target }) => phase.kind === "completed" && removals.has(shortenDigest(target.digest)),
    );
    return haveEnded && snapshot.members.every(isGoneAt);
  });
  return new Set(removed.map(([bundle]) => bundle));
}

/**
 * Records below this number may have other values for the bundle than the newest one. A hub that
 * has not seen the earlier records cannot tell.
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
 * A site keeps the objects that it rendered with an older record. Null where the version reads
 * nothing of a record, or where the hub has seen that its values are still the same.
 */
export function outdatedReason(
  member: FleetMember,
  { bundle, digest, record, wanted }: BundleView,
  readsLabels: ReadonlySet<string>,
): string | null {
  const since = readsLabels.has(digest ?? "") ? member.record : valuesMayDifferBefore(member, bundle);
  if (member.retired === true || record === null || record >= since) return null;
  const cure = wanted?.record === member.record ? "it is assigned again" : `run \`skerry site redeploy ${member.id}\``;
  return `may be out of date: rendered with site record ${record}, not ${member.record}; ${cure}`;
}
