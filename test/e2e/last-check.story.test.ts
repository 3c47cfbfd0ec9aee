/** What the hub decides from the history of `main` and from content, with the real programs. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RolloutList, RunView } from "../../shared/contract/api/fleet.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone, PullRequests } from "../lab/git/pull-requests.ts";
import type { JoinStage } from "../lab/join/stage.ts";
import { waitFor } from "../support/wait.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

const LONG = { timeout: 900_000 };
const SLOWLY = { everyMs: 500 };
const undo = new Undo();
let stage: JoinStage;
let host: PullRequests;
let clusters: Cluster[];

beforeAll(async () => {
  ({ stage, host, clusters } = await shopsByPullRequests(undo, ["prod"]));
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

async function succeed(clone: Clone, ...args: string[]): Promise<string> {
  const { code, text } = await clone.skerry(...args);
  expect(code, text).toBe(0);
  return text;
}

const apply = (job = host.job()): Promise<string> => succeed(job, "apply", "--key", join(stage.fleet.keys, "pos"));

const setData = (name: string, data: string) => (clone: Clone) =>
  clone.write(
    `bundles/${name}/data.yaml`,
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop }\ndata: { ${data} }\n`,
  );
const addLine = (name: string, line: string) => (clone: Clone) => clone.edit(`rollouts/${name}.yaml`, /$/, `${line}\n`);

async function ship(name: string, change: (clone: Clone) => unknown): Promise<void> {
  host.merge(host.open(change));
  const job = host.job();
  await apply(job);
  await succeed(job, "rollout", "watch", name, "--for", "3m");
}

function install(name: string): Promise<void> {
  return ship(name, (clone) => {
    const policy = "scope: [{ sites: {} }]\nhealth: { holdFor: 1s, deadline: 3m }\n";
    const source = `kind: BundleSource/v1\nname: ${name}\nversion: 1.0.0\ncontent: { manifests: . }\n${policy}`;
    clone.write(`bundles/${name}/bundle.yaml`, source);
    setData(name, "rate: good")(clone);
    clone.write(`rollouts/${name}.yaml`, `kind: Rollout/v1\nbundle: ${name}\nversion: 1.0.0\nsites: {}\n`);
  });
}

async function rateAtSite(name: string): Promise<string | undefined> {
  const { body } = await ask(clusters[0] as Cluster, "GET", `/api/v1/namespaces/shop/configmaps/${name}`);
  return /"rate":"(\w+)"/.exec(JSON.stringify(body))?.[1];
}

/** Returns the runs of a rollout once the hub has read all of `main`. */
async function runsOf(name: string): Promise<RunView[]> {
  const path = `/api/v1/rollouts?rollout=${name}&commit=${host.origin.git("rev-parse", "main")}`;
  await waitFor(async () => expect(await stage.get(path)).toMatchObject({ commit: { read: true } }), SLOWLY);
  return ((await stage.get(path)) as RolloutList).runs;
}

const lanesOf = async (name: string): Promise<string[]> =>
  (await runsOf(name)).map(({ version, isEmergency }) => `${version}${isEmergency ? " emergency" : ""}`);

test("a reverted change that a job has released without the hub waits for a person", LONG, async () => {
  const name = "team-rate";
  await install(name);
  await ship(name, setData(name, "rate: wrong"));
  await succeed(host.clone(), "revert", name, "--reason", "the rate is wrong");
  await waitFor(async () => expect(await rateAtSite(name)).toBe("good"), SLOWLY);

  host.merge(host.open(setData(name, "rate: wrong, image: new")));
  const job = Object.assign(host.job(), { env: { SKERRY_TOKEN: "a-token-that-the-hub-does-not-know" } });
  await apply(job);
  await succeed(job, "bundle", "show", `${name}@1.0.2`);
  const laptop = host.clone();
  // A job that cannot ask the hub may let the version wait, so a person starts it.
  if (!laptop.read(`rollouts/${name}.yaml`).includes("1.0.2"))
    host.merge(host.open((clone) => clone.edit(`rollouts/${name}.yaml`, "1.0.1", "1.0.2")));
  laptop.git("fetch", "--quiet");
  expect(await laptop.skerry("rollout", "watch", name, "--for", "3m")).toMatchObject({
    code: 1,
    text: expect.stringMatching(/1\.0\.2 still has a change of 1\.0\.1.*\/data\/rate.*rollout resume/s),
  });
  expect(await rateAtSite(name)).toBe("good");

  await succeed(laptop, "rollout", "resume", name, "--reason", "the rate is right after all");
  await waitFor(async () => expect(await rateAtSite(name)).toBe("wrong"), SLOWLY);
});

test("a lane that is merged with a fix starts nothing for the version before", LONG, async () => {
  const name = "team-fix";
  await install(name);
  host.merge(host.open((clone) => [setData(name, "rate: fixed")(clone), addLine(name, "lane: emergency")(clone)]));
  expect(await lanesOf(name)).toEqual(["1.0.0"]);
  expect(await succeed(host.clone(), "rollout", "status", name)).toContain("write `laneVersion: 1.0.0`");

  await apply();
  expect(await lanesOf(name)).toEqual(["1.0.0", "1.0.1 emergency"]);
  expect((await host.clone().skerry("rollout", "status", name)).text).toMatch(
    /^team-fix-2 team-fix 1\.0\.1 \(emergency/,
  );
});

test("a lane that is merged after the fix, but before its release, starts nothing either", LONG, async () => {
  const name = "team-late";
  await install(name);
  host.merge(host.open(setData(name, "rate: fixed")));
  host.merge(host.open(addLine(name, "lane: emergency")));
  expect(await lanesOf(name)).toEqual(["1.0.0"]);
});

test("a person's lane works for the file's own version, and not for another one", LONG, async () => {
  const name = "team-own";
  await install(name);
  host.merge(host.open(addLine(name, "lane: emergency\nlaneVersion: 0.9.0")));
  expect(await lanesOf(name)).toEqual(["1.0.0"]);
  host.merge(host.open((clone) => clone.write("NOTES.md", "This has nothing to do with it.\n")));
  host.merge(host.open((clone) => clone.edit(`rollouts/${name}.yaml`, "laneVersion: 0.9.0\n", "")));
  expect(await lanesOf(name)).toEqual(["1.0.0", "1.0.0 emergency"]);
});

test("a commit is found by its title behind a merge commit", LONG, async () => {
  const job = host.job();
  job.git("switch", "--quiet", "--create", "prices");
  for (const title of ["Round the prices", "Mend a typo"]) job.git("commit", "--quiet", "--allow-empty", "-m", title);
  job.git("switch", "--quiet", "main");
  job.git("merge", "--quiet", "--no-ff", "-m", "Merge pull request #12 from ada/prices\n\nChanges for May", "prices");
  job.git("push", "--quiet", "origin", "main");
  const merge = job.git("rev-parse", "--short=9", "HEAD");
  expect(await succeed(job, "rollout", "ls", "--commit", "round prices")).toContain(merge);
});
