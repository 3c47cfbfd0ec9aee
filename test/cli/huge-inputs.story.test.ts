/** The built programs get inputs that do not fit into the memory which they may use. */

import { spawnSync } from "node:child_process";
import { appendFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { unreadNewFiles } from "../../cli/build/content/unread-files.ts";
import { inGitSession } from "../../cli/git/git-session.ts";
import { type FleetFixture, fleetFixture, ROOT_YAML } from "./fleet-fixture.ts";

const DIST = join(import.meta.dirname, "../../dist");
const MEMORY_CAP_MB = 300;
const HUGE_BYTES = 600_000_000;

let fleet: FleetFixture;

beforeAll(async () => {
  fleet = await fleetFixture(ROOT_YAML.replaceAll("threshold: 2", "threshold: 1"));
  appendFileSync(join(fleet.folder, "bundles/pos/bundle.yaml"), "secretVariables: [PIN]\n");
  fleet.commit("Add a secret variable");
  writeHugeFile(join(fleet.base, "dump"), HUGE_BYTES);
});
afterAll(() => fleet.remove());

/** The file is sparse, so it takes no space on the disk. */
function writeHugeFile(file: string, bytes: number): void {
  writeFileSync(file, "a line of a dump\n");
  truncateSync(file, bytes);
}

/**
 * Runs a shell command in which the programs of `dist/` are functions. Without `--jitless`, V8
 * would reserve 512 MB for compiled code, which counts against the limit.
 */
function runCapped(command: string): { status: number | null; stderr: string } {
  const programs = ["skerry", "skerry-hub", "skerry-agent"].map(
    (name) => `${name}() { (ulimit -d ${MEMORY_CAP_MB * 1024}; exec "$NODE" --jitless "$DIST/${name}.js" "$@"); }`,
  );
  const env = { ...process.env, NODE: process.execPath, DIST, XDG_CONFIG_HOME: fleet.base };
  return spawnSync("bash", ["-c", [...programs, command].join("\n")], { cwd: fleet.folder, env, encoding: "utf8" });
}

// Only Linux counts mapped memory against this limit.
describe.runIf(process.platform === "linux")(`with ${MEMORY_CAP_MB} MB of memory`, () => {
  it.each([
    "skerry site label --from ../dump --dry-run",
    "skerry rollout plan ../dump",
    "skerry secret set pos PIN --from-file ../dump --key ../ada",
    "skerry join create stores --from ../dump",
    "skerry-hub doctor --config ../dump",
    "skerry-agent doctor --config ../dump",
    "skerry-agent rbac --root ../dump",
    "skerry-agent install --join ../dump --image registry.example/agent:1 --print",
  ])("`%s` refuses the file by its size", (command) => {
    const { status, stderr } = runCapped(command);
    expect(stderr).toMatch(/too-large: the file has 600000000 bytes, and the limit is 67108864 \(.*dump\)/);
    expect(status).toBeGreaterThan(0);
  });

  it.each([
    "yes | skerry secret set pos PIN --key ../ada",
    "skerry site label --from <(yes) --dry-run",
    "skerry-hub doctor --config /dev/zero",
  ])("`%s` refuses an input without an end", (command) => {
    expect(runCapped(command).stderr).toContain("too-large: the input is longer than the limit of 67108864 bytes");
  });

  it("a huge file that no build reads is left alone, and the files after it are read", async () => {
    const before = fleet.git("rev-parse", "HEAD").trim();
    writeHugeFile(join(fleet.folder, "bundles/pos/a.dump"), 70_000_000);
    await fleet.write("bundles/pos/manifests/more.yaml", "# This file has no objects yet.\n");
    fleet.commit("Add two files");
    const bundle = { folder: fleet.folder, path: "bundles/pos", treeish: "HEAD" };
    expect(await inGitSession(() => unreadNewFiles(bundle, [bundle.path], before))).toEqual(["bundles/pos/a.dump"]);
  });

  it("the build refuses a committed manifest by its size, and names it", () => {
    writeHugeFile(join(fleet.folder, "bundles/pos/manifests/dump.yaml"), 250_000_000);
    fleet.commit("Add a dump");
    expect(runCapped("skerry bundle check bundles/pos").stderr).toContain(
      "too-large: the file has 250000000 bytes, and the limit is 67108864 (bundles/pos/manifests/dump.yaml)",
    );
  });
});
