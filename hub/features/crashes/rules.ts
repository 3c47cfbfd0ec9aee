import type { CrashPeriod } from "../../../shared/contract/messages/crashes.ts";
import { binomialTail } from "../../fleet/chances.ts";
import { FACTOR } from "../../fleet/compared-crashes.ts";

/**
 * These rules decide whether a version crashes more than before. Each site is compared with its own
 * past, so a machine that has always crashed says nothing against a version. All durations are in
 * seconds. `test/hub/crashes/simulation.story.test.ts` measures how often the rules are wrong.
 */

export const HOUR = 3_600;
export const DAY = 24 * HOUR;

export const MIN_SITES = 3;
/** A site counts with at most this many hours, so that a few sick machines cannot decide. */
const MAX_HOURS = 3;
/** A shorter past would mistake the difference between day and night for a change. */
const MIN_PAST = 2 * DAY;
const MAX_CHANCE = 1 / 10_000;

type Rate = Pick<CrashPeriod, "crashes" | "watched">;

export interface Comparison {
  /** This is the last day, or the time since the update if that is shorter. */
  recent: CrashPeriod;
  past: CrashPeriod;
  /** This is the last day before the update, which shows a machine that had just fallen sick. */
  dayBefore?: Rate | undefined;
}

/**
 * `running` counts all sites that run the version, including those that do not count crashes, and
 * `movedOn` those that have left it. One site never speaks for several others.
 */
export function crashesMoreThanBefore(sites: readonly Comparison[], running: number, movedOn = 0): boolean {
  const needed = Math.min(MIN_SITES, Math.max(sites.length + movedOn, running < MIN_SITES ? 1 : 2));
  return isWorseAtMostSites(sites, needed) || isWorseAtManySites(sites);
}

/** This rule needs little history, so it also serves a canary and a first version. */
function isWorseAtMostSites(sites: readonly Comparison[], needed: number): boolean {
  const worse = sites.filter(({ recent: { crashes, watched }, past, dayBefore = past }) => {
    return crashes >= 2 && crashes > FACTOR * Math.max(predicted(past, watched), predicted(dayBefore, watched));
  });
  return worse.length >= needed && 2 * worse.length >= sites.length;
}

/**
 * A new Pod restarts faster than one that has been in a crash loop for long, so its first minutes
 * are compared with up to an hour of the past.
 */
function predicted({ crashes, watched }: Rate, seconds: number): number {
  return watched === 0 ? 0 : (crashes * Math.max(seconds, Math.min(HOUR, watched))) / watched;
}

/** This rule finds crashes that are rare at each site, by adding up the hours with a crash. */
function isWorseAtManySites(all: readonly Comparison[]): boolean {
  const sites = all.filter(({ past }) => past.watched >= MIN_PAST);
  const { crashing, seen, expected, recentHours, pastHours } = hoursWithCrash(sites);
  if (crashing < MIN_SITES || seen < FACTOR * expected) return false;
  const inPast = Math.round((expected * pastHours) / recentHours);
  return binomialTail(seen, seen + inPast, recentHours / (recentHours + pastHours)) < MAX_CHANCE;
}

/**
 * Whether the last day was like the sites' past. The limit is lower than that of the rules, so that
 * an entry does not end and open again all the time. One site among many is a sick machine.
 */
export function isQuiet(sites: readonly Comparison[], running: number): boolean {
  const { crashing, seen, expected } = hoursWithCrash(sites);
  return seen <= (FACTOR / 2) * expected || (crashing === 1 && running >= MIN_SITES);
}

function hoursWithCrash(sites: readonly Comparison[]) {
  const sums = { crashing: 0, seen: 0, expected: 0, recentHours: 0, pastHours: 0 };
  for (const { recent, past } of sites) {
    const hours = Math.max(1, Math.ceil(recent.watched / HOUR));
    const pastHours = Math.max(1, past.watched / HOUR);
    if (recent.hours > 0) sums.crashing += 1;
    sums.seen += Math.min(MAX_HOURS, recent.hours);
    sums.expected += Math.min(MAX_HOURS, (past.hours * hours) / pastHours);
    sums.recentHours += hours;
    sums.pastHours += pastHours;
  }
  return sums;
}
