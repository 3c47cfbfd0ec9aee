import type { FleetView, FreezeView } from "../contract/fleet.ts";

/** `from 2026-12-20T00:00:00Z until 2027-01-04T00:00:00Z, by ada: holidays`. */
export function freezeText({ from, until, who, reason }: Omit<FreezeView, "hasBegun">): string {
  return `from ${from} until ${until ?? "a person resumes"}, by ${who}: ${reason}`;
}

/** `by ada: the tills do not print`. */
export function pauseText({ by }: NonNullable<FleetView["paused"]>): string {
  return by.map(({ who, reason }) => `by ${who}: ${reason}`).join("; ");
}

/** `fleet resume` ends freezes only where it has no other pause, and no restore, to end. */
export function freezesEndedByResume({
  paused,
  freezes = [],
  runs,
}: Pick<FleetView, "paused" | "freezes" | "runs">): FreezeView[] {
  const isRestored = runs.some(
    ({ because }) => because.kind === "paused" && because.why.kind === "person" && because.why.who === "hub",
  );
  if (isRestored || paused?.by.every(({ isFreeze }) => isFreeze) !== true) return [];
  return freezes.filter(({ hasBegun }) => hasBegun);
}
