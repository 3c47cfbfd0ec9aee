import { expect, it, vi } from "vitest";
import type { Run } from "../../../hub/rollout/run.ts";
import { orderInputs, SiteOverlaps } from "../../../hub/rollout/run-order.ts";
import { ProgressMap } from "../../../hub/rollout/sites/progress-map.ts";
import { pendingProgress } from "../../../hub/rollout/sites/site-progress.ts";
import { memberOf, runOf, specOf } from "./samples.ts";

const members = Array.from({ length: 200 }, (_, index) => memberOf(`s-${index}`, { ring: index < 100 ? "a" : "b" }));

function runOfRing(rollout: string, ring: string): Run {
  return runOf(members, { id: `${rollout}-1`, rollout, spec: specOf({ sites: { ring } }) });
}

it("compares the sites of two runs once, and later only those that joined", () => {
  const waiting = runOfRing("kiosk", "b");
  const rolling: Run = { ...runOfRing("pos", "a"), phase: { kind: "rolling", wave: 0, step: "opening", since: 0 } };
  const lookUps = vi.spyOn(ProgressMap.prototype, "has");
  let overlaps: SiteOverlaps | undefined;
  const compare = (other: Run) => {
    overlaps = new SiteOverlaps(overlaps);
    lookUps.mockClear();
    const inputs = orderInputs(waiting, new Map([waiting, other].map((run) => [run.id, run])), 0, overlaps);
    return { inputs, lookUps: lookUps.mock.calls.length };
  };
  expect(compare(rolling)).toEqual({ inputs: [], lookUps: 200 });
  expect(compare(rolling)).toEqual({ inputs: [], lookUps: 0 });
  const joined: Run = { ...rolling, sites: rolling.sites.with([["s-new", pendingProgress(0, 0)]]) };
  expect(compare(joined)).toEqual({ inputs: [], lookUps: 1 });
  const overlapping: Run = { ...joined, sites: joined.sites.with([["s-150", pendingProgress(0, 0)]]) };
  const behind = { run: "pos-1", rollout: "pos", site: "s-150", sites: 1 };
  expect(compare(overlapping).inputs).toEqual([{ kind: "queue", behind }]);
  lookUps.mockRestore();
});
