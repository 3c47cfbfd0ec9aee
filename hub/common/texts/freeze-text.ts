import type { FleetView, FreezeView } from "../contract/fleet.ts";

/** `from 2026-12-20T00:00:00Z until 2027-01-04T00:00:00Z, by ada: holidays`. */
export function freezeText({ from, until, who, reason }: FreezeView): string {
  return `from ${from} until ${until ?? "a person resumes"}, by ${who}: ${reason}`;
}

/** `by ada: the tills do not print`. */
export function pauseText({ by }: NonNullable<FleetView["paused"]>): string {
  return by.map(({ who, reason }) => `by ${who}: ${reason}`).join("; ");
}
