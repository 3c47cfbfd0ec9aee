import { afterEach, beforeEach, expect, test } from "vitest";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import { HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites([{ ring: "lab" }, { ring: "shop" }, { ring: "shop" }]);
});

afterEach(() => lab.end());

test("a rollout completes in two waves by the reports of its sites", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  expect(lab.run("pos-1").run.phase).toMatchObject({ kind: "rolling", wave: 0 });
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  expect(lab.site("s-2").set).toBeNull();
  await lab.pass(10);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
  expect(await lab.notices()).toEqual([
    "pos-1 planned: pos 1.0.0 for 3 sites in 2 waves",
    "pos-1: wave lab opened",
    "pos-1: wave rest opened",
    "pos-1 completed",
  ]);
});

test("a hub that is killed during a wave continues it without the repository", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  const before = lab.run("pos-1").run;
  const set = lab.site("s-1").set;
  await lab.kill();
  lab.repository.faults.cut = true;
  await lab.start();
  expect(lab.run("pos-1").run).toEqual(before);
  expect([...lab.retained.keys()]).toEqual(["skerry/1/shops/s-1/down/assign"]);
  expect(lab.site("s-1").set).toEqual(set);
  await lab.pass(10);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect(lab.hub.read().runs).toHaveLength(1);
  expect((await lab.notices()).filter((words) => words.includes("planned"))).toHaveLength(1);
});

test("assignments are stored before they are published, and published by the next hub if the bus was down", async () => {
  lab.faults.bus = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  expect(lab.site("s-1").set).toBeNull();
  await lab.kill();
  lab.faults.bus = false;
  await lab.start();
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
});

test("waiting assignments are published with backoff once the bus is back", async () => {
  lab.faults.bus = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  lab.faults.bus = false;
  await lab.pass(60);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
});

test("an assignment that could not be stored is not published, and stored later", async () => {
  lab.faults.store = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  expect(lab.hub.read().runs).toEqual([]);
  expect(lab.retained.size).toBe(0);
  lab.faults.store = false;
  await lab.pass(20);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
});

test("nothing is written without a change", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(25);
  lab.commits.length = 0;
  for (let second = 0; second < 60; second += 1) {
    lab.clock.advance(1_000);
    await lab.settle();
  }
  expect(lab.commits).toEqual([]);
});

test("a failed site pauses the run; a commit with the older version supersedes it", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2);
  lab.site("s-1").sick.add("1.1.0");
  lab.deploy(rollout("1.1.0"));
  await lab.pass(10);
  expect(lab.run("pos-2").run.phase).toMatchObject({ kind: "paused", because: { kind: "failures" } });
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  lab.deploy(rollout("1.0.0"));
  await lab.pass(15);
  expect(lab.run("pos-2").run.phase).toMatchObject({ kind: "superseded", by: "pos-3" });
  expect(lab.run("pos-3").run).toMatchObject({ purpose: { kind: "return" }, phase: { kind: "completed" } });
});

test("a verb is stored with its reason, and refused where the phase does not allow it", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  const act = { run: "pos-1", who: "kim", reason: "stocktaking" };
  await lab.hub.act({ ...act, verb: "pause" });
  await lab.pass(10);
  expect(lab.run("pos-1").run.phase).toMatchObject({ kind: "paused", because: { kind: "person", who: "kim" } });
  // The same person may repeat it, because the answer may be lost. Another person adds a pause.
  expect((await lab.hub.act({ ...act, verb: "pause" })).pauses).toHaveLength(1);
  expect((await lab.hub.act({ ...act, who: "lee", verb: "pause" })).pauses).toHaveLength(2);
  await expect(lab.hub.act({ ...act, verb: "start" })).rejects.toMatchObject({ code: "usage" });
  await expect(lab.hub.act({ ...act, run: "pos-9", verb: "pause" })).rejects.toMatchObject({ code: "not-found" });
  await lab.hub.act({ ...act, verb: "resume" });
  await lab.pass(15);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
});

test("a failed run is reverted automatically if its file says so, also by a restarted hub", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2);
  lab.site("s-2").sick.add("1.1.0");
  lab.deploy(rollout("1.1.0", "failure: { then: revertAll }\n"));
  await lab.pass(12);
  while (lab.run("pos-2").run.phase.kind !== "reverting") await lab.pass(1);
  await lab.kill();
  await lab.start();
  await lab.pass(15);
  expect(lab.run("pos-2")).toMatchObject({
    run: { phase: { kind: "reverted" } },
    siteSummary: { rollback: { left: [] } },
  });
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
  // The file still names the failed version, and there are other commits.
  lab.repository.add("main", { "README.md": "hello" }, "nothing about rollouts");
  await lab.pass(60);
  expect(lab.hub.read().runs.map(({ run }) => [run.id, run.phase.kind])).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "reverted"],
  ]);
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await lab.pass(40);
  expect(lab.run("pos-3").run.phase.kind).toBe("completed");
});

test("a person retries failed sites, promotes a wave, and reverts the run", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2);
  lab.site("s-1").sick.add("1.1.0");
  lab.deploy(rollout("1.1.0"));
  await lab.pass(10);
  const act = { run: "pos-2", who: "kim", reason: "the registry is back" };
  lab.site("s-1").sick.clear();
  await lab.hub.act({ ...act, verb: "retry" });
  await lab.pass(2);
  expect(lab.site("s-1").version("pos")).toBe("1.1.0");
  await expect(lab.hub.act({ ...act, verb: "promote" })).rejects.toMatchObject({ code: "usage" });
  await expect(lab.hub.act({ ...act, verb: "promote", wave: "rest" })).rejects.toThrow(
    "wave rest of pos-2 is not open: wave lab is open now",
  );
  await lab.hub.act({ ...act, verb: "promote", wave: "lab" });
  await lab.pass(8);
  expect(lab.run("pos-2").run.phase.kind).toBe("completed");
  await lab.hub.act({ ...act, verb: "revert", reason: "the receipts are wrong" });
  await lab.pass(8);
  expect(lab.run("pos-2").run.phase.kind).toBe("reverted");
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
});

test("a rollout with `after` waits until the other one has completed with the same version", async () => {
  lab.addSite("t-1", { env: "staging" });
  const staging = rollout("1.0.0")
    .replace("sites: {}", "sites: { env: staging }")
    .replace(/waves:[^]*rest }\n/, "");
  const real = rollout("1.0.0", "after: [{ rollout: staging, soak: 20s }]\n").replace("sites: {}", SHOPS);
  lab.repository.add("main", { "rollouts/pos.yaml": real }, "first the file that waits");
  await lab.pass(6);
  expect(lab.run("pos-1")).toMatchObject({ run: { phase: { kind: "planned" } }, heldBy: [{ kind: "after" }] });
  lab.repository.add("main", { "rollouts/staging.yaml": staging }, "staging");
  await lab.pass(15);
  expect(lab.run("staging-1").run.phase.kind).toBe("completed");
  expect(lab.run("pos-1").run.phase.kind).toBe("planned");
  // It completed with another version.
  lab.publish(2);
  lab.repository.add("main", { "rollouts/staging.yaml": staging.replace("1.0.0", "1.1.0") }, "the next for staging");
  await lab.pass(40);
  expect(lab.run("staging-2").run.phase.kind).toBe("completed");
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  lab.repository.add("main", { "rollouts/pos.yaml": real.replace("1.0.0", "1.2.0") }, "ahead of staging");
  lab.publish(3);
  await lab.pass(60);
  expect(lab.run("pos-2")).toMatchObject({ run: { phase: { kind: "planned" } }, heldBy: [{ forSeconds: null }] });
});

const SHOPS = "sites: { matchExpressions: [{ key: env, operator: DoesNotExist }] }";

test("a rollout waits for another one that updates the same sites, and then starts automatically", async () => {
  lab.site("s-3").dark = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.publish(2);
  lab.repository.add("main", { "rollouts/other.yaml": rollout("1.1.0") }, "a second one");
  await lab.pass(6);
  const waits = { kind: "queued", first: { run: "pos-1", rollout: "pos", site: expect.any(String), sites: 3 } };
  expect(lab.run("other-1").heldBy).toMatchObject([waits]);
  await lab.kill();
  await lab.start();
  await lab.pass(1);
  expect(lab.run("other-1").heldBy).toMatchObject([waits]);
  // A newer commit replaces the waiting run.
  lab.repository.add("main", { "rollouts/other.yaml": rollout("1.1.0", "quorum: 60%\n") }, "changed");
  await lab.pass(6);
  expect(lab.run("other-2").heldBy).toMatchObject([waits]);
  lab.site("s-3").dark = false;
  await lab.site("s-3").hello();
  await lab.pass(40);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect(lab.run("other-2").run.phase.kind).toBe("completed");
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(["1.1.0", "1.1.0", "1.1.0"]);
  // Sites that run the version of the other rollout are no failures of the first one.
  await lab.pass(90);
  const outcomes = [...lab.run("pos-1").run.sites].map(([, { outcome }]) => outcome);
  expect(outcomes).toEqual(["succeeded", "succeeded", "succeeded"]);
});

test("the revert of a completed run leaves the sites that another rollout updates", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.publish(2);
  lab.repository.add("main", { "rollouts/other.yaml": rollout("1.1.0") }, "a second one");
  await lab.pass(6);
  const revert = { run: "pos-1", verb: "revert", who: "kim", reason: "no" } as const;
  await lab.hub.act(revert);
  await lab.pass(30);
  expect([lab.run("pos-1").run.phase.kind, lab.run("other-1").run.phase.kind]).toEqual(["reverted", "completed"]);
  expect(["s-1", "s-2", "s-3"].map((id) => lab.site(id).set?.items[0]?.version)).toEqual(["1.1.0", "1.1.0", "1.1.0"]);
});

test("the revert of a run that has not begun stops its version in the rollout that goes first", async () => {
  lab.site("s-3").dark = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  lab.repository.add("main", { "rollouts/other.yaml": rollout("1.0.0", "quorum: 60%\n") }, "a second one");
  await lab.pass(6);
  await lab.hub.act({ run: "other-1", verb: "pause", who: "kim", reason: "later" });
  const revert = { run: "other-1", verb: "revert", who: "kim", reason: "no" } as const;
  await lab.hub.act(revert);
  expect(lab.run("pos-1").run.phase).toMatchObject({ kind: "paused", because: { rollout: "other" } });
  lab.site("s-3").dark = false;
  await lab.pass(30);
  expect(lab.site("s-3").set?.items ?? []).toEqual([]);
});

test("a site that stays on a version that another rollout has reverted is told the way back", async () => {
  for (const [index, version] of ["1.0.0", "1.1.0"].entries()) {
    if (index > 0) lab.publish(index + 1);
    const file = (ring: string): string =>
      JSON.stringify({ kind: "Rollout/v1", bundle: "pos", version, sites: { ring }, waves: [{ name: "all" }] });
    lab.repository.add("main", { "rollouts/lab.yaml": file("lab"), "rollouts/shop.yaml": file("shop") }, version);
    await lab.pass(20);
  }
  const reasonsAfterRevert = async (run: string): Promise<unknown[]> => {
    await lab.hub.act({ run, verb: "revert", who: "kim", reason: "no" });
    await lab.pass(20);
    const snapshot = lab.hub.read();
    const rows = snapshot.members.map(siteRows(snapshot, new Map()));
    return ["s-1", "s-2"].map((site) => rows.find(({ id }) => id === site)?.bundles[0]?.why);
  };
  expect(await reasonsAfterRevert("lab-2")).toEqual([
    null,
    "stays on 1.1.0, which was reverted in run lab-2; `skerry revert pos --to 1.0.0 --reason TEXT` reverts it here",
  ]);
  expect(await reasonsAfterRevert("shop-2")).toEqual([null, null]);
});

test("a start that is refused returns the reason, not the last run", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  for (const id of lab.sites.keys()) lab.addSite(id, { ring: "shop" }, [], 2);
  await lab.pass(10);
  const start = { run: "pos-1", verb: "start", who: "kim", reason: "new records" } as const;
  await expect(lab.hub.act(start)).rejects.toMatchObject({
    code: "usage",
    message: expect.stringContaining(
      "rollout pos does not start: schema: wave lab matches no site that the rollout selects",
    ),
  });
  expect(lab.hub.read().runs.map(({ run }) => run.id)).toEqual(["pos-1"]);
});

test("a person starts the version of the file again after the last run, and sites get it with their current records", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  const start = { run: "pos-1", verb: "start", who: "kim", reason: "new records" } as const;
  await expect(lab.hub.act(start)).rejects.toThrow("has not ended");
  await expect(lab.hub.act({ ...start, run: "kiosk-1" })).rejects.toMatchObject({ code: "not-found" });
  await lab.pass(15);
  lab.addSite("s-2", { ring: "shop" }, [], 2);
  await lab.pass(10);
  expect(lab.site("s-2").set?.items[0]?.record).toBe(1);
  const run = await lab.hub.act(start);
  expect(run).toMatchObject({ id: "pos-2", startedBy: "kim", reason: "new records", purpose: { kind: "release" } });
  // Repeated, because the answer was lost.
  expect((await lab.hub.act(start)).id).toBe("pos-2");
  await lab.pass(20);
  expect(lab.run("pos-2").run.phase.kind).toBe("completed");
  // Also when the run has ended.
  expect((await lab.hub.act(start)).id).toBe("pos-2");
  await expect(lab.hub.act({ ...start, who: "lee" })).rejects.toThrow("rollout pos has a newer run: pos-2");
  expect(lab.site("s-2").set?.items[0]?.record).toBe(2);
  expect(await lab.notices()).toContain("pos-2 planned: pos 1.0.0 for 3 sites in 2 waves; started by kim: new records");
  lab.deploy(null);
  await lab.pass(6);
  await expect(lab.hub.act({ ...start, run: "pos-2" })).rejects.toThrow("rollouts/pos.yaml was deleted");
});
