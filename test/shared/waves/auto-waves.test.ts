import { expect, test } from "vitest";
import { type Cargo, withPlannedPace } from "../../../shared/waves/auto-waves.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import type { Plan, PlanSite } from "../../../shared/waves/plan.ts";
import { memberOf, specOf, targetOf } from "../../hub/rollout/samples.ts";

function sites(count: number, prefix = "s", more: Partial<PlanSite> = {}): PlanSite[] {
  return Array.from({ length: count }, (_, index) => ({ ...memberOf(`${prefix}-${index}`), ...more }));
}

function plan(fleet: readonly PlanSite[], file: object = {}, cargo: Cargo = "version"): Plan {
  return createPlan(specOf({ waves: "auto", ...file }), targetOf(2), fleet, "seed", cargo);
}

function shape({ waves }: Plan): string {
  return waves.map(({ name, sites: { length }, soakSeconds }) => `${name} ${length} ${soakSeconds / 3600}h`).join(", ");
}

function beforeLastWave({ waves }: Plan): string[] {
  return waves.slice(0, -1).flatMap((wave) => wave.sites);
}

test.each([
  [1, "rest 1 0h"],
  [2, "first 1 1h, rest 1 0h"],
  [9, "first 1 1h, rest 8 0h"],
  [10, "first 2 2h, canary 2 24h, early 1 24h, rest 5 0h"],
  [40, "first 3 2h, canary 8 24h, early 9 24h, rest 20 0h"],
  [100, "first 3 2h, canary 10 24h, early 26 24h, rest 61 0h"],
  [300, "first 3 2h, canary 12 24h, early 60 24h, rest 225 0h"],
  [3000, "first 3 2h, canary 120 24h, early 627 24h, rest 2250 0h"],
])("%i sites get these waves", (count, expected) => {
  expect(shape(plan(sites(count)))).toBe(expected);
});

test("every mix of up to 50 sites is planned, with each site in one wave and no wave empty", () => {
  for (let count = 1; count <= 50; count += 1) {
    for (const other of [{ labels: { ring: "lab" } }, { isSlow: true }, { isVisited: true }, { isAbsent: true }]) {
      for (const others of new Set([1, Math.ceil(count / 3), count - 1, count])) {
        const fleet = [...sites(count - others), ...sites(others, "other", other)];
        const { waves } = plan(fleet);
        expect(waves.flatMap((wave) => wave.sites).toSorted()).toEqual(fleet.map(({ id }) => id).toSorted());
        expect(waves.filter((wave) => wave.sites.length === 0)).toEqual([]);
      }
    }
  }
});

test.each([1, 7, 30])("%i lab sites are the first wave", (count) => {
  const lab = sites(count, "lab", { labels: { ring: "lab" } });
  expect(plan([...sites(60), ...lab]).waves[0]?.sites.toSorted()).toEqual(lab.map(({ id }) => id).toSorted());
});

test("the canary has a site of each region", () => {
  const fleet = [90, 5, 3, 2].flatMap((count, index) => sites(count, `r${index}`, { labels: { region: `r${index}` } }));
  expect(new Set(plan(fleet).waves[1]?.sites.map((id) => id.slice(0, 2))).size).toBe(4);
});

test("sites that cannot answer soon go last, and do not count for the size of the fleet", () => {
  const away = [
    ...sites(2, "ship", { isSlow: true, labels: { ring: "lab" } }),
    ...sites(2, "mine", { isVisited: true }),
  ];
  const planned = plan([...sites(8), ...away]);
  expect(shape(planned)).toBe("first 1 1h, rest 11 0h");
  expect(beforeLastWave(planned)).toEqual([expect.stringMatching(/^s-/)]);
});

test("the first wave avoids sites that are offline at the moment", () => {
  expect(beforeLastWave(plan([...sites(1), ...sites(8, "asleep", { isAbsent: true })]))).toEqual(["s-0"]);
});

test("a large fleet keeps its long soak while most or all of its sites are away", () => {
  expect(shape(plan([...sites(5), ...sites(295, "away", { isSlow: true })]))).toBe(
    "first 3 2h, canary 2 24h, rest 295 0h",
  );
  expect(shape(plan(sites(300, "away", { isSlow: true })))).toBe(shape(plan(sites(300))));
});

test("an emergency has one wave", () => {
  expect(shape(plan(sites(300), { lane: "emergency" }))).toBe("rest 300 0h");
});

test("new site records soak for an hour, at sites that get one", () => {
  const planned = plan([...sites(260), ...sites(40, "changed", { lacksRecord: true })], {}, "records");
  expect(shape(planned)).toBe("canary 11 1h, rest 289 0h");
  expect(beforeLastWave(planned).filter((id) => !id.startsWith("changed"))).toEqual([]);
});

test.each([
  [40, {}, { concurrent: 10 }],
  [3000, {}, { concurrent: 60 }],
  [3000, { pace: { perMinute: 5 } }, { concurrent: 60, perMinute: 5 }],
  [3000, { pace: { concurrent: 500 } }, { concurrent: 500 }],
  [40, { lane: "emergency" }, undefined],
  [40, { waves: [{ name: "all" }] }, undefined],
])("%i sites with %j have the pace %j", (count, file, pace) => {
  expect(withPlannedPace(specOf({ waves: "auto", ...file }), plan(sites(count), file)).pace).toEqual(pace);
});
