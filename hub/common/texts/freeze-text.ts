import type { FleetView, FreezeView } from "../contract/fleet.ts";

/** For example: `from 2026-12-20T00:00:00Z until 2027-01-04T00:00:00Z, by ada: holidays`. */
export function freezeText({ from, until, who, reason }: Omit<FreezeView, "hasBegun">): string {
  return `from ${from} until ${until ?? "a person resumes"}, by ${who}: ${reason}`;
}

/** For example: `by ada: the tills do not print`. */
export function pauseText({ by }: NonNullable<FleetView["paused"]>): string {
  return by.map(({ who, reason }) => `by ${who}: ${reason}`).join("; ");
}

/**
 * Returns the freezes that `fleet resume` would end. The command ends freezes only if there is
 * neither another pause of the fleet nor a pause after a restore.
 */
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
