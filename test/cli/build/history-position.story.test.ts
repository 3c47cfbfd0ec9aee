import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";

test("an epoch below that of the root is refused", async () => {
  const fleet = await fleetFixture(ROOT_YAML.replace("epoch: 1", "epoch: 2"));
  onTestFinished(() => fleet.remove());
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}epoch: 1\n`);
  fleet.commit("an old epoch");
  for (const command of ["check", "build"]) {
    expect(await fleet.skerry("bundle", command, "bundles/pos")).toMatchObject({
      code: 1,
      err: [expect.stringMatching(/^floor: epoch 1 is too low: the root requires 2 .*:6 \/epoch/)],
    });
  }
});

test("an old version cannot be built again with a later version as its floor", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  for (const version of ["1.4.2", "1.5.0"]) {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version));
    fleet.commit(version);
    await buildAndSign(fleet, version);
    await fleet.skerry("bundle", "publish", `pos@${version}`);
  }
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}floor: 1.5.0\n`);
  fleet.commit("a later floor");
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^floor: floor 1.5.0 is later than this version, 1.4.2/)],
  });
});

/** Commits everything with a date of this many days after the first of September. */
function commitOnDay({ folder, git }: FleetFixture, day: number): void {
  git("add", "--all");
  const env = { ...process.env, GIT_COMMITTER_DATE: new Date(Date.UTC(2026, 8, 1 + day)).toISOString() };
  const identity = ["-c", "user.name=Lab", "-c", "user.email=lab@example.com"];
  execFileSync("git", [...identity, "commit", "--quiet", "--allow-empty", "-m", `day ${day}`], { cwd: folder, env });
}

test("a floor of 30d is the newest version of that age, and never goes down", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  const floors: number[] = [];
  const history = [[0], [10], [20], [30], [45], [46, "this"], [47]] as const;
  for (const [index, [day, floor = "30d"]] of history.entries()) {
    const version = `1.0.${index + 1}`;
    await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML.replace("1.4.2", version)}floor: ${floor}\n`);
    commitOnDay(fleet, day);
    await buildAndSign(fleet, version);
    await fleet.skerry("bundle", "publish", `pos@${version}`);
    floors.push(JSON.parse(readFileSync(join(fleet.folder, ".skerry/pos", version, "bundle.json"), "utf8")).floor[1]);
  }
  expect(floors).toEqual([1, 1, 1, 1, 2, 6, 6]);
});

test("a half-signed and a published version keep their floor while time passes", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  const release = (...keys: string[]) =>
    fleet.skerry("release", "pos", ...keys.flatMap((key) => ["--key", `../${key}`]));
  const write = (version: string, comment = "") =>
    fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML.replace("1.4.2", version)}floor: 30d\n${comment}`);
  for (const day of [1, 2, 3]) {
    await write(`1.0.${day}`);
    commitOnDay(fleet, day);
    await (day < 3 ? release("ada", "bob") : release("ada"));
  }
  await write("1.0.3", "# A month later, 1.0.2 would be the floor.\n");
  commitOnDay(fleet, 60);
  expect(await release("bob")).toMatchObject({
    code: 0,
    out: expect.arrayContaining([expect.stringMatching(/^published pos@1.0.3/)]),
  });
  expect((await fleet.skerry("bundle", "show", "pos@1.0.3")).out.join("\n")).toMatch(/floor +1\.0\.1/);
  expect((await release("ada", "bob")).out).toContain("pos@1.0.3: nothing is new");
});
