/** A run that begins without history uses what the hub learns while the run goes on. */
import { describe, expect, test } from "vitest";
import { Release, type Result } from "./release.ts";
import type { Situation } from "./situations.ts";
import { DAY, type Fault, HOUR, type World } from "./world.ts";

const SITES = 24;
const RELEASE_AT = 10 * HOUR;
const FOR_GOOD = 99 * DAY;
const FILE = {
  waves: [
    { name: "lab", sites: { ring: "lab" }, soak: "4h" },
    { name: "canary", take: 3, soak: "1d", success: "90%" },
    { name: "early", take: 6, soak: "1d", success: "90%" },
    { name: "rest" },
  ],
};

function play(situation: Situation, fault?: Fault): Result {
  const sites = Array.from({ length: SITES }, (_, index) => ({
    index,
    isLab: index < 3,
    region: 0,
    link: [],
    power: [],
  }));
  const world: World = { sites, about: [], releaseAt: RELEASE_AT };
  return new Release({ seed: 1, world, fault, bundles: ["pos", "menu"], file: FILE, situation }).play();
}

/** A hub that is upgraded from 0.11.0 has no record of trouble. */
function upgradeAfterSixHours({ at, fleet: { places, model } }: Release): void {
  at(RELEASE_AT + 6 * HOUR, () => {
    for (const { id } of places) {
      const { trouble: _, ...site } = model.hub.member(id).site;
      model.hub.addSite({ ...model.hub.member(id), site });
    }
  });
}

describe.each<[string, Situation]>([
  ["a new hub", { watchedMs: HOUR }],
  ["a hub that is upgraded during the run", { watchedMs: HOUR, plan: upgradeAfterSixHours }],
])("with %s", (_, hub) => {
  test("a lasting fault of another bundle at one canary does not hold a good version", () => {
    const plan = (release: Release): void => {
      hub.plan?.(release);
      release.at(RELEASE_AT + 40 * HOUR, () => {
        const { sites } = release.fleet.model.hub.run("pos");
        const canary = release.fleet.places.find(({ id }) => sites.get(id)?.wave === 1);
        if (canary === undefined) throw new Error("the run has no canary");
        canary.shop.suffer("menu", [[release.fleet.now, FOR_GOOD]]);
      });
    };
    const { heldBy, lastWaveMs } = play({ ...hub, plan });
    expect(heldBy).toBeNull();
    expect(lastWaveMs).toBeLessThan(3 * DAY);
  });

  test("harm to another bundle pauses the run", () => {
    const hits = new Map(Array.from({ length: SITES }, (_site, index) => [index, true]));
    const fault: Fault = { kind: "menu", hits, episodes: () => [[RELEASE_AT + 20 * HOUR, FOR_GOOD]], about: "" };
    expect(play(hub, fault)).toMatchObject({ heldBy: expect.stringMatching(/^harmed/), hurt: 6 });
  });
});
