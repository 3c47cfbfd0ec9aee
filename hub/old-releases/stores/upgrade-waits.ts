/**
 * New rules must not act on old facts in silence. This file finds the sites that the present rules
 * would move although the earlier release would not have, and lets them wait for a person.
 */

import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { SiteChange } from "../../common/contract/verb.ts";
import type { Target } from "../../common/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Site } from "../../fleet/site.ts";
import { runsNothing } from "../../rollout/desired/admission.ts";
import { followFile, missedRun, whyNoCatchUp } from "../../rollout/desired/catch-up.ts";
import { type Desired, desiredVersion } from "../../rollout/desired/desired-version.ts";
import { exclusion, ownerOf } from "../../rollout/desired/membership.ts";
import { activePin } from "../../rollout/desired/pin.ts";
import { isStop } from "../../rollout/facts/blockers.ts";
import {
  type BundleFacts,
  bundleFacts,
  factsOfBundle,
  type HubFacts,
  type RunFacts,
  targetOf,
} from "../../rollout/facts/bundle-facts.ts";
import { isSentBy, type SiteState, siteState, waitsAfterUpgrade } from "../../rollout/facts/evidence.ts";
import { isReturn } from "../../rollout/model/purpose.ts";
import { rulesOf } from "../../rollout/model/run.ts";
import { rolloutOf } from "../../rollout/model/run-id.ts";

/** A run gives a site this target, now or when a pause, a hold or another wait has ended. */
interface Move {
  run: string;
  target: Target;
  /** Is true if a release before 0.6.0 would have done the same. */
  wasDue: boolean;
}

/** Returns the sites that have to wait after an upgrade from before 0.6.0, with their marks. */
export function withUpgradeWaits(hub: HubFacts, now: number): Site[] {
  return withMarks(hub, now, (_, { wasDue }) => wasDue);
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

function withMarks(hub: HubFacts, now: number, wasDue: (site: SiteState, move: Move) => boolean): Site[] {
  const marked = new Map<string, Site>();
  for (const [site, facts] of sitesOfBundles(hub, now)) {
    const move = movesOf(site, facts).find((each) => !isOnItsWay(site, each.target) && !wasDue(site, each));
    if (move === undefined) continue;
    const before = marked.get(site.member.id) ?? site.member.site;
    const upgrade = { run: move.run, version: versionKey(move.target) };
    marked.set(before.id, { ...before, asked: { ...before.asked, [site.bundle]: { ...site.asked, upgrade } } });
  }
  return [...marked.values()];
}

/** Lists the sites that still wait. A mark has no effect once its run has nothing for the site. */
export function upgradeWaits(hub: HubFacts, now: number): SiteChange[] {
  const waits: SiteChange[] = [];
  for (const [site, facts] of sitesOfBundles(hub, now)) {
    const { member, bundle, item, sent, asked } = site;
    const move = asked?.upgrade && movesOf(site, facts).find(({ run, target }) => waitsAfterUpgrade(site, run, target));
    if (move === undefined) continue;
    const rollout = ownerOf(site, facts)?.run.rollout ?? rolloutOf(move.run);
    const from = item === undefined ? null : (targetOf(item, sent, facts)?.version ?? item.digest);
    waits.push({ site: member.id, rollout, bundle, from, to: move.target.version });
  }
  return waits;
}

/** Returns the sites of these waits without their marks. */
export function withoutUpgradeWaits(waits: readonly SiteChange[], { members }: Pick<HubFacts, "members">): Site[] {
  const sites = new Map<string, Site>();
  for (const { site: id, bundle } of waits) {
    const site = (sites.get(id) ?? members.get(id)?.site) as Site;
    const { upgrade: _, ...rest } = site.asked?.[bundle] ?? {};
    sites.set(id, { ...site, asked: { ...site.asked, [bundle]: rest } });
  }
  return [...sites.values()];
}

function* sitesOfBundles(hub: HubFacts, now: number): Generator<[SiteState, BundleFacts]> {
  for (const facts of factsOfBundles(hub, now))
    for (const member of hub.members.values()) yield [siteState(member, facts.bundle), facts];
}

function* factsOfBundles(hub: HubFacts, now: number): Generator<BundleFacts> {
  for (const [bundle, runs] of Map.groupBy(hub.runs.values(), ({ target }) => target.bundle)) {
    // Before the first step, a superseded stable run does not serve late sites yet.
    const stored = factsOfBundle(bundle, hub, now);
    const serving = runs.map((run) => followFile(run, stored) ?? run);
    yield bundleFacts(bundle, serving, hub, now);
  }
}

/** Returns true if the site has been sent the target, and has not reported it yet. */
function isOnItsWay({ sent, item }: SiteState, target: Target): boolean {
  if (sent === undefined || sent.ended !== undefined || !isSameVersion(sent, target)) return false;
  return item === undefined || !isSameVersion(item, target);
}

function movesOf(site: SiteState, facts: BundleFacts): Move[] {
  const desired = desiredVersion(site, facts, () => true);
  return [admissionOf, rollbackOf, catchUpOf].flatMap((moveOf) => moveOf(desired, site, facts) ?? []);
}

function admissionOf({ owner, waits }: Desired, site: SiteState, facts: BundleFacts): Move | null {
  if (owner === undefined || waits?.reason === "pinned" || !willServe(owner, site, facts)) return null;
  const { id, rollout, target, sites, begunAt = Number.POSITIVE_INFINITY } = owner.run;
  const { member, item, sent } = site;
  if (item !== undefined && isSameVersion(item, target)) return null;
  // Earlier releases left a site to the rollout that had served it last, and each of their stops
  // reached all rollouts and all sites. They compared versions by the order of publication.
  const wasTaken = sent !== undefined && !isSentBy(rollout, site) && sent.at > begunAt;
  const stops = facts.history.stops.get(owner.version) ?? [];
  const wasStopped = owner.blockers.some(isStop) || stops.some(({ liftedIn }) => !liftedIn.has(rollout));
  const wasAhead = sites.get(member.id)?.outcome === "ahead";
  return { run: id, target, wasDue: !wasTaken && !wasStopped && !wasAhead };
}

function rollbackOf({ owner, rollbackPlan }: Desired, { member }: SiteState, facts: BundleFacts): Move | null {
  if (rollbackPlan?.kind !== "rollback") return null;
  const { run, target } = rollbackPlan;
  const rollbackTo = facts.runs.get(run.id)?.run.sites.get(member.id)?.rollbackTo;
  const wasPlanned = rollbackTo != null && isSameVersion(rollbackTo, target);
  // Before 0.5.0, only the new run took sites back when a file went down, and a pause held it.
  const wasReturning = owner?.blockers.length === 0 && isReturn(owner.run) && isSameVersion(owner.run.target, target);
  return { run: run.id, target, wasDue: wasPlanned || wasReturning };
}

/** A site that is still updating or rolling back catches up afterwards. */
function catchUpOf({ owner, rollbackPlan }: Desired, site: SiteState, facts: BundleFacts): Move | null {
  if (owner === undefined || activePin(site) !== undefined || rollbackPlan?.kind === "stays") return null;
  const rolledBack = rollbackPlan && {
    digest: shortenDigest(rollbackPlan.target.digest),
    values: rollbackPlan.target.values,
  };
  const settled: SiteState = { ...site, item: site.item && { ...site.item, ...rolledBack, state: "committed" } };
  const stable = missedRun(owner, settled, facts);
  if (stable === undefined || whyNoCatchUp(stable, owner, settled, facts) !== null) return null;
  return willServe(stable, settled, facts) ? { run: stable.run.id, target: stable.run.target, wasDue: false } : null;
}

/** Returns true if nothing but a wait keeps the run's version from the site. */
function willServe({ run, blockers, isStable }: RunFacts, site: SiteState, facts: BundleFacts): boolean {
  if (exclusion(run, site, facts) !== null) return false;
  if (rulesOf(run).late === "ignore" && !run.sites.has(site.member.id)) return false;
  return !blockers.some(isStop) || (isStable && runsNothing(site, facts));
}
