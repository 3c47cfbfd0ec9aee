import { expect, it } from "vitest";
import { ratesOfLastWeek } from "../../../hub/fleet/usual-trouble.ts";
import { binomialTail, chanceOf, countPeers } from "../../../hub/rollout/gates/comparison.ts";
import { strictWaveWarnings } from "../../../shared/waves/strict-waves.ts";

const DAY = 86_400_000;

it.each([
  [1, 3, 0.001, 1 - 0.999 ** 3],
  [2, 3, 0.1, 3 * 0.01 * 0.9 + 0.001],
  [10, 10, 0.5, 1 / 1024],
  [9, 10, 0.5, 11 / 1024],
])("at least %i of %i sites have a trouble of the share %f with the chance %f", (count, of, share, chance) => {
  expect(binomialTail(count, of, share) / chance).toBeCloseTo(1, 5);
});

it("the chance stays a number for thousands of sites", () => {
  expect(binomialTail(3_000, 10_000, 0.001)).toBe(0);
  expect(binomialTail(130, 10_000, 0.01)).toBeCloseTo(0.002, 3);
});

it("trouble on a later day does not dilute the evidence of the first minutes", () => {
  const usual = { rate: 1 / DAY, slackMs: 0, peers: () => [] };
  const chance = (...onsets: number[]) => chanceOf({ from: 0, sites: 10, onsets }, usual, 1 / 300);
  expect(chance(60_000, 120_000, DAY)).toBeLessThan(1 / 10_000);
  expect(chance(DAY - 120_000, DAY - 60_000, DAY)).toBe(1);
});

it("a site's trouble is usual only if it began before the site got the version", () => {
  const peers = () => [10, 30].map((onset) => ({ exposedAt: 20, onset }));
  expect(countPeers({ rate: 0, slackMs: 100, peers }, 0, 10)).toEqual({ troubled: 1, of: 2 });
});

it("the rates count the faults of the last week, without usual silences", () => {
  const ago = (days: number) => ({ site: "a", since: (30 - days) * DAY, until: 30 * DAY });
  const faults = [
    { ...ago(1), cause: "offline" },
    { ...ago(2), cause: "offline", isUsual: true as const },
    { ...ago(8), cause: "offline" },
    ...[1, 2].map((days) => ({ ...ago(days), cause: "unhealthy", bundle: "pos" })),
  ];
  const { silenceRate, outageRates, hasHistory } = ratesOfLastWeek(faults, {
    sites: 10,
    watchedMs: 30 * DAY,
    now: 30 * DAY,
  });
  expect([silenceRate * 70 * DAY, (outageRates.get("pos") ?? 0) * 70 * DAY].map(Math.round)).toEqual([1, 2]);
  expect(hasHistory).toBe(true);
  expect(ratesOfLastWeek(faults, { sites: 10, watchedMs: DAY - 1, now: 30 * DAY }).hasHistory).toBe(false);
});

it.each([
  [19, "100%", 0],
  [20, "100%", 1],
  [20, "98%", 1],
  [20, "95%", 0],
])("a wave of %i sites with `success: %s` gets %i warnings", (size, success, count) => {
  const wave = {
    name: "rest",
    sites: Array.from({ length: size }, (_, index) => `s-${index}`),
    soakSeconds: 0,
    success,
  };
  expect(strictWaveWarnings({ waves: [wave] })).toHaveLength(count);
});
