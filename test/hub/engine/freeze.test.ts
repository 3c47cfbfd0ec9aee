import { afterEach, beforeEach, expect, test } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { byKind } from "../alerts/by-kind.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const HOLIDAYS = { verb: "pause", who: "ada", reason: "holidays" } as const;
const INCIDENT = { verb: "pause", who: "bob", reason: "tills are down" } as const;
const GO = { verb: "resume", who: "bob", reason: "tills are back" } as const;
const YEAR_MS = 365 * 86_400_000;

let lab: HubLab;
/** The site in the lab has 1.0.0, and the shop gets it after 8 s of soak. */
beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
});
afterEach(() => lab.end());

const inSeconds = (seconds: number) => lab.clock.now() + seconds * 1000;
const freeze = (from: number, until: number) =>
  lab.hub.actOnFleet({ ...HOLIDAYS, from: inSeconds(from), until: inSeconds(until) });
const shop = () => lab.site("s-2").version("pos");
const why = (id = "pos-1") => lab.run(id).heldBy[0];

test("a freeze begins and ends at its times, without a person", async () => {
  const [from, until] = [formatTimestamp(inSeconds(3)), formatTimestamp(inSeconds(20))];
  expect(await freeze(3, 20)).toEqual({ runs: [], left: [] });
  await lab.pass(2);
  expect(why()?.kind).toBe("soaking");
  await lab.pass(17);
  expect([why(), shop()]).toMatchObject([{ who: "ada", reason: `freeze until ${until}: holidays` }, undefined]);
  await lab.pass(2);
  expect([shop(), lab.hub.read().paused]).toEqual(["1.0.0", undefined]);
  const [row] = await lab.store.audit({ limit: 1 });
  expect(row).toMatchObject({
    who: "ada",
    action: "pause",
    after: { result: `freeze from ${from} until ${until} set` },
  });
  expect(await lab.notices()).toContain(`fleet paused by ada: freeze until ${until}: holidays`);
});

test("a hub at rest wakes for the start and the end", async () => {
  await lab.pass(15);
  await freeze(7, 19);
  const isPausedAfter = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      lab.clock.advance(1_000);
      await lab.settle();
    }
    return lab.hub.read().paused !== undefined;
  };
  expect([await isPausedAfter(6), await isPausedAfter(1), await isPausedAfter(11), await isPausedAfter(1)]).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

test("a freeze that begins while the hub is down holds from its first decision, and one that ends then is over", async () => {
  await freeze(5, 600);
  await lab.kill();
  lab.clock.advance(100_000);
  await lab.start();
  await lab.pass(15);
  expect([why()?.kind, shop()]).toEqual(["freeze", undefined]);
  await lab.kill();
  lab.clock.advance(600_000);
  await lab.start();
  await lab.pass(5);
  expect(shop()).toBe("1.0.0");
});

test("a site that returns right after such a start does not get the assignment from before the freeze", async () => {
  lab.site("s-2").dark = true;
  await lab.pass(10);
  await freeze(5, 600);
  await lab.kill();
  lab.clock.advance(10_000);
  lab.site("s-2").dark = false;
  await lab.start();
  await lab.pass(5);
  expect(lab.hub.read().members.find(({ id }) => id === "s-2")?.site.report?.body.items).toEqual([]);
});

test("a version that is released during a freeze waits for its end", async () => {
  await freeze(0, 20);
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(19);
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  await lab.pass(15);
  expect(shop()).toBe("1.1.0");
});

test.each(["before", "during"])("the pause of an incident %s a freeze outlasts it", async (order) => {
  if (order === "before") await lab.hub.actOnFleet(INCIDENT);
  await freeze(0, 5);
  if (order === "during") await lab.hub.actOnFleet(INCIDENT);
  await lab.pass(15);
  expect([why(), shop()]).toMatchObject([{ who: "bob", reason: "tills are down" }, undefined]);
  expect((await lab.hub.actOnFleet(GO)).runs).toEqual(["pos-1"]);
});

test.each([0, 2])("the end of an incident leaves a freeze that begins after %d s", async (from) => {
  await lab.hub.actOnFleet(INCIDENT);
  await freeze(from, 20);
  await lab.hub.actOnFleet(GO);
  await lab.pass(19);
  expect([why(), shop()]).toMatchObject([{ who: "ada" }, undefined]);
  await lab.pass(2);
  expect(shop()).toBe("1.0.0");
});

test("of two freezes that overlap, the later end counts", async () => {
  await freeze(0, 10);
  await freeze(5, 20);
  await lab.pass(19);
  expect(shop()).toBeUndefined();
  await lab.pass(2);
  expect(shop()).toBe("1.0.0");
});

test.each(["before", "during"])("a run that a person paused %s a freeze stays paused after it", async (order) => {
  const pause = () => lab.hub.act({ run: "pos-1", verb: "pause", who: "kim", reason: "wrong receipts" });
  if (order === "before") await pause();
  await freeze(0, 5);
  if (order === "during") await pause();
  await lab.kill();
  await lab.start();
  await lab.pass(15);
  expect([why(), shop()]).toMatchObject([{ who: "kim" }, undefined]);
});

test("a run that failures paused stays paused after a freeze", async () => {
  await lab.pass(10);
  lab.site("s-1").sick.add("1.1.0");
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(7);
  await freeze(0, 3);
  await lab.pass(5);
  expect([why("pos-2"), shop()]).toMatchObject([{ kind: "failures" }, "1.0.0"]);
});

test("a run whose file is deleted during a freeze waits for the file after it", async () => {
  await freeze(0, 8);
  lab.deploy(null);
  await lab.pass(12);
  expect([why(), shop()]).toMatchObject([{ kind: "file" }, undefined]);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  expect(shop()).toBe("1.0.0");
});

test("a completed run gives its version to a new site only after the freeze", async () => {
  await lab.pass(10);
  await freeze(2, 15);
  await lab.pass(2);
  const site = lab.addSite("s-3", { ring: "shop" });
  await lab.pass(12);
  expect(site.version("pos")).toBeUndefined();
  await lab.pass(3);
  expect(site.version("pos")).toBe("1.0.0");
});

test("a person lifts a freeze for one run", async () => {
  await freeze(0, 600);
  await lab.hub.act({ run: "pos-1", verb: "resume", who: "ada", reason: "it is harmless" });
  await lab.pass(12);
  expect([shop(), lab.hub.read().paused?.by.length]).toEqual(["1.0.0", 1]);
});

test("an emergency passes a freeze with its approvals, and waits for a pause without dates", async () => {
  const approve = (who: string) => lab.hub.act({ run: "pos-2", verb: "approve", who, reason: "it is urgent" });
  await freeze(0, 600);
  lab.deploy(rollout("1.0.0", "lane: emergency"));
  await lab.pass(6);
  await approve("kim");
  await lab.pass(3);
  expect([why("pos-2")?.kind, shop()]).toEqual(["approval", undefined]);
  await lab.hub.actOnFleet(INCIDENT);
  await approve("lee");
  await lab.pass(5);
  expect([why("pos-2"), shop()]).toMatchObject([{ who: "bob" }, undefined]);
  await lab.hub.actOnFleet(GO);
  await freeze(0, 700);
  await lab.pass(5);
  expect([shop(), lab.hub.read().paused?.by.length]).toEqual(["1.0.0", 2]);
});

test("`resume` ends a freeze early, and it does not begin again", async () => {
  await freeze(0, 600);
  await freeze(700, 800);
  expect((await lab.hub.actOnFleet(GO)).runs).toEqual(["pos-1"]);
  await lab.pass(10);
  expect([shop(), lab.hub.read().freezes?.length]).toEqual(["1.0.0", 1]);
  const again = lab.hub.actOnFleet({ ...GO, reason: "once more" });
  await expect(again).rejects.toMatchObject({ fix: expect.stringContaining("--freeze TIME") });
});

test("after a restore during a freeze, `resume` leaves the freeze", async () => {
  await freeze(3, 30);
  await lab.kill();
  await lab.copyStore()(true);
  await lab.start();
  await lab.pass(10);
  await lab.hub.actOnFleet(GO);
  await lab.pass(10);
  expect([why(), shop()]).toMatchObject([{ who: "ada" }, undefined]);
  await lab.pass(11);
  expect(shop()).toBe("1.0.0");
});

test("a freeze holds again when a clock that was ahead is corrected", async () => {
  await lab.pass(10);
  await freeze(0, 600);
  lab.clock.step(YEAR_MS);
  await lab.pass(1);
  lab.clock.step(-YEAR_MS);
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(10);
  expect([why("pos-2"), lab.site("s-1").version("pos")]).toMatchObject([{ who: "ada" }, "1.0.0"]);
});

test("a clock that goes back does not end a freeze, and its runs continue at its end", async () => {
  await freeze(0, 5);
  lab.clock.step(-10_000);
  await lab.pass(14);
  expect(shop()).toBeUndefined();
  await lab.pass(3);
  expect(shop()).toBe("1.0.0");
});

test("a run that only waits for the end of a freeze raises no alert", async () => {
  const alerts = () => [
    ...byKind(problemsOf(lab.hub.read(), new Map(), { offline: 0, stuck: 0, backup: 0 })).paused.keys(),
  ];
  await freeze(0, 5);
  expect(alerts()).toEqual([]);
  await lab.hub.actOnFleet(INCIDENT);
  expect(alerts()).toEqual(["pos-1"]);
  await lab.pass(6);
  expect(alerts()).toEqual(["pos-1"]);
});

test("a repeated freeze changes nothing, and a time outside it cancels nothing", async () => {
  await freeze(3, 20);
  const commits = lab.commits.length;
  expect(await freeze(3, 20)).toMatchObject({ isRepeated: true });
  await expect(lab.hub.actOnFleet({ ...GO, freeze: inSeconds(30) })).rejects.toThrow(
    `no freeze includes ${formatTimestamp(inSeconds(30))}`,
  );
  expect(lab.commits).toHaveLength(commits);
});
