import { expect, it } from "vitest";
import { binomialTail, fisherTail } from "../../../hub/fleet/chances.ts";
import {
  type Baseline,
  evidenceOf,
  hasHistory,
  mayBeSuspect,
  sparesOthers,
  strongestEvidence,
  type Troubled,
} from "../../../hub/rollout/gates/comparison.ts";
import { strictWaveWarnings } from "../../../shared/waves/strict-waves.ts";
import { Random } from "../../sim/random.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];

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

/** The first row is Fisher's lady who tastes tea. */
it.each([
  [4, 4, 0, 4, 1 / 70],
  [3, 4, 1, 4, 17 / 70],
  [2, 3, 1, 297, (3 * 297 + 1) / ((300 * 299 * 298) / 6)],
])("%i of %i sites against %i of %i others have the chance %f", (count, of, others, ofOthers, chance) => {
  expect(fisherTail(count, of, others, ofOthers) / chance).toBeCloseTo(1, 5);
});

function troubled(...downtimes: number[]): Troubled[] {
  return downtimes.map((downtime) => ({ downtime, onset: 0, lasts: true }));
}

/** The other sites have these downtimes, and the fleet has a week of history. */
function baselineOf(downtimes: readonly number[], past: readonly number[] = []): Baseline {
  const others = downtimes.map((downtime) => ({ downtime, exposedAt: Number.POSITIVE_INFINITY, lasts: downtime > 0 }));
  return { past, siteDays: 7 * 300, sites: 300, isLearning: false, others, resolution: MINUTE };
}

const CANARY = { sites: 15, isAlone: false };

it("short drops of all sites do not hide five dead ones", () => {
  const drops = (count: number): number[] => Array.from({ length: count }, () => 10 * MINUTE);
  const baseline = baselineOf(
    [4 * HOUR, ...drops(281)],
    [...Array.from({ length: 10 }, () => 5 * HOUR), ...drops(1000)],
  );
  const evidence = strongestEvidence(
    troubled(5 * HOUR, 5 * HOUR, 4 * HOUR, 4 * HOUR, 3 * HOUR, ...drops(10)),
    CANARY,
    baseline,
  );
  expect(evidence).toMatchObject({ count: 5, downtime: 3 * HOUR, others: { unhealthy: 1, of: 282 } });
  expect(evidence?.usualShare).toBeCloseTo(1 / 200, 6);
});

it.each([
  [200, 100],
  [15, 282],
  [57, 225],
])("an outage that hits sites at random rarely makes %i sites suspect next to %i others", (sites, others) => {
  const random = new Random(sites);
  const hit = (count: number): number[] => Array.from({ length: count }, () => (random.chance(0.1) ? HOUR : 0));
  const outages = Array.from({ length: 1500 }, () =>
    strongestEvidence(troubled(...hit(sites).filter(Boolean)), { sites, isAlone: false }, baselineOf(hit(others))),
  );
  // The manual promises 1 in 300, which would be 5 of these outages.
  expect(outages.filter(Boolean).length).toBeLessThanOrEqual(10);
});

it.each([
  [95, "explains", false],
  [80, "does not explain", true],
])("an outage of %i minutes at all other sites %s one of 100 minutes in the wave", (minutes, _, isSuspect) => {
  const wave = troubled(...Array(15).fill(100 * MINUTE));
  const evidence = strongestEvidence(wave, CANARY, baselineOf(Array(285).fill(minutes * MINUTE)));
  expect(evidence !== undefined).toBe(isSuspect);
});

/** Two of 15 sites have a chance of about 1 in 200 if 0.7 % of the sites usually have as much. */
it("a hub that is still gathering its first week doubts a version sooner", () => {
  const baseline = baselineOf([], Array(14).fill(HOUR));
  expect(strongestEvidence(troubled(HOUR, HOUR), CANARY, baseline)).toBeUndefined();
  expect(strongestEvidence(troubled(HOUR, HOUR), CANARY, { ...baseline, isLearning: true })?.count).toBe(2);
});

it("a hub with one day of history is as strict as one with a week", () => {
  const small = { ...baselineOf([0, 0, 0, 0]), sites: 9 };
  const chances = [9, 63].map(
    (siteDays) => strongestEvidence(troubled(HOUR, HOUR), { ...CANARY, sites: 5 }, { ...small, siteDays })?.chance,
  );
  expect(chances[0]).toBeLessThan(1 / 300);
  expect(chances[0]).toBe(chances[1]);
});

it.each([
  [300, 300, true],
  [10, 300, false],
  [0, 0, false],
])("%i days of history for %i sites are a day of history: %s", (siteDays, sites, expected) => {
  expect(hasHistory({ ...baselineOf([]), siteDays, sites })).toBe(expected);
});

/** With the least share of 0.02%, these counts have the chances 1 in 50 and 1 in 5,000. */
it("one troubled site in a hundred is no evidence in any fleet, but two can be", () => {
  expect([mayBeSuspect(1, 100), mayBeSuspect(2, 100)]).toEqual([false, true]);
});

it.each([
  ["is no evidence", { siteDays: 2_100, lasts: true, isAlone: false }, undefined],
  ["is evidence if it is the whole wave", { siteDays: 2_100, lasts: false, isAlone: true }, 1],
  ["is evidence without history while its trouble lasts", { siteDays: 0, lasts: true, isAlone: false }, 1],
  ["is no evidence without history once it has recovered", { siteDays: 0, lasts: false, isAlone: false }, undefined],
])("one site alone %s", (_, { siteDays, lasts, isAlone }, count) => {
  const [site, wave] = [
    { downtime: HOUR, onset: 0, lasts },
    { sites: isAlone ? 1 : 3, isAlone },
  ];
  expect(strongestEvidence([site], wave, { ...baselineOf([0, 0, 0]), siteDays })?.count).toBe(count);
});

it("the evidence counts every site with at least that much downtime", () => {
  const [wave, baseline] = [{ sites: 30, isAlone: false }, baselineOf(Array(270).fill(10 * MINUTE))];
  const equal = troubled(...Array(20).fill(HOUR), ...Array(5).fill(10 * MINUTE));
  const different = troubled(...Array.from({ length: 20 }, (_, index) => 2 * HOUR - index * MINUTE));
  expect(strongestEvidence(equal, wave, baseline)?.count).toBe(20);
  expect(strongestEvidence(different, wave, baseline)?.count).toBe(20);
});

it("five long outages that no other site had weigh more than ten that some others had too", () => {
  const baseline = baselineOf([...Array(20).fill(HOUR), ...Array(262).fill(0)]);
  const sites = troubled(...Array(5).fill(5 * HOUR), ...Array(5).fill(HOUR));
  expect(strongestEvidence(sites, CANARY, baseline)).toMatchObject({ count: 5, downtime: 5 * HOUR });
});

it("a site is compared with the wave only if it lacked the version when the trouble began", () => {
  const others = [-HOUR, HOUR, Number.POSITIVE_INFINITY].map((exposedAt) => ({ exposedAt, downtime: 0, lasts: false }));
  expect(evidenceOf(troubled(HOUR, HOUR), 3, { ...baselineOf([]), others }).others).toEqual({ unhealthy: 0, of: 2 });
});

it("troubled sites that have got the version since excuse it only if no other site is left", () => {
  const [later, baseline] = [{ exposedAt: HOUR, downtime: HOUR, lasts: true }, baselineOf([0, 0])];
  expect(sparesOthers(troubled(HOUR), { ...baseline, others: [later, ...baseline.others] })).toBe(true);
  expect(sparesOthers(troubled(HOUR), { ...baseline, others: [later] })).toBe(false);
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
