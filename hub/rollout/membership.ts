import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { compareVersionOrder, shortenDigest } from "../../shared/documents/schema-types.ts";
import type { ReportItem } from "../../shared/messages/report.ts";
import { ineligibleReason } from "../common/waves/eligibility.ts";
import type { Target } from "../common/waves/plan.ts";
import { compareVersions } from "../common/waves/version-order.ts";
import { versionKey } from "../fleet/commits.ts";
import { type BundleFacts, contentOf, type RunFacts, runOfFile } from "./bundle-facts.ts";
import { selectorOf } from "./history.ts";
import { isStopped, isUnderWay, type Run } from "./run.ts";
import { isSentBy, originOf, type SiteState } from "./sites/evidence.ts";
import type { SiteProgress } from "./sites/site-progress.ts";
import type { Wait } from "./wait.ts";

/**
 * Returns the newest run of the rollout to which the site belongs. Among the rollouts that select
 * the site's present labels, this is the one that began last. However, a run that is under way
 * keeps the sites that it has updated, and a rollout that has nothing for a site lets others serve
 * it.
 */
export function ownerOf(site: SiteState, facts: BundleFacts): RunFacts | undefined {
  const selecting = facts.current.filter(({ run }) => selects(run, site));
  if (selecting.length < 2) return selecting[0];
  const serving = selecting.filter(({ run }) => hasVersionFor(runOfFile(facts, run.rollout) as Run, site, facts));
  return serving.find(({ run }) => run.id === site.sent?.run && isUnderWay(run)) ?? serving[0] ?? selecting[0];
}

export function selects({ spec }: Run, { member }: SiteState): boolean {
  return matchesLabels(spec.sites, member.labels);
}

function hasVersionFor(run: Run, site: SiteState, facts: BundleFacts): boolean {
  if (exclusion(run, site, facts) !== null) return false;
  if (run.spec.late === "ignore" && !run.sites.has(site.member.id)) return false;
  const hasBegun = run.stage.kind !== "planned" && !isStopped(run);
  return hasBegun || isSentBy(run.rollout, site) || stableVersionFor(run.rollout, site, facts) !== undefined;
}

/** A version is stable only for the selector with which it has completed. */
export function stableVersionFor(rollout: string, { member }: SiteState, { history }: BundleFacts): Target | undefined {
  const stable = history.rollouts.get(rollout)?.stable;
  return stable && matchesLabels(selectorOf(stable) ?? {}, member.labels) ? stable.target : undefined;
}

/** Returns the reason why the run cannot include a site that it selects, or null if it can. */
export function exclusion(
  run: Run,
  site: SiteState,
  facts: BundleFacts,
  progress: SiteProgress | undefined = run.sites.get(site.member.id),
): Wait | null {
  if (progress?.outcome === "skipped") return { reason: "skipped" };
  const ineligible = ineligibleReason(site.member, run.target);
  if (ineligible !== null) return { reason: "ineligible", ...ineligible };
  return isAhead(run, site, facts) ? { reason: "ahead" } : null;
}

/** Returns true if the site keeps a higher version from another rollout or from a USB drive. */
function isAhead({ rollout, target }: Run, site: SiteState, facts: BundleFacts): boolean {
  if (compareRunning(site, target, facts) <= 0) return false;
  const [own, version] = [facts.history.rollouts.get(rollout), versionKey(site.item as ReportItem)];
  if (site.sent !== undefined && !isSentBy(rollout, site) && originOf(version, site.sent) !== rollout) return true;
  if (facts.history.lastRuns.has(version)) return own?.versions.has(version) !== true;
  return compareRunning(site, own?.highest ?? target, facts) > 0;
}

/** Most sites run the same few versions, so each pair of version numbers is parsed only once. */
const ORDERS = new WeakMap<Target, Map<string, number>>();

/**
 * Returns a positive number if the site runs a higher version than the target, zero for the same
 * content, and a negative number if it runs a lower version or nothing.
 */
export function compareRunning({ item }: SiteState, target: Target, { hub, history }: BundleFacts): number {
  if (item === undefined) return -1;
  const { digest, marks } = item;
  if (digest === shortenDigest(target.digest)) return 0;
  const orders = ORDERS.get(target) ?? new Map<string, number>();
  const known = orders.get(digest);
  if (known !== undefined) return known;
  const running = history.lastRuns.get(versionKey(item))?.target ?? contentOf(digest, hub);
  // A version that the hub does not know has no number, so the order of publication decides.
  if (running === undefined) return marks === undefined ? -1 : compareVersionOrder(marks[0], target.pair);
  const order = compareVersions(running, target);
  ORDERS.set(target, orders.set(digest, order));
  return order;
}
