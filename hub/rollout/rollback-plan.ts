import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { compareVersionOrder, shortenDigest } from "../../shared/documents/schema-types.ts";
import type { ReportItem } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import { ineligibleReason, isAllowedByRecord } from "../common/waves/eligibility.ts";
import type { ExcludedSite, Target } from "../common/waves/plan.ts";
import { obstacleOf } from "../fleet/blocked.ts";
import { commitsOf, isUpToDate, versionKey } from "../fleet/commits.ts";
import type { Commit } from "../fleet/site.ts";
import type { Wait } from "./admission.ts";
import type { AnyRun } from "./archived-run.ts";
import { isOfFleet } from "./blockers.ts";
import { type BundleFacts, contentOf, isFromBackup, lastRunOf, targetOf } from "./bundle-facts.ts";
import { unmetRequirementAt } from "./requirements.ts";
import { isAutomatic, type Run } from "./run.ts";
import { rolloutOf, runNumber } from "./run-id.ts";
import { hasAcknowledged, holdOfBundle, type SiteState } from "./sites/evidence.ts";

/** Says where the revert of `run` sends a site, or why the site stays and needs a person. */
export type RollbackPlan = { run: AnyRun } & ((Destination & { waits: Wait | null }) | NoRollback);

export interface Destination {
  kind: "back";
  target: Target;
  record: number;
  /** Is true if old programs will run on data that a phase with `noReturn` has migrated. */
  isMigrated: boolean;
  /** Is false if the site must stay in case it has committed the reverted version by then. */
  mayGoDown: boolean;
}

type NoRollback = { kind: "stays" } & Omit<ExcludedSite, "site">;

/** Returns null if no revert covers the version that the site runs or has accepted. */
export function rollbackPlan(site: SiteState, facts: BundleFacts): RollbackPlan | null {
  const { member, item, sent } = site;
  if (!isAllowedByRecord(member, site.bundle)) return null;
  if (item === undefined) return forNewSite(site, facts);
  const reverted = revertOf(item, site, facts);
  const isAccepted = sent !== undefined && sent.kind === undefined && hasAcknowledged(member.site, sent);
  const run = reverted ?? (isAccepted ? revertOf(sent, site, facts) : undefined);
  const found = run === undefined ? olderRecord(item, site, facts) : { run, ...lastKnownGood(run, item, site, facts) };
  // A site that has not started the version needs no rollback.
  if (found === null || (run !== undefined && reverted === undefined && found.kind === "stays")) return null;
  if (found.kind === "stays") return found;
  const { rollout, revert } = found.run;
  const last = lastRunOf(facts, rollout);
  if (revert?.isAborted === true || isHaltedByReturn(found.run, last, facts)) {
    const why = `the rollback was aborted; to go on with it, run \`skerry rollout revert ${rollout} --reason TEXT\``;
    return reverted === undefined ? null : { run: found.run, kind: "stays", code: "record", why };
  }
  const term = Math.max(revert?.term ?? 0, last?.confirmedIn ?? 0);
  return { ...found, waits: isFromBackup(term, rollout, facts) ? { reason: "blocked" } : whyNotNow(site, facts) };
}

/**
 * Aborting a return halts the revert of the run that the return replaced, but no earlier revert.
 */
function isHaltedByReturn({ id, rollout }: AnyRun, last: Run | undefined, { history }: BundleFacts): boolean {
  if (last?.back !== true || last.abort === undefined || last.confirmedIn !== undefined) return false;
  return runNumber(id) + 1 >= (history.rollouts.get(rollout)?.sameVersionSince ?? 0);
}

function whyNotNow({ member, bundle, sent }: SiteState, { hub }: BundleFacts): Wait | null {
  if (holdOfBundle(member.site, bundle) !== null) return { reason: "held" };
  // The report may come from a restored hub's backup, and the site may run another version by now.
  const [acknowledged = 1] = member.site.report?.body.assignment ?? [];
  return sent !== undefined && Math.max(sent.introduced[0], acknowledged) < hub.term ? { reason: "offline" } : null;
}

/**
 * Returns the run whose revert of this version covers the site. A person's revert takes priority.
 */
function revertOf(version: Commit, site: SiteState, facts: BundleFacts): AnyRun | undefined {
  const covering = revertsOf(version, site, facts).filter((run) => covers(run, site, facts));
  return covering.findLast(({ revert }) => revert && !isAutomatic(revert)) ?? covering.at(-1);
}

/**
 * Returns the runs that reverted the version, unless one of the site's rollouts has asked for the
 * version again.
 */
function revertsOf(version: Commit, { member }: SiteState, { history, current, runs }: BundleFacts): AnyRun[] {
  const stops = history.stops.size === 0 ? undefined : history.stops.get(versionKey(version));
  return (stops ?? [])
    .filter(({ liftedIn }) => !current.some(({ run }) => liftedIn.has(run.rollout) && run.sites.has(member.id)))
    .map(({ run }) => runs.get(run.id)?.run ?? run)
    .filter(({ revert }) => revert !== undefined);
}

function covers(run: AnyRun, { member: { id }, sent }: SiteState, facts: BundleFacts): boolean {
  const scope = run.revert?.covers;
  const live = "sites" in run ? run : undefined;
  const isOfRollout =
    (sent !== undefined && rolloutOf(sent.run) === run.rollout) ||
    (live ?? lastRunOf(facts, run.rollout))?.sites.has(id) === true;
  if (scope === "rollout") return isOfRollout;
  if (live === undefined) return isOfRollout && isWhole(run);
  if (ownValue(live.plan.had, id) !== undefined) return false;
  return scope === "changed" ? isOfRollout : live.sites.get(id)?.wave === scope;
}

/**
 * Returns true if the revert marks the version as bad everywhere, not only at some of the sites.
 */
function isWhole({ revert, repeats }: AnyRun): boolean {
  return revert?.covers === "rollout" || (revert?.covers === "changed" && repeats === undefined);
}

/** Returns true if a version that the site has committed does not count as good there any more. */
export function isRevertedAt(version: Commit, site: SiteState, facts: BundleFacts): boolean {
  return revertsOf(version, site, facts).some((run) => isWhole(run) || covers(run, site, facts));
}

/**
 * Finds the newest version that the site has committed, that is not reverted, and that the site may
 * run. `from` holds the version that the site leaves, and its revert. If it has no revert, the
 * request comes from a person.
 */
export function lastKnownGood(
  from: Pick<AnyRun, "id" | "target" | "revert">,
  item: ReportItem,
  site: SiteState,
  facts: BundleFacts,
): Destination | NoRollback {
  const { bundle } = site;
  const commits = commitsOf(site.member.site, bundle);
  if (!isUpToDate(commits, item)) {
    return unknown("the hub has no report of what it had committed before; it goes back when its update has ended");
  }
  const isByPerson = from.revert === undefined || !isAutomatic(from.revert);
  const isOther = (commit: Commit) => versionKey(commit) !== versionKey(from.target);
  const wayTo = (index: number) => wayToCommit(commits, index, { from, isByPerson }, item, site, facts);
  const good = commits.findLastIndex((commit) => isOther(commit) && !isRevertedAt(commit, site, facts));
  const found = good === -1 ? undefined : wayTo(good);
  if (found?.kind === "back" && !found.isMigrated) return found;
  // A floor or a migration may leave only an earlier version that was also reverted.
  const earlier = commits.findLastIndex((commit, index) => {
    const pair = targetOf(commit, site.sent, facts)?.pair;
    return index > good && pair !== undefined && compareVersionOrder(pair, from.target.pair) < 0;
  });
  const isBarred = found !== undefined && (found.kind === "back" || found.code === "floor");
  const other = isByPerson && isBarred && earlier !== -1 ? wayTo(earlier) : undefined;
  if (other?.kind === "back" && !(other.isMigrated && found?.kind === "back")) return other;
  const why = commits.some(isOther)
    ? "each version that it ran before was reverted"
    : `it did not run ${bundle} before`;
  return found ?? unknown(`${why}; release a fix`);
}

function wayToCommit(
  commits: readonly Commit[],
  index: number,
  { from, isByPerson }: { from: Pick<AnyRun, "id" | "target">; isByPerson: boolean },
  item: ReportItem,
  site: SiteState,
  facts: BundleFacts,
): Destination | NoRollback {
  const { member, sent } = site;
  const commit = commits[index] as Commit;
  const target = targetOf(commit, sent, facts);
  if (target === undefined) {
    return unknown(`the hub does not know what it ran before (digest ${commit.digest.slice(0, 8)}); release a fix`);
  }
  // The scope is ignored, because the site returns with its record of that time, which was in
  // scope.
  const { scope: _, ...anywhere } = target;
  const refusal = ineligibleReason(member, anywhere);
  // A site may always return to its committed content, unless an irreversible phase is complete.
  const isCommitted = commit.digest === commits.at(-1)?.digest;
  if (refusal !== null && (!isCommitted || item.flags?.includes("no-return") === true)) {
    return { kind: "stays", code: refusal.code, why: `${refusal.why}; release a fix` };
  }
  const unmet = isCommitted ? null : unmetRequirementAt(member, target, facts.hub);
  if (unmet !== null) {
    const fix = unmet.neededBy === undefined ? "release a fix" : `revert ${unmet.neededBy} first`;
    return { kind: "stays", code: "requires", why: `${unmet.why}; ${fix}` };
  }
  const contents = commits.slice(index + 1).map(({ digest }) => contentOf(digest, facts.hub));
  const migration = contents.find((each) => each?.noReturn === true && shortenDigest(each.digest) !== commit.digest);
  if (migration !== undefined && !isByPerson) {
    const why = `${migration.version} has completed an irreversible phase there; only a person's revert takes it back`;
    return { kind: "stays", code: "floor", why };
  }
  // A site keeps the records of its last two commits.
  const { record = member.record } = commits.slice(-2).some((kept) => kept.record === commit.record) ? commit : {};
  const mayGoDown = isByPerson || contentOf(from.target.digest, facts.hub)?.noReturn !== true;
  const isMigrated = migration !== undefined;
  return { kind: "back", target, record: usableRecord(record, from.id, target, site), isMigrated, mayGoDown };
}

/**
 * Returns the record that the site had at that time. If the site has lost that record or may not
 * use it, the newest record is returned instead.
 */
export function usableRecord(record: number, run: string, target: Target, site: SiteState): number {
  const { member, sent } = site;
  const isReturn = sent?.run === run && sent.kind === "return" && versionKey(sent) === versionKey(target);
  if (isReturn && sent.record > record && !isReplaced(sent.record, site)) {
    return site.item?.record === sent.record || sent.record === member.record ? sent.record : member.record;
  }
  return isReplaced(record, site) || (isReturn && refusesRecord(site)) ? member.record : record;
}

/**
 * Returns true if `--no-return` has replaced a value of this record, and the site does not
 * currently run with the record.
 */
function isReplaced(record: number, { member, item, bundle }: SiteState): boolean {
  return record < (ownValue(member.recordFloors, bundle) ?? 0) && record !== item?.record;
}

function refusesRecord({ member, bundle, sent }: SiteState): boolean {
  if (sent?.kind !== "return" || sent.record === member.record) return false;
  const reason = obstacleOf(member.site, bundle, sent)?.reason;
  return reason === "record" || reason === "below-floor";
}

/**
 * A site that already had the version before a reverted run rolls back only to its earlier record.
 */
function olderRecord(
  item: ReportItem,
  site: SiteState,
  facts: BundleFacts,
): ({ run: Run } & (Destination | NoRollback)) | null {
  const { member, sent, asked } = site;
  const run = facts.runs.get(sent?.run ?? "")?.run;
  const scope = run?.revert?.covers;
  if (sent === undefined || run === undefined || scope === undefined || scope === "rollout") return null;
  const [record, progress] = [ownValue(run.plan.had, member.id), run.sites.get(member.id)];
  if (record === undefined || asked?.again?.run === run.id || versionKey(item) !== versionKey(run.target)) return null;
  if (scope !== "changed" && scope !== progress?.wave) return null;
  if (item.record <= record && (sent.record <= record || !hasAcknowledged(member.site, sent))) return null;
  // The site's refusal disappears with the refused assignment, so the run has to remember it.
  const isRefused = refusesRecord(site) || (progress?.returnTo === null && progress.code === "floor");
  if (!isRefused && !isReplaced(record, site)) {
    return { run, kind: "back", target: run.target, record, isMigrated: false, mayGoDown: true };
  }
  const why = isReplaced(record, site)
    ? "a rotation of secrets forbids the return to its older values"
    : `it does not accept its older site record ${record} any more`;
  return { run, kind: "stays", code: "floor", why };
}

/**
 * After a rollback, a site that joined after the plan and does not have the bundle gets the version
 * that the fleet rolled back to. Sites of the plan do not, because a rollback must not bring them a
 * new application.
 */
function forNewSite(site: SiteState, facts: BundleFacts): RollbackPlan | null {
  const { member, sent } = site;
  for (const { run, blockers } of facts.current) {
    const version = run.revert?.forNewSites;
    if (version === undefined || run.spec.late === "ignore" || !matchesLabels(run.spec.sites, member.labels)) continue;
    const planned = run.plan.waves.reduce((sum, wave) => sum + wave.sites.length, 0);
    const isNew = (run.sites.indexOf(member.id) ?? planned) >= planned && (sent?.run ?? run.id) === run.id;
    const isPaused = blockers.some((blocker) => isOfFleet(blocker) || blocker.kind === "restore");
    const isStopped = facts.history.stops.has(versionKey(version));
    const target = isNew && !isPaused && !isStopped ? targetOf(version, sent, facts) : undefined;
    if (target === undefined || ineligibleReason(member, target) !== null) continue;
    if (run.sites.get(member.id)?.outcome === "skipped" || commitsOf(member.site, site.bundle).length > 0) continue;
    const waits = whyNotNow(site, facts);
    return { run, kind: "back", target, record: member.record, isMigrated: false, mayGoDown: true, waits };
  }
  return null;
}

function unknown(why: string): NoRollback {
  return { kind: "stays", code: "not-found", why };
}
