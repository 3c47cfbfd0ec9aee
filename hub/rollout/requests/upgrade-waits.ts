/**
 * The upgrade of a hub can mark sites that wait for a person before they move. This file says which
 * of the marked sites still wait, and ends their wait.
 */

import type { SiteChange } from "../../../shared/contract/api/verb.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Site } from "../../fleet/site.ts";
import { runsNothing } from "../desired/admission.ts";
import { followFile, missedRun, whyNoCatchUp } from "../desired/catch-up.ts";
import { type Desired, desiredVersion } from "../desired/desired-version.ts";
import { exclusion, ownerOf } from "../desired/membership.ts";
import { activePin } from "../desired/pin.ts";
import { isStop } from "../facts/blockers.ts";
import {
  type BundleFacts,
  bundleFacts,
  factsOfBundle,
  type HubFacts,
  type RunFacts,
  targetOf,
} from "../facts/bundle-facts.ts";
import { type SiteState, siteState, waitsAfterUpgrade } from "../facts/evidence.ts";
import { rulesOf } from "../model/run.ts";
import { rolloutOf } from "../model/run-id.ts";

/** A run gives a site this target, now or when a pause, a hold or another wait has ended. */
export type Move = { run: string; target: Target } & (
  | { kind: "admission"; owner: RunFacts }
  | { kind: "rollback"; owner: RunFacts | undefined }
  | { kind: "catch-up" }
);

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

export function* sitesOfBundles(hub: HubFacts, now: number): Generator<[SiteState, BundleFacts]> {
  for (const facts of factsOfBundles(hub, now))
    for (const member of hub.members.values()) yield [siteState(member, facts.bundle), facts];
}

export function* factsOfBundles(hub: HubFacts, now: number): Generator<BundleFacts> {
  for (const [bundle, runs] of Map.groupBy(hub.runs.values(), ({ target }) => target.bundle)) {
    // Before the first step, a superseded stable run does not serve late sites yet.
    const stored = factsOfBundle(bundle, hub, now);
    const serving = runs.map((run) => followFile(run, stored) ?? run);
    yield bundleFacts(bundle, serving, hub, now);
  }
}

export function movesOf(site: SiteState, facts: BundleFacts): Move[] {
  const desired = desiredVersion(site, facts, () => true);
  return [admissionOf, rollbackOf, catchUpOf].flatMap((moveOf) => moveOf(desired, site, facts) ?? []);
}

function admissionOf({ owner, waits }: Desired, site: SiteState, facts: BundleFacts): Move | null {
  if (owner === undefined || waits?.reason === "pinned" || !willServe(owner, site, facts)) return null;
  const { id, target } = owner.run;
  const { item } = site;
  if (item !== undefined && isSameVersion(item, target)) return null;
  return { kind: "admission", run: id, target, owner };
}

function rollbackOf({ owner, rollbackPlan }: Desired): Move | null {
  if (rollbackPlan?.kind !== "rollback") return null;
  const { run, target } = rollbackPlan;
  return { kind: "rollback", run: run.id, target, owner };
}

/** A site that is still updating or rolling back catches up afterwards. */
function catchUpOf({ owner, rollbackPlan }: Desired, site: SiteState, facts: BundleFacts): Move | null {
  if (owner === undefined || activePin(site) !== undefined) return null;
  const rolledBack = rollbackPlan?.kind === "rollback" && {
    digest: shortenDigest(rollbackPlan.target.digest),
    values: rollbackPlan.target.values,
  };
  const settled: SiteState = { ...site, item: site.item && { ...site.item, ...rolledBack, state: "committed" } };
  const stable = missedRun(owner, settled, facts);
  if (stable === undefined || whyNoCatchUp(stable, owner, settled, facts) !== null) return null;
  return willServe(stable, settled, facts) ? { kind: "catch-up", run: stable.run.id, target: stable.run.target } : null;
}

/** Returns true if nothing but a wait keeps the run's version from the site. */
function willServe({ run, blockers, isStable }: RunFacts, site: SiteState, facts: BundleFacts): boolean {
  if (exclusion(run, site, facts) !== null) return false;
  if (rulesOf(run).late === "ignore" && !run.sites.has(site.member.id)) return false;
  return !blockers.some(isStop) || (isStable && runsNothing(site, facts));
}
