import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const BY = { who: "ada", reason: "tills are down" };

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
});
afterEach(() => lab.end());

/** Alerts, the stream and all answers of the API are made from it. */
const shown = () => fleetView(lab.hub.read());

test.each([
  ["fleet pause", () => lab.hub.actOnFleet({ verb: "pause", ...BY })],
  ["rollout pause", () => lab.hub.act({ run: "pos-1", verb: "pause", ...BY })],
  ["rollout abort", () => lab.hub.act({ run: "pos-1", verb: "abort", ...BY })],
  ["rollout revert", () => lab.hub.act({ run: "pos-1", verb: "revert", ...BY })],
  ["site hold", () => lab.hub.actOnSite({ site: "s-2", verb: "hold", ...BY })],
])("`%s` that cannot be stored is not announced, and has no effect later", async (_name, command) => {
  const before = shown();
  lab.faults.store = true;
  await expect(command()).rejects.toMatchObject({ code: "storage" });
  expect(shown()).toEqual(before);
  lab.faults.store = false;
  await lab.pass(20);
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  expect([...lab.logged, ...(await lab.notices())].join("\n")).not.toContain(BY.reason);
});

test("a pause by a deleted file is announced once, when it is stored", async () => {
  lab.faults.store = "decide";
  lab.deploy(null);
  await lab.pass(12);
  const pauses = () => lab.logged.filter((line) => line.startsWith("pos-1 paused"));
  expect([pauses(), shown().runs[0]?.words]).toEqual([[], expect.not.stringContaining("paused")]);
  lab.faults.store = false;
  await lab.pass(6);
  expect(pauses()).toHaveLength(1);
});

test("a subscriber never sees the words of a run before its phase", async () => {
  const seen = new Set<string>();
  lab.hub.subscribe(() => {
    const [run] = shown().runs;
    seen.add(`${run?.phase} ${run?.words}`);
  });
  await lab.hub.actOnFleet({ verb: "pause", ...BY });
  expect([...seen]).toEqual(["paused Paused by ada: tills are down."]);
});

test("a hold that is stored does not fail with the decision after it", async () => {
  await lab.hub.act({ run: "pos-1", verb: "promote", wave: "lab", ...BY });
  lab.faults.store = "decide";
  await expect(lab.hub.actOnSite({ site: "s-2", verb: "hold", ...BY })).resolves.toContain("begins no update");
});

test("a command for which `skerry` has stopped waiting does not run later", async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  lab.slowStore = promise;
  const first = lab.hub.actOnSite({ site: "s-1", verb: "hold", ...BY });
  const late = lab.hub.act({ run: "pos-1", verb: "abort", ...BY });
  await lab.settle();
  lab.clock.advance(30_000);
  resolve();
  await first;
  await expect(late).rejects.toThrow("has changed nothing");
  expect(shown().runs[0]?.phase).not.toBe("aborted");
});

test("a hub that starts with a full disk shows its runs as they are stored", async () => {
  await lab.kill();
  lab.faults.store = true;
  await lab.start();
  expect(shown().runs).toMatchObject([{ id: "pos-1", phase: "rolling" }]);
});

test("a hub that cannot store that its clock went back tries again without a message from a site", async () => {
  const noticesAfter = async (ms: number) => {
    lab.clock.advance(ms);
    await lab.settle();
    return (await lab.notices()).filter((words) => words.includes("the clock of the hub went back"));
  };
  lab.faults.store = true;
  lab.clock.step(-3_600_000);
  expect(await noticesAfter(60_000)).toEqual([]);
  lab.faults.store = false;
  expect(await noticesAfter(1_000)).toHaveLength(1);
});

test("a new hub that could not store its root accepts its sites when the disk has space again", async () => {
  await lab.kill();
  lab.loseStore();
  lab.sites.clear();
  lab.faults.store = true;
  lab.throughMirror = (repository) => ({
    poll: async (onRead) => {
      const read = await repository.poll();
      if (read !== null) await onRead(read);
      return read;
    },
  });
  await lab.start();
  await lab.pass(6);
  expect(lab.hub.read().members).toEqual([]);
  expect(lab.logged).toContainEqual(expect.stringContaining("the disk is full"));
  lab.faults.store = false;
  await lab.pass(6);
  expect(lab.hub.read().members).toHaveLength(2);
});

test("a report that arrives before the hub can answer is stored", async () => {
  const site = lab.site("s-1");
  await lab.kill();
  lab.beforeStart = () => site.report();
  await lab.start();
  expect(lab.hub.read().members.find(({ id }) => id === "s-1")?.site.report?.body.number).toBe(site.number);
});

test("a hub has its runs and the names of its versions when its start has ended", async () => {
  await lab.kill();
  let atStart: Promise<unknown> | undefined;
  lab.beforeStart = async () => {
    expect(lab.hub.knowsRuns()).toBe(false);
    atStart = lab.hub.whenStarted().then(() => [shown().runs.map(({ id }) => id), [...lab.hub.read().bundles.keys()]]);
  };
  await lab.start();
  expect(await atStart).toEqual([["pos-1"], ["pos"]]);
});

test("a silent Git server delays the start by ten seconds at most", async () => {
  await lab.kill();
  lab.throughMirror = () => ({ poll: () => new Promise(() => {}) });
  await lab.start();
  const started = lab.hub.whenStarted();
  await lab.settle();
  lab.clock.advance(10_000);
  await started;
  expect(shown().runs).toMatchObject([{ id: "pos-1" }]);
});

test("a hub that cannot make its first decision is not ready until it can", async () => {
  await lab.kill();
  lab.faults.store = true;
  lab.clock.step(-3_600_000);
  await lab.start();
  await lab.hub.whenStarted();
  expect(lab.hub.knowsRuns()).toBe(false);
  lab.faults.store = false;
  await lab.pass(2);
  expect(lab.hub.knowsRuns()).toBe(true);
});
