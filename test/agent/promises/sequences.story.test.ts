import { expect, it } from "vitest";
import { kindNamed } from "../../lab/kube/catalog.ts";
import { fc, unbiasedSample } from "../../support/property.ts";
import { DEADLINE_MS, HOLD_MS, PHASES } from "./phased-bundle.ts";
import { openShop, type Shop } from "./shop.ts";

const STORIES = Number(process.env["SKERRY_STORIES"] ?? 16);

interface Story {
  shop: Shop;
  /** The highest version so far. */
  seq: number;
  /** A random number of this step. */
  pick: number;
}

const pickFrom = (names: readonly string[], pick: number): string => names[pick % names.length] ?? "";

const STEPS = {
  "all Pods go well": ({ shop }) => shop.endPods("ready"),
  "one workload goes well": ({ shop, pick }) => shop.endPods("ready", pickFrom(PHASES.flat(), pick)),
  "one Job fails": ({ shop, pick }) => shop.endPods("crash", pickFrom(["copy-a", "copy-b", "drop"], pick)),
  "all Jobs fail": ({ shop }) => shop.endPods("crash", "copy-a", "copy-b", "drop"),
  "an hour passes": ({ shop }) => shop.pass(HOLD_MS),
  "the deadline passes": ({ shop }) => shop.pass(DEADLINE_MS),
  "a new version comes": (story) => story.shop.release(++story.seq),
  "a person retries": ({ shop, seq, pick }) => shop.release(seq, { retry: true, run: `pos-${pick + 2}` }),
  "the hub asks for the committed version for a moment": async ({ shop }) => {
    const [assigned, state] = [shop.assigned(), shop.site().hold()];
    if (assigned === null || state?.committed == null || state.state === "verifying") return;
    await shop.release(state.committed.pair[1], { back: true });
    await shop.release(...assigned);
  },
  "the agent is killed during the next step": ({ shop, pick }) => shop.killAfter(pick),
  "the agent moves": ({ shop }) => shop.move(),
  "the disk is lost": ({ shop }) => shop.loseDisk(),
  "a node dies": ({ shop }) => shop.failNode(),
  "the dead nodes are deleted": ({ shop }) => shop.deleteDeadNodes(),
} satisfies Record<string, (story: Story) => unknown>;
type StepName = keyof typeof STEPS;

const stepNames = fc.oneof(fc.constant<StepName>("all Pods go well"), {
  arbitrary: fc.constantFrom(...(Object.keys(STEPS) as StepName[])),
  weight: 6,
});
const stories = fc.record({
  start: fc.constantFrom("first version", "takeover", "update", "update"),
  noReturn: fc.constantFrom(true, true, false),
  backoffLimit: fc.constantFrom(0, 6),
  steps: fc.array(fc.tuple(stepNames, fc.nat(20)), { minLength: 12, maxLength: 12 }),
});

// Each story is a test with a cluster of its own, which ends with it.
it.each(await unbiasedSample(stories, STORIES))(
  "an update keeps its order, and never goes back past a migration: story %#",
  async (plot) => {
    const shop = await openShop(plot);
    const story: Story = { shop, seq: 1, pick: 0 };
    if (plot.start === "takeover") await shop.runElsewhere();
    await shop.release(1);
    if (plot.start === "update") {
      await shop.finish();
      await shop.release(++story.seq);
    }
    await shop.endPods("ready", "db");
    const told: string[] = [];
    for (const [name, pick] of plot.steps) {
      story.pick = pick;
      await STEPS[name](story);
      if (!name.includes("killed")) await shop.settle();
      told.push(`${name} (${pick}): ${shop.state()}`);
      expect(shop.broken, [JSON.stringify({ ...plot, steps: undefined }), ...told].join("\n")).toEqual([]);
    }
    // A site that does nothing keeps every promise, so a good version must still get through.
    shop.restart();
    await shop.deleteDeadNodes();
    await shop.release(++story.seq);
    await shop.finish();
    expect([shop.state(), shop.broken], told.join("\n")).toEqual([`committed 1.${story.seq - 1}.0`, []]);
    expect(shop.lab.store.list(kindNamed("jobs"))).toEqual([]);
  },
);
