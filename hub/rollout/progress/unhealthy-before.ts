import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isReportOf, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { unhealthyObjects } from "../../../shared/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Assigned } from "../../fleet/site.ts";
import { assignmentOfRun, failureOf, hasBegun, isUpdating, type SiteState } from "../facts/evidence.ts";
import { repeatsFor } from "../model/purpose.ts";
import type { EarlierTrouble, SiteProgress, SiteVerdict } from "../model/site-progress.ts";
import type { SiteContext } from "./site-context.ts";

/**
 * An object or check that was unhealthy before an update proves nothing about the new version when
 * it fails again.
 */

/** Returns what was unhealthy before the update. It is the object in `before` if nothing is new. */
export function troubleBefore(
  before: SiteProgress,
  verdict: SiteVerdict,
  site: SiteState,
  context: SiteContext,
): EarlierTrouble | undefined {
  const { run, now, timeouts } = context;
  const { item } = site;
  const known = before.unhealthyBefore;
  if (item === undefined || verdict.isAssigned !== true) return known;
  const hasRecovered = before.outcome === "succeeded" && now - before.since >= timeouts.deadline;
  if (hasRecovered && verdict.outcome !== "succeeded") return undefined;
  const sent = assignmentOfRun(run, site);
  const hasStarted = before.assignedAt !== null && sent !== undefined && hasBegun(item, sent);
  if (hasStarted || before.retriedAt !== undefined || before.isBroken)
    return known && sent && isReportOf(item, sent) ? withSpread(known, item) : known;
  // A version that has not completed yet may itself be the cause of the trouble.
  const hasTriedIt =
    isSameVersion(item, run.target) || failureOf(item, { ...run.target, record: item.record }) !== null;
  if (hasTriedIt && repeatsFor(run) === undefined) return known ?? troubleInEarlierRun(site, context);
  return isUpdating(item) ? known : presentTrouble(item, known);
}

function withSpread(trouble: EarlierTrouble, { objects }: ReportItem): EarlierTrouble {
  const hasSpread = objects === undefined || objects.total - objects.healthy > trouble.objects;
  if (hasSpread === (trouble.hasSpread === true)) return trouble;
  const { hasSpread: _, ...rest } = trouble;
  return hasSpread ? { ...rest, hasSpread } : rest;
}

/** An edit of the rollout file starts another run with the same version. */
function troubleInEarlierRun({ member }: SiteState, { run, facts }: SiteContext): EarlierTrouble | undefined {
  const version = versionKey(run.target);
  const earlier = [...facts.runs.values()].findLast((each) => each.run.id !== run.id && each.version === version);
  return earlier?.run.sites.get(member.id)?.unhealthyBefore;
}

function presentTrouble(item: ReportItem, known: EarlierTrouble | undefined): EarlierTrouble | undefined {
  const objects = unhealthyObjects(item);
  const workload = objects === 0 ? undefined : item.unhealthy;
  if (workload === undefined) return undefined;
  const { digest } = item;
  const isKnown = known?.digest === digest && known.workload === workload && known.objects === objects;
  return isKnown ? known : { digest, workload, objects };
}

/**
 * Says whether nothing fails at the site but the workload that was unhealthy before. The answer is
 * `unknown` until a report has said what is unhealthy, or what made the site give the version up.
 */
export function isSameTrouble(
  trouble: EarlierTrouble,
  { outcome, code }: SiteVerdict,
  site: SiteState,
  sent: Assigned,
): boolean | "unknown" {
  const { item } = site;
  if (item === undefined || outcome === "succeeded") return false;
  const isShort = site.member.site.report?.isShort === true;
  if (isReportOf(item, sent)) {
    const isUnhealthy = item.objects !== undefined && item.objects.healthy < item.objects.total;
    if (!isUnhealthy || trouble.hasSpread) return false;
    return isShort && item.unhealthy === undefined ? "unknown" : item.unhealthy === trouble.workload;
  }
  if (code !== "unhealthy" || (outcome !== "failed" && outcome !== "reverted")) return false;
  const { failed } = item;
  if (failed?.digest !== shortenDigest(sent.digest) || (isShort && failed.unhealthy === undefined)) return "unknown";
  // If a site gives up before its deadline, its other workloads may only have been starting.
  return !(trouble.hasSpread === true && failed.isLate === true) && failed.unhealthy === trouble.workload;
}
