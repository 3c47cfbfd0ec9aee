import { awaitsApproval } from "../../../shared/contract/documents/rollout.ts";
import type { Fleet } from "../../fleet/site.ts";
import { guardsTakeovers } from "../desired/wait-for-takeover.ts";
import { dryRunOf } from "../facts/dry-run.ts";
import { isFinal, isStopped, type Run } from "../model/run.ts";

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
