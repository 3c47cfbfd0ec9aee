import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { HubGroup } from "../../../hub/features/standby/hub-group.ts";
import { folderRoster } from "../../../hub/store/folder-roster.ts";
import type { Roster } from "../../../hub/store/roster.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

/** These hubs share a data folder, and a roster in memory that follows the test's clock. */
function hubs() {
  const clock = new FakeClock(0);
  const rows = new Map<string, { body: string; at: number }>();
  const database = { isAway: false };
  let processes = 0;
  const roster: Roster = {
    list: async () => {
      if (database.isAway) throw new Error("the database is away");
      return [...rows].map(([id, { body, at }]) => ({ id, body, silentMs: clock.now() - at, inventoryHash: null }));
    },
    write: async (id, body) => void rows.set(id, { body, at: clock.now() }),
    inventory: async () => null,
    remove: async (id) => void rows.delete(id),
    close: async () => {},
  };
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      clock.advance(1_000);
      await setImmediate();
    }
  };
  const start = async (name: string, role: "lead" | "standBy") => {
    const self = { id: String((processes += 1)), name, version: "0.6.0", folderId: "shared" };
    const openMirror = () => expect.unreachable("the leader writes this mirror");
    const credentials = () => ({ assignKey: "", hasBroker: false, tls: null });
    const group = new HubGroup({
      roster,
      self,
      mirror: "",
      openMirror,
      credentials,
      heartbeatMs: 5_000,
      clock,
      log: quiet,
    });
    await group[role]();
    await pass(20);
    return group;
  };
  return { clock, rows, database, pass, start };
}

const states = (leader: HubGroup) => leader.standbys().map(({ name, state }) => `${name} ${state}`);
const kill = (hub: HubGroup) => hub.stop({ isOnPurpose: false });

test("a hub without a standby writes nothing", async () => {
  const { start, rows } = hubs();
  await (await start("a", "lead")).stop({ isOnPurpose: true });
  expect(rows.size).toBe(0);
});

test("the leader misses a dead standby, also after its own restart, and forgets it after a week", async () => {
  const { start, pass, clock } = hubs();
  const [leader, standby] = [await start("a", "lead"), await start("b", "standBy")];
  expect(leader.standbys()).toMatchObject([{ name: "b", state: "ready", failure: null }]);
  await kill(standby);
  await pass(40);
  expect(states(leader)).toEqual(["b missing"]);
  await leader.stop({ isOnPurpose: true });
  const restarted = await start("a", "lead");
  expect(states(restarted)).toEqual(["b missing"]);
  clock.advance(7 * 86_400_000);
  await pass(10);
  expect(states(restarted)).toEqual([]);
});

test("a standby that is stopped on purpose is not missed", async () => {
  const { start, pass } = hubs();
  const leader = await start("a", "lead");
  await (await start("b", "standBy")).stop({ isOnPurpose: true });
  await pass(40);
  expect(states(leader)).toEqual([]);
});

test.each(["a", "another-pod"])("a dead leader is missed until %s takes its place", async (name) => {
  const { start, pass } = hubs();
  const [first, second] = [await start("a", "lead"), await start("b", "standBy")];
  await kill(first);
  await second.lead();
  await pass(40);
  expect(states(second)).toEqual(["a missing"]);
  await start(name, "standBy");
  expect(states(second)).toEqual([`${name} ready`]);
});

test("one new hub replaces only one of two dead standbys", async () => {
  const { start, pass } = hubs();
  const leader = await start("a", "lead");
  for (const standby of [await start("b", "standBy"), await start("c", "standBy")]) await kill(standby);
  await start("d", "standBy");
  await pass(40);
  expect(states(leader)).toEqual(["c missing", "d ready"]);
});

test.each([
  ["the same names", "a", "b"],
  ["other names", "pod-3", "pod-4"],
])("no hub is missed after a restore of the database, if the hubs have restarted with %s", async (_case, a, b) => {
  const { start, pass, rows } = hubs();
  const earlier = [await start("a", "lead"), await start("b", "standBy")];
  const dump = new Map(rows);
  for (const hub of earlier) await kill(hub);
  await pass(20);
  const leader = await start(a, "lead");
  // Two processes do not send their heartbeats in the same millisecond.
  await pass(1);
  await start(b, "standBy");
  rows.clear();
  for (const [id, row] of dump) rows.set(id, row);
  await pass(60);
  expect(states(leader)).toEqual([`${b} ready`]);
});

test("an outage of the database does not make a standby missing", async () => {
  const { start, pass, database } = hubs();
  const leader = await start("a", "lead");
  await start("b", "standBy");
  for (let second = 0; second < 100; second += 1) {
    database.isAway = second < 60;
    await pass(1);
    expect(states(leader)).toEqual(["b ready"]);
  }
});

test("a folder lists each hub with the age of its heartbeat", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-roster-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const roster = folderRoster(folder);
  for (const id of ["1", "2"]) await roster.write(id, `hub ${id}`);
  await roster.remove("2");
  writeFileSync(join(folder, ".3.unfinished"), "");
  utimesSync(join(folder, "1"), 0, Date.now() / 1000 - 86_400);
  const rows = await roster.list();
  expect(rows.map(({ body, silentMs }) => [body, Math.round(silentMs / 3_600_000)])).toEqual([["hub 1", 24]]);
});
