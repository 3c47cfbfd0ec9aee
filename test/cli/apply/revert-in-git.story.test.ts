/** Types the Git command with which `skerry revert` ends, and merges its commit. */
import { execSync } from "node:child_process";
import { expect, test } from "vitest";
import { revertInGit } from "../../../cli/inspect/revert-in-git.ts";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { configMap, useBuildTools } from "../build/chart-fleet.ts";
import { addHotfix, greeting, replicas, SOURCE, splitRollout, TILL, team } from "./team.ts";

useBuildTools();

const MENU = "common/menu.yaml";
const dish = (name: string) => (clone: Clone) => clone.write(MENU, configMap(`dish: ${name}`, "menu"));

async function typeAndMerge({ host, ship }: Awaited<ReturnType<typeof team>>, to: string, versions: string[]) {
  const clone = host.clone("--no-local");
  const { command = "", sharedFiles } = (await revertInGit(clone.folder, { bundle: "pos", to, versions })) ?? {};
  clone.git("config", "user.name", "Developer");
  clone.git("config", "user.email", "developer@example.com");
  execSync(command, { cwd: clone.folder });
  clone.git("push", "--quiet", "origin", "HEAD:refs/heads/revert");
  await ship("revert");
  return sharedFiles;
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
