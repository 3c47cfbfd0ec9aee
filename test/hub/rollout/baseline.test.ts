/** Which sites a wave is compared with: docs/reference/rollout-rules.md#the-comparison */
import { expect, it } from "vitest";
import { baselineOf } from "../../../hub/rollout/gates/baseline.ts";
import type { Baseline } from "../../../hub/rollout/gates/comparison.ts";
import { exposedSites } from "../../../hub/rollout/gates/wave-downtime.ts";
import { ago, DAY, gateInput, HOUR, MINUTE, type SiteFacts, updated, VERSION } from "./gate-input.ts";

/** The fleet has this site, and a canary that got the version three hours ago. */
function baselineWith(other: SiteFacts, kind: "silence" | "bundle base" = "silence"): Baseline {
  const input = gateInput({ canary: updated(), other });
  const hours = exposedSites(0, false, input).map((each) => each.hours);
  return baselineOf({ kind, isInherited: false }, hours, input.run, input.fleet);
}

it.each<[string, SiteFacts]>([
  ["a site of a later wave", { progress: { wave: 1 } }],
  ["a site outside the run", {}],
  ["a site that runs only other bundles", { bundles: { base: "committed" } }],
])("%s adds its week to the past, and is compared with the wave", (_, site) => {
  expect(baselineWith(site)).toMatchObject({ sites: 2, siteDays: 14, others: [{ downtime: 0 }] });
});

it.each<[string, SiteFacts]>([
  ["a retired site", { isRetired: true }],
  ["a site that has never reported", { report: "none" }],
  ["a site whose report came on a USB drive", { report: "imported" }],
])("%s does not make the fleet look calmer", (_, site) => {
  expect(baselineWith(site)).toMatchObject({ sites: 1, siteDays: 7, others: [] });
});

it("a site without a bundle says nothing about the health of that bundle", () => {
  expect(baselineWith({ bundles: { pos: "committed" } }, "bundle base")).toMatchObject({ sites: 1, others: [] });
});

it("a site that has the version from another rollout excuses nothing, but its past counts", () => {
  expect(baselineWith({ runs: VERSION, trouble: [["silence", HOUR]] })).toMatchObject({ sites: 2, others: [] });
});

it("the downtime of a site in a later wave counts only if it began before that site's update", () => {
  const site = updated(
    [
      ["silence", 120, 100],
      ["silence", 50, 10],
    ],
    { wave: 1, updatedAt: ago(HOUR) },
  );
  expect(baselineWith(site).others).toMatchObject([{ downtime: 20 * MINUTE }]);
});

it.each([
  ["new downtime is compared with it", false, [{ downtime: 40 * MINUTE }]],
  ["inherited downtime is not", true, []],
])("a site has only an earlier, unfinished version: %s", (_, isInherited, others) => {
  const progress = { wave: 1, exposedAt: ago(2 * DAY) };
  const input = gateInput({ canary: updated(), other: { progress, trouble: [["silence", 50, 10]] } });
  const hours = exposedSites(0, false, input).map((each) => each.hours);
  expect(baselineOf({ kind: "silence", isInherited }, hours, input.run, input.fleet).others).toMatchObject(others);
});

it("the past has the downtime in the same hours of seven earlier days", () => {
  const { past } = baselineWith({
    trouble: [
      ["silence", 8 * DAY + 60, 8 * DAY + 10],
      ["silence", 7 * DAY + 60, 7 * DAY + 50],
      ["silence", 3 * DAY + 12 * HOUR, 3 * DAY + 11 * HOUR],
      ["silence", DAY + 60, DAY + 30],
    ],
  });
  expect(past).toEqual([30 * MINUTE, 10 * MINUTE]);
});

/** The hub began to watch an hour before the canary got the version, which was five days ago. */
function baselineOfNewHub(other: SiteFacts): Baseline {
  const watched = 5 * DAY + HOUR;
  const canary = { ...updated([["silence", DAY + 60, DAY + 15]], { updatedAt: ago(5 * DAY) }), watched };
  const input = gateInput({ canary, other: { ...other, watched } }, { run: { startedAt: ago(5 * DAY) } });
  const hours = exposedSites(0, false, input).map((each) => each.hours);
  return baselineOf({ kind: "silence", isInherited: false }, hours, input.run, input.fleet);
}

const TWO_OUTAGES = [
  ["silence", 3 * DAY + 60, 3 * DAY + 50],
  ["silence", DAY + 60, DAY + 30],
] as const;

it("a run that began without history gains the days of the sites that lack the version", () => {
  expect(baselineOfNewHub({ trouble: TWO_OUTAGES })).toMatchObject({ siteDays: 4, past: [30 * MINUTE, 10 * MINUTE] });
});

it("it gains no day on which a site had the version, from this run or from another", () => {
  const later = updated(TWO_OUTAGES, { wave: 1, updatedAt: ago(2 * DAY - HOUR) });
  expect(baselineOfNewHub(later)).toMatchObject({ siteDays: 3, past: [10 * MINUTE] });
  expect(baselineOfNewHub({ runs: VERSION, trouble: TWO_OUTAGES })).toMatchObject({ siteDays: 0, past: [] });
});

it.each([
  [1, [30]],
  [2, [20]],
])("a history of %i days can show unusual downtime", (days, minutes) => {
  const trouble = [["silence", 2 * DAY + 60, 2 * DAY + 50] as const, ["silence", DAY + 60, DAY + 30] as const];
  const { past } = baselineWith({ trouble, watched: days * DAY + 4 * HOUR });
  expect(past).toEqual(minutes.map((each) => each * MINUTE));
});
