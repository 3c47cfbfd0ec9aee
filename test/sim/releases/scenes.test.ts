/** Plays single scenes in a calm world, with the generated file. The sites say what they run. */
import { expect, test } from "vitest";
import { Release, type Result } from "./release.ts";
import { FILES } from "./rollout-files.ts";
import type { Situation } from "./situations.ts";
import { DAY, type Episode, type Fault, HOUR, MIN, STEP, type World } from "./world.ts";
import { drawFault, drawWorld } from "./worlds.ts";

const SITES = 40;
const RELEASE_AT = 10 * HOUR;
/** The generated file soaks for this long before its last wave. */
const SOAKS = 50 * HOUR;

function play(situation: Situation, fault?: Fault): Result {
  const sites = Array.from({ length: SITES }, (_, index) => ({
    index,
    isLab: index < 3,
    region: index % 4,
    link: [],
    power: [],
  }));
  const world: World = { sites, about: [], releaseAt: RELEASE_AT };
  return new Release({
    seed: 1,
    world,
    fault,
    bundles: ["pos", "menu"],
    file: FILES.generated,
    situation,
  }).play();
}

/** The version makes `kind` fail at all sites, from half an hour after their commit. */
function everywhere(kind: string): Fault {
  const hits = new Map(Array.from({ length: SITES }, (_, index) => [index, true]));
  return { kind, hits, episodes: (_, at) => [[at + 30 * MIN, 99 * DAY]], about: kind };
}

/** Another team releases a version of `menu` that breaks it. */
function badMenu(afterMs: number): Situation {
  const plan: Situation["plan"] = (release) => {
    release.at(RELEASE_AT + afterMs, () => release.publish("menu"));
    release.onStart("menu", ({ shop }) => shop.suffer("menu", [[release.fleet.now + 30 * MIN, 99 * DAY]]));
  };
  return { bundles: 2, leadMs: DAY, plan };
}

test("another team's later bad release does not delay a good one", () => {
  const { heldBy, lastWaveMs } = play(badMenu(HOUR));
  expect(heldBy).toBeNull();
  expect(lastWaveMs).toBeLessThan(SOAKS + 2 * HOUR);
});

test("its earlier release holds both runs, but pauses only its own", () => {
  expect(play(badMenu(-15 * MIN)).heldBy).toBe("suspect (harm) in first");
});

/** The canary loses its link for an hour, so many hours after its update. */
function canaryOutages(...hours: number[]): Fault {
  const isOfCanary = (at: number): boolean => at > RELEASE_AT + HOUR && at < RELEASE_AT + 5 * HOUR;
  const outages = (at: number): Episode[] => hours.map((hour) => [at + hour * HOUR, at + (hour + 1) * HOUR]);
  return { ...everywhere("link"), episodes: (_, at) => (isOfCanary(at) ? outages(at) : []) };
}

test("one outage of the canary delays a run until it is a day old", () => {
  expect(play({}, canaryOutages(5)).lastWaveMs / HOUR).toBeCloseTo(SOAKS / HOUR + 6, -0.5);
});

test("after outages that keep returning, the canary soaks for a second day", () => {
  expect(play({}, canaryOutages(5, 15, 25)).lastWaveMs / HOUR).toBeCloseTo(SOAKS / HOUR + 26 + 24, -0.5);
});

test("a version that harms another bundle pauses its run", () => {
  expect(play({}, everywhere("menu"))).toMatchObject({ heldBy: "harmed in first", hurt: 3 });
});

test("patches of the lab delay a good release by one soak of the lab at most", () => {
  const plan: Situation["plan"] = ({ fleet }) => {
    const reboots = [27 * HOUR, 27.5 * HOUR].map((ms) => [RELEASE_AT + ms, RELEASE_AT + ms + STEP] as const);
    for (const { shop } of fleet.places.slice(0, 3)) shop.suffer("power", reboots);
  };
  const { heldBy, lastWaveMs } = play({ plan });
  expect(heldBy).toBeNull();
  expect(lastWaveMs).toBeLessThan(SOAKS + 6 * HOUR);
});

test("an application with a blip each day ends its soaks", () => {
  const plan: Situation["plan"] = ({ fleet, random }) => {
    for (const { shop } of fleet.places) {
      const starts = Array.from({ length: 16 }, (_, day) => (day - 8) * DAY + STEP * random.integer(0, 287));
      shop.suffer(
        "pos",
        starts.map((start) => [start, start + STEP]),
      );
    }
  };
  const { heldBy, lastWaveMs } = play({ plan, leadMs: 8 * DAY });
  expect(heldBy).toBeNull();
  expect(lastWaveMs).toBeLessThan(SOAKS + DAY);
});

test("a seed draws the same world and the same fault again", () => {
  const [first, second] = [drawWorld(7, SITES), drawWorld(7, SITES)];
  expect(first).toEqual(second);
  expect(drawFault(7, first).hits).toEqual(drawFault(7, second).hits);
  expect(drawWorld(8, SITES)).not.toEqual(first);
});
