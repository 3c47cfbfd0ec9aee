import { expect, onTestFinished, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { ADA, addSites, releaseFleet } from "../release/release-fleet.ts";
import {
  addHotfix,
  greeting,
  replicas,
  rolloutYaml,
  SOURCE,
  SOURCE_YAML,
  splitRollout,
  TILL,
  team,
  teamOf,
} from "./team.ts";

const digest = (pair: string): string => `sha256:${pair.repeat(32)}`;

async function registryOfTills() {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.instead = (request, response) => {
    if (!request.url?.includes("/tags/list")) return false;
    response.end(JSON.stringify({ tags: [...registry.tags.keys()].map((image) => image.slice("till:".length)) }));
    return true;
  };
  const image = (tag: string) => (clone: Clone) => clone.edit(TILL, /image: .*/, `image: ${registry.host}/till:${tag}`);
  return { tags: registry.tags.set("till:1.0.0", digest("a1")), host: registry.host, image };
}

test("a revert rolls back although the tag has moved, and the revert of that must be accepted", async () => {
  const [{ fleet, host, ship, apply, versionIn }, { tags, image }] = await Promise.all([team(), registryOfTills()]);
  await ship(image("1.0.0"));
  tags.set("till:1.1.0", digest("b2")).set("till:1.0.0", digest("c3"));
  // This line stands next to `version`, so a job that changed that would make the revert conflict.
  const bad = await ship((clone) => [image("1.1.0")(clone), clone.edit(SOURCE, "manifests }", "manifests } # new")]);
  host.merge(host.open((clone) => clone.write("bundles/pos/README.md", "The till.\n")));
  const revert = host.revert(bad.commit);
  expect((await host.check(revert)).text.split("\n")[0]).toContain("This is a rollback, which skips waves");
  const { commit } = await ship(revert);
  expect([versionIn(), fleet.newest().version]).toEqual(["1.4.3", "1.4.4"]);
  expect(fleet.pushed("main", "bundles/pos/lock.yaml")).toContain(digest("a1"));
  expect(await apply()).toContain("nothing to apply");
  host.merge(host.revert(commit));
  expect(await apply("ada", 1)).toContain("the content of 1.4.4, which was reverted");
  await ship((clone) => clone.edit(SOURCE, /$/, 'accept: ["reverted:1.4.4"]\n'));
  expect(versionIn()).toBe("1.4.5");
});

test("equal content without a revert goes forward, and the plan names the way back", async () => {
  const { ship, versionIn } = await team();
  await ship(greeting("on"));
  expect((await ship(greeting("yes"))).text).toMatch(/not marked as a revert.*write `version: 1.4.2` into rollouts/);
  expect(versionIn()).toBe("1.4.4");
});

test("a revert rolls back although a site's values have changed, and names that site", async () => {
  const { host, ship, versionIn } = await team();
  const bad = await ship(replicas(3));
  await ship((clone) => clone.edit("sites/s-2.yaml", /$/, "values: { pos: { TILLS: 4 } }\n"));
  const revert = host.revert(bad.commit);
  expect((await host.check(revert)).text).toMatch(/This is a rollback.*the values of s-2 have changed/s);
  await ship(revert);
  expect(versionIn()).toBe("1.4.2");
});

test("the revert of an older change names no version that has the change or is below the floor", async () => {
  const { host, ship } = await team();
  const bad = await ship(replicas(3));
  await ship((clone) => [greeting("later")(clone), clone.edit(SOURCE, /$/, "floor: previous\n")]);
  const { text } = await host.check(host.revert(bad.commit));
  expect(text).toMatch(/^Plan.*without a rollback.*\n\nno rollback: .*3 sites, at once.*lane: emergency/);
  expect(text).not.toContain("`version:");
});

test("a revert that is merged together with an edit goes forward, and the job writes a comment", async () => {
  const { host, ship, key } = await team();
  const bad = await ship(replicas(3));
  host.merge(host.open(greeting("later")));
  const [merge, job] = [host.merge(host.revert(bad.commit)), host.job()];
  expect(await job.skerry("apply", "--markdown", "revert.md", ...key("ada"))).toMatchObject({ code: 0 });
  expect(job.read("revert.md")).toMatch(new RegExp(`^<!-- skerry apply ${merge} -->.*no rollback: pos`, "s"));
});

test("a second revert is a rollback too", async () => {
  const { host, ship, versionIn } = await team();
  const [first, second] = [await ship(replicas(3)), await ship(greeting("bad"))];
  await ship(host.revert(second.commit));
  await ship(host.revert(first.commit));
  expect(versionIn()).toBe("1.4.2");
});

test.each(["staging", "staging, pos"])(
  "the revert of a hotfix with a new image rolls back (rollouts: [%s])",
  async (released) => {
    const [{ fleet, host, ship, apply, versionIn }, { tags, image }] = await Promise.all([team(), registryOfTills()]);
    await ship((clone) => [image("1.0.0")(clone), splitRollout(clone, "staging, pos")]);
    host.merge(host.open((clone) => clone.write(SOURCE, `${SOURCE_YAML}rollouts: [${released}]\n`)));
    tags.set("till:1.0.1", digest("b2"));
    const hotfix = await ship((clone) => {
      addHotfix(clone, "1.4.4-hotfix.1");
      clone.edit("bundles/pos-hotfix/manifests/till.yaml", "till:1.0.0", "till:1.0.1");
      clone.write(SOURCE, `${SOURCE_YAML}rollouts: [staging]\n`);
    });
    expect(fleet.pushed(fleet.newest().source.commit, "bundles/pos-hotfix/lock.yaml")).toContain(digest("b2"));
    tags.set("till:1.0.1", digest("c3"));
    expect([await apply(), versionIn()]).toEqual([expect.stringContaining("nothing to apply"), "1.4.4-hotfix.1"]);
    const revert = host.revert(hotfix.commit);
    expect((await host.check(revert)).text).toMatch(/^Plan: 1 change. This is a rollback/);
    await ship(revert);
    expect([await apply(), versionIn()]).toEqual([expect.stringContaining("nothing to apply"), "1.4.3"]);
  },
);

test("a new tag is no warning, and `bundle lock` locks what was reviewed", async () => {
  const [{ fleet, host, ship }, { tags, image }] = await Promise.all([team(), registryOfTills()]);
  const branch = host.open(image("1.0.0"));
  expect((await host.check(branch)).text).not.toContain("not locked");
  const laptop = host.clone();
  laptop.git("switch", branch);
  await laptop.skerry("bundle", "lock", "bundles/pos");
  for (const args of [["add", "."], ["commit", "-m", "Lock"], ["push"]]) laptop.git(...args);
  tags.set("till:1.0.0", digest("b2"));
  await ship(branch);
  expect(fleet.newest().images[0]?.digest).toBe(digest("a1"));
});

test("a revert goes forward if the floor forbids a rollback", async () => {
  const { host, ship, versionIn } = await team();
  const bad = await ship((clone) => [replicas(3)(clone), clone.edit(SOURCE, /$/, "floor: this\n")]);
  expect((await ship(host.revert(bad.commit))).text).toContain("1.4.2 is below the floor");
  expect(versionIn()).toBe("1.4.4");
});

test.each([
  ["", "1.4.3"],
  ["after: [{ rollout: staging }]\n", "1.4.5"],
])("production does not step back to a version that it has skipped (%j)", async (after, inStaging) => {
  const { host, ship, versionIn } = await team();
  host.merge(host.open((clone) => splitRollout(clone, "staging", after)));
  await ship(greeting("new"));
  host.merge(host.open((clone) => clone.edit(SOURCE, "[staging]", "[staging, pos]")));
  const bad = await ship(replicas(3));
  await ship(host.revert(bad.commit));
  expect([versionIn("staging"), versionIn()]).toEqual([inStaging, "1.4.5"]);
});

test("a revert says which promoted file keeps the version", async () => {
  const { host, ship } = await team();
  host.merge(host.open((clone) => splitRollout(clone, "staging")));
  const bad = await ship(replicas(3));
  host.merge(host.open((clone) => clone.edit("rollouts/pos.yaml", "1.4.2", "1.4.3")));
  expect((await host.check(host.revert(bad.commit))).text).toMatch(
    /rollouts\/pos.yaml keep 1.4.3.*write `version: 1.4.2`/,
  );
});

test("a revert names a file that keeps the change in an earlier version, and none that lacks it", async () => {
  const { host, ship } = await team();
  host.merge(host.open((clone) => splitRollout(clone, "staging")));
  const bad = await ship(replicas(3));
  await ship(greeting("later"));
  const revert = host.revert(bad.commit);
  expect((await host.check(revert)).text).not.toContain("reverted change");
  host.merge(host.open((clone) => clone.edit("rollouts/pos.yaml", "1.4.2", "1.4.3")));
  expect((await host.check(revert)).text).toContain("keep 1.4.3, which has the reverted change: s-2, s-3.");
});

test("one promotion for two rollouts shows its difference once", async () => {
  const { host, ship } = await team();
  host.merge(
    host.open((clone) => {
      splitRollout(clone, "staging");
      clone.write("rollouts/second.yaml", rolloutYaml("pos", "env: prod"));
    }),
  );
  await ship(replicas(3));
  const promotion = host.open((clone) =>
    ["pos", "second"].map((name) => clone.edit(`rollouts/${name}.yaml`, "1.4.2", "1.4.3")),
  );
  const { text } = await host.check(promotion);
  expect(text.match(/\/spec\/replicas/g), text).toHaveLength(1);
});

test("content that was taken back stays back, and a version that still has its change is refused", async () => {
  const { host, ship, apply, key, versionIn } = await team();
  await ship(greeting("bad"));
  host.merge(host.open((clone) => clone.edit("rollouts/pos.yaml", "1.4.3", "1.4.2")));
  expect((await ship((clone) => clone.edit(TILL, /^/, "# The till.\n"))).text).toContain("stays at 1.4.2");
  expect(versionIn()).toBe("1.4.2");
  const laptop = host.job();
  expect(await laptop.skerry("release", "pos", "--watch", ...key("ada"))).toMatchObject({
    code: 1,
    text: expect.stringContaining("no run brings pos 1.4.3"),
  });
  expect((await laptop.skerry("release", "pos", "--version", "1.5.0", "--dry-run")).text).toContain(
    "the content of 1.4.3",
  );
  const warning =
    "pos 1.4.4 still has a change of 1.4.3, which was reverted or aborted: v1 ConfigMap shop/till /data/greeting";
  replicas(3)(laptop);
  const refused = { code: 1, text: expect.stringContaining(warning) };
  expect(await laptop.skerry("release", "pos", ...key("ada"))).toMatchObject(refused);
  const branch = host.open(replicas(3));
  expect(await host.check(branch)).toMatchObject(refused);
  host.merge(branch);
  expect(await apply("ada", 1)).toContain(warning);
  expect(versionIn()).toBe("1.4.2");
  await ship((clone) => clone.edit(SOURCE, /$/, "accept: [reverted:1.4.3]\n"));
  expect(versionIn()).toBe("1.4.4");
});

test("the check fails if a tag policy would undo the revert", async () => {
  const [{ host, ship, apply, versionIn }, registry] = await Promise.all([team(), registryOfTills()]);
  const policy = `${SOURCE_YAML}images: [{ name: "${registry.host}/till", semver: 1.x }]\n`;
  await ship((clone) => [registry.image("1.0.0")(clone), clone.write(SOURCE, policy)]);
  registry.tags.set("till:1.1.0", digest("b2"));
  await apply();
  const bad = host.origin.git("rev-list", "-1", "main", "--", TILL);
  expect(await host.check(host.revert(bad))).toMatchObject({
    code: 1,
    text: expect.stringContaining("narrow the range 1.x"),
  });
  await ship((clone) => [clone.git("revert", "--no-edit", bad), clone.edit(SOURCE, "1.x", "1.0.x")]);
  expect(versionIn()).toBe("1.4.3");
});

test("a release names the edits of a rollout file that it replaces or leaves uncommitted", async () => {
  const laptop = (await team()).host.clone();
  laptop.edit("rollouts/pos.yaml", "1.4.2", "2.0.0");
  expect((await laptop.skerry("release", "pos", "--dry-run")).text).toContain("rollouts/pos.yaml has changes");
  replicas(3)(laptop);
  expect((await laptop.skerry("release", "pos", "--dry-run")).text).toContain("1.4.3 replaces the version 2.0.0");
});

test("the plan of a revert or a step back warns if sites cannot undo `recreate`", async () => {
  const { host, ship } = await team();
  const bad = await ship((clone) => [
    replicas(3)(clone),
    clone.edit(SOURCE, /$/, "recreate: [{ kind: StatefulSet }]\nprune: { allow: [{ kind: StatefulSet }] }\n"),
  ]);
  const stepBack = host.open((clone) => clone.edit("rollouts/pos.yaml", "1.4.3", "1.4.2"));
  for (const branch of [host.revert(bad.commit), stepBack])
    expect((await host.check(branch)).text).toContain("the rollback fails at the sites that run 1.4.3");
});

test("a hotfix that was reverted before the upgrade stays until a person names a version", async () => {
  const fleet = await releaseFleet();
  await fleet.write(SOURCE, SOURCE_YAML);
  await fleet.write("rollouts/pos.yaml", rolloutYaml("pos"));
  await addSites(fleet, { "s-1": "env: staging", "s-2": "env: prod" });
  // Like the `apply` of 0.9.0, `release` does not write the trailer of `apply`.
  await fleet.ok("release", "pos", ...ADA);
  const { host, key, apply, ship, versionIn } = teamOf(fleet);
  host.merge(host.open((clone) => splitRollout(clone, "staging")));
  const hotfix = host.merge(host.open(addHotfix));
  expect(await host.job().skerry("release", "pos-hotfix", ...key("ada"))).toMatchObject({ code: 0 });
  host.merge(host.revert(hotfix));
  await ship(greeting("later"));
  expect([await apply(), versionIn()]).toEqual([expect.stringMatching(/waiting: .* deleted folder/), "1.4.3-hotfix.1"]);
  await ship((clone) => clone.edit("rollouts/pos.yaml", "1.4.3-hotfix.1", "1.4.2"));
  expect([await apply(), versionIn()]).toEqual([expect.not.stringContaining("deleted folder"), "1.4.2"]);
});

test("a revert rolls back after its rollout file was renamed, but a copied file has no past", async () => {
  const { host, ship, versionIn } = await team();
  const bad = await ship(replicas(3));
  await ship((clone) => clone.git("mv", "rollouts/pos.yaml", "rollouts/shops.yaml"));
  await ship((clone) => clone.git("mv", "rollouts/shops.yaml", "rollouts/stores.yaml"));
  await ship((clone) => {
    clone.write("rollouts/copy.yaml", clone.read("rollouts/stores.yaml"));
    clone.edit(SOURCE, /^/, "rollouts: [stores, copy]\n");
  });
  const { text } = await ship(host.revert(bad.commit));
  expect([versionIn("stores"), versionIn("copy")], text).toEqual(["1.4.2", "1.4.4"]);
});
