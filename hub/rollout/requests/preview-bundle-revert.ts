/** This file says what each site will run after `skerry revert`. */

import type { BundleRevertView } from "../../../shared/contract/api/bundle-revert.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { exclusion, ownerOf, stableRunFor } from "../desired/membership.ts";
import { activePin } from "../desired/pin.ts";
import { type Destination, restoresOlderValues } from "../desired/revert-destination.ts";
import { holdOfUrgentChange } from "../desired/wait-for-hold.ts";
import { type BundleFacts, factsOfBundle, newestOfFile, type RunFacts, targetOf } from "../facts/bundle-facts.ts";
import { isVisited, type SiteState, siteState } from "../facts/evidence.ts";
import { isStopped } from "../model/run.ts";
import { withRuns } from "./apply-file.ts";
import type { VersionObjects } from "./orphaned-objects.ts";
import { plannedRollback, summarizeRollbacks } from "./record-revert.ts";
import type { BundleRevert } from "./revert-bundle.ts";

export type BundleRevertPreview = Omit<BundleRevertView, "git">;
type Outlook = Omit<BundleRevertView["groups"][number], "sites">;

/** Like the preview of a run's revert, this asks the real rules with the reverts added. */
export function previewBundleRevert(
  { rollouts, target, choices, runs }: BundleRevert,
  before: BundleFacts,
  members: readonly FleetMember[],
  versions: readonly VersionObjects[] = [],
): BundleRevertPreview {
  const { bundle, hub, now } = before;
  const facts = factsOfBundle(bundle, withRuns(hub, runs), now);
  const names = new Set(rollouts.map(({ name }) => name));
  const concerned = choices === undefined ? members : [];
  const summary = summarizeRollbacks(facts, concerned, ({ rollout }) => names.has(rollout), versions);
  const left = summary.left.map(({ site, why }) => ({ site, why }));
  const outlooks: { site: string; outlook: Outlook }[] = [];
  for (const member of concerned) {
    const site = siteState(member, bundle);
    const [plan, owner] = [plannedRollback(member, facts), ownerOf(site, facts)];
    const running = site.item && targetOf(site.item, site.sent, facts);
    if (running === undefined || plan?.kind === "stays" || !names.has((plan ?? owner)?.run.rollout ?? "")) continue;
    if (plan === null && target !== null && compareVersions(running, target) > 0)
      left.push({ site: member.id, why: whyUntouched(site) });
    else outlooks.push({ site: member.id, outlook: outlookOf(site, running, plan, owner, facts) });
  }
  const groups = [...Map.groupBy(outlooks, ({ outlook }) => JSON.stringify(outlook)).values()].map((same) => ({
    ...(same[0]?.outlook as Outlook),
    sites: same.map(({ site }) => site).toSorted(),
  }));
  const reverted = rollouts
    .flatMap(({ name }) => [...(facts.history.rollouts.get(name)?.reverted.values() ?? [])])
    .map((each) => each.target)
    .filter((each) => choices === undefined && (target === null || compareVersions(each, target) > 0));
  const revertedBefore = reverted.filter(
    ({ digest, version }) =>
      runs.every(
        ({ rollout, target: present }) => present.digest !== digest && !isNewlyReverted(digest, rollout, facts, before),
      ) && groups.every(({ from }) => from !== version),
  );
  const { migrated, mayFail, deletes, needed, jobs } = summary;
  return {
    bundle,
    to: target?.version ?? null,
    ...(choices && { choices }),
    versions: [...new Set(reverted.toSorted(compareVersions).map(({ version }) => version))],
    ...(runs.length > 0 &&
      revertedBefore.length > 0 && { revertedBefore: revertedBefore.map(({ version }) => version) }),
    runs: runs.map(({ id, rollout }) => ({ id, rollout })),
    groups: groups.toSorted(
      (a, b) => Number(a.from === a.to) - Number(b.from === b.to) || b.sites.length - a.sites.length,
    ),
    left,
    jobs: [...jobs],
    ...(migrated && { migrated }),
    ...(mayFail && { mayFail }),
    ...(deletes && { deletes }),
    ...(needed && { needed }),
  };
}

function isNewlyReverted(digest: string, rollout: string, after: BundleFacts, before: BundleFacts): boolean {
  const isReverted = ({ history }: BundleFacts): boolean =>
    [...(history.rollouts.get(rollout)?.reverted.values() ?? [])].some(({ target }) => target.digest === digest);
  return isReverted(after) && !isReverted(before);
}

function whyUntouched(site: SiteState): string {
  return activePin(site) === undefined
    ? "it got its version from a USB drive or from a rollout that this revert does not include"
    : `a person has pinned it; end the pin with \`skerry site retry ${site.member.id} --reason TEXT\``;
}

function outlookOf(
  site: SiteState,
  running: Target,
  rollback: Destination | null,
  owner: RunFacts | undefined,
  facts: BundleFacts,
): Outlook {
  const to = rollback?.target ?? running;
  const later = owner && laterVersion(site, to, owner, facts);
  const waitsFor = rollback !== null && to.digest !== running.digest ? whatItWaitsFor(site) : undefined;
  const hasOlderValues = rollback !== null && restoresOlderValues(rollback.record, site);
  return {
    from: running.version,
    to: to.version,
    ...(later && { later }),
    ...(waitsFor && { waitsFor }),
    ...(hasOlderValues && { olderValues: true }),
    ...(rollback?.refusal !== undefined && { refusal: rollback.refusal }),
    ...(rollback?.limit !== undefined && { limit: rollback.limit }),
  };
}

/** A site that had missed the stable version catches up to it after its rollback. */
function laterVersion(site: SiteState, to: Target, { rollout }: RunFacts, facts: BundleFacts): string | undefined {
  const newest = newestOfFile(rollout, facts);
  const next = isStopped(newest) ? stableRunFor(rollout.name, site, facts) : newest;
  if (next === undefined || compareVersions(next.target, to) <= 0 || activePin(site) !== undefined) return undefined;
  const failed = site.item?.failed;
  const hasFailed =
    failed !== undefined && isSameVersion({ digest: failed.digest, values: failed.values ?? "" }, next.target);
  const excluded = "sites" in next ? exclusion(next, site, facts) : null;
  return hasFailed || (excluded !== null && excluded.reason !== "ahead") ? undefined : next.target.version;
}

function whatItWaitsFor(site: SiteState): Outlook["waitsFor"] {
  const { member, bundle } = site;
  if (isVisited(site)) return "drive";
  if (holdOfUrgentChange(member.site, bundle) !== null) return "hold";
  return member.site.presence === "offline" ? "connection" : undefined;
}
