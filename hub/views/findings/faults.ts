/** This file turns the noted times of trouble into faults, and says which of them are stored. */

import { ownValue } from "../../../shared/own-value.ts";
import { countedFrom } from "../../fleet/gaps.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { EndedFault, Fault, TroubleTimes } from "../../fleet/trouble-times.ts";
import { causeOfKey, isFault } from "./trouble-ages.ts";
import { usualSilence } from "./usual-silence.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** A restart of the hub, of a proxy or of a Pod takes less time, and is no fault. */
const MIN_FAULT_MS = 5 * 60_000;
/** After this many silences in a day, only those of an hour or more are stored. */
const SHORT_SILENCES = 6;
/** The rules of this file need the silences that have ended within this time. */
export const RECENT_MS = DAY_MS + HOUR_MS;

/** Returns the recently ended silences of a site. */
type SilencesOf = (site: string) => readonly EndedFault[];

/** Returns the faults that last, and those that have ended but may still come back. */
export function currentFaults(times: TroubleTimes): Fault[] {
  const silences = Object.entries(times.silences).flatMap(([site, since]) =>
    silentMs(times, site, times.at) < MIN_FAULT_MS ? [] : faultsOfSilence(times, { site, since, until: null }),
  );
  return [...silences, ...reportedFaults(times, () => true)];
}

/**
 * Returns the faults that `next` no longer has. Trouble that comes and goes is a single fault, so a
 * site adds at most one row an hour for each cause, and a few rows a day for short silences.
 */
export function endedFaults(
  last: TroubleTimes,
  next: TroubleTimes,
  members: readonly FleetMember[],
  silencesOf: SilencesOf,
): EndedFault[] {
  const silences = members.flatMap(({ id, site: { heardAt } }): EndedFault[] => {
    const since = ownValue(last.silences, id);
    if (since === undefined || since === ownValue(next.silences, id)) return [];
    const until = heardAt > since ? Math.min(heardAt, next.at) : next.at;
    const minMs = silencesOf(id).length < SHORT_SILENCES ? MIN_FAULT_MS : HOUR_MS;
    const isShort = silentMs(last, id, until) < minMs && ownValue(last.usualEnds, id) === undefined;
    return isShort ? [] : faultsOfSilence(last, { site: id, since, until });
  });
  const isOver = (site: string, key: string, since: number) => ownValue(next.causes, site)?.[key]?.[0] !== since;
  return [...silences, ...reportedFaults(last, isOver).filter((fault): fault is EndedFault => fault.until !== null)];
}

/** A silence that outlasts its usual end becomes a fault of its own from that time. */
function faultsOfSilence<Until extends number | null>(
  times: TroubleTimes,
  span: { site: string; since: number; until: Until },
): (Fault & { until: Until | number })[] {
  const [silence, usual] = [{ ...span, cause: "offline" }, usualSilence(times, span.site, span.until ?? times.at)];
  if (usual === undefined) return [silence];
  if (!usual.isLate) return [{ ...silence, isUsual: true }];
  return [
    { ...silence, until: usual.end, isUsual: true },
    { ...silence, since: usual.end, isLate: true },
  ];
}

/** The time while no hub ran does not count. */
function silentMs(times: TroubleTimes, site: string, until: number): number {
  return until - countedFrom(ownValue(times.silences, site) ?? until, times, until);
}

function reportedFaults(times: TroubleTimes, isWanted: (site: string, key: string, since: number) => boolean): Fault[] {
  return Object.entries(times.causes).flatMap(([site, causes]) =>
    Object.entries(causes).flatMap(([key, [since, until = null]]) => {
      if ((until ?? times.at) - since < MIN_FAULT_MS || !isWanted(site, key, since)) return [];
      const fault = { site, ...causeOfKey(key), since, until };
      return isFault(fault) ? fault : [];
    }),
  );
}

/** Joins the faults in the hub's memory with those from the store, which overlap. */
export function distinctFaults(faults: readonly Fault[]): Fault[] {
  return [...new Map(faults.map((each) => [`${each.site} ${each.since} ${causeKey(each)}`, each])).values()];
}

export function causeKey({ cause, bundle }: Pick<Fault, "cause" | "bundle">): string {
  return bundle === undefined ? cause : `${cause} ${bundle}`;
}
