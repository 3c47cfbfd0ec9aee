import { expect, it } from "vitest";
import { DeadlineHeap } from "../../../hub/rollout/facts/deadline-heap.ts";
import { ProgressMap } from "../../../hub/rollout/model/progress-map.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import { fc } from "../../support/property.ts";

const changes = fc.array(fc.tuple(fc.constantFrom("a", "b", "c", "d", "e"), fc.nat(9)), { maxLength: 4 });

it("a progress map never changes, and each new version knows what changed since an earlier one", async () => {
  const first = pendingProgress(0, 0);
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(), changes), { maxLength: 12 }), (story) => {
      const versions = [{ map: ProgressMap.of([["a", first]]), expected: new Map([["a", first]]) }];
      for (const [number, changed] of story) {
        const before = versions[number % versions.length];
        if (before === undefined) continue;
        const entries = changed.map(([site, since]) => [site, pendingProgress(0, since)] as const);
        const map = before.map.with(entries);
        versions.push({ map, expected: new Map([...before.expected, ...entries]) });
        for (const version of versions) expect([...version.map]).toEqual([...version.expected]);
        const sites = map.changedSince(before.map).map((index) => map.idAt(index));
        expect(sites).toEqual(expect.arrayContaining(changed.map(([site]) => site)));
      }
    }),
    { numRuns: 100 },
  );
});

it("the deadline heap returns each index once, at its earliest deadline", async () => {
  const deadlines = fc.array(fc.tuple(fc.nat(5), fc.integer({ min: 1, max: 30 })), { maxLength: 5 });
  await fc.assert(
    fc.property(fc.array(fc.tuple(deadlines, fc.nat(5)), { maxLength: 20 }), (story) => {
      const heap = new DeadlineHeap();
      const expected = new Map<number, number>();
      let now = 0;
      for (const [added, wait] of story) {
        for (const [index, delay] of added) {
          heap.add(index, now + delay);
          expected.set(index, Math.min(expected.get(index) ?? Number.POSITIVE_INFINITY, now + delay));
        }
        now += wait;
        const due = [...expected].filter(([, at]) => at <= now).map(([index]) => index);
        expect(heap.takeDue(now).toSorted()).toEqual(due.toSorted());
        for (const index of due) expected.delete(index);
      }
    }),
    { numRuns: 300 },
  );
});

it("the JSON of a progress map has its sites", () => {
  const progress = pendingProgress(0, 0);
  expect(JSON.stringify(ProgressMap.of([["a", progress]]))).toBe(JSON.stringify([["a", progress]]));
});
