/** One person has this `skerry`, and another still has an older one. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { ROOT_YAML, TILL_YAML } from "../cli/fleet-fixture.ts";
import { ADA, addSites, BOB, type ReleaseFleet, releaseFleet, SIGNAGE_YAML } from "../cli/release/release-fleet.ts";
import { Undo } from "../lab/demo/undo.ts";
import { ISOLATED_ENV } from "../support/isolate-git.ts";
import { releasedPrograms } from "../support/released-programs.ts";

const undo = new Undo();
afterAll(() => undo.all());
/** The root names a hub that does not exist, and without a token nobody asks it. */
const env = { PATH: process.env["PATH"], ...ISOLATED_ENV };

function skerryOf(
  release: string,
): (fleet: ReleaseFleet, ...args: string[]) => { status: number | null; stderr: string } {
  const program = join(releasedPrograms(release, undo), "skerry.js");
  return (fleet, ...args) => {
    fleet.git("pull", "--quiet");
    const { status, stderr } = spawnSync(process.execPath, [program, ...args], {
      cwd: fleet.folder,
      env,
      encoding: "utf8",
    });
    return { status, stderr };
  };
}

test.each(["0.7.0", "0.8.0"])(
  "%s reads what this release writes by itself, and adds the second signature",
  async (release) => {
    const old = skerryOf(release);
    const first = await releaseFleet(
      ROOT_YAML.replace("root: { keys: [ada, bob], threshold: 2", "root: { keys: [ada], threshold: 1"),
    );
    const [ada, bob] = [first.clone("of-ada"), first.clone("of-bob")];
    await ada.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
    await ada.ok("release", "signage", "-m", "OPS-1", ...ADA, ...BOB);
    await addSites(ada, { "s-1": "ring: lab" });
    expect((await ada.skerry("release", "pos", "-m", "OPS-2", ...ADA)).err.at(-1)).toContain("1 of 2");
    const signed = ada.pushed("main", "signatures/pos/bundle.json");

    const fine = { status: 0, stderr: "" };
    expect(old(bob, "release", "pos", ...BOB)).toEqual(fine);
    expect(bob.pushed("bundles/pos", "bundle.json")).toBe(signed);
    // The upgrade steps name this line of a new bundle, which only the new `skerry` can read.
    expect(old(bob, "release", "--all", ...BOB).stderr).toMatch(
      /^[^\n]*bundles\/signage\/bundle.yaml:\d+ \/floor.*\n$/,
    );
    ada.git("pull", "--quiet");
    await ada.write(
      "bundles/signage/bundle.yaml",
      ada.read("bundles/signage/bundle.yaml").replace(/^floor: .*\n/m, ""),
    );
    ada.git("commit", "--quiet", "--all", "-m", "Remove the floor");
    ada.git("push", "--quiet");
    const refs = bob.refs();
    expect([old(bob, "release", "--all", ...BOB), bob.refs()]).toEqual([fine, refs]);
    expect(old(bob, "site", "label", "s-1", "region=east", ...ADA)).toEqual(fine);
  },
);

test("a signature of 0.7.0 counts if the bytes are the same, and otherwise its owner is told to upgrade @long", async () => {
  const old = skerryOf("0.7.0");
  const ada = await releaseFleet(ROOT_YAML);
  const bob = ada.clone("of-bob");
  expect(old(bob, "release", "pos", ...BOB).stderr).toContain("1 of 2");
  await ada.clone("like-bob").ok("release", "pos", ...ADA);
  bob.git("pull", "--quiet");
  await bob.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  expect(old(bob, "release", "pos", ...BOB).stderr).toContain("1 of 2");
  ada.git("pull", "--quiet");
  expect((await ada.skerry("release", "pos", ...ADA)).err[0]).toMatch(
    /signature of bob does not count.*bob must upgrade$/,
  );
  bob.git("pull", "--quiet");
  await bob.ok("release", "pos", ...BOB);
});
