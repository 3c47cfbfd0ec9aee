/**
 * With `prepare.approveTakeover`, a site gets its first version of a bundle only if its dry run
 * shows that nothing would change, or if a person has approved the result of that dry run.
 */
import { ownValue } from "../../../shared/own-value.ts";
import { UNAPPROVED_TEXT } from "../../../shared/texts/code-text.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { dryRunOf } from "../facts/dry-run.ts";
import type { SiteState } from "../facts/evidence.ts";
import { type Run, rulesOf } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { lastGoodCommit } from "./revert-destination.ts";

const NO_DRY_RUN: Wait = { reason: "not-ready", why: "its takeover needs a dry run" };

const NOT_APPROVED: Wait = { reason: "takeover", why: UNAPPROVED_TEXT };

/** Unlike `prepare`, this also holds for a site that catches up during a later run. */
export function guardsTakeovers(run: Run): boolean {
  const { prepare = run.spec.prepare, lane } = rulesOf(run);
  return prepare?.approveTakeover === true && lane !== "emergency";
}

export function isGuardedTakeover(run: Run, site: SiteState, facts: BundleFacts): boolean {
  return guardsTakeovers(run) && site.item === undefined && lastGoodCommit(site, facts) === undefined;
}

export function takeoverWait(run: Run, progress: SiteProgress, site: SiteState, facts: BundleFacts): Wait | null {
  if (!isGuardedTakeover(run, site, facts)) return null;
  // A site stops reporting its dry run once it has the assignment. Only a site that had begun its
  // takeover is retried without a new dry run.
  if (progress.assignedAt !== null || progress.retriedAt !== undefined) return null;
  const { diff, code, harmless } = dryRunOf(run, site.member) ?? {};
  if (diff === undefined || code !== undefined) return NO_DRY_RUN;
  return harmless || run.takeovers.some((diffs) => ownValue(diffs, site.member.id) === diff) ? null : NOT_APPROVED;
}
