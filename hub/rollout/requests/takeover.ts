/**
 * With `prepare.approveTakeover`, a site gets its first version of a bundle only if its dry run
 * shows that nothing would change, or if a person has approved the result of that dry run.
 */
import { awaitsApproval, UNAPPROVED } from "../../../shared/documents/rollout.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { UNAPPROVED_TEXT } from "../../common/texts/code-text.ts";
import type { Fleet } from "../../fleet/site.ts";
import { lastGoodCommit } from "../desired/revert-destination.ts";
import type { Wait } from "../desired/wait.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import type { SiteState } from "../facts/evidence.ts";
import { isFinal, isStopped, type Run, rulesOf } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import { dryRunOf } from "../progress/readiness.ts";

const NO_DRY_RUN: Wait = { reason: "not-ready", why: "its takeover needs a dry run" };
const NOT_APPROVED: Wait = { reason: "deferred", code: UNAPPROVED, why: UNAPPROVED_TEXT };

/** Unlike `prepare`, this also holds for a site that catches up during a later run. */
export function guardsTakeovers(run: Run): boolean {
  const { prepare = run.spec.prepare, lane } = rulesOf(run);
  return prepare?.approveTakeover === true && lane !== "emergency";
}

export function isGuardedTakeover(run: Run, site: SiteState, facts: BundleFacts): boolean {
  return guardsTakeovers(run) && site.item === undefined && lastGoodCommit(site, facts) === undefined;
}

/** Agents before 0.6.0 never call a takeover harmless, so their sites always need an approval. */
export function takeoverWait(run: Run, progress: SiteProgress, site: SiteState, facts: BundleFacts): Wait | null {
  if (!isGuardedTakeover(run, site, facts)) return null;
  // A site stops reporting its dry run once it has the assignment. Only a site that had begun its
  // takeover is retried without a new dry run.
  if (progress.assignedAt !== null || progress.retriedAt !== undefined) return null;
  const { diff, code, harmless } = dryRunOf(run, site.member) ?? {};
  if (diff === undefined || code !== undefined) return NO_DRY_RUN;
  return harmless || run.takeovers.some((diffs) => ownValue(diffs, site.member.id) === diff) ? null : NOT_APPROVED;
}

export function unapprovedSites(run: Run): string[] {
  if (!guardsTakeovers(run) || isFinal(run) || isStopped(run)) return [];
  return [...run.sites].flatMap(([site, progress]) => (awaitsApproval(progress) ? [site] : []));
}

/** The approval of a wave names that wave, and never covers a takeover. */
export function approvesTakeovers(
  run: Run,
  { verb, wave, site }: { verb: string; wave?: string | undefined; site?: string | undefined },
): boolean {
  if (verb !== "approve" || !guardsTakeovers(run)) return false;
  return site !== undefined || (wave === undefined && unapprovedSites(run).length > 0);
}

export function withApprovedTakeovers(run: Run, sites: readonly string[], fleet: Fleet): Run {
  const diffs = sites.flatMap((site) => {
    const member = fleet.get(site);
    const diff = member && dryRunOf(run, member)?.diff;
    return diff === undefined ? [] : [[site, diff]];
  });
  return { ...run, takeovers: [...run.takeovers, Object.fromEntries(diffs)] };
}
