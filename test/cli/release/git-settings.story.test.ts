import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { caseWarnings } from "../../../cli/build/checks/work-tree.ts";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const RELEASE = ["release", "pos", ...ADA];
const TILL = "bundles/pos/manifests/till.yaml";
const THREE = TILL_YAML.replace("replicas: 2", "replicas: 3");

function hook(gitFolder: string, name: string, script: string): void {
  mkdirSync(join(gitFolder, "hooks"), { recursive: true });
  writeFileSync(join(gitFolder, "hooks", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

const localHook = (fleet: ReleaseFleet, name: string, script: string) => hook(join(fleet.folder, ".git"), name, script);
const publishedText = (fleet: ReleaseFleet): string =>
  fleet
    .newest()
    .files.map(({ path }) => fleet.pushed("bundles/pos", `files/${path}`))
    .join("");

test("in a repository without the rule, a release warns of other line endings, and writes no rule", async () => {
  const fleet = await releaseFleet();
  await fleet.ok(...RELEASE);
  const attributes = fleet.read(".gitattributes");
  await fleet.write(TILL, THREE.replaceAll("\n", "\r\n"));
  const warning = expect.stringMatching(/^warning: bundles\/pos\/manifests\/till\.yaml: the lines now end with CRLF/);
  expect((await fleet.skerry("bundle", "check", "bundles/pos")).err).toEqual([warning]);
  // The comparison is with the last version, so a commit by hand hides nothing.
  fleet.commit("from Windows");
  expect(await fleet.skerry(...RELEASE)).toMatchObject({ code: 0, err: [warning] });
  expect(fleet.read(".gitattributes")).toBe(attributes);

  await fleet.write(".gitattributes", `* text=auto eol=lf\n${attributes}`);
  await fleet.write(TILL, TILL_YAML.replace("replicas: 2", "replicas: 4").replaceAll("\n", "\r\n"));
  fleet.git("add", "--renormalize", "bundles/pos");
  fleet.commit("LF");
  expect((await fleet.skerry(...RELEASE)).err).toEqual([]);
  expect(fleet.pushed("main", TILL)).not.toContain("\r");
});

test("a manifest that Git ignores is refused with its rule, unless the bundle itself ignores it", async () => {
  const fleet = await releaseFleet();
  await fleet.write("../ignore", ".DS_Store\nlogs/\n*.dec.yaml\n.env\n");
  fleet.git("config", "core.excludesFile", join(fleet.base, "ignore"));
  await fleet.write("bundles/pos/.DS_Store", "");
  await fleet.write("bundles/pos/.env", "A=b\n");
  await fleet.write("bundles/pos/manifests/till.dec.yaml", TILL_YAML);
  await fleet.write("bundles/pos/manifests/logs/today.json", "{}");
  expect(await fleet.skerry("bundle", "check", "bundles/pos")).toMatchObject({ code: 0, err: [] });

  await fleet.write("bundles/pos/manifests/logs/shipper.yaml", TILL_YAML.replaceAll("till", "shipper"));
  const refusal = `Git ignores this file because of ${fleet.base}/ignore:2, .*--accept ignored-file:manifests/logs/shipper.yaml`;
  const before = fleet.refs();
  for (const command of [RELEASE, ["bundle", "check", "bundles/pos"], ["bundle", "build", "bundles/pos"]])
    expect(await fleet.skerry(...command)).toMatchObject({ code: 1, err: [expect.stringMatching(refusal)] });
  expect(fleet.refs()).toBe(before);
  await fleet.write("bundles/pos/.gitignore", "logs/\n");
  expect(await fleet.skerry(...RELEASE)).toMatchObject({ code: 0, err: [] });
});

describe("the case of names", () => {
  test("a release warns of two names that a Mac cannot tell apart", async ({ skip }) => {
    const fleet = await releaseFleet();
    await fleet.write("bundles/pos/README.md", "one\n");
    skip(existsSync(join(fleet.folder, "bundles/pos/readme.md")), "this file system ignores the case of names");
    await fleet.write("bundles/pos/readme.md", "two\n");
    fleet.commit("Describe the bundle");
    expect((await fleet.skerry(...RELEASE)).err).toEqual([
      expect.stringContaining("bundles/pos/README.md and bundles/pos/readme.md differ only in case"),
    ]);
  });

  test.each([
    [["a/till.yaml"], ["a", "a/Till.yaml"], ["a/Till.yaml is called a/till.yaml in Git"]],
    [["a/b/c"], ["a", "a/B", "a/b/c"], ["a/B is called a/b in Git"]],
    [["A/x", "a/x"], ["a", "a/x", "A/x"], ["A and a differ only in case"]],
    // macOS may list the letter and its accent as two characters.
    [["a/caf\u00e9"], ["a", "a/cafe\u0301"], []],
  ])("%j in Git and %j on the disk", (inGit, onDisk, expected) => {
    expect(caseWarnings(inGit, onDisk)).toEqual(expected.map((text) => expect.stringContaining(text)));
  });
});

describe("hooks", () => {
  const EDIT = `grep -q 'replicas: 3' ${TILL} || exit 0\nsed 's/replicas: 3/replicas: 9/' ${TILL} > .git/new && cp .git/new ${TILL}`;

  test.each([
    ["pre-commit", `${EDIT} && git add ${TILL}`, "changed files during the commit"],
    ["post-commit", `${EDIT} && git commit --quiet --amend --no-edit ${TILL}`, "changed the version"],
  ])("what a %s hook changes is signed only after it was shown @long", async (name, script, words) => {
    const fleet = await releaseFleet();
    await fleet.ok(...RELEASE);
    const refs = fleet.refs();
    localHook(fleet, name, script);
    await fleet.write(TILL, THREE);
    expect((await fleet.skerry(...RELEASE)).err).toEqual([expect.stringMatching(`^config: a Git hook .*${words}`)]);
    expect(fleet.refs()).toBe(refs);
    expect(await fleet.ok(...RELEASE)).toContainEqual(expect.stringContaining("/spec/replicas: 2 -> 9"));
    expect(publishedText(fleet)).toContain('"replicas":9');
  });

  test.each([
    ["pre-commit", "commit"],
    ["commit-msg", "commit"],
    ["pre-push", "push"],
  ])("a refusal by %s is called that, and the same command goes on without it @long", async (name, what) => {
    const fleet = await releaseFleet();
    await fleet.write(TILL, THREE);
    localHook(fleet, name, "echo not on Fridays; exit 1");
    expect((await fleet.skerry(...RELEASE)).err).toEqual([
      expect.stringMatching(`^config: the Git hook ${name} on this machine refused the ${what}: not on Fridays`),
    ]);
    rmSync(join(fleet.folder, ".git/hooks", name));
    await fleet.ok(...RELEASE);
    expect(publishedText(fleet)).toContain('"replicas":3');
  });

  test("another failure is not blamed on a hook that has passed @long", async () => {
    const fleet = await releaseFleet();
    await fleet.write(TILL, THREE);
    localHook(fleet, "pre-commit", "git rev-parse --verify --quiet none; exit 0");
    fleet.git("config", "commit.gpgSign", "true");
    fleet.git("config", "gpg.program", "false");
    expect((await fleet.skerry(...RELEASE)).err).toEqual([
      expect.stringMatching(/^storage: git commit failed: .*sign/),
    ]);
  });
});

test("--message satisfies a rule for subjects, on this machine and on each branch of the server", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "ring: lab" });
  localHook(fleet, "commit-msg", 'head -n 1 "$1" | grep -q "^OPS-[0-9]"');
  hook(fleet.origin, "update", '! git log --format=%s "$3" --not --all | grep -v "^OPS-[0-9]"');
  await fleet.write(TILL, THREE);
  expect((await fleet.skerry(...RELEASE)).err).toEqual([
    expect.stringMatching(/^not checked: only the hub knows/),
    expect.stringContaining("--message"),
  ]);
  await fleet.ok(...RELEASE, "--message", "OPS-1 More tills");
  await fleet.ok("site", "label", "s-1", "ring=shop", "-m", "OPS-2", ...ADA);
  await fleet.ok("root", "rotate", "--from", "root.yaml");
  await fleet.ok("root", "sign", ...ADA);
  await fleet.ok("publish", "-m", "OPS-3");
  const message = (branch: string): string =>
    execFileSync("git", ["-C", fleet.origin, "log", "-1", "--format=%B", branch], { encoding: "utf8" }).trim();
  expect(["bundles/pos", "main"].map(message)).toEqual([
    "OPS-1 More tills\n\n1.4.2",
    "OPS-2\n\nRelabel s-1\n\nCommitted-with: skerry",
  ]);
  expect(message("trust")).toMatch(/^OPS-3\n/);
});
