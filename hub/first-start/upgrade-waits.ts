/**
 * New rules must not act on old facts in silence. This file finds the sites that the present rules
 * would move although the earlier release would not have, and lets them wait for a person.
 */

import type { Target } from "../../shared/waves/plan.ts";
import { isSameVersion, versionKey } from "../fleet/commits.ts";
import type { Site } from "../fleet/site.ts";
import { rollbackPlan } from "../rollout/desired/revert-destination.ts";
import { isStop } from "../rollout/facts/blockers.ts";
import type { BundleFacts, HubFacts, RunFacts } from "../rollout/facts/bundle-facts.ts";
import { isSentBy, type SiteState } from "../rollout/facts/evidence.ts";
import { isRollbackRun } from "../rollout/model/purpose.ts";
import { factsOfBundles, type Move, movesOf, sitesOfBundles } from "../rollout/requests/upgrade-waits.ts";

/** Returns the sites that have to wait after an upgrade from before 0.6.0, with their marks. */
export function withUpgradeWaits(hub: HubFacts, now: number): Site[] {
  return withMarks(hub, now, wasDueBefore);
}

/**
 * Is the same for an upgrade from before 0.7.0. `stored` has the runs as that hub left them. It
 * knew nothing special about removals, and took a deleted file like one that is invalid.
 */
export function withWaitsForDeletions(stored: HubFacts, hub: HubFacts, now: number): Site[] {
  const earlier = new Map<string, BundleFacts>();
  for (const facts of factsOfBundles({ ...stored, files: new Map() }, now))
    earlier.set(facts.bundle, { ...facts, history: { ...facts.history, removals: new Set() } });
  return withMarks(hub, now, (site, { target }) =>
    movesOf(site, earlier.get(site.bundle) as BundleFacts).some((move) => isSameVersion(move.target, target)),
  );
}

/** Before 0.10.0, a site that could not leave a reverted version did not catch up to its fix. */
export function withWaitsForFixes(hub: HubFacts, now: number): Site[] {
  return withMarks(
    hub,
    now,
    (site, { kind }, facts) => kind !== "catch-up" || rollbackPlan(site, facts)?.kind !== "stays",
  );
}

function withMarks(hub: HubFacts, now: number, wasDue: typeof wasDueBefore): Site[] {
  const marked = new Map<string, Site>();
  for (const [site, facts] of sitesOfBundles(hub, now)) {
    const move = movesOf(site, facts).find((each) => !isOnItsWay(site, each.target) && !wasDue(site, each, facts));
    if (move === undefined) continue;
    const before = marked.get(site.member.id) ?? site.member.site;
    const upgrade = { run: move.run, version: versionKey(move.target) };
    marked.set(before.id, { ...before, asked: { ...before.asked, [site.bundle]: { ...site.asked, upgrade } } });
  }
  return [...marked.values()];
}

/** Returns true if the site has been sent the target, and has not reported it yet. */
function isOnItsWay({ sent, item }: SiteState, target: Target): boolean {
  if (sent === undefined || sent.ended !== undefined || !isSameVersion(sent, target)) return false;
  return item === undefined || !isSameVersion(item, target);
}

/** Returns true if a release before 0.6.0 would have made the same move. */
function wasDueBefore(site: SiteState, move: Move, facts: BundleFacts): boolean {
  if (move.kind === "catch-up") return false;
  if (move.kind === "admission") return wasAdmitted(site, move.owner, facts);
  const { run, target, owner } = move;
  const rollbackTo = facts.runs.get(run)?.run.sites.get(site.member.id)?.rollbackTo;
  const wasPlanned = rollbackTo != null && isSameVersion(rollbackTo, target);
  // Before 0.5.0, only the new run took sites back when a file went down, and a pause held it.
  const wasRollingBack =
    owner?.blockers.length === 0 && isRollbackRun(owner.run) && isSameVersion(owner.run.target, target);
  return wasPlanned || wasRollingBack;
}

function wasAdmitted(site: SiteState, owner: RunFacts, facts: BundleFacts): boolean {
  const { rollout, sites, begunAt = Number.POSITIVE_INFINITY } = owner.run;
  const { member, sent } = site;
  // Earlier releases left a site to the rollout that had served it last, and each of their stops
  // reached all rollouts and all sites. They compared versions by the order of publication.
  const wasTaken = sent !== undefined && !isSentBy(rollout, site) && sent.at > begunAt;
  const stops = facts.history.stops.get(owner.version) ?? [];
  const wasStopped = owner.blockers.some(isStop) || stops.some(({ liftedIn }) => !liftedIn.has(rollout));
  const wasAhead = sites.get(member.id)?.outcome === "ahead";
  return !wasTaken && !wasStopped && !wasAhead;
}
