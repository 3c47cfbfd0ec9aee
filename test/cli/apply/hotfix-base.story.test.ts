/** These hotfixes go through real Git and the real build, without a hub. */
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { greeting, replicas, SOURCE, TILL, team } from "./team.ts";

/** The fix is another greeting in the base's manifest. */
function addHotfix(clone: Clone): void {
  clone.write("bundles/pos-hotfix/bundle.yaml", "kind: BundleSource/v1\nname: pos\nbase: 1.4.2\n");
  clone.write("bundles/pos-hotfix/manifests/till.yaml", clone.read(TILL).replace("yes", "fixed"));
}

test("the revert of its pull request rolls a hotfix back, and the newer version is still kept", async () => {
  const { host, ship, versionIn, fleet } = await team();
  await ship((clone) =>
    clone.write(
      "bundles/pos/manifests/menu.yaml",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: menu, namespace: shop }\n",
    ),
  );
  const { commit, text } = await ship(addHotfix);
  expect(text).toContain("1.4.2 -> 1.4.3-hotfix.1");
  expect(text).not.toContain("menu");
  await ship(host.revert(commit));
  expect(versionIn()).toBe("1.4.2");
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("keep: [1.4.3]");
});

test("after a revert to a hotfix whose folder is gone, the bundle's folder is whole, and has the fix", async () => {
  const { host, ship, versionIn } = await team();
  await ship(addHotfix);
  const { text } = await ship((clone) => [greeting("fixed")(clone), replicas(7)(clone)]);
  expect([versionIn(), text]).toEqual(["1.4.3", expect.stringContaining("deletes bundles/pos-hotfix")]);
  const clone = host.clone();
  const source = clone.read(SOURCE);
  expect(await clone.skerry("bundle", "revert", "pos", "1.4.3", "--to", "1.4.3-hotfix.1")).toMatchObject({ code: 0 });
  expect(clone.read(TILL)).toMatch(/replicas: 2.*greeting: "fixed"/s);
  expect(clone.read(SOURCE)).toBe(source);
});
