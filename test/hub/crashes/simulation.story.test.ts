import { expect, test } from "vitest";
import { type CrashEntry, isListed } from "../../../hub/features/crashes/crash-entry.ts";
import { nextEntries } from "../../../hub/features/crashes/next-entries.ts";
import { factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import { digestOf, NO_FACTS } from "../rollout/samples.ts";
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

test("at most 2 of 100 harmless releases to 400 sites are blamed within a week @long", () => {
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

/** Returns the listed entries at each of these hours after the first update. */
function listedAt(seed: number, options: Omit<FleetOptions, "incidentsPerMonth">, hours: number[]): CrashEntry[][] {
  const fleet = new SimulatedFleet(seed, { ...options, incidentsPerMonth: seed % 2 === 0 ? 1 : 4 });
  let entries: CrashEntry[] = [];
  return hours.map((hour) => {
    const now = UPDATE_AT + hour * HOUR_MS;
    entries = nextEntries(entries, factsOfBundle("pos", { ...NO_FACTS, members: fleet.at(now) }, now));
    return entries.filter(isListed);
  });
}

function range(from: number, until: number, step = 1): number[] {
  return Array.from({ length: Math.round((until - from) / step) }, (_, index) => from + index * step);
}

const SEEDS = range(1, 21);
const isBlamed = (version: number) => (entry: CrashEntry) =>
  entry.blame !== undefined && entry.version.startsWith(digestOf(version).slice(0, 32));

test.each([
  [400, 2],
  [400, 6],
  [40, 6],
])(
  "a backend that fails at %i sites in hour %i of a rollout is hardly ever blamed on a version @long",
  (sites, hour) => {
    // Version 2 has run for four days. Version 3 goes to 5 % of the sites, then to 25 %, then to all.
    const laterUpdates = (site: number) => [site % 20 === 0 ? 96 : site % 4 === 0 ? 100 : 108];
    const trouble = { from: 96 + hour, until: 98 + hour, perHour: 2 };
    const hours = [
      ...range(95, trouble.from),
      ...range(trouble.from, trouble.until, 1 / 12),
      ...range(trouble.until, 130),
    ];
    const runs = SEEDS.map((seed) => listedAt(seed, { sites, addedPerDay: 0, laterUpdates, trouble }, hours).flat());
    expect(runs.filter((entries) => entries.length === 0)).toEqual([]);
    for (const version of [2, 3])
      expect(runs.filter((entries) => entries.some(isBlamed(version))).length, `${version}`).toBeLessThanOrEqual(1);
  },
);

test("with three releases a day, a bad one is blamed, its fixes are not, and its entry ends", () => {
  const laterUpdates = (site: number) => range(8, 72, 8).map((hour) => hour + (site % 10 === 0 ? 0 : 2));
  const trouble = { from: 0, until: 8, perHour: 1 };
  for (const seed of SEEDS.slice(0, 10)) {
    const listed = listedAt(seed, { sites: 200, addedPerDay: 0, laterUpdates, trouble }, range(0, 72));
    const blamed = range(2, 11).filter((version) => listed.flat().some(isBlamed(version)));
    // The last site takes the fix in hour 10. Sites that come back later may be listed by themselves.
    const watched = listed.slice(36).flatMap((entries) => entries.filter(({ state }) => state === "watched"));
    expect({ seed, blamed, watched }).toEqual({ seed, blamed: [2], watched: [] });
  }
});
