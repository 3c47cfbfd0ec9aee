import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp, type Labels } from "../../../shared/contract/documents/schema-types.ts";
import { nextOccurrence } from "../../../shared/cron.ts";
import { validCron } from "../../../shared/waves/start-times.ts";
import { timeZoneOf, ZONE_LABEL } from "../../../shared/waves/time-zone.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { isFinal, type Run } from "../../rollout/model/run.ts";

/** Returns the timestamp at which the next window opens for a site, or null if none ever does. */
export type OpensAt = (labels: Labels) => string | null;

/** The results are cached by time zone, because thousands of sites share a few zones. */
export function windowOpenings(windows: Rollout["windows"], now: number): OpensAt {
  const byZone = new Map<string | undefined, string | null>();
  return (labels) => {
    const known = byZone.get(labels[ZONE_LABEL]);
    if (known !== undefined) return known;
    const times = (windows ?? []).flatMap(({ cron, zone }) => {
      const timeZone = zone === "site" ? timeZoneOf(labels) : zone;
      return timeZone === undefined ? [] : (nextOccurrence(validCron(cron), timeZone, now) ?? []);
    });
    const first = times.length === 0 ? null : formatTimestamp(Math.min(...times));
    byZone.set(labels[ZONE_LABEL], first);
    return first;
  };
}

/** Returns the earliest time at which a window opens for a site of the run that waits for one. */
export function nextOpening(run: Run, members: ReadonlyMap<string, FleetMember>, now: number): string | null {
  if (run.spec.windows === undefined || isFinal(run)) return null;
  const opensAt = windowOpenings(run.spec.windows, now);
  let first: string | null = null;
  for (const [site, progress] of run.sites) {
    const time = progress.waitsFor === "window" ? opensAt(members.get(site)?.labels ?? {}) : null;
    if (time !== null && (first === null || time < first)) first = time;
  }
  return first;
}
