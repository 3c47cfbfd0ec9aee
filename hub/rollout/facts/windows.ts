import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import { durationMs, type Labels } from "../../../shared/contract/documents/schema-types.ts";
import { lastOccurrence } from "../../../shared/cron.ts";
import { validCron } from "../../../shared/waves/start-times.ts";
import { timeZoneOf, ZONE_LABEL } from "../../../shared/waves/time-zone.ts";

/** Says which windows are open at one moment. */
export interface WindowStates {
  /**
   * Returns when a site's window closes. The result is null if the window is closed, and infinity
   * if the rollout has no windows.
   */
  closesAt(labels: Labels): number | null;
  /** Caches the results of `closesAt` by the value of the zone label. */
  byZone: ReadonlyMap<string, number | null>;
  /**
   * The results are valid during the minute with this number. If it is null, they are valid only at
   * this moment.
   */
  minute: number | null;
  /** Returns true if any result that `before` gave is different at this moment. */
  changedSince(before: WindowStates | null): boolean;
}

const MINUTE_MS = 60_000;

/** Windows open on whole minutes; they also close on them if their length is in minutes. */
export function changeOnWholeMinutes(windows: NonNullable<Rollout["windows"]>): boolean {
  return windows.every((window) => durationMs(window.for) % MINUTE_MS === 0);
}

/** The results of `last` are reused within the same minute. Without a time, no window is open. */
export function windowsAt(windows: Rollout["windows"], now: number | null, last: WindowStates | null): WindowStates {
  const parsed = (windows ?? []).map(({ cron, zone, for: length }) => ({
    cron: validCron(cron),
    zone,
    lengthMs: durationMs(length),
  }));
  const minute = now !== null && changeOnWholeMinutes(windows ?? []) ? Math.floor(now / MINUTE_MS) : null;
  // Results are cached by time zone, because thousands of sites share a few zones.
  const byZone = new Map(minute !== null && last?.minute === minute ? last.byZone : []);
  const closesAt = (labels: Labels) => {
    if (parsed.length === 0) return Number.POSITIVE_INFINITY;
    if (now === null) return null;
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
  // Unlike `some`, `filter` evaluates every zone, so the next comparison knows all of them.
  const changedSince = (before: WindowStates | null) =>
    [...(before?.byZone ?? [])].filter(([zone, end]) => closesAt({ [ZONE_LABEL]: zone }) !== end).length > 0;
  return { closesAt, byZone, minute, changedSince };
}
