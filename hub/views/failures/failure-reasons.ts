import type { ReasonView } from "../../../shared/contract/api/fleet.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { isUnhealthy } from "../../fleet/bundle-health.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { Run } from "../../rollout/model/run.ts";
import type { SiteProgress } from "../../rollout/model/site-progress.ts";

const MAX_REASONS = 5;
const FIRST_SITES = 3;

/** Sites with the same message share one entry. The entries with the most sites come first. */
export function failureReasons({ target, sites }: Run, members: ReadonlyMap<string, FleetMember>): ReasonView[] {
  const reasons = new Map<string, { code: ErrorCode; words: string; sites: string[] }>();
  for (const [site, progress] of sites) {
    const found = reasonAt(members.get(site), progress, target);
    if (found === null) continue;
    const { code, words } = found;
    const key = `${code} ${words}`;
    const reason = reasons.get(key) ?? { code, words, sites: [] };
    reasons.set(key, reason);
    reason.sites.push(site);
  }
  return [...reasons.values()]
    .toSorted((a, b) => b.sites.length - a.sites.length)
    .slice(0, MAX_REASONS)
    .map(({ code, words, sites: all }) => ({ code, words, sites: all.length, first: all.slice(0, FIRST_SITES) }));
}

function reasonAt(
  member: FleetMember | undefined,
  { code, outcome }: SiteProgress,
  { bundle, digest }: Run["target"],
): Pick<ReasonView, "code" | "words"> | null {
  const explanation = code === null ? null : siteExplanation(member, bundle, shortenDigest(digest));
  if (code !== null && explanation !== null) return { code, words: explanation };
  if (member === undefined || (outcome !== "verifying" && outcome !== "timedOut")) return null;
  const item = itemOf(member.site, bundle);
  const problem = item?.digest === shortenDigest(digest) ? healthProblem(item) : null;
  return problem === null ? null : { code: "unhealthy", words: problem };
}

/**
 * Returns the site's message about why a version has become unhealthy after the site committed it.
 */
export function healthProblem(item: ReportItem): string | null {
  return isUnhealthy(item) ? (item.waitingOn ?? null) : null;
}

/**
 * Returns the site's own message about why it does not run this version, or null if it sent none.
 */
export function siteExplanation(member: FleetMember | undefined, bundle: string, digest: string): string | null {
  const isOfVersion = (entry: { bundle: string; digest?: string | undefined }) =>
    entry.bundle === bundle && entry.digest === digest;
  const blocked = member?.site.report?.body.blocked?.find((entry) => isOfVersion(entry) && entry.code !== undefined);
  const ofEvent = member?.site.refusals?.find(isOfVersion)?.words;
  // After a failure, the event has a longer message than the report. After a refusal, the report is
  // preferred, because the event may be about an earlier reason.
  return (blocked?.reason === "failed-before" ? (ofEvent ?? blocked.message) : (blocked?.message ?? ofEvent)) ?? null;
}
