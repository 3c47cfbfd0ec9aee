/** No site can pass a gate in a run whose sites are all updated by USB drive. */
import { isSettled } from "../../../shared/contract/messages/report.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { isVisited, type SiteState, siteState, valuesSince } from "../facts/evidence.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { keepsVersions } from "../model/purpose.ts";
import { NO_SITES, type Reason } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { notCounted } from "./gate.ts";

/** Returns null if the run has a site with a connection, which should prove the version. */
export function countByDrive(
  run: Run,
  counts: SiteCounts,
  { hub, bundle }: BundleFacts,
): { updated: number; of: number } | null {
  if (counts.count(null, ["ineligible", "skipped"]) < run.sites.size) return null;
  const members = counts.list(null, ["ineligible"]).flatMap(({ site }) => hub.members.get(site) ?? []);
  const sites = members.filter(({ retired }) => !retired).map((member) => siteState(member, bundle));
  if (sites.length === 0 || !sites.every(isVisited)) return null;
  const isUpdated = ({ item, member }: SiteState): boolean =>
    item !== undefined &&
    isSettled(item) &&
    (keepsVersions(run) ? item.record >= valuesSince({ member, bundle }) : isSameVersion(item, run.target));
  return { updated: sites.filter(isUpdated).length, of: sites.length };
}

/**
 * A wave passes at once if it protects nobody, so that its version can become stable and serve as
 * a step. If another wave or rollout relies on it, a person must promote it.
 */
export function driveReasons(run: Run, index: number, counts: SiteCounts, facts: BundleFacts): Reason[] | null {
  const visits = countByDrive(run, counts, facts);
  if (visits === null) return null;
  const isAwaited =
    !keepsVersions(run) &&
    facts.current.some((other) => other.run.spec.after?.some(({ rollout }) => rollout === run.rollout));
  const { waves } = run.plan;
  if (!isAwaited && waves.every((_, later) => later <= index || counts.count(later, ["ineligible"]) === 0)) return [];
  return [
    { kind: "drives", wave: waves[index]?.name ?? null, sites: NO_SITES, absent: notCounted(index, counts), visits },
  ];
}
