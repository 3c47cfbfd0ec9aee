import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isSettled, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { ineligibleReason } from "../../../shared/waves/eligibility.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { commitsOf, versionKey } from "../../fleet/commits.ts";
import type { Commit } from "../../fleet/site.ts";
import { type BundleFacts, contentOf, newestOfFile, type RunFacts } from "../facts/bundle-facts.ts";
import { isSentBy, originOf, type SiteState } from "../facts/evidence.ts";
import { selectorOf } from "../facts/history.ts";
import { comesAfter, inheritsFrom } from "../facts/lineage.ts";
import { keptVersion } from "../facts/newer-versions.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isStopped, isUnderWay, type Run } from "../model/run.ts";
import { rolloutOf } from "../model/run-id.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { waitForStep } from "./steps.ts";

/**
 * Returns the newest run of the rollout to which the site belongs. Among the rollouts that select
 * the site's present labels, this is the one that began last. However, a run that is under way
 * keeps the sites that it has updated, and a rollout that has nothing for a site lets others serve
 * it.
 */
export function ownerOf(site: SiteState, facts: BundleFacts): RunFacts | undefined {
  const selecting = facts.current.filter((last) => claims(last, site, facts));
  if (selecting.length < 2) return selecting[0];
  const serving = selecting.filter(({ rollout }) => hasVersionFor(newestOfFile(rollout, facts), site, facts));
  return serving.find(({ run }) => run.id === site.sent?.run && isUnderWay(run)) ?? serving[0] ?? selecting[0];
}

export function selects(run: AnyRun, { member }: SiteState): boolean {
  return matchesLabels(selectorOf(run) ?? {}, member.labels);
}

/** A site with one of these outcomes in a removal has left it, or was never to be removed. */
const OUTSIDE_REMOVAL: ReadonlySet<SiteOutcome | undefined> = new Set([
  undefined,
  "succeeded",
  "ineligible",
  "ahead",
] as const);

/**
 * Returns true if the site may belong to the rollout whose last run this is. A rollout without a
 * file leaves a site to its successor, and gives a removal to no further site.
 */
export function claims({ run, rollout }: RunFacts, site: SiteState, facts: BundleFacts): boolean {
  if (!selects(run, site)) return false;
  if (!rollout.isDeleted) return true;
  const { id, target, sites } = newestOfFile(rollout, facts);
  if (target.removes) return isSentBy(run.rollout, site) || !OUTSIDE_REMOVAL.has(sites.get(site.member.id)?.outcome);
  return !facts.current.some(({ run: other }) => other !== run && comesAfter(other, id) && selects(other, site));
}

/**
 * Returns true if what the site has from the rollout `origin` counts as coming from the run's
 * rollout. If a file was split, each part inherits only the sites that no other part selects.
 */
export function isOriginOf(run: AnyRun, origin: string, site: SiteState, { current }: BundleFacts): boolean {
  if (origin === run.rollout) return true;
  if (!inheritsFrom(run, origin)) return false;
  const isRelated = (other: Run) => other.rollout === origin || inheritsFrom(other, origin);
  return selects(run, site) || !current.some(({ run: other }) => isRelated(other) && selects(other, site));
}

/** Returns true if the site's assignment comes from the run's rollout, or from its predecessor. */
function isServedBy(run: Run, site: SiteState, facts: BundleFacts): boolean {
  return site.sent !== undefined && isOriginOf(run, rolloutOf(site.sent.run), site, facts);
}

/** Returns true if the site has committed a version that removes the bundle. */
export function runsRemoval({ item }: SiteState, { history }: BundleFacts): boolean {
  return item !== undefined && history.removals.has(item.digest) && isSettled(item);
}

/** Returns true if this is a removal, and the site now belongs to a rollout that never had it. */
export function isPastRemoval(commit: Commit, site: SiteState, facts: BundleFacts): boolean {
  if (!facts.history.removals.has(commit.digest)) return false;
  const first = facts.current.find((last) => claims(last, site, facts));
  return first !== undefined && !first.rollout.versions.has(versionKey(commit));
}

/** A site that has removed the bundle runs nothing, as far as other rollouts are concerned. */
export function lacksBundle(site: SiteState, facts: BundleFacts): boolean {
  return site.item === undefined || (runsRemoval(site, facts) && isPastRemoval(site.item, site, facts));
}

function hasVersionFor(run: Run, site: SiteState, facts: BundleFacts): boolean {
  if (exclusion(run, site, facts) !== null) return false;
  if (run.spec.late === "ignore" && !run.sites.has(site.member.id)) return false;
  const hasBegun = run.stage.kind !== "planned" && !isStopped(run);
  return hasBegun || isServedBy(run, site, facts) || stableRunFor(run.rollout, site, facts) !== undefined;
}

/** A version is stable only for the selector with which it has completed. */
export function stableRunFor(rollout: string, site: SiteState, { history }: BundleFacts): AnyRun | undefined {
  return history.rollouts.get(rollout)?.stables.find((stable) => selects(stable, site));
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
  if (isAhead(run, site, facts)) return { reason: "ahead" };
  const step = waitForStep(run, site, facts);
  return step?.reason === "no-step" ? step : null;
}

/** Returns true if the site keeps a higher version: of another rollout, a USB drive, or `keep`. */
function isAhead(run: Run, site: SiteState, facts: BundleFacts): boolean {
  const { rollout, target } = run;
  if (compareRunning(site, target, facts) <= 0) return false;
  if (keptVersion(run, site.item?.digest, facts) !== undefined) return true;
  const [{ member, sent }, item] = [site, site.item as ReportItem];
  const [own, version] = [facts.history.rollouts.get(rollout), versionKey(item)];
  if (sent && !isServedBy(run, site, facts) && !isOriginOf(run, originOf(version, sent), site, facts)) return true;
  if (!facts.history.lastRuns.has(version)) return compareRunning(site, own?.highest ?? target, facts) > 0;
  // A rollback may have left the site on this rollout's content, with the values of another one.
  const alike = commitsOf(member.site, target.bundle).filter(({ digest }) => digest === item.digest);
  return ![item, ...alike].some((each) => own?.versions.has(versionKey(each)));
}

/** Most sites run the same few versions, so each pair of version numbers is parsed only once. */
const ORDERS = new WeakMap<Target, Map<string, number>>();

/**
 * Returns a positive number if the site runs a higher version than the target, zero for the same
 * content, and a negative number if it runs a lower version or nothing.
 */
export function compareRunning(site: SiteState, target: Target, facts: BundleFacts): number {
  const [{ item }, { hub, history }] = [site, facts];
  if (item === undefined) return -1;
  const { digest, marks } = item;
  if (digest === shortenDigest(target.digest)) return 0;
  if (lacksBundle(site, facts)) return -1;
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
