import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test } from "vitest";
import { Admission } from "../../../hub/broker/admission.ts";

let now: number;
let admission: Admission;
let begun: number[];

beforeEach(() => {
  now = 0;
  admission = new Admission(() => now);
  begun = [];
});

function connect(site: number): PassThrough {
  const stream = new PassThrough();
  admission.admit(stream, () => begun.push(site));
  return stream;
}

/** The hub has as many messages to store. */
function busyWith(messages: number): void {
  for (let count = 0; count < messages; count += 1) admission.messageCame();
}

test("a connection begins at once while the hub has time", () => {
  busyWith(100);
  connect(1);
  expect(begun).toEqual([1]);
});

test("a handshake waits for the connections that have had theirs", () => {
  busyWith(101);
  admission.admitHandshake(new PassThrough(), () => begun.push(1));
  connect(2);
  expect(begun).toEqual([]);
  admission.messageStored();
  expect(begun).toEqual([2, 1]);
});

test("connections wait for a busy hub, and begin in the order in which they came", () => {
  busyWith(101);
  for (const site of [1, 2, 3]) connect(site);
  expect(begun).toEqual([]);
  admission.messageStored();
  expect(begun).toEqual([1, 2, 3]);
});

test("what the first sites send is handled before many more begin", async () => {
  busyWith(101);
  for (let site = 0; site < 25; site += 1) connect(site);
  admission.messageStored();
  expect(begun).toHaveLength(10);
  busyWith(1);
  await setImmediate();
  expect(begun).toHaveLength(10);
  admission.messageStored();
  await setImmediate();
  await setImmediate();
  expect(begun).toEqual(Array.from({ length: 25 }, (_, site) => site));
});

test("a site that has given up by now costs nothing", () => {
  busyWith(101);
  const old = connect(1);
  now = 25_001;
  connect(2);
  admission.messageStored();
  expect(begun).toEqual([2]);
  expect(old.destroyed).toBe(true);
});

test("a connection that fails or is closed while it waits is forgotten", () => {
  busyWith(101);
  connect(1).destroy(new Error("reset"));
  const open = connect(2);
  admission.close();
  admission.messageStored();
  expect(open.destroyed).toBe(true);
  expect(begun).toEqual([]);
});
