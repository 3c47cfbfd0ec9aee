import { afterEach, beforeEach, expect, test } from "vitest";
import type { SeenRollout } from "../../../hub/rollout/model/seen-rollout.ts";
import { withKeptRefusal } from "../../../hub/store/migrations/runs-as-facts.ts";
import { STORED_BEFORE } from "../../../hub/store/migrations/schema.ts";
import { operator } from "../../cli/daily-fleet.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

/** These cases of an upgrade or a restore are in none of the fleets of `test/golden/released`. */

const BY = { who: "ada", reason: "checked" };
const CHANGE = { site: "s-3", rollout: "pos", bundle: "pos", from: "1.0.0", to: "1.1.0" };

let lab: HubLab;
let end: () => Promise<void>;
beforeEach(async () => {
  lab = await hubWithSites();
  end = () => lab.end();
  lab.addSite("s-3", { ring: "shop" });
  await release(1);
  // s-3 misses 1.1.0, which stays the stable version when 1.2.0 is reverted.
  await lab.hub.actOnSite({ verb: "hold", site: "s-3", ...BY });
  await release(2);
});
afterEach(() => end());

const version = (site: string) => lab.site(site).version("pos");
const releaseHold = () => lab.hub.actOnSite({ verb: "release", site: "s-3", ...BY });

async function release(seq: number): Promise<void> {
  lab.publish(seq);
  lab.deploy(rollout(`1.${seq - 1}.0`));
  await lab.pass(25);
}

async function releaseAndRevert(): Promise<void> {
  await release(3);
  await lab.hub.act({ verb: "revert", run: "pos-3", ...BY });
  await lab.pass(5);
}

async function upgrade(storedBefore: (typeof STORED_BEFORE)[number] = "0.6.0"): Promise<void> {
  await lab.kill();
  lab.changeStore(`UPDATE meta SET unconverted = ${STORED_BEFORE.indexOf(storedBefore)}`);
  await lab.start();
  await lab.pass(5);
}

test("a script that pauses the fleet for the upgrade moves no waiting site", async () => {
  await releaseAndRevert();
  await lab.hub.actOnFleet({ verb: "pause", ...BY });
  await upgrade();
  await releaseHold();
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ waiting: [CHANGE] });
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ isRepeated: true });
  await lab.pass(5);
  expect(version("s-3")).toBe("1.0.0");
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY, reason: "go" })).toMatchObject({ allowed: [CHANGE] });
  await lab.pass(5);
  expect(version("s-3")).toBe("1.1.0");
});

test("a resume of the rollout ends the wait for good, and leaves a freeze in place", async () => {
  await releaseAndRevert();
  await lab.hub.actOnFleet({ verb: "pause", ...BY, until: lab.clock.now() + 30_000 });
  await upgrade();
  await releaseHold();
  expect(lab.run("pos-3").verbs).toContainEqual({ verb: "resume", blocker: null });
  await lab.hub.act({ verb: "resume", run: "pos-3", ...BY });
  await lab.kill();
  await lab.start();
  await lab.pass(10);
  expect(version("s-3")).toBe("1.0.0");
  await lab.pass(25);
  expect(version("s-3")).toBe("1.1.0");
});

test("a new release reaches a waiting site, and leaves nothing to resume", async () => {
  await releaseAndRevert();
  await upgrade();
  await releaseHold();
  await release(4);
  expect(version("s-3")).toBe("1.3.0");
  await expect(lab.hub.actOnFleet({ verb: "resume", ...BY })).rejects.toThrow("the fleet is not paused");
});

test("a late site of the newest run does not wait, because earlier releases served it too", async () => {
  await upgrade();
  await releaseHold();
  await lab.pass(5);
  expect(version("s-3")).toBe("1.1.0");
});

test("a rollback that was due goes on, and the site waits before it catches up", async () => {
  await release(3);
  await releaseHold();
  await lab.pass(5);
  await lab.hub.actOnSite({ verb: "hold", site: "s-3", ...BY });
  await lab.hub.act({ verb: "revert", run: "pos-3", ...BY });
  await upgrade();
  expect(version("s-3")).toBe("1.2.0");
  await releaseHold();
  await lab.pass(10);
  expect(version("s-3")).toBe("1.0.0");
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ allowed: [CHANGE] });
});

test("a file that was refused for a stop starts no run until a person asks for it", async () => {
  const [seen] = (await lab.store.load()).rollouts;
  await lab.kill();
  const refused = withKeptRefusal({ ...seen, refused: "run `skerry rollout start pos`" } as SeenRollout);
  lab.changeStore(`UPDATE rollouts SET body = '${JSON.stringify(refused)}'`);
  await upgrade();
  expect(lab.hub.read().rollouts).toMatchObject([{ refused: expect.stringContaining("rollout start") }]);
  expect(await lab.hub.act({ verb: "start", run: "pos-2", ...BY })).toMatchObject({ id: "pos-3" });
});

test.each([
  ["no", 1, "1.0.0"],
  ["yes", 0, "1.1.0"],
  [null, 0, "1.1.0"],
])("after a restore, fleet resume lists who catches up, and follows the reply %s", async (reply, code, expected) => {
  await releaseAndRevert();
  await lab.kill();
  await lab.copyStore()(true);
  await lab.start();
  await releaseHold();
  await lab.pass(5);
  const cli = await operator(lab);
  end = cli.end;
  const args = ["fleet", "resume", "--reason", "restored", "--who", "ada"];
  const result = await (reply === null ? cli.skerry(...args) : cli.skerryInTerminal(reply, ...args));
  expect(result.err).toContain("warning: this allows the change of pos from 1.0.0 to 1.1.0 at s-3");
  await lab.pass(5);
  expect([result.code, version("s-3")]).toEqual([code, expected]);
});

test("a site that a hub of 0.9.0 left on a reverted version waits before it gets the fix", async () => {
  await releaseHold();
  await lab.pass(5);
  lab.site("s-3").floor = [1, 3];
  lab.publish(3, undefined, { floor: [1, 3] });
  lab.deploy(rollout("1.2.0"));
  await lab.pass(25);
  await lab.hub.actOnSite({ verb: "hold", site: "s-3", ...BY, reason: "away" });
  await lab.hub.act({ verb: "revert", run: "pos-3", ...BY });
  await release(4);
  await release(5);
  await lab.hub.act({ verb: "revert", run: "pos-5", ...BY });
  await lab.pass(5);
  await upgrade("0.10.0");
  await releaseHold();
  await lab.pass(70);
  expect(version("s-3")).toBe("1.2.0");
  const allowed = [{ ...CHANGE, from: "1.2.0", to: "1.3.0" }];
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ allowed });
  await lab.pass(5);
  expect(version("s-3")).toBe("1.3.0");
});

test("a site that a hub of 0.9.0 would have let catch up does not wait", async () => {
  await releaseAndRevert();
  await upgrade("0.10.0");
  await releaseHold();
  await lab.pass(5);
  expect(version("s-3")).toBe("1.1.0");
});

test("with `late: ignore`, a site that was in no plan is not listed as waiting", async () => {
  for (const seq of [3, 4]) {
    lab.publish(seq);
    lab.deploy(rollout(`1.${seq - 1}.0`, "late: ignore\n"));
    await lab.pass(25);
  }
  await lab.hub.act({ verb: "revert", run: "pos-4", ...BY });
  lab.addSite("s-4", { ring: "shop" });
  await lab.pass(7);
  await upgrade();
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ allowed: [{ site: "s-3" }] });
  await lab.pass(5);
  expect(version("s-4")).toBeUndefined();
});

test("a resume that is stored does not fail with the decision after it", async () => {
  await releaseAndRevert();
  await upgrade();
  await releaseHold();
  const unsubscribe = lab.hub.subscribe(() => void (lab.faults.store = true));
  expect(await lab.hub.actOnFleet({ verb: "resume", ...BY })).toMatchObject({ allowed: [CHANGE] });
  expect(version("s-3")).toBe("1.0.0");
  unsubscribe();
  lab.faults.store = false;
  await lab.pass(5);
  expect(version("s-3")).toBe("1.1.0");
});
