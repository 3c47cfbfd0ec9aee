import { expect, it } from "vitest";
import { kindNamed } from "../../lab/kube/catalog.ts";
import { uidOf } from "../../lab/kube/store.ts";
import { fc, unbiasedSample } from "../../support/property.ts";
import { waitUntil } from "../../support/wait.ts";
import { PASSWORD_BUNDLE, recordWithPassword } from "./password-bundle.ts";
import { PasswordJudge } from "./password-judge.ts";
import { DEADLINE_MS } from "./phased-bundle.ts";
import { openShop, type Shop } from "./shop.ts";

const STORIES = Number(process.env["SKERRY_STORIES"] ?? 16);
const CONFIG_MAPS = kindNamed("configmaps");

interface Story {
  shop: Shop;
  judge: PasswordJudge;
  /** The highest version so far, and the newest site record. */
  seq: number;
  record: number;
  /** A random number of this step. */
  pick: number;
}

const assignNewest = ({ shop, seq, record }: Story): Promise<void> => shop.release(seq, { record });

const STEPS = {
  "all goes well": ({ shop }) => shop.finish(),
  "one Job succeeds": ({ shop, pick }) => shop.endPods("ready", pick % 2 === 0 ? "make-user" : "migrate"),
  "one Job fails": ({ shop, pick }) => shop.endPods("crash", pick % 2 === 0 ? "make-user" : "migrate"),
  "the deadline passes": ({ shop }) => shop.pass(DEADLINE_MS),
  "a new version comes": (story) => assignNewest(Object.assign(story, { seq: story.seq + 1 })),
  "the password is rotated": (story) => {
    story.shop.giveRecord(recordWithPassword(++story.record));
    return assignNewest(story);
  },
  "the datastore loses a deletion": ({ shop: { lab }, judge: { pruned }, pick }) => {
    const object = pruned[pick % pruned.length];
    if (object && lab.store.get(CONFIG_MAPS, "shop", object.metadata.name) === null) lab.store.put(CONFIG_MAPS, object);
  },
  "the agent is killed during the next step": ({ shop, pick }) => shop.killAfter(pick),
  "the agent moves": ({ shop }) => shop.move(),
  "the disk is lost": ({ shop, judge }) => {
    judge.forget();
    return shop.loseDisk();
  },
} satisfies Record<string, (story: Story) => unknown>;
type StepName = keyof typeof STEPS;

const stepNames = fc.oneof(fc.constantFrom<StepName>("all goes well", "the password is rotated"), {
  arbitrary: fc.constantFrom(...(Object.keys(STEPS) as StepName[])),
  weight: 3,
});
const stories = fc.array(fc.tuple(stepNames, fc.nat(20)), { minLength: 10, maxLength: 10 });

it.each((await unbiasedSample(stories, STORIES)).map((steps) => ({ steps })))(
  "a password reaches its server, and what was pruned stays pruned: story %#",
  async ({ steps }) => {
    const shop = await openShop({ bundle: PASSWORD_BUNDLE });
    const judge = new PasswordJudge();
    shop.lab.store.subscribe((change) => judge.read(change));
    const story: Story = { shop, judge, seq: 1, record: 2, pick: 0 };
    shop.giveRecord(recordWithPassword(story.record));
    await assignNewest(story);
    await shop.finish();
    await STEPS["a new version comes"](story);
    await shop.finish();
    expect(judge.pruned).toHaveLength(1);
    const isPruned = async (): Promise<boolean> => {
      await shop.settle();
      const present = new Set(shop.lab.store.list(CONFIG_MAPS).map(uidOf));
      return !judge.pruned.some((object) => present.has(uidOf(object)));
    };
    const told: string[] = [];
    for (const [name, pick] of [...steps, ["all goes well", 0], ["all goes well", 0]] as const) {
      story.pick = pick;
      await STEPS[name](story);
      if (!name.includes("killed")) await shop.settle();
      told.push(`${name} (${pick}): ${shop.state()}`);
      expect(judge.broken, told.join("\n")).toEqual([]);
      // Only a site that calls itself settled has promised anything about the end of its update.
      if (!/^(committed|reverted)/.test(shop.state())) continue;
      expect(judge.passwords.server, told.join("\n")).toBe(judge.passwords.secret);
      await waitUntil(isPruned, () => `all that was pruned is gone, after\n${told.join("\n")}`);
    }
  },
);
