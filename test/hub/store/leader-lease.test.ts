import { getEventListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Bus } from "../../../hub/broker/bus.ts";
import { acquireLease, type LeaderLease, type LeaseOptions, openStore } from "../../../hub/store/leader-lease.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import { AppError } from "../../../shared/errors.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { FakeMachine } from "../../support/machine.ts";
import { quiet } from "../../support/quiet-log.ts";
import { writerOf } from "../../support/writer.ts";

/** The clocks of the store and the hub have the same speed, but different times. */
function world() {
  const clock = new FakeClock(0);
  const machine = new FakeMachine();
  const store = sqliteStore({ file: ":memory:", journal: noJournal, machine });
  const pass = async (ms: number) => {
    machine.time += ms;
    clock.advance(ms);
    await setImmediate();
  };
  return { clock, machine, store, pass, options: { store, holder: "a", ms: 9_000, clock, log: quiet } };
}

async function leading(options: LeaseOptions): Promise<LeaderLease> {
  const lead = await acquireLease(options, new AbortController().signal);
  if (lead === null) throw new Error("stands by");
  return lead;
}

function publishing(lead: LeaderLease): { publish(): Promise<void>; sent: string[] } {
  const sent: string[] = [];
  const bus: Bus = { url: "", publish: async (topic) => void sent.push(topic), close: async () => {} };
  return { publish: () => lead.fence(bus).publish("t", new Uint8Array(), { retain: false }), sent };
}

test("a hub that would upgrade the database waits until older hubs have closed it", async () => {
  const { clock, store, pass } = world();
  let isInUse = true;
  const open = () => {
    if (isInUse) throw new AppError("busy", "another process has the database open");
    return store;
  };
  const { signal } = new AbortController();
  const opened = openStore(open, { clock, log: quiet }, signal);
  await pass(1_000);
  isInUse = false;
  await pass(1_000);
  expect(await opened).toBe(store);
  const damaged = () => {
    throw new AppError("storage", "the database is damaged");
  };
  await expect(openStore(damaged, { clock, log: quiet }, signal)).rejects.toMatchObject({ code: "storage" });
});

test("a standby leaves no timers and listeners when it is stopped", async () => {
  const { pass, options } = world();
  await leading({ ...options, ms: 3_600_000 });
  const end = new AbortController();
  const ended = acquireLease({ ...options, holder: "b" }, end.signal);
  for (let turn = 0; turn < 20; turn += 1) await pass(1_000);
  expect(getEventListeners(end.signal, "abort").length).toBe(1);
  end.abort();
  expect(await ended).toBeNull();
});

test("the lease is renewed in time, and released at the end", async () => {
  const { store, pass, options } = world();
  const lead = await leading(options);
  for (let turn = 0; turn < 10; turn += 1) await pass(3_000);
  expect([lead.epoch, lead.isValid(), await store.acquireLease("b", 1)]).toEqual([1, true, null]);
  await lead.release();
  expect(await store.acquireLease("b", 1)).toMatchObject({ epoch: 2 });
});

test("after its lease has expired during a suspend, a hub publishes nothing until the renewal", async () => {
  const { clock, machine, options } = world();
  const lead = await leading(options);
  const { publish, sent } = publishing(lead);
  await publish();
  machine.time += 9_000;
  // The hub is awake again, and its timers have not run yet.
  const asleep = clock.monotonic() + 9_000;
  clock.monotonic = () => asleep;
  await expect(publish()).rejects.toMatchObject({ code: "fenced" });
  expect(sent).toEqual(["t"]);
});

test("a lost lease refuses commits, and does not release the new one", async () => {
  const { store, machine, pass, options } = world();
  const lead = await leading(options);
  machine.time += 9_000;
  await writerOf(store, "b", 9_000);
  let lost = false;
  void lead.lost.then(() => (lost = true));
  await expect(lead.commit("x", { meta: { term: 7, restored: null } })).rejects.toMatchObject({ code: "fenced" });
  await setImmediate();
  expect([lost, lead.isValid()]).toEqual([true, false]);
  await lead.release();
  expect(await store.acquireLease("c", 1)).toBeNull();
  await pass(3_000);
  expect((await store.load()).meta.term).toBe(1);
});

test("a renewal also detects that the lease is lost", async () => {
  const { store, machine, pass, options } = world();
  const lead = await leading(options);
  machine.time += 9_000;
  await writerOf(store, "b", 9_000);
  await pass(3_000);
  await lead.lost;
  expect(lead.isValid()).toBe(false);
});

test("stands by until the other hub has ended, or a signal", async () => {
  const { store, machine, pass, options } = world();
  await writerOf(store, "b", 60_000);
  const waiting = acquireLease(options, new AbortController().signal);
  const end = new AbortController();
  const other = acquireLease({ ...options, holder: "c" }, end.signal);
  await pass(1_000);
  end.abort();
  expect(await other).toBeNull();
  machine.gone.add("b");
  await pass(1_000);
  expect((await waiting)?.epoch).toBe(2);
});

test.each([
  ["each renewal takes 4 s", () => ({ takesMs: 4_000, fails: false })],
  // PostgreSQL ends a transaction if the hub is too busy to finish it.
  [
    "every other renewal fails after 5 s",
    (count: number) => ({ takesMs: count % 2 ? 5_000 : 0, fails: count % 2 === 1 }),
  ],
])("a busy hub keeps a lease of 9 s if %s", async (_, renewal) => {
  const { clock, store, pass, options } = world();
  const writer = await writerOf(store, "a", 9_000);
  let count = 0;
  const renew = async (ms: number): Promise<void> => {
    const { takesMs, fails } = renewal((count += 1));
    if (takesMs > 0) await new Promise<void>((resolve) => clock.after(takesMs, resolve));
    if (fails) throw new AppError("unreachable", "terminating connection due to idle-in-transaction timeout");
    await writer.renew(ms);
  };
  const lead = await leading({ ...options, store: { ...store, acquireLease: async () => ({ ...writer, renew }) } });
  for (let turn = 0; turn < 600; turn += 1) {
    await pass(100);
    expect([lead.isValid(), await store.acquireLease("b", 1)]).toEqual([true, null]);
  }
  expect(count).toBeLessThanOrEqual(20);
});

test("the end of the lease is reported while a renewal gets no answer", async () => {
  const { store, pass, options } = world();
  const writer = await writerOf(store, "a", 9_000);
  const link = { isCut: false };
  const renew = (ms: number) => (link.isCut ? new Promise<void>(() => {}) : writer.renew(ms));
  const lead = await leading({ ...options, store: { ...store, acquireLease: async () => ({ ...writer, renew }) } });
  let ends = 0;
  lead.watch({ onRenewalFailed: () => {}, onExpired: () => void (ends += 1) });
  for (let turn = 0; turn < 5; turn += 1) await pass(3_000);
  link.isCut = true;
  await pass(8_999);
  expect(ends).toBe(0);
  await pass(1_000);
  expect(ends).toBe(1);
});

test("a failed commit counts until one works, or until renewals have worked for a minute", async () => {
  const { store, pass, options } = world();
  let isFull = true;
  const acquire: typeof store.acquireLease = async (holder, ms) => {
    const writer = await store.acquireLease(holder, ms);
    const commit = async () => {
      if (isFull) throw new AppError("storage", "the disk is full");
    };
    return writer && { ...writer, commit };
  };
  const lead = await leading({ ...options, store: { ...store, acquireLease: acquire } });
  await expect(lead.commit("decide", {})).rejects.toThrow();
  for (let renewal = 0; renewal < 19; renewal += 1) await pass(3_000);
  expect(lead.writeFailure()).toContain("the disk is full");
  await pass(3_000);
  expect(lead.writeFailure()).toBeNull();
  await expect(lead.commit("decide", {})).rejects.toThrow();
  isFull = false;
  await lead.commit("decide", {});
  expect(lead.writeFailure()).toBeNull();
});
