import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import type { FleetPauseView } from "../common/contract/fleet.ts";
import type { PauseEntry } from "../fleet/pause-entry.ts";
import type { FleetPause, Freeze } from "../store/store.ts";
import type { Snapshot } from "./snapshot.ts";

/** A freeze as a pause of the fleet. Paused runs show its reason, so that names the end. */
export function entryOf({ who, reason, until }: Freeze): PauseEntry {
  const end = until === null ? "" : ` until ${formatTimestamp(until)}`;
  return { who, reason: `freeze${end}: ${reason}`, isFreeze: true };
}

export function isSameEntry(one: PauseEntry, other: PauseEntry): boolean {
  return one.who === other.who && one.reason === other.reason;
}

export function isInEffect(freeze: Freeze, paused: FleetPause | undefined): boolean {
  const entry = entryOf(freeze);
  return paused?.by.some((each) => isSameEntry(each, entry)) === true;
}

export function fleetPauseView({ paused, freezes = [], now }: Snapshot): FleetPauseView {
  const coming = freezes.filter(({ until }) => until === null || until > now);
  return {
    paused: paused === undefined ? null : { since: formatTimestamp(paused.at), by: [...paused.by] },
    freezes: coming.map((freeze) => ({ ...withTimestamps(freeze), hasBegun: isInEffect(freeze, paused) })),
  };
}

export function withTimestamps({ who, reason, from, until }: Freeze) {
  return { who, reason, from: formatTimestamp(from), until: until === null ? null : formatTimestamp(until) };
}
