import { afterEach, beforeEach, expect, test } from "vitest";
import { changeOf } from "../../../hub/engine/rollout-changes.ts";
import { allRuns } from "../../../hub/views/snapshot.ts";
import { AppError } from "../../../shared/errors.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites();
});

afterEach(() => lab.end());

function phases(): string[] {
  return lab.hub.read().runs.map(({ run }) => `${run.id} ${run.phase.kind}`);
}

function refused(): string | null | undefined {
  return lab.hub.read().rollouts.find(({ name }) => name === "pos")?.refused;
}

test("an invalid file pauses its run, and is refused once with its line; a corrected one resumes it", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "soack: 8s"));
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 paused"]);
  expect(lab.run("pos-1").run.phase).toMatchObject({ because: { kind: "file" } });
  const refusals = await lab.notices("schema");
  expect(refusals).toHaveLength(1);
  expect(refusals[0]).toContain('unknown key "soack"');
  expect(refusals[0]).toContain("rollouts/pos.yaml:6 /waves/0/soack");
  expect(lab.site("s-2").set).toBeNull();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 completed"]);
});

test("a deleted file pauses its run; the same file resumes it", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.deploy(null);
  await lab.pass(20);
  expect(lab.run("pos-1").run.phase).toMatchObject({
    kind: "paused",
    because: { kind: "file", message: "rollouts/pos.yaml was deleted" },
  });
  expect(lab.site("s-2").set).toBeNull();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 completed"]);
});

test("a run that a person paused is not resumed by a corrected file", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "kim", reason: "stocktaking" });
  lab.deploy("kind: Rollout/v1\n");
  await lab.pass(6);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  expect(lab.run("pos-1").run.phase).toMatchObject({ kind: "paused", because: { kind: "person", who: "kim" } });
});

test("a rollout waits for a version that is not published yet", async () => {
  lab.deploy(rollout("1.1.0"));
  await lab.pass(12);
  expect(phases()).toEqual([]);
  expect(refused()).toContain("bundle pos has no version 1.1.0 yet; the rollout waits for it (rollouts/pos.yaml:3");
  expect(await lab.notices("not-found")).toHaveLength(1);
  lab.publish(2);
  await lab.pass(20);
  expect(refused()).toBeNull();
  expect(phases()).toEqual(["pos-1 completed"]);
});

test("a wave that matches no site is refused with its line, and other rollouts continue", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  const text = rollout("1.0.0").replace("bundle: pos", "bundle: pos-b").replace("ring: lab", "ring: moon");
  lab.repository.commit("bundles/pos-b", lab.bundleFiles(1, { name: "pos-b" }), "1.0.0");
  lab.repository.add("main", { "rollouts/other.yaml": text }, "another");
  await lab.pass(15);
  const [words] = await lab.notices("schema");
  expect(words).toContain("wave lab matches no site that the rollout selects (rollouts/other.yaml:6 /waves/0/sites)");
  expect(phases()).toEqual(["pos-1 completed"]);
});

test("the same content starts nothing twice: not after a restart, with another commit, or after an edit that was undone", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  await lab.kill();
  await lab.start();
  lab.repository.add("main", { "README.md": "new" }, "something else");
  await lab.pass(10);
  expect(phases()).toEqual(["pos-1 completed"]);
  lab.deploy("nonsense");
  await lab.pass(6);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  expect(phases()).toEqual(["pos-1 completed"]);
});

test.each([
  ["today's defaults", {}],
  ["the defaults of 0.12.0", { waves: [], crashes: undefined, pace: undefined }],
])("a deleted file that comes back starts no run, if its last run has %s", async (_, stored) => {
  lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n");
  await lab.pass(6);
  const { rolloutFiles, rollouts, bundles } = lab.hub.read();
  const { run } = lab.run("pos-1");
  const last = { ...run, spec: Object.assign({}, run.spec, stored) };
  const seen = { ...rollouts[0]!, sha256: null };
  const context = { bundles, mainCommits: [], seen, last, isRenamedBack: false, people: [] };
  expect(changeOf("pos", rolloutFiles!.get("pos")!, context).kind).toBe("restored");
});

test("a changed file plans a new run and supersedes the older one", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "soak: 9s"));
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 superseded", "pos-2 completed"]);
});

test("a new comment in the file starts the same version again", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.deploy(`${rollout("1.0.0")}# once more\n`);
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 superseded", "pos-2 completed"]);
});

test.each([
  ["revert", "pos 1.0.0 was reverted in run pos-1 by kim: tills fail"],
  ["abort", "pos 1.0.0 was aborted in run pos-1 by kim: tills fail"],
] as const)(
  "after %s an edit of another line does not start the version again; `start` does, with that line",
  async (verb, why) => {
    lab.deploy(rollout("1.0.0"));
    await lab.pass(6);
    await lab.hub.act({ run: "pos-1", verb, who: "kim", reason: "tills fail" });
    lab.deploy(rollout("1.0.0").replace("soak: 8s", "soak: 2s"));
    await lab.pass(10);
    expect(lab.hub.read().runs).toHaveLength(1);
    const fix = "name another version, or start it again: `skerry rollout start pos --reason TEXT`";
    expect(refused()).toBe(`${why}; an edit of another line does not start it again; ${fix}`);
    expect((await lab.notices()).filter((words) => words.startsWith("rollout pos: pos 1.0.0 was"))).toHaveLength(1);

    await lab.kill();
    await lab.start();
    await lab.pass(6);
    expect(lab.hub.read().runs).toHaveLength(1);
    const run = await lab.hub.act({ run: "pos-1", verb: "start", who: "kim", reason: "tills are repaired" });
    expect(run.plan.waves.at(0)?.soakSeconds).toBe(2);
    expect(refused()).toBeNull();
  },
);

test("after an abort, a file with another version starts it, and then the first version can start again", async () => {
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(6);
  await lab.hub.act({ run: "pos-1", verb: "abort", who: "kim", reason: "tills fail" });
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(6);
  expect(allRuns(lab.hub.read()).map(({ target }) => target.version)).toEqual(["1.1.0", "1.0.0", "1.1.0"]);
});

test("a file that goes back to a stopped version does not name the other rollout, its people or its reasons", async () => {
  const fileFor = (version: string, sites: string) =>
    `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: ${sites}\nwaves: [{ name: all, soak: 1h }]\n`;
  const south = { "rollouts/south.yaml": fileFor("1.0.0", "{ ring: lab }") };
  const deploy = async (version: string) => {
    lab.repository.commit("main", { ...south, "rollouts/pos.yaml": fileFor(version, "{}") }, "deploy");
    await lab.pass(6);
  };
  lab.publish(2);
  await deploy("1.1.0");
  await lab.hub.act({ run: "south-1", verb: "abort", who: "kim", reason: "tills fail" });
  await deploy("1.0.0");
  expect(refused()).toMatch(/^pos 1.0.0 was aborted in another rollout; a file that names it again starts no run/);
  expect(refused()).not.toMatch(/south|kim|tills/);
});

test("a rollout waits until the files of its version can be read", async () => {
  const { source } = lab.repository;
  const { blobs } = source;
  source.blobs = () => {
    throw new AppError("malformed", "what arrived is not whole");
  };
  lab.deploy(rollout("1.0.0"));
  await lab.pass(12);
  expect(phases()).toEqual([]);
  expect(refused()).toContain("the files of pos 1.0.0 could not be read yet; the rollout waits");
  source.blobs = blobs;
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 completed"]);
});

test("a version with one changed byte starts no run, and sites keep what they run", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2, (files) => {
    for (const [path, bytes] of files) files.set(path, Buffer.from(bytes).fill("X", 20, 21));
  });
  lab.deploy(rollout("1.1.0"));
  await lab.pass(20);
  expect(phases()).toEqual(["pos-1 completed"]);
  expect((await lab.notices("digest")).join("\n")).toContain("the file does not have the signed hash");
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  lab.deploy(rollout("1.0.0"));
  await lab.pass(10);
  expect(phases()).toEqual(["pos-1 completed"]);
  expect(refused()).toBeNull();
});

test("an unreachable repository is reported once, and so is its return", async () => {
  lab.repository.faults.cut = true;
  await lab.pass(30);
  lab.repository.faults.cut = false;
  await lab.pass(6);
  expect(await lab.notices()).toEqual([
    "reading the fleet repository failed: unreachable: the source is unreachable",
    "the fleet repository is reachable again",
  ]);
});

test("a run whose window has an abbreviated time zone starts, and an event warns of it once", async () => {
  lab.deploy(rollout("1.0.0", 'windows: [{ cron: "0 2 * * *", for: 4h, zone: BST }]\n'));
  await lab.pass(20);
  expect(phases()).toEqual([expect.stringMatching(/^pos-1 (rolling|completed)$/)]);
  expect((await lab.notices()).filter((text) => text.includes("abbreviation"))).toEqual([
    expect.stringContaining("pos-1: the time zone BST in a window is an abbreviation, which stands for Asia/Dhaka"),
  ]);
});
