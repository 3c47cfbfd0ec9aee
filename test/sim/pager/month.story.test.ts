import { expect, test } from "vitest";
import { playMonth } from "./month.ts";
import type { Limits } from "./oracle.ts";
import { playReleases } from "./release-month.ts";
import { drawFleet, TROUBLE } from "./shops.ts";

const DEFAULTS = [{ offline: 60, stuck: 120 }];
const LONG = { timeout: 900_000 };

test("once the hub has seen a week, only the holiday sends a message in a month without trouble", LONG, async () => {
  const [oracle] = await playMonth(drawFleet(20, 28, TROUBLE.none, 1), 28, DEFAULTS);
  expect([...(oracle?.violations.values() ?? [])]).toEqual([]);
  const [, ...later] = oracle?.weeks ?? [];
  expect(later.map(({ opened, holiday }) => opened - holiday)).toEqual([0, 0]);
  expect(later[1]?.holiday).toBeGreaterThan(0);
});

test("in a rough month, each message has a fault behind it, and each fault is in an alert @long", LONG, async () => {
  const [oracle] = await playMonth(drawFleet(100, 28, TROUBLE.rough, 1), 28, DEFAULTS);
  expect([...(oracle?.violations.values() ?? [])]).toEqual([]);
  expect(oracle?.dueFaults).toBeGreaterThan(1000);
  expect(oracle?.incidentDelays.length).toBeGreaterThan(20);
});

test.each([
  [1, ""],
  [11, " @long"],
])("with good and bad releases in the drawn world %i, the alerts tell what happens%s", LONG, async (seed) => {
  const oracle = await playReleases(seed, 40, DEFAULTS[0] as Limits);
  expect([...oracle.violations.values()], oracle.about).toEqual([]);
  expect(oracle.dueFaults).toBeGreaterThan(10);
  expect(oracle.firstAlert, oracle.about).not.toBe("none");
});
