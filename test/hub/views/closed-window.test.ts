/** The forecast gives the earliest times, so it must allow for a site that may still start. */
import { expect, it } from "vitest";
import type { RunState } from "../../../hub/rollout/step.ts";
import { runForecast } from "../../../hub/views/runs/run-forecast.ts";
import { fleetAfter } from "../rollout/tables/events.ts";

/** The version is assigned a minute before the window closes, at 14:00. Its soak takes 30 days. */
const CLOSED = "a opens, north completes v1, 119m pass, a accepts, north names v2 all-soaking at-noon, 1m pass";

it.each([
  ["has not heard that the version is withdrawn may begin its soak now", CLOSED, "2026-01-31T14:0"],
  ["has heard it begins its soak in the next window", `${CLOSED}, a accepts`, "2026-02-01T12:0"],
])("a site that %s", (_title, events, end) => {
  const { now, decision, fleet: members } = fleetAfter(events).hub;
  const seen = { ...(decision?.states.at(-1) as RunState), openWave: 0, verbs: [] };
  const forecast = runForecast(seen, { now, members, runs: [], archive: [] });
  expect(forecast?.end).toContain(end);
});
