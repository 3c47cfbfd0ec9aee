import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { removalAdvice } from "../../../shared/texts/behind-reasons.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { ineligibleReason, isAllowedByRecord, isBeforeIrreversiblePhase } from "../../../shared/waves/eligibility.ts";
import type { ExcludedSite, Target } from "../../../shared/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { commitsOf, isUpToDate, versionKey } from "../../fleet/commits.ts";
import type { Commit } from "../../fleet/site.ts";
import { type BundleFacts, contentOf, isFromBackup, runOfFile, targetOf } from "../facts/bundle-facts.ts";
import { hasAcknowledged, originOf, type SiteState, valuesSince, waitsAfterUpgrade } from "../facts/evidence.ts";
import { comesAfter, inheritsFrom } from "../facts/lineage.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { confirmedTerm, isRollbackRun, keepsVersions, repeatsFor } from "../model/purpose.ts";
import { isAutomatic, isWhollyReverted, type Run } from "../model/run.ts";
import { rolloutOf, runNumber } from "../model/run-id.ts";
import type { Wait } from "../model/wait.ts";
import { revertFactsOf } from "../status/revert-facts.ts";
import { recordAfterRevert, whyNewestIsRefused } from "./kept-values.ts";
import { isOriginOf, isPastRemoval, selects } from "./membership.ts";
import { unmetRequirementAt } from "./requirements.ts";
import { urgentWaitForHold } from "./wait-for-hold.ts";

/** Says where the revert of `run` sends a site, or why the site stays and needs a person. */
export type RollbackPlan = { run: AnyRun } & ((Destination & { waits: Wait | null }) | NoRollback);

export interface Destination {
  kind: "rollback";
  target: Target;
  record: number;
  /** Is true if old programs will run on data that a phase with `noReturn` has migrated. */
  isMigrated: boolean;
  /** Is false if the site must stay in case it has committed the reverted version by then. */
  mayGoDown: boolean;
  /** Says why the target refuses the values that the site would otherwise keep. */
  refusal?: string;
  /** If the target was reverted too, this says why the site cannot go back any further. */
  limit?: string;
}

type NoRollback = { kind: "stays" } & Omit<ExcludedSite, "site">;

const FLOOR_ADVICE =
  "release a fix, or the old content as a new version. With `floor: 30d` in bundle.yaml, later versions can be reverted further";

/** Returns null if no revert covers the version that the site runs or has accepted. */
export function rollbackPlan(site: SiteState, facts: BundleFacts): RollbackPlan | null {
  const { member, item, sent } = site;
  if (!facts.history.hasReverts || !isAllowedByRecord(member, site.bundle)) return null;
  if (item === undefined) return rollbackAfterHold(site, facts);
  const reverted = revertOf(item, site, facts);
  const isAccepted = sent !== undefined && sent.kind === undefined && hasAcknowledged(member.site, sent);
  const run = reverted ?? (isAccepted ? revertOf(sent, site, facts) : undefined);
  const found = run === undefined ? olderRecord(item, site, facts) : { run, ...lastKnownGood(run, item, site, facts) };
  // A site that has not started the version needs no rollback.
  if (found === null || (run !== undefined && reverted === undefined && found.kind === "stays")) return null;
  if (found.kind === "stays") return found;
  if (found.run.revert?.isAborted === true || isHaltedByRollbackRun(found.run, facts)) {
    const why = `the rollback was aborted; to go on with it, run ${revertCommand(revertFactsOf(found.run))}`;
    return reverted === undefined ? null : { run: found.run, kind: "stays", code: "record", why };
  }
  if (waitsAfterUpgrade(site, found.run.id, found.target)) return { ...found, waits: { reason: "upgrade" } };
  return {
    ...found,
    waits: isRevertFromBackup(found.run, facts) ? { reason: "blocked" } : whyRollbackWaits(site, facts),
  };
}

function newestRun(rollout: string, facts: BundleFacts): Run | undefined {
  return runOfFile(facts, rollout) ?? facts.runs.get(facts.history.rollouts.get(rollout)?.newest ?? "")?.run;
}

function isRevertFromBackup({ rollout, revert }: AnyRun, facts: BundleFacts): boolean {
  const last = newestRun(rollout, facts);
  return isFromBackup(Math.max(revert?.term ?? 0, (last && confirmedTerm(last)) ?? 0), rollout, facts);
}

/**
 * A restored hub may not know what the cluster of an empty machine runs by now. The machine
 * therefore waits for a person to resume, or to revert the version that its site committed last.
 */
export function waitsAfterRestore(site: SiteState, facts: BundleFacts): boolean {
  const { member, bundle, sent } = site;
  const last = commitsOf(member.site, bundle).at(-1);
  if (last === undefined || sent === undefined || !isFromBackup(0, rolloutOf(sent.run), facts)) return false;
  const reverted = revertOf(last, site, facts);
  return reverted === undefined || isRevertFromBackup(reverted, facts);
}

/**
 * A machine that has lost its disk gets its last known good version without a rollback. During a
 * hold it gets nothing, so its cluster may still run the reverted version.
 */
function rollbackAfterHold(site: SiteState, facts: BundleFacts): RollbackPlan | null {
  const { member, bundle, sent } = site;
  const good = lastGoodCommit(site, facts);
  const hold = urgentWaitForHold(site);
  if (good === undefined || hold === null) return null;
  const run = revertOf(commitsOf(member.site, bundle).at(-1) as Commit, site, facts);
  const target = targetOf(good, sent, facts);
  if (run === undefined || target === undefined) return null;
  const { record } = member;
  return { run, kind: "rollback", target, record, isMigrated: false, mayGoDown: true, waits: hold };
}

/**
 * Aborting a rollback run halts the revert of the run that it replaced, but no earlier revert.
 */
function isHaltedByRollbackRun({ id, rollout }: AnyRun, facts: BundleFacts): boolean {
  const last = newestRun(rollout, facts);
  if (last?.abort === undefined || !isRollbackRun(last) || confirmedTerm(last) !== null) return false;
  const replaced = facts.history.rollouts.get(last.rollout)?.replaced;
  return replaced === undefined || !comesAfter(replaced, id);
}

function whyRollbackWaits(site: SiteState, { hub }: BundleFacts): Wait | null {
  const { member, sent } = site;
  const hold = urgentWaitForHold(site);
  if (hold !== null) return hold;
  // The report may come from a restored hub's backup, and the site may run another version by now.
  const [acknowledged = 1] = member.site.report?.body.assignment ?? [];
  return sent !== undefined && Math.max(sent.introduced[0], acknowledged) < hub.term ? { reason: "offline" } : null;
}

/**
 * Returns the run whose revert of this version covers the site. A person's revert takes priority.
 */
function revertOf(version: Commit, site: SiteState, facts: BundleFacts): AnyRun | undefined {
  const covering = revertsOf(version, site, facts).filter((run) => covers(run, site, facts));
  return covering.findLast(isByPerson) ?? covering.at(-1);
}

/**
 * Returns the runs that reverted the version, unless one of the site's rollouts has asked for the
 * version again. Each run has that version as its target, even if a file only passed it.
 */
function revertsOf(commit: Commit, site: SiteState, { history, current, runs }: BundleFacts): AnyRun[] {
  const { member, sent } = site;
  const version = versionKey(commit);
  const all = history.stops.get(version) ?? [];
  const origin = sent === undefined ? "" : originOf(version, sent);
  const rollouts = current.flatMap(({ run }) => (run.sites.has(member.id) ? run.rollout : []));
  // A stop stays lifted for the sites of a rollout that has ended.
  if (!current.some(({ run }) => run.rollout === origin)) rollouts.push(origin);
  const stops = all.filter(({ liftedIn }) => !rollouts.some((rollout) => liftedIn.has(rollout)));
  const successor = current.find(({ run }) => inheritsFrom(run, origin) && selects(run, site))?.run.rollout;
  const own = history.rollouts.get(successor ?? origin)?.reverted.get(version);
  return (own === undefined || all.some(({ run }) => run === own.run) ? stops : [own, ...stops])
    .map(({ run, target }) => {
      const live = runs.get(run.id)?.run ?? run;
      return target === run.target ? live : { ...live, target };
    })
    .filter(({ revert }) => revert !== undefined);
}

function covers(run: AnyRun, site: SiteState, facts: BundleFacts): boolean {
  const scope = run.revert?.covers;
  const { id } = site.member;
  if (!hasVersionFrom(run, site, facts)) return false;
  if (scope === "rollout" || !("sites" in run)) return isWhollyReverted(run);
  if (ownValue(run.plan.had, id) !== undefined) return false;
  if (scope !== "changed") return run.sites.get(id)?.wave === scope;
  // A run that repeats the stable version has not changed the sites that caught up to it.
  const sentBy = site.sent?.run ?? run.id;
  return repeatsFor(run) === undefined || (runNumber(sentBy) >= runNumber(run.id) && !comesAfter(run, sentBy));
}

/**
 * Returns true if the site took the run's version from its rollout, or is still one of its sites. A
 * site that was ahead of the run never had the version there.
 */
function hasVersionFrom(run: AnyRun, site: SiteState, facts: BundleFacts): boolean {
  const { member, sent } = site;
  if (sent !== undefined && isOriginOf(run, originOf(versionKey(run.target), sent), site, facts)) return true;
  if (!("sites" in run)) return false;
  const outcome = run.sites.get(member.id)?.outcome;
  return outcome !== undefined && outcome !== "ahead" && (sent === undefined || selects(run, site));
}

/** Returns true if a version that the site has committed does not count as good there any more. */
function isRevertedAt(version: Commit, site: SiteState, facts: BundleFacts): boolean {
  return revertOf(version, site, facts) !== undefined;
}

/**
 * Returns the newest version that the site has committed, and that no revert covers there. A site
 * that has removed the bundle and then left the removal has none.
 */
export function lastGoodCommit(site: SiteState, facts: BundleFacts): Commit | undefined {
  const good = commitsOf(site.member.site, site.bundle).findLast((commit) => !isRevertedAt(commit, site, facts));
  return good === undefined || isPastRemoval(good, site, facts) ? undefined : good;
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
    return noVersionToGoTo(
      "the hub has no report of what it had committed before; it rolls back when its update has ended",
    );
  }
  const isOther = (commit: Commit) =>
    versionKey(commit) !== versionKey(from.target) && !isPastRemoval(commit, site, facts);
  const planFor = (index: number) => rollbackToCommit(commits, index, from, item, site, facts);
  const good = commits.findLastIndex((commit) => isOther(commit) && !isRevertedAt(commit, site, facts));
  const found = good === -1 ? undefined : planFor(good);
  if (found?.kind === "rollback" && !found.isMigrated) return found;
  // A floor or a migration may leave only an earlier version that was also reverted.
  const earlier = commits.findLastIndex((commit, index) => {
    const target = targetOf(commit, site.sent, facts);
    return index > good && isOther(commit) && target !== undefined && compareVersions(target, from.target) < 0;
  });
  const isBarred = found !== undefined && (found.kind === "rollback" || found.code === "floor");
  const other = isByPerson(from) && isBarred && earlier !== -1 ? planFor(earlier) : undefined;
  if (other?.kind === "rollback" && !(other.isMigrated && found?.kind === "rollback"))
    return { ...other, limit: found?.kind === "stays" ? found.why : `${other.target.version} has migrated the data` };
  const why = commits.some(isOther)
    ? "each version that it ran before was reverted"
    : `it did not run ${bundle} before`;
  const removal = item.state === "failed" ? `, or ${removalAdvice(bundle)}` : "";
  return found ?? noVersionToGoTo(`${why}; release a fix${removal}`);
}

function isByPerson({ revert }: Pick<AnyRun, "revert">): boolean {
  return revert === undefined || !isAutomatic(revert);
}

function rollbackToCommit(
  commits: readonly Commit[],
  index: number,
  from: Pick<AnyRun, "id" | "target" | "revert">,
  item: ReportItem,
  site: SiteState,
  facts: BundleFacts,
): Destination | NoRollback {
  const { member, sent } = site;
  const commit = commits[index] as Commit;
  const target = targetOf(commit, sent, facts);
  if (target === undefined) {
    return noVersionToGoTo(
      `the hub does not know what it ran before (digest ${commit.digest.slice(0, 8)}); release a fix`,
    );
  }
  // The scope is ignored, because the site rolls back with its record of that time, which was in
  // scope.
  const { scope: _, ...anywhere } = target;
  const refusal = ineligibleReason(member, anywhere);
  // A site may roll back to its committed content unless an irreversible phase is complete.
  const isCommitted = commit.digest === commits.at(-1)?.digest;
  if (refusal !== null && (!isCommitted || item.flags?.includes("no-return") === true)) {
    const isBelowFloor = refusal.code === "floor" && !isBeforeIrreversiblePhase(member, target);
    const fix = isBelowFloor ? FLOOR_ADVICE : "release a fix";
    return { kind: "stays", code: refusal.code, why: `${refusal.why}; ${fix}` };
  }
  const unmet = isCommitted ? null : unmetRequirementAt(member, target, facts.hub);
  if (unmet !== null) {
    const fix = unmet.neededBy === undefined ? "release a fix" : `revert ${unmet.neededBy} first`;
    return { kind: "stays", code: "requires", why: `${unmet.why}; ${fix}` };
  }
  const contents = commits.slice(index + 1).map(({ digest }) => contentOf(digest, facts.hub));
  const migration = contents.find((each) => each?.noReturn === true && shortenDigest(each.digest) !== commit.digest);
  if (migration !== undefined && !isByPerson(from)) {
    const why = `${migration.version} has completed an irreversible phase there; the site rolls back only if a person reverts`;
    return { kind: "stays", code: "floor", why };
  }
  const mayGoDown = isByPerson(from) || contentOf(from.target.digest, facts.hub)?.noReturn !== true;
  const destination = { kind: "rollback", target, isMigrated: migration !== undefined, mayGoDown } as const;
  // Every agent keeps the records of its last two commits.
  const { record: own = member.record } = commits.slice(-2).some((kept) => kept.record === commit.record) ? commit : {};
  const usual = usableRecord(own, from.id, target, site);
  // Whichever command has asked for the rollback, a value must not keep the site on the version.
  const isRefused = usual === member.record && whyNewestIsRefused(target, site, facts) !== null;
  if (isCommitted || (from.revert?.keepsValuesSince === undefined && !isRefused))
    return { ...destination, record: usual };
  const { record, ...refused } = recordAfterRevert(commits.slice(index), from, target, site, facts);
  if (record !== null) return { ...destination, record, ...refused };
  const why = `${target.version} refuses its values (${refused.refusal}); correct its site record, or release a fix`;
  return { kind: "stays", code: "record", why };
}

/**
 * Returns the record that the site had at that time. If the site has lost that record or may not
 * use it, the newest record is returned instead.
 */
export function usableRecord(record: number, run: string, target: Target, site: SiteState): number {
  const { member, sent } = site;
  const isRollback = sent?.run === run && sent.kind === "rollback" && versionKey(sent) === versionKey(target);
  if (isRollback && sent.record > record && !isReplaced(sent.record, site)) {
    return site.item?.record === sent.record ? sent.record : member.record;
  }
  return isReplaced(record, site) || (isRollback && refusesRecord(site)) ? member.record : record;
}

/**
 * Returns true if a rollback to this site record gives the site older values than it runs now.
 * The hub knows only the last change of the values, so it assumes that the site has got a change.
 */
export function restoresOlderValues(record: number, site: SiteState): boolean {
  return record < (site.item?.record ?? 0) && record < valuesSince(site);
}

/**
 * Returns true if `--no-return` has replaced a value of this record, and the site does not
 * currently run with the record.
 */
function isReplaced(record: number, { member, item, bundle }: SiteState): boolean {
  return record < (ownValue(member.recordFloors, bundle) ?? 0) && record !== item?.record;
}

function refusesRecord({ member, bundle, sent }: SiteState): boolean {
  if (sent?.kind !== "rollback" || sent.record === member.record) return false;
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
  if (sent === undefined || run === undefined || scope === undefined) return null;
  // The plan knows only the reports that had arrived, and those on drives can take weeks.
  const onDrives =
    keepsVersions(run) && site.asOffer === "drive" ? ownValue(member.site.onDrives, site.bundle) : undefined;
  const byDrive = onDrives?.findLast((entry) => entry.run !== run.id && versionKey(entry) === versionKey(item));
  const [planned, progress] = [ownValue(run.plan.had, member.id), run.sites.get(member.id)];
  const had = byDrive !== undefined && planned === item.record ? byDrive.record : planned;
  const target = (keepsVersions(run) ? targetOf(sent, sent, facts) : undefined) ?? run.target;
  if (had === undefined || asked?.again?.run === run.id || versionKey(item) !== versionKey(target)) return null;
  if (scope !== "changed" && scope !== progress?.wave) return null;
  // The site may have got its version with a newer record since the run was planned.
  const first = commitsOf(member.site, site.bundle).find((commit) => versionKey(commit) === versionKey(item));
  const record = keepsVersions(run) ? Math.max(had, (byDrive ?? first)?.record ?? 0) : had;
  if (item.record <= record && (sent.record <= record || !hasAcknowledged(member.site, sent))) return null;
  // The site's refusal disappears with the refused assignment, so the run has to remember it.
  const isRefused = refusesRecord(site) || (progress?.rollbackTo === null && progress.code === "floor");
  if (!isRefused && !isReplaced(record, site)) {
    return { run, kind: "rollback", target, record, isMigrated: false, mayGoDown: true };
  }
  const why = isReplaced(record, site)
    ? "a rotation of secrets forbids a rollback to its older values"
    : `it does not accept its older site record ${record} any more`;
  return { run, kind: "stays", code: "floor", why };
}

function noVersionToGoTo(why: string): NoRollback {
  return { kind: "stays", code: "not-found", why };
}
