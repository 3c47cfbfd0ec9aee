import { expect, test } from "vitest";
import { planFleet } from "../../../cli/plan/plan-fleet.ts";
import { play } from "./scripted-team.ts";

test("a bundle that reads main of the fleet repository as a Git source counts as changed", async () => {
  const { state, request } = (await play([])).stage.pipeline.plan([]);
  const folders = state.folders.map((folder) => ({ ...folder, readFromMain: ["common/till.yaml"] }));
  expect(planFleet({ ...state, folders }, request).steps.map(({ title }) => title)).toEqual([
    "pos gets the change of common/till.yaml, which this plan cannot show",
  ]);
});
