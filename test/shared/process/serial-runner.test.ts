import { beforeEach, describe, expect, it } from "vitest";
import { SerialRunner } from "../../../shared/process/serial-runner.ts";
import { FakeClock } from "../../support/clock.ts";

const settled = () => new Promise((resolve) => setImmediate(resolve));

describe("a serial runner", () => {
  let clock: FakeClock;
  let startedAt: number[];
  /** Durations of the next runs, ms. */
  let durations: number[];
  let duringRun: () => void;
  let runner: SerialRunner;

  beforeEach(() => {
    clock = new FakeClock(0);
    startedAt = [];
    durations = [];
    duringRun = () => {};
    runner = new SerialRunner(clock, async () => {
      startedAt.push(clock.monotonic());
      duringRun();
      clock.advance(durations.shift() ?? 0);
      await settled();
    });
  });

  async function passed(ms: number): Promise<void> {
    await settled();
    for (let passedMs = 0; passedMs < ms; passedMs += 1) {
      clock.advance(1);
      await settled();
      await settled();
    }
  }

  it("runs once for simultaneous requests", async () => {
    for (let change = 0; change < 15; change += 1) runner.wake();
    await passed(5);
    expect(startedAt).toEqual([0]);
  });

  it("runs again for requests during a run", async () => {
    duringRun = () => {
      if (startedAt.length === 1) for (let change = 0; change < 15; change += 1) runner.wake();
    };
    runner.wake();
    await passed(5);
    expect(startedAt).toHaveLength(2);
  });

  it("pauses for as long as the run took", async () => {
    durations = [20];
    runner.wake();
    await settled();
    await settled();
    expect(clock.monotonic()).toBe(20);
    for (let change = 0; change < 10; change += 1) {
      runner.wake();
      await passed(1);
    }
    expect(startedAt).toEqual([0]);
    await passed(30);
    expect(startedAt).toEqual([0, 40]);
  });

  it("pauses for 100 ms at most", async () => {
    durations = [15_000];
    runner.wake();
    await settled();
    await settled();
    runner.wake();
    await passed(120);
    expect(startedAt).toEqual([0, 15_100]);
  });

  it("runs at once after the pause", async () => {
    durations = [20];
    runner.wake();
    await passed(50);
    const now = clock.monotonic();
    runner.wake();
    await settled();
    expect(startedAt).toEqual([0, now]);
  });

  it("runs at the requested time, unless another run came first", async () => {
    runner.wakeIn(10);
    await passed(5);
    runner.wake();
    await passed(20);
    expect(startedAt).toEqual([5]);
    runner.wakeIn(10);
    await passed(20);
    expect(startedAt).toHaveLength(2);
  });

  it("does not run after `stop`, even in a pause", async () => {
    durations = [20];
    runner.wake();
    await settled();
    await settled();
    runner.wake();
    await settled();
    await runner.stop();
    runner.wake();
    runner.wakeIn(1);
    await passed(200);
    expect(startedAt).toEqual([0]);
  });
});
