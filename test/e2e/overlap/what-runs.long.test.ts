/** Plays each row of the manual's page "What do the shops run?", each with a bundle of its own. */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Site } from "../../lab/demo/stage.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { waitFor } from "../../support/wait.ts";
import { Shops } from "./shops.ts";

const PAGE = readFileSync(new URL("../../../docs/operate/what-runs.md", import.meta.url), "utf8");
const ROWS = PAGE.split(/^## /m)
  .slice(1)
  .flatMap((section) =>
    [...section.matchAll(/^\| (.+) \| (1\..+) \| (1\..+) \|$/gm)].map(([, action = "", lab, shop]) => ({
      scene: section.split("\n")[0] ?? "",
      action,
      expected: [lab, shop],
    })),
  );

const undo = new Undo();
let shops: Shops;
let shop: Site;
let pos = "";
beforeAll(async () => {
  // The second shop lets a run complete while the first one is offline.
  shops = await Shops.open(3, undo);
  shop = shops.stage.sites[1] as Site;
});
afterAll(() => undo.all());

async function type(command: string): Promise<void> {
  await shops.operator.must(command);
  await shops.rest();
}

/** Each key is a regular expression for a heading, or for a part of an action. */
const STEPS: Readonly<Record<string, (...words: string[]) => Promise<void>>> = {
  "While 1.0.1 soaks in the lab": () => play("release 1.0.1"),
  "While the run of 1.0.1 is paused": () => play("release 1.0.1, and run `skerry rollout pause pos`"),
  "After 1.0.1 has completed": () => play("complete 1.0.1"),
  "While the shop is offline": () => shops.setAbsent(shop, true),
  "release (\\S+)": (version) => {
    shops.edit(pos, version);
    return type(`skerry release ${pos}`);
  },
  "merge (1\\S+)": async (version) => {
    shops.edit(pos, version);
    await shops.stage.fleet.commit(`Change ${pos}`);
    await type("skerry apply");
  },
  "complete (\\S+)": async (version) => {
    await play(`release ${version}`);
    await shops.finishRun(pos);
    await waitFor(async () => expect(await shops.lastRun(pos)).toMatchObject({ version, phase: "completed" }));
  },
  "complete (\\S+) and (\\S+)": (first, second) => play(`complete ${first}, and complete ${second}`),
  "complete (\\S+) together with a new password": (version) => play(`set a new password, and complete ${version}`),
  "set a new password": () => type(`printf new | skerry secret set ${pos} DB_PASSWORD`),
  "rotate the password": async () => {
    await play("set a new password, and run `skerry rollout start pos --records-only`");
    await shops.finishRun(pos);
  },
  "merge (?:a new printer for the shop|that printer)": async () => {
    await shops.mergePrinter(pos, shop, "new");
    await type("skerry apply");
  },
  "deliver a new printer": async () => {
    await play("merge that printer");
    await shops.finishRun(pos);
    expect((await shops.till(pos, shop)).printer).toBe("new");
  },
  "run `(skerry [^`]+)`( twice)?": async (command, twice) => {
    const typed = command.replace(" pos", ` ${pos}`).replace("redeploy", `redeploy ${shop.id}`);
    for (const reason of twice ? ["first", "second"] : ["test"]) await type(`${typed} --reason ${reason}`);
  },
};

async function play(action: string): Promise<void> {
  for (const part of action.split(", and ")) {
    const found = Object.entries(STEPS).flatMap(([pattern, step]) => {
      const words = new RegExp(`^${pattern}$`).exec(part)?.slice(1);
      return words === undefined ? [] : [() => step(...words)];
    });
    expect(found, part).toHaveLength(1);
    await found[0]?.();
  }
}

async function described(site: Site): Promise<string> {
  const { version, password, printer } = await shops.till(pos, site);
  return [version, password === "new" && "new password", printer === "new" && "new printer"].filter(Boolean).join(", ");
}

test("the page has its tables", () => expect(ROWS.length).toBeGreaterThanOrEqual(15));

test.each(ROWS.map((row, index) => ({ ...row, index })))(
  "$scene, you $action",
  async ({ scene, action, expected, index }) => {
    pos = `pos-${String.fromCodePoint(97 + index)}`;
    await shops.install(pos, "old");
    await play(scene);
    await play(action);
    await shops.setAbsent(shop, false);
    await shops.rest();
    const sites = shops.stage.sites.slice(0, 2);
    await waitFor(async () => expect(await Promise.all(sites.map(described))).toEqual(expected));
  },
  600_000,
);

test("after a revert, a release is refused until the bad change has left main", async () => {
  pos = "pos-in-git";
  await shops.install(pos, "old");
  await play("complete 1.0.1");
  const [command] = /skerry revert [^`]*/.exec(await shops.operator.must(`skerry revert ${pos} --reason bad`)) ?? [];
  await type(`sed -i s/usual/other/ bundles/${pos}/bundle.yaml`);
  expect(await shops.operator.must(`! skerry release ${pos} 2>&1`)).toContain("--accept reverted:1.0.1");
  await type(`${command} --push`);
  await type(`skerry release ${pos}`);
  await shops.finishRun(pos);
  await waitFor(async () => expect(await shops.till(pos, shop)).toMatchObject({ version: "1.0.0", printer: "other" }));
}, 600_000);

test("neither a release nor the scheduled job brings a reverted printer back", async () => {
  pos = "pos-printer";
  await shops.install(pos, "old");
  await play("deliver a new printer, and run `skerry rollout revert pos`, and complete 1.0.1");
  const { text } = await shops.operator.type("skerry apply --catch-up");
  expect(text).toContain(`the newest values for ${pos} were reverted at ${shop.id}`);
  await shops.rest();
  expect(await shops.lastRun(pos)).not.toHaveProperty("recordsOnly");
  expect(await described(shop)).toBe("1.0.1");
}, 600_000);

test("a release says that it keeps a person's pause, and is silent about that of another bundle", async () => {
  const release = (bundle: string): Promise<string> => {
    shops.edit(bundle, "1.0.2");
    return shops.operator.must(`skerry release ${bundle}`);
  };
  await shops.install("next-door", "old");
  pos = "pos-paused";
  await shops.install(pos, "old");
  await play("While the run of 1.0.1 is paused");
  expect(await release("next-door")).not.toContain("the pause stays");
  expect(await release(pos)).toContain("the pause stays");
}, 600_000);
