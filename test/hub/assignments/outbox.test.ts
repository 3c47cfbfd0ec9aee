import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test, vi } from "vitest";
import { Outbox } from "../../../hub/assignments/outbox.ts";
import type { SiteAssignment } from "../../../hub/store/store.ts";
import { AppError } from "../../../shared/errors.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

let clock: FakeClock;
let published: string[];
let attempts: number;
let isDown: boolean;
/** Until the site has the message. */
let onTheWay: () => Promise<void>;
let outbox: Outbox;

beforeEach(() => {
  clock = new FakeClock(0);
  published = [];
  attempts = 0;
  isDown = false;
  onTheWay = async () => {};
  outbox = new Outbox({
    fleet: "shops",
    bus: {
      url: "",
      publish: async (topic, frame, { retain }) => {
        attempts += 1;
        if (isDown) throw new AppError("unreachable", "down");
        published.push(`${topic} ${Buffer.from(frame)} ${retain ? "retained" : ""}`);
        await onTheWay();
      },
      close: async () => {},
    },
    clock,
    random: () => 1,
    journal: noJournal,
    log: quiet,
  });
});

function setOf(site: string, number: number): SiteAssignment {
  const set = { fleet: "shops", site, term: 1, number, root: 1, expires: "2026-12-01T00:00:00Z", items: [] };
  return { site, set, frame: Buffer.from(`${number}`), assigned: {} };
}

test("each set is retained on the topic of its site", async () => {
  const sets = Array.from({ length: 35 }, (_, index) => setOf(`s-${index}`, 1));
  outbox.enqueue(sets);
  await setImmediate();
  expect(published).toHaveLength(35);
  expect(published[0]).toBe("skerry/1/shops/s-0/down/assign 1 retained");
});

test("a newer set replaces one that waits, so an old set is never published after it", async () => {
  isDown = true;
  outbox.enqueue([setOf("s-1", 1)]);
  await setImmediate();
  const newer = setOf("s-1", 2);
  outbox.enqueue([newer]);
  isDown = false;
  clock.advance(1_000);
  await setImmediate();
  expect(published).toEqual(["skerry/1/shops/s-1/down/assign 2 retained"]);
});

test("retries wait longer each time, up to a minute", async () => {
  isDown = true;
  outbox.enqueue([setOf("s-1", 1)]);
  await setImmediate();
  const waits = [1, 2, 4, 8, 16, 32, 60, 60];
  for (const [index, seconds] of waits.entries()) {
    expect(attempts).toBe(index + 1);
    clock.advance(seconds * 1_000 - 1);
    await setImmediate();
    expect(attempts).toBe(index + 1);
    clock.advance(1);
    await setImmediate();
  }
  isDown = false;
  clock.advance(60_000);
  await setImmediate();
  expect(published).toHaveLength(1);
});

test("nothing is published after a stop", async () => {
  isDown = true;
  outbox.enqueue([setOf("s-1", 1)]);
  await setImmediate();
  await outbox.stop();
  isDown = false;
  clock.advance(600_000);
  outbox.enqueue([setOf("s-2", 1)]);
  await setImmediate();
  expect(published).toEqual([]);
});

test("at most 35 sets are on the way, and what waits is replaced by a newer set", async () => {
  const arrivals: (() => void)[] = [];
  onTheWay = () => new Promise((resolve) => arrivals.push(resolve));
  const sets = Array.from({ length: 60 }, (_, index) => setOf(`s-${index}`, 1));
  outbox.enqueue(sets);
  await setImmediate();
  expect(published).toHaveLength(35);
  const newer = [setOf("s-0", 2), setOf("s-59", 2)];
  outbox.enqueue(newer);
  onTheWay = async () => {};
  for (const arrive of arrivals) arrive();
  await setImmediate();
  expect(published).toHaveLength(61);
  expect(published.filter((text) => text.includes("/s-0/") || text.includes("/s-59/"))).toEqual([
    "skerry/1/shops/s-0/down/assign 1 retained",
    "skerry/1/shops/s-59/down/assign 2 retained",
    "skerry/1/shops/s-0/down/assign 2 retained",
  ]);
});

const setsOf = (sites: number) => Array.from({ length: sites }, (_, index) => setOf(`s-${index}`, 1));

test("after a stop, the sets that are on the way are not followed by others", async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  onTheWay = () => promise;
  outbox.enqueue(setsOf(60));
  await setImmediate();
  const stopped = outbox.stop();
  resolve();
  await stopped;
  expect(published).toHaveLength(35);
});

test("a fleet that is larger than the limit of sets on the way gets all of its sets", async () => {
  outbox.enqueue(setsOf(100));
  await setImmediate();
  expect(published).toHaveLength(100);
});

test("sets that keep failing delay no other set, even if they are more than can be on the way", async () => {
  isDown = true;
  outbox.enqueue(setsOf(100));
  await setImmediate();
  expect(attempts).toBe(100);
  isDown = false;
  outbox.enqueue([setOf("s-100", 1)]);
  await setImmediate();
  expect(published).toEqual(["skerry/1/shops/s-100/down/assign 1 retained"]);
  clock.advance(1_000);
  await setImmediate();
  expect(new Set(published).size).toBe(101);
});

test("a set that fails after a newer one was stored is not retried", async () => {
  const { promise, reject } = Promise.withResolvers<void>();
  onTheWay = () => promise;
  outbox.enqueue([setOf("s-1", 1)]);
  await setImmediate();
  onTheWay = async () => {};
  outbox.enqueue([setOf("s-1", 2)]);
  reject(new AppError("unreachable", "down"));
  await setImmediate();
  clock.advance(60_000);
  await setImmediate();
  expect(published.at(-1)).toBe("skerry/1/shops/s-1/down/assign 2 retained");
});

test("a stop waits only for the sets that are on the way", async () => {
  outbox.enqueue(setsOf(60));
  await outbox.stop();
  await setImmediate();
  expect(published).toHaveLength(35);
});

test("a failure after a stop leaves no timer behind", async () => {
  const after = vi.spyOn(clock, "after");
  isDown = true;
  outbox.enqueue(setsOf(1));
  await outbox.stop();
  expect(after).not.toHaveBeenCalled();
});

test.each([0, 1, 2, 3, 4, 5, 6, 7, 8])(
  "a set that arrives %i ticks after the last one is not forgotten",
  async (ticks) => {
    outbox.enqueue(setsOf(1));
    for (let tick = 0; tick < ticks; tick += 1) await Promise.resolve();
    outbox.enqueue([setOf("s-1", 1)]);
    await setImmediate();
    expect(published).toHaveLength(2);
  },
);

test("sets that fail together share one retry, and a success resets its delay", async () => {
  const after = vi.spyOn(clock, "after");
  for (const sites of [3, 2]) {
    isDown = true;
    outbox.enqueue(setsOf(sites));
    await setImmediate();
    isDown = false;
    clock.advance(1_000);
    await setImmediate();
  }
  expect(after.mock.calls.map(([ms]) => ms)).toEqual([1_000, 1_000]);
  expect(published).toHaveLength(5);
});
