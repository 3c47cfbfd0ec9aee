import { allCrashes, type CrashPeriod } from "../../shared/contract/messages/crashes.ts";
import { isSettled, type Report } from "../../shared/contract/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import { isSameVersion, versionKey } from "./commits.ts";
import { comparedCrashes, countsFurtherFailures } from "./compared-crashes.ts";
import type { Site, StoredCrashCounts } from "./site.ts";

/**
 * A report has the crash counts of the running version only. The hub keeps the last counts of a few
 * earlier versions, to compare a fix with the version that it replaces, and to draw them.
 */

const MAX_VERSIONS = 4;
/** A site can report any bundle name, so the number of bundles needs a limit too. */
const MAX_BUNDLES = 128;

export interface EarlierCrashes {
  /** This is a `versionKey`. */
  version: string;
  whole: Pick<CrashPeriod, "crashes" | "watched">;
  lastDay: CrashPeriod;
  before: CrashPeriod;
  /** Is true if the site went back from this version to an earlier one. */
  wasRolledBack: boolean;
  /** Is true if `lastDay` and `before` include failed Jobs and the other further failures. */
  hadFurther: boolean;
}

/** Returns the versions that the site has left, in the order in which it last left them. */
export function earlierCrashesOf(site: Site, bundle: string): EarlierCrashes[] {
  return (ownValue(site.earlierCrashes, bundle) ?? []).map(
    ([version, whole, lastDay, before, wasRolledBack = false, hadFurther = false]) => ({
      version,
      whole: { crashes: whole[0], watched: whole[1] },
      lastDay: { crashes: lastDay[0], watched: lastDay[1], hours: lastDay[2] },
      before: { crashes: before[0], watched: before[1], hours: before[2] },
      wasRolledBack,
      hadFurther,
    }),
  );
}

/**
 * Saves the counts of the versions that the report `next` no longer names. Call this before `next`
 * replaces the site's last report.
 */
export function rememberCrashes(site: Site, next: Report, now: number): Site {
  const left = (site.report?.body.items ?? []).flatMap((item) => {
    const { bundle, crashes } = item;
    if (crashes === undefined || !isSettled(item)) return [];
    const following = next.items.find((each) => each.bundle === bundle);
    if (isSameVersion(following, item)) return [];
    const { total, watched } = allCrashes(crashes);
    const { day, before } = comparedCrashes(crashes);
    const silent = secondsWithoutCrash(site, now);
    const counts: StoredCrashCounts = [
      versionKey(item),
      [total, watched + silent],
      [day.crashes, day.watched + silent, day.hours],
      [before.crashes, before.watched, before.hours],
      false,
      countsFurtherFailures(crashes),
    ];
    return [[bundle, withCounts(ownValue(site.earlierCrashes, bundle) ?? [], counts)] as const];
  });
  if (left.length === 0) return site;
  const all = Object.entries({ ...site.earlierCrashes, ...Object.fromEntries(left) });
  return { ...site, earlierCrashes: Object.fromEntries(all.slice(-MAX_BUNDLES)) };
}

/** If the site has left this version before, it has come back from the versions after it. */
function withCounts(stored: readonly StoredCrashCounts[], counts: StoredCrashCounts): StoredCrashCounts[] {
  const index = stored.findIndex(([version, , , , wasRolledBack]) => version === counts[0] && !wasRolledBack);
  const marked = stored.map((each, place): StoredCrashCounts => {
    const [version, whole, lastDay, before] = each;
    return index !== -1 && place > index ? [version, whole, lastDay, before, true] : each;
  });
  return [...marked.filter(([version]) => version !== counts[0]), counts].slice(-MAX_VERSIONS);
}

/** An idle site reports every 6 hours. This limit allows for one lost report. */
const MAX_SILENCE_MS = 13 * 3_600_000;

/**
 * Returns for how long after its last report the site is known to have had no crash. A connected
 * site reports a crash within a minute, but nothing is known of a site without a connection.
 */
export function secondsWithoutCrash({ report, presence, heardAt, offlineAt = 0 }: Site, now: number): number {
  const isConnected = presence === "online" && now - heardAt <= MAX_SILENCE_MS;
  const until = isConnected ? now : Math.max(heardAt, offlineAt);
  return Math.max(0, Math.floor((until - (report?.at ?? until)) / 1000));
}
