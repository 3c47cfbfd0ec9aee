import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { ONE_SIGNER, SIGNAGE_YAML } from "../release/release-fleet.ts";
import { addHotfix, greeting, replicas, rolloutYaml, SOURCE, SOURCE_YAML, splitRollout, TILL, team } from "./team.ts";

function addMenu(clone: Clone, objects: string): void {
  clone.write("bundles/menu/bundle.yaml", SOURCE_YAML.replace("pos", "menu"));
  clone.write("bundles/menu/manifests/menu.yaml", objects);
  clone.write("rollouts/menu.yaml", rolloutYaml("menu"));
}

test("a plan changes nothing, a merge is released, and a second job does nothing", async () => {
  const { fleet, host, apply, key, versionIn } = await team();
  const branch = host.open(replicas(3));
  const before = fleet.refs();
  const plan = await host.check(branch);
  expect(plan.text).toContain(`pos 1.4.2 -> 1.4.3
  ~ apps/v1 Deployment shop/till
      /spec/replicas: 2 -> 3
  pos: 3 sites, at once`);
  expect(plan).toMatchObject({ code: 0, markdown: expect.stringContaining("not checked: only the hub knows") });
  const unmerged = host.job();
  unmerged.git("checkout", "--detach", `origin/${branch}`);
  expect(await unmerged.skerry("apply", ...key("ada"))).toMatchObject({ code: 2 });
  expect(fleet.refs()).toBe(before);

  const merge = host.merge(branch);
  expect(await host.clone().skerry("plan", "--exit-code")).toMatchObject({ code: 3 });
  await apply("bob");
  expect([versionIn(), fleet.newest().version, fleet.newest().source.commit]).toEqual(["1.4.3", "1.4.3", merge]);
  expect(host.origin.git("diff", "--name-only", merge, "main")).toBe("rollouts/pos.yaml");
  expect(host.origin.git("log", "-1", "main")).toContain(`Skerry-Cause: pos ${merge}`);
  const applied = fleet.refs();
  expect(await apply()).toContain("nothing to apply");
  expect(fleet.refs()).toBe(applied);
  expect(await host.clone().skerry("plan", "--exit-code")).toMatchObject({ code: 0 });
});

test.each<[string, number, string, (clone: Clone) => unknown]>([
  ["invalid YAML", 1, "bundles/menu/manifests/menu.yaml", (clone) => addMenu(clone, "broken: [")],
  [
    "a version that does not exist",
    1,
    "version 7.7.7 of pos is not published",
    (clone) => clone.edit("rollouts/pos.yaml", "1.4.2", "7.7.7"),
  ],
  [
    "a selector without sites",
    1,
    "matches no site",
    (clone) => clone.write("rollouts/pos.yaml", rolloutYaml("pos", "env: prd")),
  ],
  ["a lower number", 1, "1.0.0 is lower than 1.4.2", (clone) => clone.edit(SOURCE, "1.4.2", "1.0.0")],
  ["a deleted application", 0, "waiting: pos keeps running", (clone) => clone.git("rm", "-r", "bundles", "rollouts")],
  [
    "an edit of root.yaml",
    0,
    "waiting: the change of root.yaml",
    (clone) => clone.edit("root.yaml", "[shop]", "[shop, bar]"),
  ],
  [
    "a new floor",
    0,
    '/floor: "previous" -> "this"',
    (clone) => [replicas(3)(clone), clone.edit(SOURCE, /$/, "floor: this\n")],
  ],
  [
    "an edit of the pipeline",
    0,
    "\n\nreview: this changes the pipeline",
    (clone) => clone.write(".gitlab-ci.yml", "{}"),
  ],
  [
    "an edit of the policies",
    0,
    "\n\nreview: this changes the policies",
    (clone) => clone.write("skerry-policies.yaml", "folder: null"),
  ],
  [
    "a setting of the build",
    0,
    'changes `plainSecrets` from [] to ["db"]',
    (clone) => clone.edit(SOURCE, /$/, "plainSecrets: [db]\n"),
  ],
  [
    "a wrong list of bundles",
    0,
    "warning: pos runs at s-2, but `bundles` no longer",
    (clone) => clone.edit("sites/s-2.yaml", "[pos]", "[menu]"),
  ],
  [
    "a canary that is too small for its `spread`",
    0,
    "warning: rollouts/pos.yaml: no wave before the last one has a site with env=",
    (clone) => clone.edit("rollouts/pos.yaml", "name: all", "name: canary, take: 1, spread: [env]"),
  ],
  [
    "an abbreviated time zone",
    0,
    "warning: rollouts/pos.yaml: the time zone BST in a window is an abbreviation, which stands for Asia/Dhaka",
    (clone) => clone.edit("rollouts/pos.yaml", /$/, 'windows: [{ cron: "0 2 * * *", for: 4h, zone: BST }]\n'),
  ],
  ["a new namespace", 0, "skerry release pos --delegate", (clone) => clone.write(TILL, SIGNAGE_YAML)],
])("the check of %s exits with %i", async (_name, code, words, change) => {
  const { host } = await team();
  expect(await host.check(host.open(change))).toMatchObject({ code, text: expect.stringContaining(words) });
});

test("the first line says that a version without any Pod stops the application, unless it is a removal", async () => {
  const laptop = (await team()).host.clone();
  const firstLines = async () =>
    [await laptop.skerry("plan"), await laptop.skerry("release", "pos", "--dry-run")].map(
      ({ text }) => text.split("\n")[0],
    );
  const stops = expect.stringMatching(/This stops the application pos, .* second wave needs a person/);
  replicas(0)(laptop);
  expect(await firstLines()).toEqual([stops, stops]);
  laptop.edit(TILL, /^.*---\n/s, "");
  expect(await firstLines()).toEqual([stops, stops]);
  laptop.edit(SOURCE, /content: .*/, "remove: true\naccept: [removal:pos]");
  expect(await firstLines()).not.toContainEqual(stops);
});

test("no error or warning quotes the value of a Secret", async () => {
  const laptop = (await team()).host.clone();
  const values = ['"Winter2661!"', "2661", "02661", "*Winter2661", "!Winter2661", "26612661266126612661", "[2661]"];
  for (const [index, data] of [...values.map((value) => `password: ${value}`), "Winter2661"].entries())
    laptop.write(
      `bundles/pos/manifests/db-${index}.yaml`,
      `apiVersion: v1\ndata:\n  ${data}\nkind: Secret\nmetadata: { name: db-${index}, namespace: shop }\n`,
    );
  const { code, text } = await laptop.skerry("plan");
  expect(code).toBe(1);
  expect(new Set(text.match(/db-\d\.yaml/g)).size).toBe(8);
  expect(text).not.toContain("2661");
});

test("the plan names a key that the pipeline lacks", async () => {
  const { host } = await team(ONE_SIGNER.replace("hub: hub.pub", "$&, release: eve.pub"));
  expect((await host.check(host.open(replicas(3)))).text).toContain("needs the key for pos (ada or bob)");
});

test("`release` and `apply` give a second hotfix the same number", async () => {
  const { host, ship } = await team();
  await ship((clone) => [splitRollout(clone, "staging"), addHotfix(clone)]);
  await ship(greeting("new"));
  const laptop = host.clone();
  laptop.edit("bundles/pos-hotfix/manifests/till.yaml", "fixed", "better");
  expect((await laptop.skerry("plan")).text).toContain("-> 1.4.3-hotfix.2");
  expect((await laptop.skerry("release", "pos-hotfix", "--dry-run")).text).toContain("sign pos@1.4.3-hotfix.2");
});

test("a broken bundle fails no other pull request, and no job signs a root", async () => {
  const { host, apply, ship, versionIn } = await team();
  host.merge(host.open((clone) => addMenu(clone, "broken: [")));
  const branch = host.open(replicas(3));
  expect(await host.check(branch)).toMatchObject({ code: 0, text: expect.stringMatching(/Not from this.*error: /s) });
  host.merge(branch);
  await apply("ada", 1);
  expect(versionIn()).toBe("1.4.3");
  expect((await ship((clone) => addMenu(clone, SIGNAGE_YAML))).text).toContain("A holder of the root key runs");
  expect(host.origin.git("log", "--all", "--", "root/2.json")).toBe("");
});

test("a release branch is pushed only when it changes, fails when it is stale, and is then deleted", async () => {
  const { fleet, host, key, versionIn } = await team();
  const job = async () => (await host.clone().skerry("apply", "--branch", "release", ...key("ada"))).text;
  const merge = host.merge(
    host.open((clone) => {
      replicas(3)(clone);
      clone.edit("sites/s-1.yaml", "staging", "prod");
    }),
  );
  const records = host.origin.git("for-each-ref", "refs/heads/sites-*");
  expect((await job()).match(/pushed release/g)).toHaveLength(1);
  const pushed = fleet.refs();
  expect(await job()).toContain("merge the branch release");
  expect([fleet.refs(), host.origin.git("for-each-ref", "refs/heads/sites-*")]).toEqual([pushed, records]);
  expect(await host.check("release")).toMatchObject({ code: 0 });
  host.merge(host.revert(merge));
  expect(await host.check("release")).toMatchObject({
    code: 1,
    text: expect.stringMatching(/error: .*new record of s-1.*error: .*out of date/s),
  });
  await job();
  expect([host.origin.git("branch", "--list", "release"), versionIn()]).toEqual(["", "1.4.2"]);
});

test("a job that may not push to main undoes only its own work, and the next job goes on", async () => {
  const { fleet, host, apply, key, versionIn } = await team();
  const merge = host.merge(host.open(replicas(3)));
  const clone = host.clone();
  clone.write(".git/info/exclude", "*.local\n");
  for (const file of ["root.yaml", "bundles/notes.local"]) clone.write(file, "mine");
  expect(await clone.skerry("apply", ...key("ada"))).toMatchObject({
    code: 1,
    text: expect.stringContaining("--branch"),
  });
  expect([clone.git("status", "--porcelain"), clone.git("rev-parse", "HEAD")]).toEqual(["M root.yaml", merge]);
  expect([clone.read("root.yaml"), clone.read("bundles/notes.local")]).toEqual(["mine", "mine"]);
  await apply();
  expect([versionIn(), fleet.newest().version]).toEqual(["1.4.3", "1.4.3"]);
});

test("a step that lacks one of its keys signs nothing", async () => {
  const { fleet, host, apply, ship, versionIn } = await team(
    ONE_SIGNER.replace("  assign:", "  move: { keys: [ada], threshold: 1 }\n  assign:"),
  );
  host.merge(host.open(replicas(3)));
  const before = fleet.refs();
  expect(await apply("bob")).toContain("needs the key for rollout files (ada)");
  expect(fleet.refs()).toBe(before);
  await apply();
  await ship((clone) => clone.edit("rollouts/pos.yaml", "name: all", "name: shops"));
  expect([versionIn(), JSON.parse(fleet.pushed("main", "rollouts/pos.move.json")).number]).toEqual(["1.4.3", 3]);
});

test("a version waits for the values that came with it, if another job signs them", async () => {
  const { host, apply, versionIn } = await team();
  host.merge(
    host.open((clone) => {
      clone.edit(SOURCE, ", default: 1", "");
      for (const site of ["s-1", "s-2", "s-3"])
        clone.edit(`sites/${site}.yaml`, /$/, "values: { pos: { TILLS: 4 } }\n");
    }),
  );
  expect([await apply("bob"), versionIn()]).toEqual([
    expect.stringContaining("needs the merged values of s-1"),
    "1.4.2",
  ]);
  await apply();
  expect(versionIn()).toBe("1.4.3");
});

test("a hotfix folder takes production, while other work goes on in staging", async () => {
  const { host, ship, versionIn } = await team();
  const after = "after: [{ rollout: staging }]\n";
  host.merge(host.open((clone) => splitRollout(clone, "staging, pos", after)));
  const copy = (clone: Clone): void => {
    cpSync(join(clone.folder, "bundles/pos"), join(clone.folder, "bundles/pos-hotfix"), { recursive: true });
    clone.write("bundles/pos-hotfix/bundle.yaml", `${SOURCE_YAML.replace("1.4.2", "1.4.3-hotfix.1")}rollouts: [pos]\n`);
  };
  expect(await host.check(host.open(copy))).toMatchObject({
    code: 1,
    text: expect.stringContaining("undo each other"),
  });
  const waiting = host.open((clone) => [copy(clone), splitRollout(clone, "staging", after)]);
  expect(await host.check(waiting)).toMatchObject({ code: 1, text: expect.stringContaining("remove `after`") });
  await ship((clone) => [copy(clone), splitRollout(clone, "staging")]);
  await ship((clone) => [greeting("new")(clone), clone.edit("bundles/pos-hotfix/manifests/till.yaml", "yes", "fixed")]);
  expect([versionIn("staging"), versionIn()]).toEqual(["1.4.3", "1.4.3-hotfix.2"]);
  await ship((clone) => [
    clone.git("rm", "-r", "bundles/pos-hotfix"),
    clone.edit(SOURCE, "[staging]", "[staging, pos]"),
  ]);
  expect([versionIn("staging"), versionIn()]).toEqual(["1.4.3", "1.4.3"]);
});

test("after a bundle's branch was deleted, no command signs an old number again", async () => {
  const { fleet, host, apply, ship, key } = await team();
  await ship(replicas(3));
  host.origin.git("branch", "-D", "bundles/pos");
  host.merge(host.open(replicas(4)));
  const before = fleet.refs();
  const lost = "pos 1.4.3 was rolled out, but the branch bundles/pos no longer has it";
  expect(await apply("ada", 1)).toContain(lost);
  expect(await host.job().skerry("release", "pos", ...key("ada"))).toEqual({
    code: 1,
    text: expect.stringContaining(lost),
  });
  expect(fleet.refs()).toBe(before);

  // The error gives this advice for the case that no clone has the branch any more.
  fleet.git("pull", "--quiet");
  await fleet.write("root.yaml", fleet.read("root.yaml").replace("epoch: 1", "epoch: 2"));
  await fleet.ok("root", "rotate", "--from", "root.yaml");
  await fleet.ok("root", "sign", ...key("ada"));
  await fleet.write(SOURCE, `${SOURCE_YAML.replace("1.4.2", "1.5.0")}epoch: 2\n`);
  fleet.commit("a new epoch");
  fleet.git("push", "--quiet", "origin", "HEAD:refs/heads/epoch");
  await ship("epoch");
  expect(fleet.newest()).toMatchObject({ version: "1.5.0", epoch: 2 });
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.5.0");
});

test("a version that a job has numbered can be built again from its commit", async () => {
  const { host, ship } = await team();
  const { commit, text } = await ship(replicas(3));
  const [digest] = /(?<=published pos@1\.4\.3 sha256:)\w{64}/.exec(text) ?? ["nothing was published"];
  const clone = host.clone();
  clone.git("checkout", "--quiet", commit);
  const build = (version: string) => clone.skerry("bundle", "build", "bundles/pos", "--version", version);
  expect(await build("1.4.3")).toEqual({ code: 0, text: expect.stringContaining(digest) });
  expect((await build("../next")).code).not.toBe(0);
});
