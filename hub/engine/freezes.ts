/**
 * A freeze is a pause of the fleet with dates. The hub stores the dates, and turns them into a
 * pause before its first decision in that period. Decisions therefore deal only with pauses.
 */
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import type { Freeze, PauseEntry } from "../fleet/pause-entry.ts";
import { entryOf, isInEffect, isSameEntry } from "../fleet/pause-entry.ts";
import type { FleetCommand } from "../people/commands.ts";
import type { Meta } from "../store/store.ts";

/**
 * Returns the pauses of the fleet at this time, freezes first. A freeze that has ended stays
 * stored, so it takes effect again when a clock that was ahead is corrected. A freeze that has
 * begun lasts until its end, even if the clock goes back.
 */
export function pausesAt(now: number, { paused, freezes = [] }: Meta): PauseEntry[] {
  const holds = (freeze: Freeze) => (freeze.from <= now || isInEffect(freeze, paused)) && !hasEnded(freeze, now);
  return [...freezes.filter(holds).map(entryOf), ...(paused?.by ?? []).filter(({ isFreeze }) => isFreeze !== true)];
}

/** Returns when a freeze next begins or ends, or infinity if none does. */
export function nextFreezeChange(now: number, { freezes = [] }: Meta): number {
  return Math.min(...freezes.flatMap(({ from, until }) => [from, until ?? from]).filter((time) => time > now));
}

/**
 * Adds the command's freeze to the stored freezes. Throws `usage` for dates that can never apply.
 */
export function withFreeze(
  command: FleetCommand,
  { freezes = [] }: Meta,
  now: number,
): { freeze: Freeze; all: Freeze[] } {
  const { who, reason, from = now - (now % 1000), until = null } = command;
  const freeze = { who, reason, from, until };
  if (hasEnded(freeze, now)) {
    throw new AppError(
      "usage",
      `the freeze would end in the past: the clock of the hub shows ${formatTimestamp(now)}`,
      {
        fix: "correct its end, or the clock of the hub",
      },
    );
  }
  if (hasEnded(freeze, from))
    throw new AppError("usage", "the freeze must begin before it ends", { fix: "correct its dates" });
  // An identical freeze is replaced, because a command is repeated if its answer was lost.
  const others = freezes.filter((other) => !hasEnded(other, now) && !isSameEntry(entryOf(other), entryOf(freeze)));
  return { freeze, all: [...others, freeze].toSorted((a, b) => a.from - b.from) };
}

/**
 * Returns the freezes that begin at this time, or else those that include it. Throws `usage` if
 * there are none.
 */
export function freezesAt(time: number, { freezes = [] }: Meta, now: number): Freeze[] {
  const found = freezes.filter((freeze) => freeze.from <= time && !hasEnded(freeze, Math.max(time, now)));
  const beginning = found.filter(({ from }) => from === time);
  if (found.length > 0) return beginning.length > 0 ? beginning : found;
  throw new AppError("usage", `no freeze includes ${formatTimestamp(time)}`, {
    fix: "see `skerry fleet status` for the freezes and their dates",
  });
}

/** Returns a text such as `from 2026-12-20T00:00:00Z until 2027-01-04T00:00:00Z`. */
export function describeDates({ from, until }: Freeze): string {
  return `from ${formatTimestamp(from)}${until === null ? "" : ` until ${formatTimestamp(until)}`}`;
}

function hasEnded({ until }: Freeze, time: number): boolean {
  return until !== null && until <= time;
}
