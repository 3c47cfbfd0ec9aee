import { describe, expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import type { Plan } from "../../../shared/waves/plan.ts";
import { spreadWarnings } from "../../../shared/waves/stratify.ts";
import { memberOf, specOf, targetOf } from "../../hub/rollout/samples.ts";
import { fc } from "../../support/property.ts";

const ids = fc.uniqueArray(fc.integer({ min: 1, max: 9999 }), { minLength: 20, maxLength: 60 });
const seeds = fc.string({ minLength: 1, maxLength: 8 });
const takes = fc.array(fc.integer({ min: 1, max: 60 }), { maxLength: 4 });

/** The fleets are large enough that each share has a site. */
function planOf(numbers: readonly number[], shares: readonly number[], seed: string): Plan {
  const waves = shares.map((share, index) => ({ name: `w${index}`, take: `${share}%` }));
  const fleet = numbers.map((number) => memberOf(`s-${number}`));
  return createPlan(specOf({ waves }), targetOf(2), fleet, seed);
}

function waveBySite(result: Plan): Map<string, string> {
  return new Map(result.waves.flatMap((wave) => wave.sites.map((site) => [site, wave.name])));
}

const percentages = fc.integer({ min: 1, max: 60 });

function siteWithLabels(number: number): FleetMember {
  const model = number % 7 === 0 ? {} : { model: `m${number % 2}` };
  return memberOf(`s-${number}`, { region: `r${number % 5}`, ...model });
}

function spreadWave(numbers: readonly number[], first: number, seed: string) {
  const fleet = numbers.map(siteWithLabels);
  const spec = specOf({ waves: [{ name: "a", take: `${first}%`, spread: ["region", "model"] }] });
  const sites = new Set(createPlan(spec, targetOf(2), fleet, seed).waves[0]?.sites);
  return { fleet, taken: fleet.filter(({ id }) => sites.has(id)), of: sites.size };
}

function valuesOf(members: readonly FleetMember[]): string[] {
  return [...new Set(members.flatMap(({ labels }) => Object.values(labels)))];
}

function countByLabels(members: readonly FleetMember[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { labels } of members) {
    const key = `${labels["region"]} ${labels["model"]}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
}

describe("plan", () => {
  it("puts each site in exactly one wave", async () => {
    await fc.assert(
      fc.property(ids, takes, seeds, (numbers, shares, seed) => {
        const sites = planOf(numbers, shares, seed).waves.flatMap((wave) => wave.sites);
        expect(sites.toSorted()).toEqual(numbers.map((number) => `s-${number}`).toSorted());
      }),
    );
  });

  it("does not depend on the order of the fleet", async () => {
    await fc.assert(
      fc.property(ids, takes, seeds, (numbers, shares, seed) => {
        expect(planOf(numbers.toReversed(), shares, seed)).toEqual(planOf(numbers, shares, seed));
      }),
    );
  });

  it("moves at most one site from each wave to the next when a site joins", async () => {
    await fc.assert(
      fc.property(ids, takes, seeds, (numbers, shares, seed) => {
        const before = waveBySite(planOf(numbers, shares, seed));
        const after = waveBySite(planOf([...numbers, 10_000], shares, seed));
        const moved = [...before].filter(([site, wave]) => after.get(site) !== wave);
        expect(moved.length).toBeLessThanOrEqual(shares.length);
      }),
    );
  });

  it("takes as many sites as `take` and `upTo` say, also in a spread wave", async () => {
    await fc.assert(
      fc.property(ids, percentages, percentages, seeds, (numbers, first, more, seed) => {
        const upTo = Math.min(100, first + more);
        const waves = [
          { name: "a", take: `${first}%`, spread: ["region"] },
          { name: "b", upTo: `${upTo}%`, spread: ["region", "model"] },
        ];
        const fleet = numbers.map(siteWithLabels);
        const wanted = Math.ceil((upTo * numbers.length) / 100);
        const taken = Math.ceil((first * numbers.length) / 100);
        if (wanted <= taken) return;
        const result = createPlan(specOf({ waves }), targetOf(2), fleet, seed);
        expect(result.waves.slice(0, 2).map((wave) => wave.sites.length)).toEqual([taken, wanted - taken]);
        expect(result.waves.flatMap((wave) => wave.sites).toSorted()).toEqual(fleet.map(({ id }) => id).toSorted());
      }),
    );
  });

  it("gives each value a site in a spread wave that has room for that", async () => {
    await fc.assert(
      fc.property(ids, percentages, seeds, (numbers, first, seed) => {
        const { fleet, taken, of } = spreadWave(numbers, first, seed);
        expect(of).toBe(Math.ceil((first * fleet.length) / 100));
        expect(valuesOf(taken).length).toBeGreaterThanOrEqual(Math.min(of, valuesOf(fleet).length));
      }),
    );
  });

  it.each([
    ["5%", 1, []],
    [1, 0, [expect.stringContaining("has a site with model=b;")]],
  ])("with take: %s, gives a rare model %i sites, and otherwise warns", (take, sites, warnings) => {
    const fleet = Array.from({ length: 300 }, (_, index) => memberOf(`s-${index}`, { model: index < 6 ? "b" : "a" }));
    const spec = specOf({ waves: [{ name: "canary", take, spread: ["model"] }] });
    const plan = createPlan(spec, targetOf(2), fleet, "seed");
    expect(plan.waves[0]?.sites.filter((site) => /^s-[0-5]$/.test(site))).toHaveLength(sites);
    expect(spreadWarnings(spec, plan, fleet)).toEqual(warnings);
  });

  it("gives each combination of labels its share of a spread wave, to within one site and the rare values", async () => {
    await fc.assert(
      fc.property(ids, percentages, seeds, (numbers, first, seed) => {
        const { fleet, taken, of } = spreadWave(numbers, first, seed);
        const withShare = new Set(
          [...countByLabels(fleet)].flatMap(([key, size]) => (size * of >= fleet.length ? key.split(" ") : [])),
        );
        const rare = valuesOf(fleet).filter((value) => !withShare.has(value)).length;
        for (const [key, size] of countByLabels(fleet)) {
          const proportional = (size * of) / fleet.length;
          expect(Math.abs((countByLabels(taken).get(key) ?? 0) - proportional)).toBeLessThan(1 + rare);
        }
      }),
    );
  });

  it("moves at most one site per combination of labels, and one more, when a site joins a spread wave", async () => {
    await fc.assert(
      fc.property(ids, percentages, seeds, (numbers, first, seed) => {
        const before = new Set(spreadWave(numbers, first, seed).taken.map(({ id }) => id));
        const after = spreadWave([...numbers, 10_000], first, seed);
        const now = new Set(after.taken.map(({ id }) => id));
        const moved = numbers.map(siteWithLabels).filter(({ id }) => before.has(id) !== now.has(id));
        expect(moved.length).toBeLessThanOrEqual(countByLabels(after.fleet).size + 1);
      }),
    );
  });

  it("rounds the share of the remaining sites up", async () => {
    await fc.assert(
      fc.property(ids, takes, seeds, (numbers, shares, seed) => {
        const result = planOf(numbers, shares, seed);
        let remaining = numbers.length;
        for (const [index, share] of shares.entries()) {
          const taken = result.waves[index]?.sites.length ?? 0;
          expect(taken * 100).toBeGreaterThanOrEqual(share * remaining);
          expect((taken - 1) * 100).toBeLessThan(share * remaining);
          remaining -= taken;
        }
      }),
    );
  });

  it("chooses other canaries with another seed, and not the first sites of the alphabet", () => {
    const numbers = Array.from({ length: 200 }, (_, index) => index + 100);
    const first = planOf(numbers, [5], "one").waves[0]?.sites ?? [];
    const second = planOf(numbers, [5], "two").waves[0]?.sites ?? [];
    const alphabet = numbers.slice(0, 10).map((number) => `s-${number}`);
    expect(first).toHaveLength(10);
    expect(first.toSorted()).not.toEqual(alphabet);
    expect(first.toSorted()).not.toEqual(second.toSorted());
  });
});
