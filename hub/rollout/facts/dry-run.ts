import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { type PreparedRevision } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { type Run, rulesOf } from "../model/run.ts";
import type { SiteProgress, SiteVerdict } from "../model/site-progress.ts";
import { isDownloading, recordOfRun, refusalCode, type SiteState } from "./evidence.ts";

/** An emergency run skips the preparation. */
export function preparesFirst(run: Pick<Run, "spec" | "lateSites" | "purpose">): boolean {
  const { prepare, lane } = rulesOf(run);
  return prepare !== undefined && hasSafeguard(run, "prepare") && lane !== "emergency";
}

export function isReady(run: Run, progress: SiteProgress, site: SiteState): boolean {
  return answerOf(run, progress, site) === null && !isDownloading(site.member.site, run.target.digest);
}

/**
 * Returns null if the site is ready, an error code if it is not, and undefined if it has not
 * answered.
 */
export function answerOf(run: Run, progress: SiteProgress, site: SiteState): SiteVerdict["code"] | undefined {
  const { target } = run;
  const { member, item } = site;
  const digest = shortenDigest(target.digest);
  if (item?.digest === digest && item.values === target.values && item.state === "committed") return null;
  if (awaitsNewDryRun(progress, site)) return undefined;
  const prepared = dryRunOf(run, member);
  const refused = refusalCode(member.site, target.bundle, target.digest);
  return prepared === undefined ? refused : (prepared.code ?? (refused === "image" ? refused : null));
}

/** A dry run with an older site record does not count, because it rendered different objects. */
export function dryRunOf(
  run: Pick<Run, "target" | "plan" | "startedAt">,
  member: SiteState["member"],
): PreparedRevision | undefined {
  const { target } = run;
  const prepared = member.site.report?.body.prepared?.find(({ bundle }) => bundle === target.bundle);
  const isOfTarget = prepared?.digest === shortenDigest(target.digest) && prepared.values === target.values;
  return isOfTarget && prepared.record >= recordOfRun(run, { member, bundle: target.bundle }) ? prepared : undefined;
}

/**
 * After a retry, the site's reports contain the old answer until they acknowledge the new request.
 */
function awaitsNewDryRun({ askedAgain, outcome }: SiteProgress, { member, bundle }: SiteState): boolean {
  if (askedAgain === undefined || outcome === "ready" || outcome === "ineligible") return false;
  const asked = ownValue(member.prepares, bundle);
  const acknowledged = member.site.report?.body.assignment;
  return asked?.run !== retryName(askedAgain) || !acknowledged || compareVersionOrder(acknowledged, asked.set) < 0;
}

/** Agents retry a version once for each run name, so each retry needs a name of its own. */
export function retryName(retry: number): string {
  return `again-${retry.toString(36)}`;
}
