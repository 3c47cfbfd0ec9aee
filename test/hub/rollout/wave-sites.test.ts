import { expect, it } from "vitest";
import { SiteCounts } from "../../../hub/rollout/facts/site-counts.ts";
import type { GateInput } from "../../../hub/rollout/gates/gate.ts";
import { brokenGate } from "../../../hub/rollout/gates/passed-gate.ts";
import { waveSites } from "../../../hub/rollout/gates/wave-sites.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { memberOf, runOf, specOf } from "./samples.ts";

type Marks = Partial<SiteProgress>;

const IN_WINDOW: Marks = { outcome: "deferred", waitsFor: "window" };

const EXCUSABLE: Marks = { outcome: "reverted", isExcusable: true };
const BROKEN: Marks = { outcome: "verifying", isBroken: true };

/** Makes a run with one wave. Its first sites have these marks, and all others are healthy. */
function waveOf(size: number, marks: readonly Marks[], success = "100%"): { run: Run; counts: SiteCounts } {
  const members = Array.from({ length: size }, (_, index) => memberOf(`s-${index}`));
  const planned = runOf(members, { spec: specOf({ waves: [{ name: "rest", success }] }) });
  const sites = planned.sites.with(
    [...planned.sites].map(([id], index) => [id, { ...pendingProgress(0, 0), outcome: "succeeded", ...marks[index] }]),
  );
  const run = { ...planned, sites };
  const counts = new SiteCounts(run, () => 0);
  for (const [index, [id, progress]] of [...sites].entries()) counts.update(index, progress, memberOf(id), "pos");
  return { run, counts };
}

it.each<[string, number, Marks[], number]>([
  ["a tenth of a wave is excused", 20, [EXCUSABLE, EXCUSABLE, EXCUSABLE], 2],
  ["sites that never count do not add to that tenth", 20, [EXCUSABLE, EXCUSABLE, { outcome: "skipped" }], 1],
  ["a site that a person has waived needs no excuse", 4, [{ ...EXCUSABLE, isWaived: true }], 0],
  ["a site that waits for its retry is not excused", 4, [{ ...IN_WINDOW, retriedAt: 1 }], 0],
])("%s", (_, size, marks, excused) => {
  expect(waveSites(0, waveOf(size, marks).counts).excused).toHaveLength(excused);
});

it.each<[string, Marks, number]>([
  ["a waived site is not counted while it fails", { outcome: "failed", isWaived: true }, 3],
  ["it is counted when it is healthy", { isWaived: true }, 4],
])("%s", (_, marks, counted) => {
  expect(waveSites(0, waveOf(4, [marks]).counts).count(["succeeded", "failed"])).toBe(counted);
});

it.each<[string, Marks, number]>([
  ["a failed site still counts while its retry waits for the window", { ...IN_WINDOW, retriedAt: 1 }, 1],
  [
    "it does not while its retry waits for another bundle",
    { outcome: "deferred", waitsFor: "required-bundle", retriedAt: 1 },
    0,
  ],
  ["a site that waits for its first try does not count", IN_WINDOW, 0],
])("%s", (_, marks, counted) => {
  expect(waveSites(0, waveOf(4, [marks]).counts).awaitingRetry).toBe(counted);
});

const afterPassing = (run: Run, counts: SiteCounts) =>
  brokenGate({ run: { ...run, stage: { kind: "rolling", wave: 1 } }, counts } as GateInput);

it("a wave that has passed counts a broken site once, also if it has failed", () => {
  const { run, counts } = waveOf(4, [{ ...BROKEN, outcome: "failed" }], "75%");
  expect(afterPassing(run, counts)).toEqual([]);
});

it("a wave that has passed waits for a broken site that it needs", () => {
  const { run, counts } = waveOf(4, [BROKEN]);
  expect(afterPassing(run, counts)).toMatchObject([{ kind: "broken", healthy: 3, of: 4 }]);
});

it("an excused site that has rolled back does not close a wave that has passed", () => {
  const { run, counts } = waveOf(1, [EXCUSABLE]);
  expect(afterPassing(run, counts)).toEqual([]);
});

it("an excusable site beyond the tenth is broken, and counts only once", () => {
  const { excused, broken } = waveSites(0, waveOf(10, [EXCUSABLE, EXCUSABLE, { ...EXCUSABLE, isBroken: true }]).counts);
  expect(excused.map(({ site }) => site)).toHaveLength(1);
  expect(broken.map(({ site }) => site)).toHaveLength(2);
});

it.each<[string, Marks, number]>([
  ["an updated site that has fallen silent is listed", {}, 1],
  ["it is not if a person has waived it", { outcome: "succeeded", isWaived: true }, 0],
  ["it is not if it was broken before", { isBroken: true }, 0],
])("%s", (_, marks, silent) => {
  const site: Marks = { outcome: "offline", updatedAt: 1, silentSince: 2, ...marks };
  expect(waveSites(0, waveOf(4, [site]).counts).silent).toHaveLength(silent);
});

it("a waived site does not wait for its retry", () => {
  const waived: Marks = { ...IN_WINDOW, retriedAt: 1, isWaived: true };
  expect(waveSites(0, waveOf(4, [waived]).counts).awaitingRetry).toBe(0);
});
