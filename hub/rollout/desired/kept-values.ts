/**
 * After `skerry revert`, a site keeps the values that are independent of the reverted version. This
 * file chooses the site record with which such a site rolls back.
 */

import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { resolveVariables } from "../../../shared/render/variable-values.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Commit } from "../../fleet/site.ts";
import { type BundleFacts, lastRunOf } from "../facts/bundle-facts.ts";
import { type SiteState, valuesSince } from "../facts/evidence.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import { rolloutOf } from "../model/run-id.ts";

/** A site reports one of these if it lacks a record, or cannot run a version with that record. */
const REFUSALS: ReadonlySet<string | undefined> = new Set(["content", "record", "below-floor"]);

/**
 * `commits` begins with the commit that the site goes back to. `refusal` says why the target does
 * not accept the values that the site would keep. The record is null if the site has no other one.
 */
export function recordAfterRevert(
  commits: readonly Commit[],
  from: Pick<AnyRun, "id" | "revert">,
  target: Target,
  site: SiteState,
  facts: BundleFacts,
): { record: number | null; refusal?: string } {
  const { member, bundle, item, sent } = site;
  const running = item?.record ?? member.record;
  const older = olderRecordOnDisk(commits, site);
  const ofNewest = whyNewestIsRefused(target, site, facts);
  const refusal = running >= valuesSince(site) ? ofNewest : null;
  const keeps = older === undefined || hasOwnValues(commits, from, site, facts);
  const [kept, newest] = [refusal === null ? running : undefined, ofNewest === null ? member.record : undefined];
  const choices = [...new Set(keeps ? [kept, older, newest] : [older, kept, newest])].filter(
    (record) => record !== undefined,
  );
  // A site's refusal disappears with the refused assignment, so the choice only moves forward.
  const isSent = sent?.run === from.id && sent.kind === "rollback" && isSameVersion(sent, target);
  const isRefused = isSent && REFUSALS.has(obstacleOf(member.site, bundle, sent)?.reason);
  const index = isSent ? Math.max(0, choices.indexOf(sent.record) + Number(isRefused)) : 0;
  return { record: choices[index] ?? choices.at(-1) ?? null, ...(keeps && refusal !== null && { refusal }) };
}

/** A site keeps its earlier versions with their site records. */
function olderRecordOnDisk(commits: readonly Commit[], { member, bundle, item }: SiteState): number | undefined {
  const record = commits[0]?.record;
  if (record === undefined || record === item?.record) return record;
  return record >= (ownValue(member.recordFloors, bundle) ?? 0) ? record : undefined;
}

/**
 * Returns true if the site's values have changed since the reverted version was released, or have
 * reached the site without a new version. Other values came with the version, and leave with it.
 */
function hasOwnValues(
  commits: readonly Commit[],
  { id, revert }: Pick<AnyRun, "id" | "revert">,
  { member, bundle, item }: SiteState,
  facts: BundleFacts,
): boolean {
  const later = [...commits.slice(1), ...(item === undefined ? [] : [item])];
  const last = lastRunOf(facts, rolloutOf(id));
  return (
    (ownValue(member.site.valuesChangedAt, bundle) ?? 0) > (revert?.keepsValuesSince ?? 0) ||
    later.some(
      (commit, index) => isSameVersion(later[index + 1], commit) && later[index + 1]?.record !== commit.record,
    ) ||
    // A run of site records would bring the values again at once.
    (last !== undefined && keepsVersions(last) && last.revert === undefined)
  );
}

/** Checks the site's newest record against the version's variables, with the site's own code. */
export function whyNewestIsRefused(target: Target, { member }: SiteState, { hub }: BundleFacts): string | null {
  const { bundle, version, given } = target;
  const [record, variables] = [hub.records?.get(member.id)?.record, hub.bundles?.get(bundle)?.get(version)?.variables];
  if (record === undefined || variables === undefined) return null;
  try {
    resolveVariables(bundle, variables, record, given);
    return null;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error.message;
  }
}
