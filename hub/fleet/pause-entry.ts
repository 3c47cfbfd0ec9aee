import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";

/** Describes one pause of the whole fleet, or a freeze that is in effect. */
export interface PauseEntry {
  who: string;
  reason: string;
  isFreeze?: true;
}

/** People paused all rollouts. New runs are paused too, until a person resumes the fleet. */
export interface FleetPause {
  /** Says when the first person paused the fleet. */
  at: number;
  /** Lists who paused the fleet. Freezes that have begun come first. */
  by: readonly PauseEntry[];
}

/** A freeze pauses the fleet between two times on the hub's clock, given in ms since 1970. */
export interface Freeze {
  who: string;
  reason: string;
  from: number;
  /** If this is null, the freeze lasts until a person resumes the fleet. */
  until: number | null;
}

/**
 * Turns a freeze into a pause of the fleet. Paused runs show the reason, so the reason says when
 * the freeze ends.
 */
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
