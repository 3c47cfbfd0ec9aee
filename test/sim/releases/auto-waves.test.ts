/** Releases with the generated file, and nobody gives a command. The sites say what they run. */
import { expect, test } from "vitest";
import { ModelFleet } from "./model-fleet.ts";
import type { ModelSite } from "./model-site.ts";
import { FILES } from "./rollout-files.ts";
import { HOUR, MIN } from "./world.ts";

class Shops extends ModelFleet {
  /** All sites run the first version. */
  constructor(count: number) {
    super(
      Array.from({ length: count }, () => ({})),
      { holdForMs: MIN, deadlineMs: 10 * MIN },
    );
    this.release("pos", { pos: { waves: [] } });
    this.play();
  }

  /** Returns the phase in which the run comes to rest. */
  play(): string {
    for (let turns = 0; turns < 150; turns += 1) {
      const { phase } = this.hub.run("pos");
      if (phase.kind === "completed" || phase.kind === "paused") break;
      this.tick(phase.kind === "rolling" && phase.step === "soaking" ? 6 * HOUR : 2 * MIN);
    }
    return this.hub.run("pos").phase.kind;
  }

  sitesOfWave(index: number): ModelSite[] {
    const { sites = [] } = this.hub.run("pos").plan.waves.at(index) ?? {};
    return sites.flatMap((id) => this.sites.get(id) ?? []);
  }

  countWith(version: string): number {
    return [...this.sites.values()].filter(({ bundles }) => bundles.get("pos")?.committed?.version === version).length;
  }
}

function failAt(sites: readonly ModelSite[], bad: string): void {
  for (const site of sites) site.works = (_bundle, version) => version !== bad;
}

test("a good version reaches all sites of each fleet from 1 to 50", () => {
  for (let count = 1; count <= 50; count += 1) {
    const fleet = new Shops(count);
    const version = fleet.release("pos", { pos: FILES.generated });
    expect([count, fleet.play()]).toEqual([count, "completed"]);
    expect(fleet.countWith(version)).toBeGreaterThanOrEqual(0.95 * count);
    for (let turns = 0; turns < 2; turns += 1) fleet.tick(2 * MIN);
    expect(fleet.countWith(version)).toBe(count);
  }
});

test.each([2, 9, 10, 40])("a version that fails everywhere stays in the first wave of %i sites", (count) => {
  const fleet = new Shops(count);
  const version = fleet.release("pos", { pos: FILES.generated });
  failAt([...fleet.sites.values()], version);
  expect(fleet.play()).toBe("paused");
  const tried = [...fleet.sites.values()].filter(({ bundles }) => bundles.get("pos")?.failed !== undefined);
  expect(new Set(tried)).toEqual(new Set(fleet.sitesOfWave(0)));
});

test.each([
  [3, -1, 1],
  [9, -1, 1],
  [12, 1, 1],
  [12, 2, 1],
  [40, 1, 1],
  [100, -1, 3],
])("among %i sites, a failure in wave %i at %i of them holds nothing up", (count, wave, failing) => {
  const fleet = new Shops(count);
  const version = fleet.release("pos", { pos: FILES.generated });
  failAt(fleet.sitesOfWave(wave).slice(0, failing), version);
  expect(fleet.play()).toBe("completed");
  for (let turns = 0; turns < 8; turns += 1) fleet.tick(2 * MIN);
  expect(fleet.countWith(version)).toBe(count - failing);
});

test("a file that tolerates no failure pauses for one", () => {
  const fleet = new Shops(40);
  const version = fleet.release("pos", { pos: { ...FILES.generated, failure: { over: "0%" } } });
  failAt(fleet.sitesOfWave(1).slice(0, 1), version);
  expect(fleet.play()).toBe("paused");
});

test.each([
  [2, 1],
  [12, 4],
  [30, 20],
])("a run of %i sites completes without %i that have long been silent, and they catch up", (count, silent) => {
  const fleet = new Shops(count);
  const ships = [...fleet.sites.values()].slice(0, silent);
  for (const ship of ships) ship.isOnline = false;
  fleet.tick(MIN);
  fleet.tick(30 * HOUR);
  const version = fleet.release("pos", { pos: FILES.generated });
  expect([fleet.play(), fleet.countWith(version)]).toEqual(["completed", count - silent]);
  for (const ship of ships) ship.isOnline = true;
  for (let turns = 0; turns < 8; turns += 1) fleet.tick(2 * MIN);
  expect(fleet.countWith(version)).toBe(count);
});
