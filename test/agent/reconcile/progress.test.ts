import { describe, expect, it } from "vitest";
import {
  afterDecision,
  afterEvaluation,
  afterPlan,
  dueIn,
  healthyForMs,
  newProgress,
  type Progress,
  updateProgress,
} from "../../../agent/reconcile/progress.ts";
import { blocked } from "../../../agent/target/blocked.ts";

type Seen = NonNullable<Parameters<typeof afterEvaluation>[1]>;

const HEALTHY: Seen = {
  isApplied: true,
  summary: { total: 1, healthy: 1, verdict: { health: "healthy" } },
  crashedAt: Number.NEGATIVE_INFINITY,
  recoveryTimes: [],
  awaitedNode: null,
};
const UNHEALTHY: Seen = {
  ...HEALTHY,
  summary: { total: 1, healthy: 0, verdict: { health: "progressing", reason: "ready: 0/1" } },
};

/** An update that begins at 0, and is evaluated at these times. */
function seenAt(...evaluations: [now: number, seen: Seen | null, isWaiting?: boolean][]): Progress {
  return evaluations.reduce(
    (progress, [now, seen, isWaiting = false]) => afterEvaluation(progress, seen, { now, isWaiting }),
    newProgress(0),
  );
}

describe("the time for which a revision is healthy", () => {
  it("counts from the first healthy evaluation", () => {
    expect(healthyForMs(seenAt([10, UNHEALTHY], [20, HEALTHY], [50, HEALTHY]), 60)).toBe(40);
  });

  it.each([
    ["an unhealthy object", UNHEALTHY],
    ["an object that is not applied", { ...HEALTHY, isApplied: false }],
    ["a version that is not on disk", null],
  ])("starts again after %s", (_, seen) => {
    expect(healthyForMs(seenAt([10, HEALTHY], [20, seen]), 30)).toBe(0);
    expect(healthyForMs(seenAt([10, HEALTHY], [20, seen], [50, HEALTHY]), 60)).toBe(10);
  });

  it("starts again at a crash between two healthy evaluations", () => {
    expect(healthyForMs(seenAt([10, HEALTHY], [50, { ...HEALTHY, crashedAt: 35 }]), 60)).toBe(25);
  });
});

it("a download is not part of the deadline, but Pods that crash during it count", () => {
  const progress = seenAt([100, UNHEALTHY, true], [500, UNHEALTHY, true], [600, UNHEALTHY]);
  expect([updateProgress(progress, null, 700).elapsedMs, progress.beganAt]).toEqual([200, 0]);
});

it("the first permanent failure stays", () => {
  const failures = [null, { code: "kube", message: "first" }, { code: "kube", message: "second" }, null] as const;
  const progress = failures.reduce(
    (before, permanentFailure) => afterPlan(before, { permanentFailure, isPlanUnfinished: false }),
    newProgress(0),
  );
  const later = afterEvaluation(progress, HEALTHY, { now: 10, isWaiting: false });
  expect(updateProgress(later, null, 10).permanentFailure?.message).toBe("first");
});

describe("the next wake-up", () => {
  const now = { monotonic: 100, wall: 5_000 };

  it("is when an object may recover, as the last evaluation says", () => {
    const recovering = { ...UNHEALTHY, recoveryTimes: [400] };
    expect(dueIn(seenAt([10, recovering]), now)).toEqual([300]);
    expect(dueIn(seenAt([10, recovering], [20, null]), now)).toEqual([]);
  });

  it("is when a version may start, if the clock can be trusted", () => {
    const waiting = { ...blocked("settled"), until: 9_000 };
    expect(dueIn(afterDecision(newProgress(0), waiting, true), now)).toEqual([4_000]);
    expect(dueIn(afterDecision(newProgress(0), waiting, false), now)).toEqual([]);
  });

  it("is at once after a plan ran out of time, and only once if its last step took that long", () => {
    const unfinished = afterPlan(newProgress(0), { permanentFailure: null, isPlanUnfinished: true });
    expect(dueIn(unfinished, now)).toEqual([0]);
    expect(dueIn(afterEvaluation(unfinished, HEALTHY, { now: 100, isWaiting: false }), now)).toEqual([]);
  });
});
