import { expect, it } from "vitest";
import { CollectionSchedule } from "../../../agent/process/collection-schedule.ts";
import { FakeClock } from "../../support/clock.ts";

const MB = 1024 * 1024;
const LIVE = { objects: 20 * MB, buffers: MB };

/** A process that has come to rest after its start. */
function restingProcess() {
  const clock = new FakeClock(0);
  let size = LIVE;
  const seen: string[] = [];
  const schedule = new CollectionSchedule({
    size: () => size,
    collect: (flavor) => {
      size = LIVE;
      seen.push(flavor);
    },
    after: (ms, run) => clock.after(ms, () => (seen.push("timer"), run())),
  });
  /** V8 collects its young generation once, and this much garbage survives. */
  const allocate = (objects: number, buffers = 0) => {
    size = { objects: size.objects + objects, buffers: size.buffers + buffers };
    schedule.onCollections(1);
  };
  allocate(0);
  clock.advance(10_000);
  expect(seen.splice(0)).toContain("last-resort");
  return { clock, seen, allocate };
}

it("sets no timer while the heap does not grow", () => {
  const { clock, seen, allocate } = restingProcess();
  for (let minute = 0; minute < 60; minute += 1) {
    allocate(0);
    clock.advance(60_000);
  }
  expect(seen).toEqual([]);
});

it("collects for each 8 MB of an update, and returns memory only after it", () => {
  const { clock, seen, allocate } = restingProcess();
  for (let step = 0; step < 20; step += 1) {
    allocate(MB);
    clock.advance(600);
  }
  expect(seen.filter((each) => each !== "timer")).toEqual(["regular", "regular"]);
  clock.advance(3_600_000);
  expect(seen.filter((each) => each !== "timer")).toEqual(["regular", "regular", "last-resort"]);
});

it("returns the buffers of a download, although the heap has not grown", () => {
  const { clock, seen, allocate } = restingProcess();
  allocate(0, 10 * MB);
  clock.advance(3_600_000);
  expect(seen).toEqual(["timer", "last-resort"]);
});
