import { expect, test } from "vitest";
import { nextEntries } from "../../../hub/crashes/next-entries.ts";
import { factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import { NO_FACTS } from "../rollout/samples.ts";
import { HOUR_MS } from "./crash-diary.ts";
import { type FleetOptions, SimulatedFleet, UPDATE_AT } from "./simulated-fleet.ts";

/** Returns after how many hours the hub blames the new version, or null if it does not in a week. */
function hoursUntilBlame(seed: number, options: FleetOptions): number | null {
  const fleet = new SimulatedFleet(seed, options);
  for (let hours = 1; hours <= 168; hours += 1) {
    const now = UPDATE_AT + hours * HOUR_MS;
    const members = fleet.at(now);
    const entries = nextEntries([], factsOfBundle("pos", { ...NO_FACTS, members }, now));
    if (entries.some(({ blame }) => blame !== undefined)) return hours;
  }
  return null;
}

/** Half of the fleets have one incident a month at an average site, and the others four. */
function releases(count: number, options: Omit<FleetOptions, "incidentsPerMonth">): (number | null)[] {
  return Array.from({ length: count }, (_, seed) =>
    hoursUntilBlame(seed + 1, { ...options, incidentsPerMonth: seed % 2 === 0 ? 1 : 4 }),
  );
}

function median(hours: readonly (number | null)[]): number | undefined {
  return hours.map((each) => each ?? Number.POSITIVE_INFINITY).toSorted((a, b) => a - b)[Math.floor(hours.length / 2)];
}

test("at most 2 of 100 harmless releases to 400 sites are blamed within a week", () => {
  const blamed = releases(100, { sites: 400, addedPerDay: 0 }).filter((hours) => hours !== null);
  expect(blamed.length).toBeLessThanOrEqual(2);
}, 900_000);

test("a version that crashes daily at 400 sites is blamed after a median of at most three hours", () => {
  const hours = releases(20, { sites: 400, addedPerDay: 1 });
  expect(median(hours)).toBeLessThanOrEqual(3);
  expect(hours).not.toContain(null);
});

test("with 8 sites, daily crashes are blamed within a day, and harmless releases hardly ever", () => {
  expect(median(releases(20, { sites: 8, addedPerDay: 1 }))).toBeLessThanOrEqual(24);
  expect(releases(100, { sites: 8, addedPerDay: 0 }).filter((hours) => hours !== null).length).toBeLessThanOrEqual(2);
});
