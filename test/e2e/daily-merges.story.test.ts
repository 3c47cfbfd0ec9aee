import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { asAdvised } from "../cli/apply/team.ts";
import { serveComments } from "../cli/release/comment-server.ts";
import { type JobFleet, type JobResult, RUNNERS } from "../cli/release/pipeline-runner.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone, PullRequests } from "../lab/git/pull-requests.ts";
import type { JoinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

/**
 * A team with the generated pipelines merges faster than its planned waves complete. The hub and the
 * agents are real. s-1 is for staging, and s-2 and s-3 are production.
 */

const LONG = { timeout: 1_200_000 };
const SLOWLY = { everyMs: 500 };
const MINUTE = 60_000;
const CLOCK = join(import.meta.dirname, "../lab/released/past-clock.ts");
const undo = new Undo();
const hubEnv: Record<string, string> = {};
let stage: JoinStage;
let host: PullRequests;
let clusters: Cluster[];

beforeAll(async () => {
  ({ stage, host, clusters } = await shopsByPullRequests(undo, ["staging", "prod", "prod"], hubEnv));
  const clone = host.job();
  for (const kind of ["github", "gitlab"]) await clone.skerry("init", "--pipeline", kind);
  clone.git("add", "--all");
  clone.git("commit", "--quiet", "-m", "Add the pipelines");
  clone.git("push", "--quiet");
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

const onMain = (file: string): string => host.origin.git("show", `main:${file}`);
const versionIn = (rollout: string): string | undefined =>
  /^version: (.*)/m.exec(onMain(`rollouts/${rollout}.yaml`))?.[1];

async function pipelineOf(kind: keyof typeof RUNNERS) {
  const api = await serveComments(kind, []);
  const fleet: JobFleet = {
    origin: stage.fleet.bare,
    read: onMain,
    clone: (_name, ...options) => {
      const clone = host.clone("--no-local", ...options);
      const git = (...args: string[]): string => clone.git(...args);
      return { base: stage.dir, folder: clone.folder, git, read: (file) => clone.read(file) };
    },
  };
  const job = (name: "release" | "catch-up", token = readFileSync(join(stage.dir, "token"), "utf8")) => {
    const logins = { SKERRY_PUSH_KEY: "deploy key", SKERRY_PUSH_TOKEN: "push-token", SKERRY_TOKEN: token };
    const key = readFileSync(join(stage.fleet.keys, "pos"), "utf8").trim();
    const set = {
      ...logins,
      SKERRY_COMMENT_TOKEN: "comment-token",
      SKERRY_PACKAGE: "https://example.com/skerry.tgz",
      SKERRY_RELEASE_KEY: key,
    };
    return RUNNERS[kind](fleet, { name, set, api });
  };
  const passes = async (result: Promise<JobResult>): Promise<string> => {
    const { passed, log } = await result;
    expect(passed, log).toBe(true);
    return log;
  };
  return {
    job,
    schedule: () => passes(job("catch-up")),
    merge: async (change: string | ((clone: Clone) => unknown)) => {
      const commit = host.merge(typeof change === "string" ? change : host.open(change));
      return { commit, log: await passes(job("release")) };
    },
  };
}

async function skerry(...args: string[]): Promise<string> {
  const { code, text } = await host.clone().skerry(...args);
  expect(code, text).toBe(0);
  return text;
}

function addApplication(clone: Clone, name: string, rollouts: Record<string, string>): void {
  const source = `name: ${name}\nversion: 1.0.0\ncontent: { manifests: . }\nscope: [{ sites: {} }]`;
  const rules = `health: { holdFor: 1s, deadline: 20s }\nrollouts: [${Object.keys(rollouts).join(", ")}]`;
  clone.write(`bundles/${name}/bundle.yaml`, `kind: BundleSource/v1\n${source}\n${rules}\n`);
  write(name, "first")(clone);
  for (const [rollout, settings] of Object.entries(rollouts))
    clone.write(
      `rollouts/${rollout}.yaml`,
      `kind: Rollout/v1\nbundle: ${name}\nversion: 1.0.0\nwaves: auto\n${settings}\n`,
    );
}

/** Each change is an object of its own, so that any of them can be reverted. */
const write = (bundle: string, change: string) => (clone: Clone) =>
  clone.write(
    `bundles/${bundle}/${change}.yaml`,
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${bundle}-${change}, namespace: shop }\n`,
  );

const till = (tag: string) => (clone: Clone) =>
  clone.write(
    "bundles/team-a/till.yaml",
    `apiVersion: apps/v1
kind: Deployment
metadata: { name: till, namespace: shop }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till, skerry.dev/test: ${tag} } }
    spec:
      containers: [{ name: till, image: "registry.example/till:1@sha256:${"1".repeat(64)}" }]
`,
  );

/** Returns the numbers of the shops whose cluster has the change. */
async function shopsWith(bundle: string, change: string): Promise<number[]> {
  const path = `/api/v1/namespaces/shop/configmaps/${bundle}-${change}`;
  const answers = await Promise.all(clusters.map((cluster) => ask(cluster, "GET", path)));
  return answers.flatMap(({ status }, index) => (status === 200 ? index + 1 : []));
}

const reaches = (bundle: string, change: string, count: number): Promise<unknown> =>
  waitFor(async () => expect(await shopsWith(bundle, change)).toHaveLength(count), SLOWLY);

async function runOf(rollout: string): Promise<RolloutList["runs"][number] | undefined> {
  return ((await stage.get("/api/v1/rollouts")) as RolloutList).runs.findLast((run) => run.rollout === rollout);
}

const becomes = (rollout: string, state: object): Promise<unknown> =>
  waitFor(async () => expect(await runOf(rollout)).toMatchObject({ version: versionIn(rollout), ...state }), SLOWLY);

/** The test cannot wait for an hour, so a person ends the soak. */
async function finishRun(rollout: string): Promise<void> {
  await becomes(rollout, { step: "soaking" });
  await skerry("rollout", "promote", rollout, "--wave", "first", "--reason", "the test cannot wait");
  await becomes(rollout, { phase: "completed" });
}

async function setHubAhead(ms: number): Promise<void> {
  Object.assign(hubEnv, { NODE_OPTIONS: `--import=${CLOCK}`, SKERRY_TEST_CLOCK: `${Date.now() + ms} ${Date.now()}` });
  await stage.restartHub();
}

test("with `after`, production finishes its run while staging gets each merge", LONG, async () => {
  const { merge, schedule, job } = await pipelineOf("gitlab");
  const rollouts = {
    "team-b-staging": "sites: { env: staging }",
    "team-b": "sites: { env: prod }\nafter: [{ rollout: team-b-staging }]",
  };
  await merge((clone) => addApplication(clone, "team-b", rollouts));
  await becomes("team-b", { step: "soaking" });

  await merge(write("team-b", "b"));
  const second = await merge(write("team-b", "c"));
  await merge(write("team-b", "d"));
  await reaches("team-b", "d", 1);
  expect([versionIn("team-b-staging"), versionIn("team-b")]).toEqual(["1.0.3", "1.0.0"]);

  // Staging has this change, and production has only waited for it.
  await merge(host.revert(second.commit));
  await reaches("team-b", "c", 0);
  expect([versionIn("team-b-staging"), versionIn("team-b")]).toEqual(["1.0.4", "1.0.0"]);
  expect(await runOf("team-b")).toMatchObject({ id: "team-b-1", phase: "rolling" });

  await finishRun("team-b");
  expect(await job("catch-up", "a token that has expired")).toMatchObject({ passed: false });
  expect(versionIn("team-b")).toBe("1.0.0");
  await schedule();
  await finishRun("team-b");
  await reaches("team-b", "d", 3);
  expect(await shopsWith("team-b", "c")).toEqual([]);

  // Whoever follows the advice does not wait.
  await merge(write("team-b", "e"));
  await becomes("team-b", { step: "soaking" });
  const { log } = await merge(write("team-b", "f"));
  const branch = host.open(asAdvised(log, "version"));
  expect(await host.check(branch)).toMatchObject({ code: 0 });
  await merge(branch);
  await finishRun("team-b");
  await reaches("team-b", "f", 3);
});

test("a team that merges all the time reaches its shops, and no fix or revert waits", LONG, async () => {
  const { merge, schedule, job } = await pipelineOf("github");
  const [shops, change] = [(name: string) => shopsWith("team-a", name), (name: string) => write("team-a", name)];
  await merge((clone) => [addApplication(clone, "team-a", { "team-a": "sites: {}" }), till("well")(clone)]);
  await finishRun("team-a");

  // A fix on the first day replaces the run.
  await merge(change("b"));
  await reaches("team-a", "b", 1);
  await setHubAhead(40 * MINUTE);
  await merge(change("fix"));
  await reaches("team-a", "fix", 1);
  expect(versionIn("team-a")).toBe("1.0.2");

  // By now, merges have kept the rollout from completing for longer than its soak of an hour.
  await setHubAhead(80 * MINUTE);
  await becomes("team-a", { step: "soaking" });
  const branch = host.open(change("d"));
  const plan = await host.check(branch);
  const advice =
    /1\.0\.3 waits until the run of 1\.0\.2 .* at the earliest.*1\.0\.2 goes on.*version: 1\.0\.3.*skerry revert/s;
  expect(plan).toMatchObject({ code: 0, text: expect.stringMatching(advice) });
  await merge(branch);
  await waitFor(async () => expect(await skerry("fleet", "status")).toMatch(/1\.0\.3 waits.*skerry revert/s), SLOWLY);
  await schedule();
  await skerry("plan", "--exit-code");

  // The revert of a change that only waits leaves the run alone.
  const { id } = (await runOf("team-a")) ?? {};
  await merge(host.revert((await merge(change("undone"))).commit));
  expect(versionIn("team-a")).toBe("1.0.2");
  expect(await runOf("team-a")).toMatchObject({ id, phase: "rolling" });

  // One shop misses the run, and gets its version although the next run follows at once.
  const updated = await shops("fix");
  const late = `s-${[1, 2, 3].find((shop) => !updated.includes(shop))}`;
  await skerry("site", "hold", late, "--reason", "stock-taking");
  await finishRun("team-a");
  const last = await merge(change("e"));
  expect(versionIn("team-a")).toBe("1.0.5");
  await reaches("team-a", "e", 1);
  await skerry("site", "release", late, "--reason", "open again");
  await reaches("team-a", "fix", 3);

  // The revert to a version that has only waited is a rollback.
  expect((await merge(host.revert(last.commit))).log).toContain("ROLLBACK");
  expect(versionIn("team-a")).toBe("1.0.3");
  await reaches("team-a", "e", 0);
  await finishRun("team-a");
  await reaches("team-a", "d", 3);
  expect(await shops("undone")).toEqual([]);

  // A bad version waits behind a good one, and is paused once the scheduled job has started it.
  for (const [name, minutes] of Object.entries({ f: 120, g: 160 })) {
    await merge(change(name));
    await becomes("team-a", { step: "soaking" });
    await setHubAhead(minutes * MINUTE);
    await becomes("team-a", { step: "soaking" });
  }
  await merge(till("stuck"));
  await finishRun("team-a");
  await schedule();
  await becomes("team-a", { phase: "paused" });
  await merge((clone) => [till("mended")(clone), change("h")(clone)]);
  await reaches("team-a", "h", 1);

  // A version that was already waiting is no fix for a paused run.
  await becomes("team-a", { step: "soaking" });
  const paused = versionIn("team-a");
  await merge(change("i"));
  await skerry("rollout", "pause", "team-a", "--reason", "wrong prices");
  expect(await job("catch-up")).toMatchObject({ passed: false, log: expect.stringContaining("not start by itself") });
  expect(versionIn("team-a")).toBe(paused);
  await skerry("rollout", "resume", "team-a", "--reason", "the prices are right");
  await finishRun("team-a");
  await schedule();
  await finishRun("team-a");
  await reaches("team-a", "i", 3);
});
