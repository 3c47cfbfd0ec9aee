import { describe, expect, it } from "vitest";
import { transitionOf } from "../../../agent/reconcile/transition.ts";
import type { BundleState, Revision, VersionMarks } from "../../../agent/store/store.ts";
import { commit, giveUp, isSameRevision, startUpdate, startVerifying } from "../../../agent/target/bundle-state.ts";
import { decide } from "../../../agent/target/decide.ts";
import { checkDowngrade } from "../../../agent/target/refuse-downgrade.ts";
import { compareVersionOrder, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { fc } from "../../support/property.ts";
import { assignmentOf, attemptOf, SINCE, siteAt, version } from "./sample.ts";

const start = (hold: BundleState | null, name: string, run = "r-1") =>
  startUpdate(hold, "pos", { state: version(name), run, up: true }, SINCE);
const committed = (hold: BundleState | null, name: string) => commit(startVerifying(start(hold, name), SINCE), SINCE);
const UNHEALTHY = { code: "unhealthy", message: "not ready", needsPerson: false } as const;
/** The state in one line. */
function summary(state: BundleState): string {
  const failed = state.failed.map((entry) => entry.digest.slice(0, 2)).join("+") || "-";
  const name = (revision: Revision | null) => revision?.version ?? "-";
  return `${state.state} ${state.running.version}, committed ${name(state.committed)}, previous ${name(state.previous)}, failed ${failed}`;
}

describe("the fields of a bundle's state", () => {
  const phase = { version: "1.0.0", pair: version("v1").pair, phase: "migrate" };
  const untilCommit = { open: phase, spentMs: 5, awaitsHub: true, canUndo: true } as const;
  const untilNextUpdate = { givesBack: true, claims: {}, lostClaim: { digest: "d", values: "" } } as const;
  const lasting = { pruned: [], siteKeys: { prices: ["vat"] }, replicasBefore: { till: 2 }, recreated: ["till"] };
  const untilCommitted = { passed: phase, newReleases: ["db"] };
  const busy: BundleState = {
    ...start(null, "v1"),
    ...untilCommit,
    ...untilNextUpdate,
    ...lasting,
    ...untilCommitted,
  };
  const extrasOf = (state: BundleState) => Object.keys(state).filter((field) => !(field in start(null, "v1")));
  const namesOf = (...parts: object[]) => new Set(parts.flatMap((part) => Object.keys(part)));

  it("an update that interrupts another one keeps only the site's memory", () => {
    const next = start(busy, "v2");
    expect(new Set(extrasOf(next))).toEqual(namesOf(lasting, untilCommitted));
    expect(next).toMatchObject({ ...lasting, ...untilCommitted });
  });

  it("a commit ends what only an unfinished update needs", () => {
    expect(new Set(extrasOf(commit(busy, SINCE)))).toEqual(namesOf(lasting, untilNextUpdate, { newReleases: [] }));
  });

  it("the releases of a committed version are no longer new in the next update", () => {
    expect(new Set(extrasOf(start(commit(busy, SINCE), "v2")))).toEqual(namesOf(lasting));
  });
});

describe("a site's way back", () => {
  const after = (...revisions: Revision[]) =>
    revisions.reduce<BundleState | null>(
      (before, state) => commit(startUpdate(before, "pos", { state, run: "r-1", up: true }, SINCE), SINCE),
      null,
    ) as BundleState;
  const refusalOf = (bundleState: BundleState, name: string) =>
    checkDowngrade(assignmentOf(`${name} back`), { bundleState, versionMarks: bundleState.running })?.reason;

  it("outlasts a skipped version, new values and a failed fix", () => {
    const state = after(version("v1"), version("v3"), version("v3", 2), version("v3", 3));
    expect(refusalOf(state, "v1")).toBeUndefined();
    expect(refusalOf(commit(giveUp(start(state, "v4"), UNHEALTHY, SINCE), SINCE), "v1")).toBeUndefined();
  });

  it("is not opened by a new value if the version forbids every downgrade", () => {
    expect(refusalOf(after(version("v1"), version("v3!"), version("v3!", 2)), "v1")).toBe("below-floor");
  });

  it("includes each version that the floor allows, with its last site record", () => {
    const lowFloor = (name: string, record: number): Revision => ({ ...version(name, record), floor: [1, 2] });
    const { past } = after(version("v1"), version("v2"), version("v2", 2), lowFloor("v3", 3), lowFloor("v4", 4));
    expect(past?.map(({ pair, record }) => `v${pair[1]}#${record}`)).toEqual(["v2#2", "v3#3"]);
  });
});

describe("the state of a bundle", () => {
  it("moves from the first to the second version", () => {
    const first = start(null, "v1");
    expect(summary(first)).toBe("applying v1, committed -, previous -, failed -");
    expect(summary(startVerifying(first, SINCE))).toBe("verifying v1, committed -, previous -, failed -");
    const one = committed(null, "v1");
    expect(summary(one)).toBe("committed v1, committed v1, previous -, failed -");
    const moving = start(one, "v3");
    expect(summary(moving)).toBe("applying v3, committed v1, previous -, failed -");
    expect(summary(commit(startVerifying(moving, SINCE), SINCE))).toBe(
      "committed v3, committed v3, previous v1, failed -",
    );
  });

  it("returns to the committed version after a failure", () => {
    const back = giveUp(start(committed(null, "v1"), "v2"), UNHEALTHY, SINCE);
    expect(summary(back)).toBe("reverting v1, committed v1, previous -, failed v2");
    expect(summary(startVerifying(back, SINCE))).toBe(summary(back));
    expect(summary(commit(back, SINCE))).toBe("reverted v1, committed v1, previous -, failed v2");
  });

  it("keeps the last 64 failed revisions", () => {
    let hold = committed(null, "v1");
    for (let count = 0; count < 200; count += 1) {
      const state = { ...version("v2"), values: count.toString(16).padStart(16, "0") };
      hold = giveUp(startUpdate(hold, "pos", { state, run: "r-1", up: true }, SINCE), UNHEALTHY, SINCE);
    }
    expect(hold.failed.length).toBe(64);
    expect(hold.failed.at(-1)?.values).toBe((199).toString(16).padStart(16, "0"));
  });

  it("stays failed after a failed first install", () => {
    const failed = giveUp(start(null, "v1"), { code: "kube", message: "", needsPerson: false }, SINCE);
    expect(summary(failed)).toBe("failed v1, committed -, previous -, failed v1");
    expect(failed.failed[0]?.code).toBe("kube");
    expect(summary(start(failed, "v2"))).toBe("applying v2, committed -, previous -, failed v1");
  });

  it("is stuck after a failed rollback", () => {
    const back = giveUp(start(committed(null, "v1"), "v2"), UNHEALTHY, SINCE);
    const stuck = giveUp(back, UNHEALTHY, SINCE);
    expect(summary(stuck)).toBe("stuck v1, committed v1, previous -, failed v2");
    expect(summary(commit(stuck, SINCE))).toBe("committed v1, committed v1, previous -, failed v2");
  });

  it("never remembers the committed version as failed", () => {
    const returned = start(start(committed(null, "v1"), "v2"), "v1");
    expect(summary(giveUp(returned, UNHEALTHY, SINCE))).toBe("stuck v1, committed v1, previous -, failed -");
  });

  it("remembers the run of a retry until the commit", () => {
    const reverted = commit(giveUp(start(committed(null, "v1"), "v2"), UNHEALTHY, SINCE), SINCE);
    const again = start(reverted, "v2", "r-2");
    expect(again.failed).toMatchObject([{ code: "unhealthy", retried: "r-2" }]);
    expect(giveUp(again, { code: "kube", message: "", needsPerson: false }, SINCE).failed).toMatchObject([
      { code: "kube", retried: "r-2" },
    ]);
    expect(commit(again, SINCE).failed).toEqual([]);
  });

  it("keeps the newer version as the previous one after a downgrade", () => {
    const two = committed(committed(null, "v1"), "v2");
    expect(summary(committed(two, "v1"))).toBe("committed v1, committed v1, previous v2, failed -");
  });

  it("treats another record as another revision", () => {
    const one = committed(null, "v1");
    expect(isSameRevision(version("v1"), version("v1", 2))).toBe(false);
    const again = commit(startUpdate(one, "pos", { state: version("v1", 2), run: "r-1", up: true }, SINCE), SINCE);
    expect([again.committed?.record, again.previous?.record]).toEqual([2, 1]);
  });
});

describe("for any assignments and results", () => {
  const words = fc
    .tuple(
      fc.constantFrom("v1", "v2", "v3", "v4", "v5!", "v6"),
      fc.constantFrom("", " back", " retry", " back retry", " expired"),
    )
    .map((parts) => parts.join(""));
  const move = fc.record({
    applied: fc.boolean(),
    refused: fc.boolean(),
    health: fc.constantFrom<("healthy" | "progressing" | "failed")[]>("healthy", "progressing", "failed"),
    healthyFor: fc.constantFrom("0", "60s"),
    lasts: fc.constantFrom("1s", "600s"),
    broken: fc.boolean(),
    passed: fc.constantFrom(false, false, true),
    asks: fc.constantFrom(false, false, false, true),
  });

  /**
   * Every decision of a site under these assignments and moves, with its state before and after,
   * and the marks before.
   */
  function* play(turns: readonly (readonly [string, Parameters<typeof attemptOf>[0]])[]) {
    let versionMarks: VersionMarks | null = null;
    let bundleState: BundleState | null = null;
    for (const [assigned, moving] of turns) {
      const before: BundleState | null = bundleState;
      const marks: VersionMarks | null = versionMarks;
      const [desired, progress] = [assignmentOf(assigned), attemptOf(moving)];
      const decision = decide({ ...siteAt(), desired, bundleState, versionMarks, progress });
      const next: BundleState | null = transitionOf("pos", bundleState, decision, SINCE)?.next ?? null;
      if (next !== null) bundleState = next;
      if (next?.state === "committed") versionMarks = raised(versionMarks, next.running);
      yield { decision, before, after: bundleState, marks };
    }
  }

  async function forEachDecision(
    check: (step: ReturnType<typeof play> extends Generator<infer Step> ? Step : never) => void,
  ) {
    const turns = fc.array(fc.tuple(words, move), { maxLength: 40 });
    await fc.assert(
      fc.property(turns, (steps) => [...play(steps)].forEach(check)),
      { numRuns: 2000 },
    );
  }

  it("no version below the floor starts, unless the site ran it before", async () => {
    await forEachDecision(({ decision, before, marks }) => {
      if (decision.do !== "start" || marks === null) return;
      const own = [before?.committed, before?.previous].some((state) => state?.digest === decision.state.digest);
      expect(own || compareVersionOrder(decision.state.pair, marks.floor) >= 0).toBe(true);
    });
  });

  it("a failed version starts again for a retry only, and a committed one never counts as failed", async () => {
    await forEachDecision(({ decision, before, after }) => {
      const { committed: last = null, failed = [] } = after ?? {};
      expect(failed.some((entry) => last !== null && entry.digest === last.digest)).toBe(false);
      if (decision.do !== "start") return;
      const failedBefore = before?.failed.find((entry) => entry.digest === decision.state.digest);
      expect(decision.reason).toBe(failedBefore === undefined ? "assigned" : "retry");
      // A second retry in one run would be a loop.
      expect(failedBefore?.retried).not.toBe(decision.run);
    });
  });

  it("a site with a committed version is never left failed", async () => {
    await forEachDecision(({ after }) => {
      if (after === null || after.committed === null) return;
      expect(after.state).not.toBe("failed");
      if (["committed", "reverting", "reverted"].includes(after.state))
        expect(after.running.digest).toBe(after.committed.digest);
      // Stuck: a failed rollback, or a version that needs a person.
      const waits = after.failed.some((entry) => entry.digest === after.running.digest);
      if (after.state === "stuck") expect(waits || after.running.digest === after.committed.digest).toBe(true);
    });
  });

  it("after an irreversible phase no older version runs until the next commit", async () => {
    await forEachDecision(({ before, after }) => {
      if (before?.passed === undefined || after === null) return;
      expect(compareVersionOrder(after.running.pair, before.passed.pair)).toBeGreaterThanOrEqual(0);
      expect(after.passed !== undefined || after.state === "committed").toBe(true);
    });
  });
});

/** As the store raises them. */
function raised(marks: VersionMarks | null, { pair, floor }: VersionMarks): VersionMarks {
  const higher = (a: VersionOrder, b: VersionOrder) => (compareVersionOrder(a, b) < 0 ? b : a);
  return marks === null ? { pair, floor } : { pair: higher(marks.pair, pair), floor: higher(marks.floor, floor) };
}
