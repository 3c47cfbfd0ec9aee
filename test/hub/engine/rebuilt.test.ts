import { afterEach, beforeEach, expect, test } from "vitest";
import { keys, rootDocument, signedFiles, signedRoot } from "../../support/fleet.ts";
import { HubLab, rollout } from "./hub-lab.ts";

const BY = { who: "ada", reason: "wrong prices" };

let lab: HubLab;
beforeEach(() => {
  lab = new HubLab();
  lab.publish(1);
});
afterEach(() => lab.end());

function addSites(): void {
  lab.addSite("s-1", { ring: "lab" });
  lab.addSite("s-2", { ring: "shop" });
}

/** A version is aborted before any site has it. Then the machine of the hub is lost. */
async function abortAndLoseHub(): Promise<void> {
  addSites();
  await lab.start();
  await lab.hub.actOnFleet({ verb: "pause", ...BY });
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  await lab.hub.act({ run: "pos-1", verb: "abort", ...BY });
  await lab.kill();
  lab.loseStore();
}

function publishRootWithNewKey(): void {
  const roles = { ...rootDocument().roles, assign: { keys: ["stranger"], threshold: 1 } };
  lab.repository.add("trust", signedFiles("root/2.json", signedRoot({ number: 2, roles })), "root 2");
}

const phases = () => lab.hub.read().runs.map(({ run }) => run.phase.kind);
/** Sites that the hub has signed a version for. These sites cannot verify the new key. */
const assigned = () => lab.hub.read().members.filter((member) => "pos" in member.assigned);

test.each(["before", "after"])(
  "a new database and assign key, with the new root %s the start: nothing starts until a person resumes",
  async (order) => {
    await abortAndLoseHub();
    for (const site of lab.sites.values()) site.hear = () => {};
    lab.assignKey = keys.stranger;
    if (order === "before") publishRootWithNewKey();
    await lab.start();
    if (order === "after") publishRootWithNewKey();
    await lab.pass(10);
    await lab.kill();
    await lab.start();
    await lab.pass(70);
    expect([phases(), assigned()]).toEqual([["paused"], []]);
    expect(lab.run("pos-1").heldBy[0]).toHaveProperty("message", expect.stringContaining("another assign key"));
    await lab.hub.actOnFleet({ verb: "resume", who: "ada", reason: "the prices are right" });
    expect(assigned().map(({ id }) => id)).toEqual(["s-1"]);
  },
);

test("a new database and the same key: a site that never had an assignment gets none before its hello", async () => {
  await abortAndLoseHub();
  await lab.start();
  await lab.settle();
  await lab.site("s-1").hello({ report: lab.site("s-1").number });
  await lab.pass(70);
  expect([phases(), lab.site("s-1").version("pos")]).toEqual([["paused"], undefined]);
});

test("a new fleet starts without a person, also with sites and a rollout from before its hub", async () => {
  addSites();
  lab.deploy(rollout("1.0.0"));
  await lab.start();
  await lab.pass(20);
  expect([phases(), lab.site("s-2").version("pos")]).toEqual([["completed"], "1.0.0"]);
});

test("a new fleet without sites may change its assign key before the first start", async () => {
  lab.deploy(null);
  publishRootWithNewKey();
  lab.assignKey = keys.stranger;
  await lab.start();
  addSites();
  lab.deploy(rollout("1.0.0"));
  for (const site of lab.sites.values()) site.hear = () => {};
  await lab.pass(7);
  expect(phases()).toEqual(["rolling"]);
});
