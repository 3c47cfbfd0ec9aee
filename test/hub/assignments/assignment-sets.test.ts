import { expect, it } from "vitest";
import { decide } from "../../../hub/engine/decide.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { assignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { reportOf, targetOf, withReport } from "../rollout/samples.ts";
import { played } from "../rollout/scenario.ts";

const DAY = 86_400_000;
const HUB = { term: 3, rootNumber: 2, lifetimeMs: 14 * DAY };

/** Version 2 is assigned to a site that has run nothing so far. */
function assigned(...file: string[]) {
  const scenario = played("join s-1", "rollout v2", ...file);
  scenario.hub.overrides = HUB;
  scenario.run("step +24h");
  return scenario;
}

/** Version 1 has completed, and version 2 is assigned. */
function updating(...file: string[]) {
  return played("join s-1; rollout v1; step; report s-1 committed v1; step; rollout v2", ...file, "step");
}

it("a set is valid, and the hub remembers which run introduced its item", () => {
  const changed = assigned().hub.sets.get("s-1");
  expect(validate(assignmentSet, changed?.set, "set")).toEqual({
    fleet: "shops",
    site: "s-1",
    term: 3,
    number: 1,
    root: 2,
    boot: "00000000000000aa",
    expires: "1970-01-16T00:00:00Z",
    items: [
      {
        bundle: "pos",
        version: "1.2.0",
        digest: targetOf(2).digest,
        pair: [1, 2],
        record: 1,
        mode: "run",
        run: "pos-1",
        wave: "rest",
        values: {},
        reportEvery: "60s",
      },
    ],
  });
  expect(changed?.assigned).toEqual({
    pos: { run: "pos-1", digest: targetOf(2).digest, values: "", record: 1, introduced: [3, 1], at: DAY },
  });
});

it("a set is renewed after half of its lifetime, and keeps who introduced its items", () => {
  const { hub } = assigned();
  expect(decide(hub.state(), {}, 8 * DAY).sets).toEqual([]);
  const [changed] = decide(hub.state(), {}, 8 * DAY + 1).sets;
  expect(changed?.set).toMatchObject({ number: 2, expires: "1970-01-23T00:00:00Z" });
  expect(changed?.assigned["pos"]?.introduced).toEqual([3, 1]);
});

it.each([{ term: 4 }, { rootNumber: 3 }])("a set is renewed for %j", (newer) => {
  const { hub } = assigned();
  expect(decide({ ...hub.state(), ...newer }, {}, hub.now).sets).toHaveLength(1);
});

it("a set echoes the boot nonce of a site whose clock may be wrong, also after a reboot", () => {
  const { hub } = updating();
  expect(hub.sets.get("s-1")?.set).not.toHaveProperty("boot");
  hub.fleet.set("s-1", withReport(hub.member("s-1"), { ...reportOf({}, undefined), synced: false }, 0));
  hub.turn();
  expect(hub.sets.get("s-1")?.set.boot).toBe("00000000000000aa");
  hub.changeSite("s-1", {}, { boot: "00000000000000bb" });
  hub.turn();
  expect(hub.sets.get("s-1")?.set.boot).toBe("00000000000000bb");
});

it("a site is told of an emergency", () => {
  const scenario = updating("  lane: emergency", "approve bob now; approve carol now");
  expect(validate(assignmentSet, scenario.hub.sets.get("s-1")?.set, "set").items[0]?.emergency).toBe(true);
});

it("a site is told when its window closes, and a site whose agent is too old gets no substitute", () => {
  const scenario = updating('  windows: [{ cron: "0 0 * * *", for: 2h, zone: UTC }]');
  expect(scenario.hub.itemOf("s-1")?.notAfter).toBe("1970-01-01T02:00:00Z");
  scenario.hub.changeSite("s-1", {}, { agent: "0.4.0" });
  scenario.hub.turn();
  expect(scenario.hub.itemOf("s-1")?.notAfter).toBe("1970-01-01T02:00:00Z");
});

it("a site reports often until the gate of its wave has passed", () => {
  const scenario = assigned();
  scenario.run("report s-1 committed v2\nstep");
  expect(scenario.hub.itemOf("s-1")).not.toHaveProperty("reportEvery");
  expect(scenario.hub.sets.get("s-1")?.assigned["pos"]?.introduced).toEqual([3, 1]);
});

it.each([
  ["0s", "60s"],
  ["5s", "10s"],
  ["30s", "30s"],
  ["10m", "60s"],
])("sites of a wave with a soak of %s report every %s", (soak, reportEvery) => {
  const { hub } = assigned(`  waves: [{ name: all, sites: {}, soak: ${soak} }]`);
  expect(hub.itemOf("s-1")).toMatchObject({ reportEvery });
});

it("a site that may have begun the withdrawn version is not taken back by the name of its old one", () => {
  const scenario = updating();
  scenario.run("pause ada wait\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.1.0", run: "pos-1", ended: true });
  scenario.run("report s-1 committed v1\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.1.0", run: "pos-1" });
  expect(scenario.hub.itemOf("s-1")).not.toHaveProperty("ended");
});

it("a withdrawn item is removed if the site has run nothing before", () => {
  const scenario = assigned();
  scenario.run("pause ada wait\nstep");
  expect(scenario.hub.sets.get("s-1")).toMatchObject({ set: { number: 2, items: [] }, assigned: {} });
});

it("a newer run replaces the item of the older one in a single set", () => {
  const scenario = assigned();
  scenario.run("rollout v3\nstep");
  expect(scenario.hub.sets.get("s-1")?.set).toMatchObject({ number: 2, items: [{ run: "pos-2", version: "1.3.0" }] });
});

it("a set has an item for the version to prepare, next to the one that runs, until that is assigned", () => {
  const scenario = updating("  prepare: { ready: 100% }");
  const items = () => scenario.hub.sets.get("s-1")?.set.items.map(({ mode, version }) => `${mode} ${version}`);
  expect(items()).toEqual(["prepare 1.2.0", "run 1.1.0"]);
  expect(validate(assignmentSet, scenario.hub.sets.get("s-1")?.set, "set")).toBeDefined();
  scenario.run("prepared s-1\nstep");
  expect(items()).toEqual(["run 1.2.0"]);
});

it("nothing changes for a site that has left the fleet", () => {
  const scenario = assigned();
  scenario.run("leave s-1\nabort ada no\nstep");
  expect(scenario.hub.sets.get("s-1")?.set.number).toBe(1);
});
