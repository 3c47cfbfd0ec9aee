import { mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import * as z from "zod/mini";
import { CrashCounter } from "../../../agent/features/crashes/crash-counter.ts";
import { type CrashFile, crashFile } from "../../../agent/features/crashes/crash-file.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import type { BundleState } from "../../../agent/store/store.ts";
import { reportedCrashes } from "../../../shared/contract/messages/crashes.ts";
import type { NewEvent } from "../../../shared/contract/messages/event.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const HOUR = 3_600;
const DAY = 24 * HOUR;
const WEEK = 7 * DAY;
const NONE = { crashes: 0, hours: 0, watched: 0 };
const digestOf = (seq: number) => String(seq).repeat(64);

/** A real file would take seconds for the hourly writes of a week. */
function fileInMemory(): CrashFile {
  let text = "null";
  return { load: () => JSON.parse(text), save: (crashes) => void (text = JSON.stringify(crashes)) };
}

/** A site with the bundle pos. Times are in seconds. */
function countingSite(file = fileInMemory()) {
  const seen = { writes: 0, changes: 0, events: [] as NewEvent[] };
  const site = { isSynced: true, canCount: true, countsJobs: false };
  let clock = new FakeClock(Date.parse("2027-01-04T08:00:00Z"));
  let state: BundleState;
  const startAgent = () =>
    new CrashCounter({
      file: {
        load: file.load,
        save: (crashes) => {
          seen.writes += 1;
          file.save(crashes);
        },
      },
      store: { addEvents: (events) => void seen.events.push(...events) },
      clock,
      log: quiet,
      counters: newCounters(),
      isClockSynced: () => site.isSynced,
      onChange: () => void (seen.changes += 1),
    });
  let counter = startAgent();
  const cycle = () => counter.update([{ state, canCount: { own: site.canCount, further: site.countsJobs } }]);
  const set = (seq: number, more: Partial<BundleState> = {}, values = "") => {
    const running = { digest: digestOf(seq), version: `1.${seq}.0`, pair: [1, seq], values, record: 1 };
    state = { bundle: "pos", state: "applying", up: true, running, ...more } as BundleState;
  };
  return {
    seen,
    site,
    cycle,
    /** Changes the state without a cycle, as an older agent would. */
    set,
    run: (...args: Parameters<typeof set>) => {
      set(...args);
      cycle();
    },
    pass: (seconds: number) => clock.advance(seconds * 1000),
    stepClock: (seconds: number) => clock.step(seconds * 1000),
    crash: (times = 1) => {
      const { digest, values } = state.running;
      const details = { workload: "apps/v1 Deployment shop/till", container: "till", exitCode: 137 };
      counter.add([
        { bundle: "pos", series: "own", digest, values, ...details, reason: "OOMKilled", times, log: null },
      ]);
    },
    failJob: () => {
      const { digest, values } = state.running;
      const details = { workload: "batch/v1 CronJob shop/report", container: "report", exitCode: 1, times: 1 };
      counter.add([{ bundle: "pos", series: "further", digest, values, ...details, reason: "JobFailed", log: null }]);
    },
    stop: () => counter.stop(),
    /** Starts a new process after `seconds`. Without `stop`, the old one was killed. */
    restart: (seconds = 0) => {
      clock = new FakeClock(clock.now() + seconds * 1000);
      counter = startAgent();
      cycle();
    },
    reported: () => z.optional(reportedCrashes).parse(counter.reported("pos")),
  };
}

/**
 * Version 1 has run for ten days. It crashed twice in one hour nine days ago, and again two days
 * ago.
 */
function siteWithPast() {
  const shop = countingSite();
  shop.run(1);
  for (const seconds of [DAY, 7 * DAY]) {
    shop.pass(seconds);
    shop.crash(2);
  }
  shop.pass(2 * DAY);
  return shop;
}

const PAST = { crashes: 2, hours: 1, watched: WEEK };

describe("the counts of a version", () => {
  it("are its crashes in all and in the last day, beside the seven days before it", () => {
    const shop = siteWithPast();
    shop.run(2);
    for (const seconds of [600, 600, HOUR, DAY - 300]) {
      shop.pass(seconds);
      shop.crash();
    }
    shop.pass(100);
    const age = DAY + HOUR + 1000;
    expect(shop.reported()).toEqual({
      age,
      total: 4,
      watched: age,
      day: { crashes: 2, hours: 2, watched: DAY },
      before: PAST,
      last: {
        workload: "apps/v1 Deployment shop/till",
        container: "till",
        reason: "OOMKilled",
        exitCode: 137,
        ago: 100,
      },
    });
  });

  it("begin again with other values, but not with another site record", () => {
    const shop = siteWithPast();
    const running = { digest: digestOf(1), values: "", record: 2 } as BundleState["running"];
    shop.run(1, { running, up: false });
    expect(shop.reported()).toMatchObject({ total: 4 });
    shop.run(1, { up: false }, "0123456789abcdef");
    expect(shop.reported()).toMatchObject({ total: 0, before: PAST });
    expect(shop.reported()).not.toHaveProperty("ranBefore");
  });

  it("are part of the past of a fix, also those of the last minute", () => {
    const shop = siteWithPast();
    shop.run(2);
    shop.pass(HOUR);
    shop.crash();
    shop.crash();
    shop.run(3);
    expect(shop.reported()).toMatchObject({ total: 0, before: { crashes: 4, hours: 2, watched: WEEK } });
  });

  it.each(["reverting", "applying"] as const)("are left out after a return that begins as %s", (state) => {
    const shop = siteWithPast();
    shop.run(2);
    shop.pass(10 * DAY);
    shop.crash(50);
    shop.run(1, { state, up: false });
    const last = { digest: digestOf(2).slice(0, 32), ago: 0 };
    expect(shop.reported()).toMatchObject({ age: 20 * DAY, total: 4, watched: 10 * DAY, day: NONE, last });
    shop.run(2);
    expect(shop.reported()).toMatchObject({ age: 0, total: 0, before: PAST, last });
    shop.pass(WEEK + 1);
    expect(shop.reported()).not.toHaveProperty("last");
  });

  it("are unknown while the agent cannot count, and that time is not watched", () => {
    const shop = countingSite();
    shop.run(1);
    for (const canCount of [false, true]) {
      shop.pass(HOUR);
      shop.site.canCount = canCount;
      shop.cycle();
      expect(shop.reported()?.watched).toBe(canCount ? HOUR : undefined);
    }
  });
});

describe("a version ran before the agent counted", () => {
  it.each([
    ["after an upgrade of the agent", { state: "committed" }],
    ["after the loss of the disk", { up: false }],
  ] as const)("%s", (_, state) => {
    const shop = countingSite();
    shop.run(1, state);
    shop.pass(DAY);
    expect(shop.reported()).toMatchObject({ ranBefore: true, before: NONE });
    shop.run(2);
    expect(shop.reported()).toEqual({ age: 0, total: 0, watched: 0, day: NONE, before: { ...NONE, watched: DAY } });
  });

  it("if an older agent has installed it in between", () => {
    const shop = siteWithPast();
    shop.stop();
    shop.set(2, { state: "committed" });
    shop.restart(DAY);
    expect(shop.reported()).toMatchObject({ ranBefore: true, total: 0, before: NONE });
  });

  it("if a revert leads to it, and the reverted version is then left out", () => {
    const shop = countingSite();
    shop.run(2, { state: "committed" });
    shop.pass(DAY);
    shop.crash(9);
    shop.run(1, { up: false });
    expect(shop.reported()).toMatchObject({ ranBefore: true });
    shop.pass(HOUR);
    shop.run(3);
    expect(shop.reported()?.before).toEqual({ ...NONE, watched: HOUR });
  });
});

describe("the counts survive", () => {
  it("a kill, which loses less than an hour of watched time", () => {
    const shop = siteWithPast();
    shop.crash();
    shop.pass(5 * HOUR + 1800);
    shop.restart(60);
    const ago = 5 * HOUR + 1860;
    expect(shop.reported()).toMatchObject({ total: 5, watched: 10 * DAY + 5 * HOUR, last: { ago } });
  });

  it("weeks without power, after which the day is quiet and the past is still known", () => {
    const shop = siteWithPast();
    shop.crash();
    shop.crash();
    shop.stop();
    shop.restart(3 * WEEK);
    expect(shop.reported()).toMatchObject({ total: 6, day: NONE, last: { ago: 3 * WEEK } });
    shop.run(2);
    expect(shop.reported()?.before).toEqual({ crashes: 4, hours: 2, watched: WEEK });
  });

  it.each([-400 * DAY, 400 * DAY])("a wall clock that jumps by %i s, or is wrong at a start", (jump) => {
    const shop = siteWithPast();
    shop.crash();
    const before = shop.reported();
    shop.stepClock(jump);
    expect(shop.reported()).toEqual(before);
    shop.stop();
    shop.site.isSynced = false;
    shop.restart(-2 * jump);
    expect(shop.reported()).toEqual(before);
  });

  it("a disk that refuses writes for a while", () => {
    const file = temporaryFile("crashes.json");
    const shop = countingSite(crashFile(dirname(file), quiet));
    shop.run(1);
    const blocker = `${file}.new`;
    mkdirSync(blocker);
    shop.crash();
    expect(shop.reported()?.total).toBe(1);
    rmdirSync(blocker);
    shop.pass(HOUR);
    shop.restart();
    expect(shop.reported()?.total).toBe(1);
  });
});

it("a damaged file makes the running version one that ran before, which is never blamed", () => {
  const file = temporaryFile("crashes.json");
  const shop = countingSite(crashFile(dirname(file), quiet));
  shop.run(1);
  shop.crash();
  shop.run(1, { state: "committed" });
  writeFileSync(file, '{"now":');
  shop.restart();
  expect(shop.reported()).toMatchObject({ ranBefore: true, total: 0, watched: 0 });
});

it("a crash each second causes a report and a write each minute, and an event each hour", () => {
  const shop = countingSite();
  shop.run(1);
  for (let second = 0; second < HOUR + 60; second += 1) {
    shop.crash();
    shop.pass(1);
  }
  expect(shop.reported()?.total).toBe(HOUR + 60);
  expect([shop.seen.changes, shop.seen.writes]).toEqual([62, 63]);
  const event = {
    kind: "crashed",
    bundle: "pos",
    object: "apps/v1 Deployment shop/till",
    words: "container till was killed for its memory (OOMKilled, exit code 137)",
  };
  expect(shop.seen.events).toMatchObject([event, event]);
});

it("a failed Job has an event, as a crash has", () => {
  const shop = countingSite();
  shop.site.countsJobs = true;
  shop.run(1);
  shop.crash();
  shop.failJob();
  shop.pass(60);
  const objects = shop.seen.events.map(({ object }) => object);
  expect(objects).toEqual(["apps/v1 Deployment shop/till", "batch/v1 CronJob shop/report"]);
});

it("an idle day causes no report, and one write an hour", () => {
  const shop = countingSite();
  shop.run(1);
  for (let minute = 0; minute < 24 * 60; minute += 1) {
    shop.pass(60);
    shop.cycle();
  }
  expect(shop.seen).toEqual({ changes: 0, writes: 25, events: [] });
});

it("failed Jobs have a past of their own, which is only as long as they were counted", () => {
  const shop = countingSite();
  shop.run(1);
  shop.pass(DAY);
  expect(shop.reported()).not.toHaveProperty("further");
  shop.site.countsJobs = true;
  shop.cycle();
  shop.pass(HOUR);
  shop.failJob();
  shop.stop();
  shop.restart();
  expect(shop.reported()).toMatchObject({ total: 0, further: { total: 1, last: { reason: "JobFailed" } } });
  shop.run(2);
  expect(shop.reported()).toMatchObject({
    before: { crashes: 0, watched: DAY + HOUR },
    further: { total: 0, before: { crashes: 1, watched: HOUR } },
  });
});
