import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test } from "vitest";
import { Inbox } from "../../../hub/messages/inbox.ts";
import { FakeClock } from "../../support/clock.ts";

const MESSAGE = { client: "s-1", error: new Error("not valid") };

let clock: FakeClock;
let inbox: Inbox;
let batches: number;

beforeEach(() => {
  clock = new FakeClock(0);
  batches = 0;
  inbox = new Inbox({ clock, onBatch: () => (batches += 1) });
});

/** Stores the messages that wait, in so many ms. */
function store(ms: number): number {
  const { messages, accept } = inbox.take();
  clock.advance(ms);
  accept();
  return messages.length;
}

test("messages that come while a commit is running are in the next one together", async () => {
  const stored = [inbox.push(MESSAGE), inbox.push(MESSAGE), inbox.push(MESSAGE)];
  expect(batches).toBe(1);
  expect(store(0)).toBe(3);
  await Promise.all(stored);
});

test("after a commit, single messages wait for others ten times as long as it took", () => {
  void inbox.push(MESSAGE);
  store(3);
  void inbox.push(MESSAGE);
  clock.advance(29);
  void inbox.push(MESSAGE);
  expect(batches).toBe(1);
  clock.advance(1);
  expect(batches).toBe(2);
  expect(store(3)).toBe(2);
  clock.advance(30);
  void inbox.push(MESSAGE);
  expect(batches).toBe(3);
});

test("a hundred messages wait for no others", () => {
  void inbox.push(MESSAGE);
  store(100);
  for (let count = 0; count < 99; count += 1) void inbox.push(MESSAGE);
  expect(batches).toBe(1);
  void inbox.push(MESSAGE);
  expect(batches).toBe(2);
});

test("a hub that stops does not wait", () => {
  void inbox.push(MESSAGE);
  store(3);
  void inbox.push(MESSAGE);
  inbox.flush();
  expect(batches).toBe(2);
});

test("more messages than one commit takes are all stored, without a further message", async () => {
  const stored = Array.from({ length: 1_100 }, () => inbox.push(MESSAGE));
  const sizes: number[] = [];
  for (; sizes.length < batches; await setImmediate()) sizes.push(store(0));
  expect(sizes).toEqual([500, 500, 100]);
  await Promise.all(stored);
});
