import type { Rollout } from "../contract/documents/rollout.ts";
import { durationMs, type Labels } from "../contract/documents/schema-types.ts";
import { type Cron, lastOccurrence, nextOccurrence, parseCron } from "../cron.ts";
import { timeZoneOf, ZONE_LABEL } from "./time-zone.ts";

/** Times are in ms. A freeze without an end has `until: null`. */
export interface FreezeTimes {
  from: number;
  until: number | null;
}

/** Sites may start from `from` until just before `until`. Both are infinite if they never may. */
export interface Opening {
  from: number;
  until: number;
}

const NEVER: Opening = { from: Number.POSITIVE_INFINITY, until: Number.POSITIVE_INFINITY };

/** Returns the first time from `time` on that is in no freeze. */
export function afterFreezes(freezes: readonly FreezeTimes[], time: number): number {
  const freeze = freezes.find(({ from, until }) => from <= time && time < (until ?? Number.POSITIVE_INFINITY));
  return freeze === undefined ? time : afterFreezes(freezes, freeze.until ?? Number.POSITIVE_INFINITY);
}

/**
 * Returns a function that finds the first opening from a time on, in which a site's window is open
 * and no freeze is in effect. Results are cached, because thousands of sites share a few zones.
 */
export function openingsOf(
  windows: Rollout["windows"] = [],
  freezes: readonly FreezeTimes[],
): (labels: Labels, time: number) => Opening {
  const parsed = windows.map(({ cron, zone, for: length }) => ({
    cron: validCron(cron),
    zone,
    ms: durationMs(length),
  }));
  const find = (labels: Labels, earliest: number): Opening => {
    const time = afterFreezes(freezes, earliest);
    if (parsed.length === 0 || !Number.isFinite(time)) return { ...NEVER, from: time };
    const [first = NEVER] = parsed
      .map(({ cron, zone, ms }) => nextWindow(cron, zone === "site" ? timeZoneOf(labels) : zone, ms, time))
      .toSorted((a, b) => a.from - b.from);
    if (afterFreezes(freezes, first.from) !== first.from) return find(labels, first.from);
    return first;
  };
  const known = new Map<string | undefined, (Opening & { askedAt: number })[]>();
  return (labels, time) => {
    const found = known.get(labels[ZONE_LABEL]) ?? [];
    const open = afterFreezes(freezes, time);
    let opening = found.findLast(({ askedAt, until }) => askedAt <= open && open < until);
    if (opening === undefined) {
      opening = { ...find(labels, open), askedAt: open };
      if (Number.isFinite(open)) known.set(labels[ZONE_LABEL], [...found, opening]);
    }
    return { from: Math.max(open, opening.from), until: opening.until };
  };
}

function nextWindow(cron: Cron, zone: string | undefined, lengthMs: number, time: number): Opening {
  if (zone === undefined) return NEVER;
  const opened = lastOccurrence(cron, zone, time, lengthMs);
  if (opened !== null && time - opened < lengthMs) return { from: time, until: opened + lengthMs };
  const next = nextOccurrence(cron, zone, time);
  return next === null ? NEVER : { from: next, until: next + lengthMs };
}

/** The schema of rollout files has already checked the line. */
export function validCron(text: string): Cron {
  const cron = parseCron(text);
  if (typeof cron === "string") throw new TypeError(`${text}: ${cron}`);
  return cron;
}
