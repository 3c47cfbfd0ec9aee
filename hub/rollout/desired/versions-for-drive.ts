import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isSettled } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { isAllowedByRecord } from "../../../shared/waves/eligibility.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { DriveEntry, FleetMember } from "../../fleet/site.ts";
import { type BundleFacts, contentOf, targetOf } from "../facts/bundle-facts.ts";
import { keptRecord, type SiteState, siteState, valuesSince } from "../facts/evidence.ts";
import { stopsOf } from "../facts/history.ts";
import type { Run } from "../model/run.ts";
import { SITE_WAITS } from "../status/site-waits.ts";
import type { Desired } from "./desired-version.ts";
import { afterCommit, asServedByDrive, entryOf, type Move, movesOf } from "./drive-outcome.ts";
import { offeredVersion } from "./offered-version.ts";
import { recordForDrive } from "./record-for-drive.ts";
import { rollbackPlan as planRollback } from "./revert-destination.ts";
import { pathTo } from "./steps.ts";

export interface DriveVersions {
  /** The site should run the last of these versions. The list is empty if there is none for it. */
  targets: readonly Target[];
  record: number;
  back: boolean;
  /** This is set if `back` is only for the case that the site has got one of these by drive. */
  backFrom?: readonly DriveEntry[];
  /** Holds the short digests of the versions that no older drive may install any more. */
  stopped: string[];
  /** The hub must note these before the drive is written. */
  entries: DriveEntry[];
  /** Says why the site does not get the newest version of its rollout. */
  note: string | null;
}

/** The assignment on a drive has a size limit, so it names only the newest stopped versions. */
const MAX_STOPPED = 16;

/**
 * Returns what a USB drive should bring to a site for one bundle, or null if the site has nothing
 * to do with the bundle. The drive also has the version that the site runs already, because the
 * machine may have been replaced since its last report.
 */
export function versionsForDrive(reported: FleetMember, facts: BundleFacts): DriveVersions | null {
  if (!isAllowedByRecord(reported, facts.bundle)) return null;
  const member = asServedByDrive(reported, facts);
  const site = siteState(member, facts.bundle);
  const { item, sent } = site;
  const offered = offeredVersion(member, facts, "drive");
  const moves = movesOf(member, facts);
  const { revision } = moves.at(-1) ?? offered;
  const present = item !== undefined && isSettled(item) ? targetOf(item, sent, facts) : undefined;
  const byReport = {
    target: moves.length > 0 || item === undefined ? revision?.target : present,
    record: revision?.record ?? item?.record ?? member.record,
  };
  const guess = unreportedRollback(member, byReport, facts);
  const { owner } = offered;
  if (owner === undefined && revision === null && item === undefined && guess === null) return null;
  const isGuessed = guess !== null && (!byReport.target || compareVersions(guess.target, byReport.target) > 0);
  const { target, record: wanted } = isGuessed ? guess : byReport;
  const way = [...moves, ...(guess?.moves ?? [])].filter((move) => isSameVersion(target, move.revision.target));
  const rollout = owner?.run.rollout ?? "";
  const isStopped = target && !way.some(isRollback) && stopsOf(facts.history, versionKey(target), rollout).length > 0;
  const path =
    target && owner && (isGuessed || !moves.slice(-1).some(isRollback))
      ? pathTo({ rollout, target }, site, facts)
      : null;
  const steps = path?.kind === "steps" ? path.steps.map(({ run }) => run) : [];
  const targets = target === undefined || isStopped ? [] : [...steps.map((run) => run.target), target];
  const isKnownBack = moves.some((move) => isRollback(move) || move.revision.mayGoDown);
  const kept = owner && keptByRun(owner.run, site, wanted);
  const byRules = { rollout, record: wanted, lastMove: moves.at(-1), back: isKnownBack || guess !== null, kept };
  const { record, reverted } =
    offered.reason === "pinned" ? { record: wanted, reverted: [] } : recordForDrive(member, byRules, facts);
  const backFrom = [...new Set([...(guess?.from ?? []), ...reverted])];
  const given = [
    // The record belongs to the run of the last version, and is reverted with that run.
    ...steps.map((run) => ({ target: run.target, record: Math.min(record, item?.record ?? record), run: run.id })),
    ...way
      .filter((move) => !isRollback(move))
      .slice(-1)
      .map(({ revision: each }) => ({ ...each, record: Math.min(record, each.record) })),
  ];
  const note = noteOf(moves.find(isRollback) ?? moves.at(-1) ?? offered, target, record < valuesSince(site));
  const ofGuess = guess && "a rollback, if the site still needs it";
  return {
    targets,
    record,
    back: isKnownBack || backFrom.length > 0,
    ...(!isKnownBack && backFrom.length > 0 && { backFrom }),
    stopped: stoppedVersions(rollout, targets, site.asked?.pin?.from, facts),
    entries: given.map(entryOf),
    note: isStopped
      ? `${target.version} is stopped`
      : owner?.run.revert && !isKnownBack
        ? (ofGuess ?? note)
        : (note ?? ofGuess),
  };
}

/** Values that were set after the run has completed do not end what it has kept away. */
function keptByRun(run: Run, site: SiteState, wanted: number): number | undefined {
  return wanted < valuesSince(site) ? ownValue(run.plan.kept, site.member.id)?.record : keptRecord(run, site);
}

function isRollback({ reason }: Desired): boolean {
  return reason === "rolling-back" || reason === "pinned";
}

/** Says where the site must go if earlier drives have brought something that is reverted now. */
function unreportedRollback(
  member: FleetMember,
  byReport: { target: Target | undefined; record: number },
  facts: BundleFacts,
): { from: DriveEntry[]; moves: Move[]; target: Target; record: number } | null {
  const entries = ownValue(member.site.onDrives, facts.bundle) ?? [];
  const after = (commits: readonly DriveEntry[]) =>
    commits.reduce((site, each) => afterCommit(site, each, facts), member);
  const reverted = entries.filter(
    (entry) => planRollback({ ...siteState(after([entry]), facts.bundle), asOffer: "drive" }, facts) !== null,
  );
  const good = entries.filter((entry) => !reverted.includes(entry));
  const needsBack = ({ digest, record }: DriveEntry): boolean => {
    const pair = contentOf(digest, facts.hub)?.pair;
    return record > byReport.record || !pair || !byReport.target || compareVersionOrder(pair, byReport.target.pair) > 0;
  };
  const from = reverted.filter(needsBack);
  const ways = from.map((entry) => movesOf(after([...good, entry]), facts));
  const moves = ways.at(-1) ?? [];
  const end = moves.at(-1)?.revision;
  // A hold or an irreversible phase may keep the site where it is. Only its report can tell.
  return end === undefined || ways.some((way) => way.length === 0) ? null : { ...end, from, moves };
}

/** `pinnedFrom` is the `versionKey` of the version that `site revert` took from this site alone. */
function stoppedVersions(
  rollout: string,
  onDrive: readonly Target[],
  pinnedFrom: string | undefined,
  { history }: BundleFacts,
): string[] {
  const stops = [...history.stops.keys()].flatMap((version) => stopsOf(history, version, rollout));
  const digests = [
    ...stops,
    ...(history.rollouts.get(rollout)?.reverted.values() ?? []),
    history.lastRuns.get(pinnedFrom ?? ""),
  ]
    .flatMap((each) => each?.target ?? [])
    .filter(({ digest }) => onDrive.every((target) => target.digest !== digest))
    .toSorted((a, b) => compareVersionOrder(b.pair, a.pair))
    .map(({ digest }) => shortenDigest(digest));
  return [...new Set(digests)].slice(0, MAX_STOPPED);
}

function noteOf(
  { owner, waits, rollbackPlan, reason }: Desired,
  target: Target | undefined,
  hasOldValues: boolean,
): string | null {
  if (rollbackPlan?.kind === "stays") return `the site cannot roll back: ${rollbackPlan.why}`;
  if (reason === "rolling-back") return "a rollback";
  if (owner === undefined) return null;
  const { rollout } = owner.run;
  const fix = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  if (waits === null) return hasOldValues ? `not its newest values: run \`${fix}\`` : null;
  const hasVersion = target !== undefined && isSameVersion(target, owner.run.target);
  if (hasVersion && !hasOldValues) return null;
  const why = waits.why ?? SITE_WAITS[waits.reason].onDrive ?? `see \`skerry rollout status ${rollout}\``;
  return `not ${hasVersion ? "its newest values" : owner.run.target.version}: ${why}`;
}
