import { execFile } from "node:child_process";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { lastRun, type Site, type Stage, setStage } from "../lab/demo/stage.ts";
import { ROLLOUT, runIs } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { blockOf } from "../support/page-blocks.ts";
import { waitFor } from "../support/wait.ts";

/** Follows the steps of some guides with real programs, and reads the result from the clusters. */

const DIST = join(import.meta.dirname, "../../dist");
const run = promisify(execFile);

const undo = new Undo();
afterEach(() => undo.all());

/** Starts three sites that run 1.0.0, and greet with "hello". */
async function runningFleet(): Promise<Stage> {
  const clusters = await labClusters(3, undo, { hasWatchList: true });
  const stage = await setStage({ clusters, rollout: ROLLOUT, say: () => {}, undo });
  const policy = "variables: { GREETING: { default: hello } }\n";
  await stage.fleet.release({ version: "1.0.0", greeting: `\${GREETING}`, policy });
  await stage.fleet.deploy("1.0.0");
  await runIs(stage, "1.0.0", "completed");
  mkdirSync(join(stage.dir, "bin"));
  const script = `#!/bin/sh\nexec "${process.execPath}" "${DIST}/skerry.js" "$@"\n`;
  writeFileSync(join(stage.dir, "bin/skerry"), script, { mode: 0o755 });
  return stage;
}

/** Returns a shell in the fleet repository, for a person with a token of their own. */
async function shellOf(stage: Stage, name: string, role: string): Promise<(lines: string) => Promise<string>> {
  const create = ["token", "create", "--config", stage.hub.configFile, "--name", name, "--role", role];
  const { stdout } = await run(process.execPath, [join(DIST, "skerry-hub.js"), ...create]);
  const PATH = `${stage.dir}/bin:${process.env["PATH"]}`;
  const env = { ...process.env, PATH, SKERRY_HUB: stage.hub.url, SKERRY_TOKEN: stdout.trim() };
  // The guides use the keys of `skerry init`, which has not made this fleet.
  const withKeys = (lines: string): string =>
    lines.replace("skerry release", "$& --key ../keys/pos").replace("skerry apply", "$& --key ../keys/site");
  return async (lines) => (await run("sh", ["-ec", withKeys(lines)], { env, cwd: stage.fleet.dir })).stdout;
}

function greetings({ sites }: Stage): Promise<string[]> {
  return Promise.all(
    sites.map(async ({ cluster }) => {
      const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/till");
      return (body["data"] as { greeting: string }).greeting;
    }),
  );
}

test("an urgent fix passes a freeze with two approvals, and reaches a site that was offline", async () => {
  const page = "operate/deploy.md";
  const stage = await runningFleet();
  const operator = await shellOf(stage, "operator", "admin");
  const [bob, eve] = [await shellOf(stage, "bob", "approver"), await shellOf(stage, "eve", "approver")];
  await operator("skerry fleet pause --until 3d --reason holidays");
  const late = stage.sites[2] as Site;
  late.cut();

  const manifests = join(stage.fleet.dir, "bundles/pos/manifests/till.yaml");
  writeFileSync(manifests, readFileSync(manifests, "utf8").replaceAll('greeting: "', "$&fixed "));
  appendFileSync(join(stage.fleet.dir, "rollouts/pos.yaml"), blockOf(page, "lane"));
  await operator(blockOf(page, "skerry release pos\n"));
  await waitFor(async () => expect(lastRun(await stage.hub.view())?.version).toBe("1.0.1"));

  const approve = blockOf(page, "skerry rollout approve");
  await expect(operator(approve)).rejects.toThrow("somebody else must approve");
  await bob(approve);
  expect(await greetings(stage)).toEqual(["hello", "hello", "hello"]);
  await eve(approve);
  await waitFor(async () => expect(await greetings(stage)).toEqual(["fixed hello", "fixed hello", "hello"]));
  await runIs(stage, "1.0.1", "completed");
  late.mend();
  await waitFor(async () => expect(await greetings(stage)).toEqual(["fixed hello", "fixed hello", "fixed hello"]));
});

test("a value in a site record changes only that site", async () => {
  const page = "sites/set-a-value.md";
  const stage = await runningFleet();
  const operator = await shellOf(stage, "operator", "operator");
  await stage.fleet.git("branch", "--set-upstream-to", "origin/main");
  await operator("skerry apply");
  appendFileSync(join(stage.fleet.dir, "sites/s-2.yaml"), blockOf(page, "values: { pos"));
  await operator(blockOf(page, "git commit"));
  await waitFor(async () => expect(await greetings(stage)).toEqual(["hello", "welcome", "hello"]));
});
