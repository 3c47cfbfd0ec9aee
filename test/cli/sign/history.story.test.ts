/** A person who may push, and has no key, turns signed documents back or deletes them. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { BUNDLE_YAML, ROOT_YAML } from "../fleet-fixture.ts";
import { ADA, BOB, ONE_SIGNER, type ReleaseFleet, releaseFleet } from "../release/release-fleet.ts";
import { operator, SET, secretFleet } from "../secrets/secret-fleet.ts";

const ROTATE = [...SET, "--no-return", ...ADA];
const BRANCH = recordBranch(sha256Hex("s-2"));
const REVERT = ["revert", "--no-edit", "HEAD"];

/** Runs Git commands on a branch of origin, and lets the operator pull. No push is forced. */
function onBranch(fleet: ReleaseFleet, branch: string, ...commands: string[][]): void {
  const team = fleet.clone("team");
  team.git("switch", "--quiet", branch);
  for (const command of commands) team.git(...command);
  team.git("push", "--quiet");
  rmSync(team.base, { recursive: true });
  fleet.git("pull", "--quiet");
}

/** Does what the error advises. */
async function restore(fleet: ReleaseFleet, error: string): Promise<void> {
  const [, commit = "", files = ""] = /git checkout (\w+) -- '(.+?)'/.exec(error) ?? [];
  fleet.git("checkout", commit, "--", files);
  fleet.commit("restore");
  await fleet.ok("publish");
}

test("a stolen site gets no new value after its retirement was reverted on both branches", async () => {
  const { fleet, ada, values, recordOf } = await secretFleet();
  await ada.ok([...SET, ...ADA], "old");
  await ada.ok(["site", "retire", "s-2", "--reason", "stolen", "--push", ...ADA]);
  await ada.ok(["secret", "sign", ...ADA]);
  for (const branch of ["main", BRANCH]) onBranch(fleet, branch, REVERT);
  const refusal = "record 3 retires s-2, and this checkout lacks it";
  for (const command of [
    ["secret", "sign"],
    ["site", "label", "s-2", "a=b"],
    ["site", "sign", "sites/s-2.yaml"],
  ]) {
    expect(await ada.refused([...command, ...ADA])).toContain(refusal);
  }
  expect(await operator(fleet.clone("new", "--depth=1"), "ada").refused(ROTATE, "new")).toContain(refusal);
  await restore(fleet, await ada.refused(ROTATE, "new"));
  await ada.ok(ROTATE, "new");
  expect([values(), recordOf("s-2").retired]).toEqual([["new", "old", "new"], true]);
});

test("a retirement counts that was only published, or that a merge has dropped @long", async () => {
  const { fleet, ada } = await secretFleet();
  await fleet.clone("other").ok("site", "retire", "s-2", "--reason", "stolen", ...ADA);
  onBranch(fleet, BRANCH, REVERT);
  await restore(fleet, await ada.refused(ROTATE, "new"));
  await ada.ok(ROTATE, "new");

  await ada.ok(["site", "retire", "s-1", "--reason", "stolen", "--push", ...ADA]);
  fleet.git("push", "--quiet", "origin", `:${recordBranch(sha256Hex("s-1"))}`);
  onBranch(fleet, "main", ["reset", "--hard", "HEAD~"], ["merge", "--strategy=ours", "--no-ff", "origin/main"]);
  expect(await ada.refused(ROTATE, "newer")).toContain("retires s-1");
});

test("a deleted record is noticed, unless its site is retired @long", async () => {
  const { fleet, ada, values } = await secretFleet();
  await ada.ok([...SET, ...ADA], "leaked");
  const remove = [
    ["rm", "--quiet", "sites/s-2.*"],
    ["commit", "-m", "Tidy up"],
  ];
  onBranch(fleet, "main", ...remove);
  expect(await ada.refused(ROTATE, "new")).toContain("record 2 of s-2 was signed, and this checkout lacks it");
  onBranch(fleet, BRANCH, ...remove);
  await restore(fleet, await ada.refused(ROTATE, "new"));
  await ada.ok(ROTATE, "new");
  expect(values()).toEqual(["new", "new", "new"]);

  await ada.ok(["site", "retire", "s-2", "--reason", "closed", "--push", ...ADA]);
  onBranch(fleet, "main", ...remove);
  await ada.ok(ROTATE, "newer");
  expect(values()).toEqual(["newer", "new", "newer"]);
});

test("a number without signatures blocks nothing, and a second signature cannot be taken away", async () => {
  const root = ROOT_YAML.replace("keys: [ada], threshold: 1", "keys: [ada, bob], threshold: 2");
  const { fleet, ada } = await secretFleet(root, [ADA, BOB]);
  const label = (value: string) => ["site", "label", "s-2", `a=${value}`, ...ADA, ...BOB];
  await fleet.write("sites/s-2.json", fleet.read("sites/s-2.json").replace(/"number": ?1/, '"number": 99'));
  fleet.commit("a high number");
  fleet.git(...REVERT);
  await ada.ok(label("1"));
  const retire = ["site", "retire", "s-2", "--reason", "stolen", "--push"];
  expect((await ada.run([...retire, ...ADA])).err).toContain("1 of 2 required signatures");
  await ada.ok([...label("2"), "--dry-run"]);
  await ada.ok([...retire, ...BOB]);
  for (const branch of ["main", BRANCH]) onBranch(fleet, branch, REVERT);
  expect(await ada.refused(label("2"))).toContain("record 3 retires s-2");
});

test("a draft ends a retirement only if it is signed alone, and `--number` replaces a newer record", async () => {
  const { fleet, ada, recordOf } = await secretFleet();
  await ada.ok(["site", "retire", "s-2", "--reason", "stolen", "--push", ...ADA]);
  fleet.git("checkout", "HEAD~", "--", "sites/s-2.yaml");
  const sign = ["site", "sign", "sites/s-2.yaml", ...ADA];
  expect(await ada.refused([...sign, "sites/s-1.yaml"])).toContain("s-2 is retired, but");
  fleet.git("checkout", "HEAD~", "--", "sites");
  expect(await ada.refused(sign)).toContain("add --number 3");
  expect(await ada.ok([...sign, "--number", "3"])).toContain("s-2 was retired, and is now in service again");
  await ada.ok(["publish"]);
  expect([recordOf("s-2").number, recordOf("s-2").retired]).toEqual([3, undefined]);
});

test("a root that removed a stolen key cannot be reverted, or replaced with that key", async () => {
  const { fleet, ada } = await secretFleet();
  const signRoot = async (at: ReleaseFleet, yaml: string, key: string[]) => {
    await at.write("../root.yaml", yaml);
    const { err } = await at.skerry("root", "rotate", "--from", "../root.yaml");
    await at.ok("root", "sign", ...key);
    return err.join("\n");
  };
  await signRoot(fleet, ONE_SIGNER.replace("shop]", "shop, loot]"), BOB);
  const ofThief = ["root/2.json", "root/2.json.bob.sig"].map((file) => [file, fleet.read(file)] as const);
  fleet.git("clean", "--quiet", "--force", "root");
  await signRoot(fleet, ONE_SIGNER.replaceAll("ada, bob", "ada").replace("bob: bob.pub, ", ""), ADA);
  fleet.commit("Remove the key of Bob");
  fleet.git("push", "--quiet");
  await fleet.ok("publish");
  for (const branch of ["main", "trust"]) onBranch(fleet, branch, REVERT);
  for (const command of [
    ROTATE,
    ["release", "pos", ...ADA],
    ["site", "sign", "sites/s-1.yaml", ...ADA],
    ["root", "rotate", "--from", "../root.yaml"],
  ]) {
    expect(await ada.refused(command, "new")).toMatch(/^rollback: root 2 was signed, and this checkout lacks it/);
  }
  for (const [file, text] of ofThief) await fleet.write(file, text);
  fleet.commit("Tidy up");
  expect(await ada.refused(ROTATE, "new")).toMatch(/^root-chain: root 2 was published with other content/);
  fleet.git("reset", "--quiet", "--hard", "HEAD~");
  await restore(fleet, await ada.refused(ROTATE, "new"));
  await ada.ok(ROTATE, "new");
  await expect(signRoot(fleet, ONE_SIGNER, ADA)).rejects.toThrow(/root 2 removed the key bob.*returning-key:bob/s);
  await fleet.ok("root", "sign", "--accept", "returning-key:bob", ...ADA);
});

test("a root without valid signatures in the history of the branch trust blocks nothing", async () => {
  const fleet = await releaseFleet();
  await fleet.ok("root", "rotate", "--from", "../root.yaml");
  await fleet.ok("root", "sign", ...ADA);
  await fleet.ok("publish");
  onBranch(fleet, "trust", ["mv", "--force", "root/1.json", "root/2.json"], ["commit", "-m", "Tidy up"], REVERT);
  expect(await fleet.skerry("site", "sign", "../site.yaml", ...ADA)).toMatchObject({ code: 0, err: [] });
});

test("a clone in which the note about its history cannot be written still signs", async () => {
  const fleet = await releaseFleet();
  const notes = join(fleet.folder, ".git/skerry");
  rmSync(notes, { recursive: true, force: true });
  writeFileSync(notes, "This file is in the way of the folder.");
  expect(await fleet.skerry("site", "sign", "../site.yaml", ...ADA)).toMatchObject({ code: 0, err: [] });
});

test("versions, orders and heads continue above those that were reverted @long", async () => {
  const roles =
    "  move: { keys: [ada], threshold: 1 }\n  head: { keys: [ada], threshold: 1 }\nhead: { freshFor: 2d }\n";
  const fleet = await releaseFleet(ONE_SIGNER.replace("hubs:", `${roles}hubs:`));
  const numbers = () =>
    [fleet.pushed("main", "rollouts/pos.move.json"), fleet.pushed("trust", "head.json")].map(
      (text) => (JSON.parse(text) as { number: number }).number,
    );
  const release = async (version: string, ...flags: string[]) => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version));
    await fleet.ok("release", "pos", ...flags, ...ADA);
    await fleet.ok("head", "sign", ...ADA);
    await fleet.ok("publish");
    for (const file of ["head.json", "head.json.ada.sig"]) rmSync(join(fleet.folder, file));
  };
  await release("1.4.2");
  await release("1.5.0");
  const second = sha256Hex(fleet.pushed("bundles/pos", "bundle.json"));
  for (const branch of ["main", "trust", "bundles/pos"]) onBranch(fleet, branch, REVERT);
  expect([fleet.newest().seq, ...numbers()]).toEqual([1, 1, 1]);
  await release("1.6.0", "--accept", "reverted:1.5.0");
  expect([fleet.newest().seq, fleet.newest().prev, ...numbers()]).toEqual([3, second, 3, 3]);
});
