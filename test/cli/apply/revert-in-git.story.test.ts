/** Types the command with which `skerry revert` ends, and merges its commit. */
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { configMap, useBuildTools } from "../build/chart-fleet.ts";
import { addHotfix, greeting, replicas, SOURCE, splitRollout, TILL, team } from "./team.ts";

useBuildTools();

const MENU = "common/menu.yaml";
const dish = (name: string) => (clone: Clone) => clone.write(MENU, configMap(`dish: ${name}`, "menu"));

async function typeAndMerge({ host, ship }: Awaited<ReturnType<typeof team>>, to: string, versions: string[]) {
  const clone = host.clone("--no-local");
  const { code, text } = await clone.skerry("bundle", "revert", "pos", ...versions, "--to", to, "--branch", "revert");
  expect(code, text).toBe(0);
  await ship("revert");
  return /restores (.*), which other/.exec(text)?.slice(1) ?? [];
}

test("the command takes two versions out of main, of which one has changed only a shared file", async () => {
  const made = await team();
  await made.ship((clone) => {
    dish("soup")(clone);
    clone.write("common/kustomization.yaml", "namespace: shop\nresources: [menu.yaml]\n");
    clone.write("bundles/pos/kustomization.yaml", "resources: [manifests/till.yaml, ../../common]\n");
    clone.edit(SOURCE, /content:.*/, "content: { kustomize: . }");
  });
  const good = made.host.origin.git("rev-parse", "main");
  await made.ship(dish("salad"));
  await made.ship((clone) => [replicas(7)(clone), clone.write("NOTES.md", "This stays.\n")]);
  expect(made.versionIn()).toBe("1.4.5");

  expect(await typeAndMerge(made, "1.4.3", ["1.4.4", "1.4.5"])).toEqual([MENU]);
  expect(made.host.origin.git("diff", "--name-only", good, "main")).toBe("NOTES.md");
});

test("the command restores a version whose commit a squash merge has dropped", async () => {
  const made = await team();
  const laptop = made.host.clone();
  greeting("good")(laptop);
  expect(await laptop.skerry("release", "pos", "--branch", "review", ...made.key("ada"))).toMatchObject({ code: 0 });
  await made.ship("review");
  await made.ship(greeting("bad"));

  expect(await typeAndMerge(made, "1.4.3", ["1.4.4"])).toEqual([]);
  expect(made.fleet.pushed("main", TILL)).toContain('greeting: "good"');
  expect(made.versionIn()).toBe("1.4.3");
});

test("the command deletes the folder of a hotfix", async () => {
  const made = await team();
  await made.ship((clone) => splitRollout(clone, "staging"));
  await made.ship((clone) => addHotfix(clone));

  await typeAndMerge(made, "1.4.2", ["1.4.3-hotfix.1"]);
  expect(made.host.origin.git("ls-tree", "--name-only", "main:bundles")).toBe("pos");
  expect(made.versionIn()).toBe("1.4.2");
});

test("the command keeps uncommitted work, a later commit, and an age as the floor", async () => {
  const { host, ship } = await team();
  await ship((clone) => [greeting("bad")(clone), clone.edit(SOURCE, /$/, "floor: 60d\n")]);
  host.merge(host.open(replicas(7)));
  const clone = host.clone();
  const revert = () => clone.skerry("bundle", "revert", "pos", "1.4.3", "--to", "1.4.2");
  clone.edit(TILL, /^/, "# My fix.\n");
  const work = clone.read(TILL);
  expect(await revert()).toMatchObject({ code: 1, text: expect.stringContaining("uncommitted changes") });
  expect(clone.read(TILL)).toBe(work);

  clone.git("stash");
  expect(await revert()).toMatchObject({ code: 0 });
  expect(clone.git("show", `HEAD:${TILL}`)).toMatch(/replicas: 7.*greeting: "yes"/s);
  expect(clone.git("show", `HEAD:${SOURCE}`)).toContain("floor: 60d");
});

test("the command takes a version out that was published before the hotfix to which the sites return", async () => {
  const made = await team();
  await made.ship((clone) => splitRollout(clone, "staging"));
  await made.ship((clone) => [replicas(7)(clone), clone.edit(SOURCE, "1.4.2", "1.5.0")]);
  await made.ship((clone) => addHotfix(clone));

  await typeAndMerge(made, "1.4.3-hotfix.1", ["1.5.0"]);
  expect(made.fleet.pushed("main", TILL)).toContain("replicas: 2");
  expect(made.fleet.pushed("main", "bundles/pos-hotfix/manifests/till.yaml")).toContain("fixed");
});
