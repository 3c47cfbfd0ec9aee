import type { FleetView, FreezeView, UnfinishedRun } from "../contract/api/fleet.ts";
import { formatTime, type ReaderNow } from "./time-text.ts";
import { blockersOf } from "./verdict.ts";

/** For example: `from 20 Dec 00:00 until 4 Jan 06:00, by ada: holidays`. */
export function freezeText({ from, until, who, reason }: Omit<FreezeView, "hasBegun">, now: ReaderNow): string {
  return `from ${formatTime(from, now)} until ${until === null ? "a person resumes" : formatTime(until, now)}, by ${who}: ${reason}`;
}

/** For example: `The freeze leaves pos-north-7 (1.4.0) unfinished.` */
export function unfinishedTexts(unfinished: readonly UnfinishedRun[] = []): string[] {
  return Array.from(
    Map.groupBy(unfinished, ({ isCertain }) => isCertain),
    ([isCertain, runs]) => {
      const names = runs.map(({ run, version }) => `${run} (${version})`).join(", ");
      return isCertain
        ? `The freeze leaves ${names} unfinished.`
        : `The freeze may leave ${names} unfinished, because the end is not known.`;
    },
  );
}

/** For example: `by ada: the tills do not print`. */
export function pauseText({ by }: NonNullable<FleetView["paused"]>): string {
  return by.map(({ who, reason }) => `by ${who}: ${reason}`).join("; ");
}

export const RESTORED_TITLE = "The hub may have lost decisions, and has paused all rollouts";
export const RESTORED_ADVICE =
  "Check `skerry rollout ls`, and repeat each missing pause, revert or hold. To continue, run `skerry fleet resume --reason TEXT`.";

/** Whether runs, or sites that would catch up, wait for a person because the hub was restored. */
export function isRestored({ restored, runs, sites }: Pick<FleetView, "restored" | "runs" | "sites">): boolean {
  return (
    restored !== undefined ||
    runs.some((run) => blockersOf(run).some(({ kind }) => kind === "restore")) ||
    sites.some(({ behind }) => behind.some(({ reason }) => reason === "restore"))
  );
}

/**
 * Returns the freezes that `fleet resume` would end. The command ends freezes only if there is
 * neither another pause of the fleet nor a pause after a restore.
 */
export function freezesEndedByResume(
  fleet: Pick<FleetView, "paused" | "freezes" | "restored" | "runs" | "sites">,
): FreezeView[] {
  const { paused, freezes } = fleet;
  if (paused?.by.every(({ isFreeze }) => isFreeze) !== true || isRestored(fleet)) return [];
  return freezes.filter(({ hasBegun }) => hasBegun);
}
