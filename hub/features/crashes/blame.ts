import { versionKey } from "../../fleet/commits.ts";
import { lastKnownGood } from "../../rollout/desired/revert-destination.ts";
import { type BundleFacts, targetOf } from "../../rollout/facts/bundle-facts.ts";
import { siteState } from "../../rollout/facts/evidence.ts";
import { type CountingSite, hasLeft, predecessorsAt } from "./counting-sites.ts";
import type { CrashEntry, RollbackTarget } from "./crash-entry.ts";
import { crashesMoreThanBefore, DAY, HOUR, MIN_SITES } from "./rules.ts";

/**
 * Crashes can rise without a fault of the version, for example while a backend is down. This file
 * decides whether the version is to blame.
 */

const NEW_FOR = 7 * DAY;
/** A leak crashes at regular times, so a short watch shows a little less than its true rate. */
const AS_OFTEN = 0.8;
/** The target is the same at nearly all sites, and costs a rollback plan for each. */
const WAY_BACK_SITES = 20;

/**
 * `sites` are the version's sites as the entry compares them, and at least one of them must have
 * crashed. The result has no `blame` if the version is not blamed.
 */
export function blameOf(
  entry: CrashEntry,
  sites: readonly CountingSite[],
  { others, running }: { others: readonly CountingSite[]; running: number },
  facts: BundleFacts,
): Pick<CrashEntry, "blame" | "isCleared"> {
  const crashing = sites.filter(({ recent }) => recent.crashes > 0);
  const cause = compare(entry, sites, others, facts.now) ?? (entry.isCleared ? "outside" : null);
  if (cause === "outside") return { isCleared: true };
  // Without a comparison, only the newest version is suspected.
  const isReplaced = cause === null && entry.blame === undefined && others.some((site) => hasLeft(site, entry.version));
  const isNew = 2 * crashing.filter(({ age, ranBefore }) => !ranBefore && age <= NEW_FOR).length > crashing.length;
  if (isReplaced || !isNew || beganEarlier(entry, sites, running)) return {};
  return { blame: { isImprovement: isImprovement(entry, sites), wayBack: rollbackTargetOf(crashing, facts) } };
}

/** Says where the sites of other versions place the cause, or returns null if they are too few. */
function compare(
  { version, blame, isCleared, since, crashedAt }: CrashEntry,
  sites: readonly CountingSite[],
  all: readonly CountingSite[],
  now: number,
): "version" | "outside" | null {
  // Hubs before 0.8.0 let any number of sites clear a version, and stored no `crashedAt`. Their
  // verdict stands, so that the upgrade of the hub pauses no run.
  const isInherited = crashedAt === undefined && since < now && blame === undefined;
  if (isInherited && all.length > 0 && shareOfOthers(sites, all, now) >= 1 / 2) return "outside";
  // A site that got its version after the rise began may just have missed an outage.
  const others = all.filter(({ age }) => age * 1000 >= now - since);
  const enough = Math.min(MIN_SITES, sites.length);
  if (others.length < enough) return null;
  // It takes more to change a verdict than to reach it, so that the verdict does not flap.
  const limit = blame ? 3 / 4 : isCleared ? 1 / 4 : 1 / 2;
  if (shareOfOthers(sites, others, now) >= limit) return "outside";
  // Quiet sites prove something only if a cause outside would have hit several of them by now.
  // Sites on a later version have run it too briefly for that.
  const witnesses = others.filter((site) => !hasLeft(site, version)).length;
  const crashing = sites.filter(({ recent }) => recent.crashes > 0).length;
  return (witnesses * crashing) / sites.length >= enough ? "version" : null;
}

/**
 * A version does not answer for a rise that it has only taken over from a version without blame.
 * The rise may have been short, so the version is compared with the hours that had a crash.
 */
function beganEarlier({ passedFrom, blame }: CrashEntry, sites: readonly CountingSite[], running: number): boolean {
  if (passedFrom === undefined || passedFrom.wasBlamed || blame !== undefined) return false;
  const compared = sites.map((site) => {
    const day = predecessorsAt(site).at(-1)?.lastDay ?? site.past;
    return { recent: site.recent, past: { ...day, watched: Math.min(day.watched, day.hours * HOUR) } };
  });
  return !crashesMoreThanBefore(compared, running);
}

/**
 * Returns how much the other sites crash, as a share of how much these sites do. Each site is
 * compared with the others in its own hours, because an outage may have begun after its update.
 * No site counts with more crashes than a typical one, so that a sick machine cannot decide.
 */
function shareOfOthers(sites: readonly CountingSite[], others: readonly CountingSite[], now: number): number {
  const counts = sites.map(({ recent }) => recent.crashes).filter((crashes) => crashes > 0);
  const typical = counts.toSorted((a, b) => a - b)[Math.floor(counts.length / 2)] ?? 1;
  const sum = (of: readonly CountingSite[]) =>
    of.reduce((all, { recent }) => all + Math.min(typical, recent.crashes), 0);
  const byHours = Map.groupBy(sites, ({ recent }) => Math.max(1, Math.ceil(recent.watched / HOUR)));
  let predicted = 0;
  for (const [hours, { length }] of byHours) {
    const inTime = others.filter(({ lastAt }) => lastAt !== null && now - lastAt <= hours * HOUR * 1000);
    predicted += (length * sum(inTime)) / others.length;
  }
  return predicted / sum(sites);
}

/** A fix that helps in part must not be kept from the sites that still run the worse version. */
function isImprovement({ passedFrom }: CrashEntry, sites: readonly CountingSite[]): boolean {
  const replaced = sites.flatMap((site) =>
    predecessorsAt(site).flatMap(({ version, lastDay }) => (version === passedFrom?.versions.at(-1) ? lastDay : [])),
  );
  return rateOf(sites.map(({ recent }) => recent)) < AS_OFTEN * rateOf(replaced);
}

function rateOf(periods: readonly { crashes: number; watched: number }[]): number {
  const watched = periods.reduce((sum, period) => sum + period.watched, 0);
  return periods.reduce((sum, { crashes }) => sum + crashes, 0) / Math.max(1, watched);
}

/** Asks where a person's revert would send the sites, and returns the most common answer. */
function rollbackTargetOf(sites: readonly CountingSite[], facts: BundleFacts): RollbackTarget {
  const answers = sites.slice(0, WAY_BACK_SITES).map(({ member, item }): RollbackTarget => {
    const site = siteState(member, facts.bundle);
    const target = targetOf(item, site.sent, facts);
    if (target === undefined) return { kind: "none", code: "not-found" };
    const found = lastKnownGood({ id: site.sent?.run ?? "", target }, item, site, facts);
    if (found.kind === "stays") return { kind: "none", code: found.code };
    if (found.isMigrated) return { kind: "none", code: "floor" };
    return { kind: "back", version: versionKey(found.target), name: found.target.version };
  });
  return mostCommon(answers, (answer) => (answer.kind === "back" ? answer.version : answer.code))[0] as RollbackTarget;
}

/** Returns the largest group of items with the same key. */
export function mostCommon<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...Map.groupBy(items, keyOf).values()].reduce(
    (most, group) => (group.length > most.length ? group : most),
    [],
  );
}
