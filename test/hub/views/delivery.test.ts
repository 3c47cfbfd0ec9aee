import { expect, test } from "vitest";
import type { Milestones, Phase } from "../../../hub/rollout/model/run.ts";
import { type Delivery, deliveryOf as deliveryWithReverts } from "../../../hub/views/bundles/delivery.ts";
import { byFile } from "../rollout/outlook.ts";

const HOUR = 3_600_000;

/** A run that a commit started half an hour earlier. Times are hours. */
function run(startedAt: number, milestones?: Milestones, more: { rollout?: string; phase?: Phase } = {}) {
  const inMs = Object.entries(milestones ?? {}).map(([name, at]) => [name, at * HOUR]);
  return {
    rollout: more.rollout ?? "pos",
    purpose: { kind: "release" } as const,
    startedAt: startedAt * HOUR,
    begunAt: startedAt * HOUR,
    committedAt: (startedAt - 0.5) * HOUR,
    phase: more.phase ?? ({ kind: "superseded", by: "pos-9", at: 0 } as const),
    ...(milestones && { milestones: Object.fromEntries(inMs) as Milestones }),
  };
}

function deliveryOf(runs: Parameters<typeof deliveryWithReverts>[0], since: number): Delivery {
  return deliveryWithReverts(runs, since, () => false);
}

test("no runs: nothing is claimed", () => {
  expect(deliveryOf([], 0)).toEqual({ deployments: 0, leadTimeMs: null, failureRatio: null, restoreTimeMs: null });
});

test("the lead time is the median from commit to completion, and a run without a commit time counts from its start", () => {
  const { committedAt: _, ...manual } = run(30, { completed: 32 });
  const runs = [run(1, { completed: 2 }), run(10, { completed: 20 }), manual];
  expect(deliveryOf(runs, 0)).toMatchObject({ deployments: 3, leadTimeMs: 2 * HOUR, failureRatio: 0 });
  expect(deliveryOf(runs.slice(0, 2), 0).leadTimeMs).toBe(6 * HOUR);
  expect(deliveryOf(runs, 15 * HOUR)).toMatchObject({ deployments: 2 });
});

test("a failure is over when the old version is back, the run completes after all, or the next one does", () => {
  const reverted = run(1, { failed: 2, reverted: 3 });
  const retried = run(10, { failed: 11, completed: 16 });
  const aborted = run(20, { failed: 21 });
  const fix = run(22, { completed: 30 });
  const runs = [reverted, retried, aborted, fix];
  expect(deliveryOf(runs, 0)).toMatchObject({ deployments: 2, failureRatio: 3 / 4, restoreTimeMs: 5 * HOUR });
  const elsewhere = run(22, { completed: 30 }, { rollout: "pos-north" });
  expect(deliveryOf([aborted, elsewhere], 0)).toMatchObject({ failureRatio: 1 / 2, restoreTimeMs: null });
});

test("a completed run that is taken back later counts as a deployment that failed", () => {
  expect(deliveryOf([run(1, { completed: 2, failed: 5, reverted: 6 })], 0)).toMatchObject({
    deployments: 1,
    failureRatio: 1,
    restoreTimeMs: HOUR,
  });
});

test("a run that never began is no deployment, and one of 0.1.0 shows its end only", () => {
  const { begunAt: _, ...waiting } = run(1, { failed: 2 });
  expect(deliveryOf([waiting], 0).failureRatio).toBeNull();
  const old = run(1, undefined, { phase: { kind: "completed", at: 3 * HOUR } });
  expect(deliveryOf([old], 0)).toMatchObject({ deployments: 1, leadTimeMs: 2.5 * HOUR });
});

test.each([
  ["a failure before the period is not counted", run(1, { failed: 2 }), null],
  [
    "a run that only brings site records is not counted",
    { ...run(4, { failed: 5 }), purpose: { kind: "records" } as const },
    null,
  ],
  [
    "a reverted run of 0.1.0 has failed",
    run(4, undefined, {
      phase: { kind: "reverted", because: byFile(""), at: 5 * HOUR },
    }),
    1,
  ],
  [
    "a superseded run of 0.1.0 has no result",
    run(4, undefined, { phase: { kind: "superseded", by: "pos-2", at: 5 * HOUR } }),
    null,
  ],
])("%s", (_, only, failureRatio) => {
  expect(deliveryOf([only], 3 * HOUR).failureRatio).toBe(failureRatio);
});
