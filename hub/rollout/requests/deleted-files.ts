/** This file says how long a rollout goes on after its file was deleted. */
import { isAllowedByRecord } from "../../../shared/waves/eligibility.ts";
import { claims, runsRemoval } from "../desired/membership.ts";
import { type BundleFacts, newestOfFile, type RunFacts } from "../facts/bundle-facts.ts";
import type { SiteState } from "../facts/evidence.ts";
import { FINAL_OUTLOOK, type RunOutlook } from "../model/outlook.ts";
import { NO_SITES } from "../model/reason.ts";
import { hasEnded, isStopped, type Run } from "../model/run.ts";
import { supersededBy } from "./apply-verb.ts";

/** Returns true if the site belongs to a rollout without a file, and keeps it from ending. */
export function needsDeletedFile(site: SiteState, owner: RunFacts, facts: BundleFacts): boolean {
  const { member, bundle, item } = site;
  const { rollout } = owner;
  if (!rollout.isDeleted || !isAllowedByRecord(member, bundle)) return false;
  const claiming = facts.current.filter((last) => claims(last, site, facts)).map(({ run }) => run);
  const later = claiming.slice(
    0,
    claiming.findIndex((run) => run.rollout === rollout.name),
  );
  if (later.some(({ begunAt, sites }) => begunAt !== undefined && sites.has(member.id))) return false;
  // A finished removal is needed only to keep another rollout from installing the bundle again.
  const isRemoved = newestOfFile(rollout, facts).target.removes && (item === undefined || runsRemoval(site, facts));
  return !isRemoved || claiming.length > 1;
}

/** Ends the rollout whose last run this is. Its history, its stops and its rollbacks remain. */
export function withEndOfRollout(run: Run, now: number): Run {
  return supersededBy(run, { id: null, startedAt: now });
}

/**
 * Returns the last run of an ended rollout as it was before, or null if the rollout has not ended.
 */
export function withoutEndOfRollout(run: Run | undefined): Run | null {
  if (run === undefined || !hasEnded(run)) return null;
  const { superseded: _, ...revived } = run;
  return revived;
}

/** Each step asks for this count, and the sites of an ended run rarely change. */
const UPDATED = new WeakMap<Run["sites"], number>();

/**
 * A run that had completed stays completed when its rollout ends, because scripts read that from
 * the exit code of `skerry rollout status`.
 */
export function outlookOfFinalRun(run: Run): RunOutlook {
  if (!hasEnded(run) || isStopped(run) || run.stage.kind !== "completed") return FINAL_OUTLOOK;
  const healthy = UPDATED.get(run.sites) ?? [...run.sites].filter(([, each]) => each.outcome === "succeeded").length;
  UPDATED.set(run.sites, healthy);
  return { heldBy: [], siteSummary: { completion: { healthy, of: healthy, behind: NO_SITES } } };
}
