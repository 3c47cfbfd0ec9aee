/** `skerry bundle revert` finds the same edits as `skerry revert`, and needs no hub for them. */
import { renameSync } from "node:fs";
import { join } from "node:path";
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

  await typeAndMerge(made, "1.4.3", ["1.4.4", "1.4.5"]);
  expect(made.host.origin.git("diff", "--name-only", good, "main")).toBe("NOTES.md");
});

test("the command restores a version whose commit a squash merge has dropped", async () => {
  const made = await team();
  const laptop = made.host.clone();
  greeting("good")(laptop);
  expect(await laptop.skerry("release", "pos", "--branch", "review", ...made.key("ada"))).toMatchObject({ code: 0 });
  await made.ship("review");
  await made.ship(greeting("bad"));

  await typeAndMerge(made, "1.4.3", ["1.4.4"]);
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

test.each([
  ["is deleted", (clone: Clone) => clone.git("rm", "-rq", "bundles/pos-hotfix")],
  ["stays", () => {}],
])("the fix of a hotfix whose folder %s is still in main after a revert to it", async (_, endHotfix) => {
  const made = await team();
  await made.ship((clone) => splitRollout(clone, "staging"));
  await made.ship((clone) => addHotfix(clone));
  await made.ship((clone) => [endHotfix(clone), greeting("fixed")(clone), replicas(7)(clone)]);
  const bad = made.versionIn("staging") ?? "";

  const clone = made.host.clone();
  expect(await clone.skerry("bundle", "revert", "pos", bad, "--to", "1.4.3-hotfix.1")).toMatchObject({ code: 0 });
  expect(clone.git("show", `HEAD:${TILL}`)).toMatch(/replicas: 2.*greeting: "fixed"/s);
  expect(clone.git("show", `HEAD:${SOURCE}`)).toContain("rollouts: [staging]");
});

test("the command keeps a folder that was renamed with the reverted version", async () => {
  const made = await team();
  await made.ship((clone) => {
    replicas(7)(clone);
    renameSync(join(clone.folder, "bundles/pos"), join(clone.folder, "bundles/tills"));
  });
  const clone = made.host.clone();
  expect(await clone.skerry("bundle", "revert", "pos", "1.4.3", "--to", "1.4.2")).toMatchObject({ code: 0 });
  expect(clone.git("show", "HEAD:bundles/tills/manifests/till.yaml")).toContain("replicas: 2");
});

test("a file that another bundle reads is restored only on request", async () => {
  const made = await team();
  await made.ship((clone) => {
    dish("soup")(clone);
    clone.write("common/kustomization.yaml", "namespace: shop\nresources: [menu.yaml]\n");
    clone.write("bundles/pos/kustomization.yaml", "resources: [manifests/till.yaml, ../../common]\n");
    clone.edit(SOURCE, /content:.*/, "content: { kustomize: . }");
  });
  await made.ship((clone) => [dish("salad")(clone), replicas(7)(clone)]);
  const clone = made.host.clone();
  clone.write("bundles/signage/bundle.yaml", clone.read(SOURCE).replace("name: pos", "name: signage"));
  clone.write("bundles/signage/kustomization.yaml", "resources: [../../common]\n");
  clone.git("add", "--all");
  clone.git("commit", "--quiet", "-m", "Add the signage");
  const revert = (...more: string[]) => clone.skerry("bundle", "revert", "pos", "1.4.4", "--to", "1.4.3", ...more);

  expect(await revert()).toMatchObject({
    code: 1,
    text: expect.stringMatching(/still in common\/menu\.yaml, which signage also reads.*--with-shared/),
  });
  expect(clone.git("show", `HEAD:${TILL}`)).toContain("replicas: 2");
  expect(clone.read(MENU)).toContain("salad");

  clone.replies = ["n"];
  expect(await revert()).toMatchObject({ code: 1, text: expect.stringContaining("Also restore common/menu.yaml") });
  expect(clone.read(MENU)).toContain("salad");
  clone.replies = ["y"];
  expect(await revert()).toMatchObject({ code: 0 });
  expect(clone.git("show", `HEAD:${MENU}`)).toContain("soup");

  clone.git("reset", "--quiet", "--hard", "HEAD~");
  clone.replies = undefined;
  expect(await revert("--with-shared")).toMatchObject({ code: 0 });
  expect(clone.git("show", `HEAD:${MENU}`)).toContain("soup");
});
