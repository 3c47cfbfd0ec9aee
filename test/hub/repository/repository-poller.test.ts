import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { RepositoryPoller } from "../../../hub/repository/repository-poller.ts";
import type { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import { RetryAfter } from "../../../shared/http/retry-after.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

function watched(failures: Error[] = []) {
  const clock = new FakeClock(0);
  const looks: number[] = [];
  let release = () => {};
  let slow = false;
  const poll = async () => {
    looks.push(clock.monotonic());
    if (slow) await new Promise<void>((resolve) => (release = resolve));
    const failure = failures.shift();
    if (failure !== undefined) throw failure;
    return null;
  };
  const repository = { poll } as unknown as RepositoryReader;
  const watch = new RepositoryPoller({
    repository,
    everyMs: 30_000,
    clock,
    log: quiet,
    onRead: async () => {},
    onPoll: async () => {},
  });
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= 500) {
      clock.advance(500);
      await setImmediate();
    }
  };
  return { watch, looks, pass, hold: () => (slow = true), free: () => ((slow = false), release()) };
}

test("many requests for a poll cause one poll a second later, then the interval starts again", async () => {
  const { watch, looks, pass } = watched();
  watch.start();
  await pass(5_000);
  for (let n = 0; n < 100; n += 1) watch.pollSoon();
  await pass(60_000);
  expect(looks).toEqual([0, 6_000, 36_000]);
});

test("a request during a poll causes another poll", async () => {
  const { watch, looks, pass, hold, free } = watched();
  hold();
  watch.start();
  await pass(1_000);
  watch.pollSoon();
  free();
  await pass(5_000);
  expect(looks).toHaveLength(2);
  watch.stop();
  watch.pollSoon();
  await pass(60_000);
  expect(looks).toHaveLength(2);
});

test("waits as long as the server asks, also after a webhook", async () => {
  const { watch, looks, pass } = watched([new Error("busy", { cause: new RetryAfter(45_000) })]);
  watch.start();
  await setImmediate();
  watch.pollSoon();
  await pass(80_000);
  expect(looks).toEqual([0, 45_000, 75_000]);
});
