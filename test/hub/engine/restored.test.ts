import { afterEach, beforeEach, expect, test } from "vitest";
import { waitFor } from "../../support/wait.ts";
import { HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;
/** Restores a copy of the database from the time when all sites ran 1.0.0. */
let putBack: (isMarked: boolean) => Promise<void>;

/**
 * After the copy was made, 1.1.0 was started, paused and reverted, and then the database was lost.
 */
beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  await lab.kill();
  putBack = lab.copyStore();
  await lab.start();
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(8);
  expect(versions()).toEqual(["1.1.0", "1.0.0"]);
  const act = { run: "pos-2", who: "kim", reason: "wrong receipts" };
  await lab.hub.act({ ...act, verb: "pause" });
  await lab.hub.act({ ...act, verb: "revert" });
  await lab.pass(5);
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
  await lab.kill();
});

afterEach(() => lab.end());

const versions = () => [...lab.sites.values()].map((site) => site.version("pos"));
const phases = () => lab.hub.read().runs.map(({ run }) => [run.id, run.phase.kind]);

/** Time passes, and no site reports. */
async function silence(seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    lab.clock.advance(1_000);
    await lab.settle();
  }
}

async function hellos(): Promise<void> {
  for (const site of lab.sites.values()) await site.hello();
  await lab.settle();
}

test("restored hub, with the repository before the sites: a new run waits for the sites, then for a person", async () => {
  await putBack(false);
  await lab.start();
  await silence(50);
  expect(phases()).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "planned"],
  ]);
  expect(lab.run("pos-2").heldBy).toMatchObject([{ kind: "reconnecting", counted: 0, of: 2 }]);
  await hellos();
  await lab.pass(20);
  expect(phases()).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "paused"],
  ]);
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
  await lab.hub.act({ run: "pos-2", verb: "resume", who: "kim", reason: "the receipts are right now" });
  await lab.pass(40);
  expect(lab.run("pos-2").run.phase.kind).toBe("completed");
  expect(versions()).toEqual(["1.1.0", "1.1.0"]);
});

test("restored hub: a commit that repairs the file of a run does not resume it", async () => {
  await putBack(false);
  await lab.start();
  await silence(5);
  lab.deploy("kind: Broken");
  await silence(5);
  await hellos();
  lab.deploy(rollout("1.1.0"));
  const commits = lab.commits.length;
  await lab.pass(20);
  const stored = lab.commits.slice(commits).flatMap(({ batch }) => batch.runs ?? []);
  expect(phases().at(-1)?.[1]).toBe("paused");
  expect(stored.filter(({ run }) => run.phase.kind !== "paused")).toEqual([]);
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
});

test("restored hub, and the hellos of the sites were lost: it asks for others", async () => {
  await putBack(false);
  lab.repository.faults.cut = true;
  await lab.start();
  for (const site of lab.sites.values()) await site.report();
  await lab.settle();
  expect(phases()).toEqual([["pos-1", "paused"]]);
});

test("restored hub, and its question for a hello was lost: the next message of a site repeats it", async () => {
  await putBack(false);
  lab.repository.faults.cut = true;
  await lab.start();
  const site = lab.site("s-1");
  const reported = site.report();
  site.dark = true;
  await reported;
  await lab.settle();
  expect(phases()).not.toEqual([["pos-1", "paused"]]);
  site.dark = false;
  await site.event({ number: 99, at: "2026-11-02T08:00:00Z", kind: "drift" });
  await waitFor(() => expect(phases()).toEqual([["pos-1", "paused"]]));
});

test("restored hub, with the sites before the repository: a new run waits for a person", async () => {
  await putBack(false);
  lab.repository.faults.cut = true;
  await lab.start();
  await hellos();
  expect(phases()).toEqual([["pos-1", "paused"]]);
  const act = { run: "pos-1", who: "kim", reason: "it is what they run" };
  await expect(lab.hub.act({ ...act, verb: "resume" })).rejects.toMatchObject({ code: "unreachable" });
  lab.repository.faults.cut = false;
  await lab.pass(20);
  expect(phases()).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "paused"],
  ]);
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
});

test("a hub on a marked copy waits for a person without any proof of a site", async () => {
  await putBack(true);
  await lab.start();
  await silence(300);
  await lab.kill();
  await lab.start();
  await silence(300);
  expect(phases()).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "paused"],
  ]);
  expect(lab.run("pos-2").heldBy[0]).toMatchObject({ kind: "restore" });
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
});

test("a hub that lost its database waits for a person, too", async () => {
  lab.loseStore();
  await lab.start();
  await hellos();
  await lab.pass(70);
  expect(phases()).toEqual([["pos-1", "paused"]]);
  expect(lab.run("pos-1").heldBy[0]).toHaveProperty(
    "message",
    expect.stringMatching(/^this hub was restored .* to continue, run `skerry rollout resume pos --reason TEXT`$/),
  );
  expect(versions()).not.toContain("1.1.0");
});

test("after a restore, a completed run assigns nothing to a new site until a person resumes it", async () => {
  await putBack(true);
  lab.deploy(rollout("1.0.0"));
  lab.addSite("s-3", { ring: "shop" });
  await lab.start();
  await lab.pass(10);
  expect(phases()).toEqual([["pos-1", "paused"]]);
  const act = { run: "pos-1", who: "kim", reason: "it is what they run" };
  await expect(lab.hub.act({ ...act, verb: "retry" })).rejects.toThrow("was completed when this hub was restored");
  expect(versions()).toEqual(["1.0.0", "1.0.0", undefined]);
  await lab.hub.act({ ...act, verb: "resume" });
  expect(phases()).toEqual([["pos-1", "completed"]]);
  await lab.pass(5);
  expect(versions()).toEqual(["1.0.0", "1.0.0", "1.0.0"]);
});

test("after a restore, an edit of another line does not start a version that was reverted before", async () => {
  await lab.copyStore()(true);
  await lab.start();
  await lab.pass(6);
  lab.deploy(rollout("1.1.0").replace("soak: 8s", "soak: 2s"));
  await lab.pass(6);
  expect(phases()).toEqual([
    ["pos-1", "superseded"],
    ["pos-2", "reverted"],
  ]);
  const words = lab.hub.read().rollouts.find(({ name }) => name === "pos")?.refused;
  expect(words).toContain("pos 1.1.0 was reverted in run pos-2 by kim: wrong receipts");
});

test("the revert of an earlier run does not continue a return to the version of that run", async () => {
  await lab.start();
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await lab.pass(30);
  for (const site of lab.sites.values()) site.dark = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  await lab.kill();
  await lab.copyStore()(true);
  await lab.start();
  for (const site of lab.sites.values()) site.dark = false;
  await lab.pass(6);
  const revert = { verb: "revert", who: "kim", reason: "wrong prices" } as const;
  await expect(lab.hub.act({ ...revert, run: "pos-1" })).rejects.toThrow("the file already names 1.0.0");
  await lab.pass(10);
  expect(versions()).toEqual(["1.2.0", "1.2.0"]);
  await lab.hub.act({ ...revert, run: "pos-4" });
  await lab.pass(10);
  expect(versions()).toEqual(["1.0.0", "1.0.0"]);
});

test("after each start, new runs wait until the sites are back, or for a minute", async () => {
  await lab.start();
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await silence(30);
  expect(lab.run("pos-3").run.phase.kind).toBe("planned");
  await lab.site("s-1").hello();
  await lab.site("s-1").report();
  await lab.site("s-2").hello();
  await silence(10);
  expect(lab.run("pos-3").run.phase.kind).toBe("planned");
  await lab.site("s-2").report();
  await silence(2);
  expect(lab.run("pos-3").run.phase.kind).toBe("rolling");
  await lab.kill();
  await lab.start();
  await silence(55);
  expect(lab.run("pos-3").heldBy[0]?.kind).toBe("reconnecting");
  await silence(10);
  expect(lab.run("pos-3").heldBy[0]?.kind).not.toBe("reconnecting");
});

test("`fleet resume` continues what a restore paused, also a completed run whose file is deleted", async () => {
  const resume = () => lab.hub.actOnFleet({ verb: "resume", who: "kim", reason: "restored" });
  lab.deploy(null);
  await putBack(true);
  await lab.start();
  await hellos();
  await lab.pass(10);
  expect(phases()).toEqual([["pos-1", "paused"]]);
  expect(await resume()).toEqual({ runs: ["pos-1"], left: [], ended: ["the pause after the restore of the hub"] });
  await lab.pass(5);
  expect(phases()).toEqual([["pos-1", "completed"]]);
  expect(await resume()).toEqual({ runs: [], left: [], isRepeated: true });
  const other = lab.hub.actOnFleet({ verb: "resume", who: "lee", reason: "restored" });
  await expect(other).rejects.toThrow("the fleet is not paused");
});
