import { afterEach, beforeEach, expect, test } from "vitest";
import type { FleetCommand } from "../../../hub/people/commands.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const STOP: FleetCommand = { verb: "pause", who: "ada", reason: "tills are down" };
const ended = ["the pause by ada: tills are down"];
const GO: FleetCommand = { verb: "resume", who: "bob", reason: "tills are back" };
const SLOW = rollout("1.0.0").replace("soak: 8s", "soak: 1h");

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites();
});
afterEach(() => lab.end());

const phase = (id: string) => lab.run(id).run.phase;

test("a pause of the fleet stops its runs and each new one, also after a restart, until it is resumed", async () => {
  lab.deploy(SLOW);
  await lab.pass(7);
  expect(await lab.hub.actOnFleet(STOP)).toEqual({ runs: ["pos-1"], left: [] });
  expect(phase("pos-1")).toMatchObject({ kind: "paused", because: { who: "ada", reason: "tills are down" } });
  await lab.kill();
  await lab.start();
  expect(lab.hub.read().paused?.by).toEqual([{ who: "ada", reason: "tills are down" }]);
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(70);
  expect(phase("pos-2")).toMatchObject({ kind: "paused", because: { who: "ada" } });
  expect(lab.run("pos-2").run.stage.kind).toBe("planned");
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  expect(await lab.hub.actOnFleet(GO)).toEqual({ runs: ["pos-2"], left: [], ended });
  await lab.pass(30);
  expect([phase("pos-2").kind, lab.site("s-2").version("pos")]).toEqual(["completed", "1.1.0"]);
  expect(lab.hub.read().paused).toBeUndefined();
  const events = await lab.hub.events({ site: "", limit: 100 });
  expect(events.filter(({ event }) => event.who === "bob").map(({ event }) => event.words)).toEqual([
    "pos-2 resumed by bob: tills are back",
    "fleet resumed by bob: tills are back",
  ]);
});

test("a run that is paused for another reason stays paused", async () => {
  lab.deploy(SLOW);
  await lab.pass(7);
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "tills are down" });
  await lab.pass(2);
  const left = [{ run: "pos-1", why: "by ada: tills are down" }];
  expect(await lab.hub.actOnFleet(STOP)).toEqual({ runs: [], left });
  expect(await lab.hub.actOnFleet(GO)).toEqual({ runs: [], left, ended });
  await expect(lab.hub.actOnFleet({ ...GO, reason: "once more" })).rejects.toThrow("the fleet is not paused");
});

test("two people pause the fleet: one resume continues the runs of both", async () => {
  lab.deploy(SLOW);
  await lab.pass(7);
  await lab.hub.actOnFleet(STOP);
  await lab.hub.act({ run: "pos-1", verb: "resume", who: "eve", reason: "only this one" });
  await lab.pass(2);
  expect(phase("pos-1").kind).toBe("rolling");
  const again = { ...STOP, who: "cyd", reason: "no, all" };
  expect(await lab.hub.actOnFleet(again)).toEqual({ runs: ["pos-1"], left: [] });
  expect(phase("pos-1")).toMatchObject({ because: { who: "cyd" } });
  expect((await lab.hub.actOnFleet(GO)).runs).toEqual(["pos-1"]);
});

test("a run whose file was deleted during the pause is not resumed", async () => {
  lab.deploy(SLOW);
  await lab.pass(7);
  await lab.hub.actOnFleet(STOP);
  lab.deploy(null);
  await lab.pass(7);
  expect(await lab.hub.actOnFleet(GO)).toEqual({
    ended,
    runs: [],
    left: [{ run: "pos-1", why: "because its file cannot be used: rollouts/pos.yaml was deleted" }],
  });
});
