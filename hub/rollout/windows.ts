import { type Cron, lastOccurrence, parseCron } from "../../shared/cron.ts";
import type { Rollout } from "../../shared/documents/rollout.ts";
import { durationMs, type Labels } from "../../shared/documents/schema-types.ts";
import { timeZoneOf, ZONE_LABEL } from "../common/waves/time-zone.ts";

/** Which windows are open at one moment. */
export interface WindowStates {
  /** When the window of a site closes; null if it is closed, and infinity without windows. */
  closesAt(labels: Labels): number | null;
  /** The answers so far, by the zone label. */
  byZone: ReadonlyMap<string, number | null>;
  /** Number of the minute in which the answers are valid; null: only at this moment. */
  minute: number | null;
  /** Whether an answer that `before` gave is another one now. */
  changedSince(before: WindowStates | null): boolean;
}

const MINUTE_MS = 60_000;

/** Windows open on whole minutes; they also close on them if their length is in minutes. */
export function changeOnWholeMinutes(windows: NonNullable<Rollout["windows"]>): boolean {
  return windows.every((window) => durationMs(window.for) % MINUTE_MS === 0);
}

/** Answers of `last` are used again within the same minute. */
export function windowsAt(windows: Rollout["windows"], now: number, last: WindowStates | null): WindowStates {
  const parsed = (windows ?? []).map(({ cron, zone, for: length }) => ({
    cron: validCron(cron),
    zone,
    lengthMs: durationMs(length),
  }));
  const minute = changeOnWholeMinutes(windows ?? []) ? Math.floor(now / MINUTE_MS) : null;
  // Thousands of sites are in few zones.
  const byZone = new Map(minute !== null && last?.minute === minute ? last.byZone : []);
  const closesAt = (labels: Labels) => {
    if (parsed.length === 0) return Number.POSITIVE_INFINITY;
    const label = labels[ZONE_LABEL] ?? "";
    const known = byZone.get(label);
    if (known !== undefined) return known;
    const ends = parsed.flatMap(({ cron, zone, lengthMs }) => {
      const timeZone = zone === "site" ? timeZoneOf(labels) : zone;
      const opened = timeZone === undefined ? null : lastOccurrence(cron, timeZone, now, lengthMs);
      return opened !== null && now - opened < lengthMs ? [opened + lengthMs] : [];
    });
    const end = ends.length === 0 ? null : Math.max(...ends);
    byZone.set(label, end);
    return end;
  };
  // `filter` asks for every zone, so that the next comparison knows them all.
  const changedSince = (before: WindowStates | null) =>
    [...(before?.byZone ?? [])].filter(([zone, end]) => closesAt({ [ZONE_LABEL]: zone }) !== end).length > 0;
  return { closesAt, byZone, minute, changedSince };
}

function validCron(text: string): Cron {
  const cron = parseCron(text);
  if (typeof cron === "string") throw new TypeError(`${text}: ${cron}`);
  return cron;
}
