/** The real hub judges real agents by their downtime. The clusters say which version they hold. */
import { afterEach, expect, test } from "vitest";
import { type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { Undo } from "../lab/demo/undo.ts";
import { kindNamed } from "../lab/kube/catalog.ts";
import { DrillFleet, SAFE_FILE } from "./drill-fleet.ts";
import { type DrillSite, setDamage } from "./drill-site.ts";

const undo = new Undo();
afterEach(() => undo.all());

/** Five canaries soak for a quarter of an hour, and the wave can do without two of them. */
const FILE = {
  ...SAFE_FILE,
  waves: [
    { name: "canary", sites: { ring: "lab" }, soak: "15m", success: "60%" },
    { name: "rest", success: "95%" },
  ],
};
const LONG = 900_000;

function versionAt({ cluster }: DrillSite): number {
  const deployment = cluster.store.get(kindNamed("deployments"), "shop", "pos") ?? {};
  return Number(["spec", "template", "metadata", "annotations"].reduce(objectAt, deployment as JsonObject)["seq"]);
}

class Story {
  readonly fleet = new DrillFleet();

  static async begin(): Promise<Story> {
    const story = new Story();
    await story.fleet.start(undo);
    return story;
  }

  get minute(): number {
    return this.fleet.clock.monotonic() / 60_000;
  }

  get canaries(): DrillSite[] {
    return this.fleet.sites.slice(0, 5);
  }

  get others(): number[] {
    return this.fleet.sites.slice(5).map(versionAt);
  }

  async release(version: number): Promise<void> {
    const { length } = (await this.fleet.rollouts()).runs;
    this.fleet.name("pos", this.fleet.publish("pos", version, { mode: "good" }), FILE);
    await this.fleet.untilHubHasRead(length);
  }

  async pass(minutes: number, isOver = (): boolean => false): Promise<void> {
    for (const end = this.minute + minutes; this.minute < end && !isOver();) await this.fleet.tick();
  }

  untilEverywhere(version: number): Promise<void> {
    return this.pass(45, () => this.fleet.sites.every((site) => versionAt(site) === version));
  }
}

test(
  "dead shops hold a run in a fleet with short link drops, also after the next merge",
  async () => {
    const story = await Story.begin();
    const { fleet } = story;
    // Each shop loses its link for two minutes in every twelve. The shops take turns.
    fleet.afterTick = async () => {
      for (const [index, site] of fleet.sites.entries())
        await setDamage(site, "link", (story.minute + 5.3 * index) % 12 < 2);
    };
    await story.pass(12);
    await story.release(2);
    await story.pass(8);
    const [dead, alive] = [story.canaries.slice(0, 2), story.canaries.slice(2)];
    expect(dead.map(versionAt)).toEqual([2, 2]);
    for (const site of dead) await setDamage(site, "machine", true);
    await story.pass(25);
    expect(story.others).toEqual([1, 1, 1, 1]);
    expect(await fleet.skerry("rollout status pos")).toMatch(
      /2 of 5 sites in wave "canary" have been offline for 2\d min or more since their update to 2.0.0. That happened to 0 of/,
    );

    await story.release(3);
    await story.pass(30);
    expect(alive.map(versionAt)).toEqual([3, 3, 3]);
    expect(story.others).toEqual([1, 1, 1, 1]);

    expect(await fleet.skerry("rollout resume pos --who ada --reason replaced")).toContain('In wave "rest"');
    await story.pass(20, () => story.others.every((version) => version === 3));
    expect(story.others, await fleet.skerry("rollout status pos")).toEqual([3, 3, 3, 3]);
  },
  LONG,
);

test(
  "a link that comes and goes holds a run, and the fix reaches these canaries without a command",
  async () => {
    const story = await Story.begin();
    const { fleet } = story;
    fleet.afterTick = async () => {
      for (const [index, site] of fleet.sites.entries())
        await setDamage(site, "link", versionAt(site) === 2 && (story.minute + 2 * index) % 10 < 2.5);
    };
    await story.release(2);
    await story.pass(40);
    expect(story.canaries.map(versionAt)).toEqual([2, 2, 2, 2, 2]);
    expect(story.others).toEqual([1, 1, 1, 1]);

    await story.release(3);
    await story.untilEverywhere(3);
    expect(fleet.sites.map(versionAt)).toEqual(fleet.sites.map(() => 3));
  },
  LONG,
);

test(
  "an application that blips at all sites with any version completes",
  async () => {
    const story = await Story.begin();
    const { fleet } = story;
    const updatedAt = new Map<DrillSite, number>();
    let blips = 0;
    fleet.afterTick = async () => {
      for (const [index, site] of fleet.sites.entries()) {
        if (versionAt(site) === 2 && !updatedAt.has(site)) updatedAt.set(site, story.minute);
        // A site rightly rolls a version back that crashes before its commit.
        const isUpdating = story.minute - (updatedAt.get(site) ?? Number.NEGATIVE_INFINITY) < 2;
        const isDown = !isUpdating && (story.minute + 3.1 * index) % 8 < 0.4;
        if (isDown && !site.damage.has("pos") && versionAt(site) === 2) blips += 1;
        if (isDown !== site.damage.has("pos")) await setDamage(site, "pos", isDown);
      }
    };
    await story.pass(10);
    await story.release(2);
    await story.untilEverywhere(2);
    expect(fleet.sites.map(versionAt), await fleet.skerry("rollout status pos")).toEqual(fleet.sites.map(() => 2));
    expect(blips).toBeGreaterThanOrEqual(story.canaries.length);
  },
  LONG,
);
