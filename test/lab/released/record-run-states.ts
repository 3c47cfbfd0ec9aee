/**
 * `node test/lab/released/record-run-states.ts RELEASE` plays each state of a run with the sources of
 * that release, and stores their JSON in `test/golden/released`.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RELEASE_COMMITS } from "../../support/released-programs.ts";
import { statusesOf } from "./run-states.ts";

const TREE = join(import.meta.dirname, "../../..");
const [release = ""] = process.argv.slice(2);
const commit = RELEASE_COMMITS[release];
if (commit === undefined) throw new Error(`name one of the releases ${Object.keys(RELEASE_COMMITS).join(", ")}`);

const sources = mkdtempSync(join(tmpdir(), "skerry-sources-"));
try {
  execFileSync("git", ["archive", "--output", join(sources, "sources.tar"), commit], { cwd: TREE });
  execFileSync("tar", ["-xf", "sources.tar"], { cwd: sources });
  symlinkSync(join(TREE, "node_modules"), join(sources, "node_modules"));
  const { fleetAfter } = await import(join(sources, "test/hub/rollout/tables/events.ts"));
  const lines = Object.entries(statusesOf(fleetAfter)).map(
    ([state, status]) => `${state}\t${JSON.stringify(status)}\n`,
  );
  writeFileSync(join(TREE, `test/golden/released/${release}-run-states.txt`), lines.join(""), { flag: "wx" });
} finally {
  rmSync(sources, { recursive: true });
}
