import { expect, it } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { availableVerbs } from "../../../hub/rollout/requests/verb-rules.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { byKind } from "../alerts/by-kind.ts";
import { played } from "../rollout/scenario.ts";
import { snapshotOf } from "./sample.ts";

/** Returns what the status, the page and the alert say about the last run after these commands. */
function shown(...commands: string[]) {
  const { hub } = played("fleet;   a ring=lab runs=v1;   b ring=lab runs=v1;   z runs=v1", ...commands);
  const runs = hub.turn().states.map((state) => ({ ...state, ...availableVerbs(state.run, state.blockers) }));
  const snapshot = snapshotOf({ members: [...hub.fleet.values()], runs, now: hub.now });
  const { runs: views, sites } = fleetView(snapshot);
  const run = views.at(-1);
  if (run === undefined) throw new Error("no run");
  const times = { offline: 0, stuck: 0, backup: 0 };
  const alert = byKind(problemsOf(snapshot, new Map(), times)).paused.get(run.id)?.words;
  return { ...run, alert, sites: JSON.stringify(sites) };
}

const rollout = (version: string, ...more: string[]) =>
  [`rollout ${version}`, "waves: [{ name: lab, sites: { ring: lab } }]", ...more].join(";   ");
const A_BREAKS =
  "step; report a committed v2 healthy=9; report b committed v2 healthy=9; step; report a committed v2 sick=till; step";

it("a run that waits for a broken wave says why, what comes next, and how to go on or back", () => {
  const { words, next, heldBy, alert } = shown(rollout("v2"), A_BREAKS);
  expect(words).toBe(
    'In the earlier wave "lab", 1 of 2 sites has become unhealthy with 1.2.0. No further wave opens, and the run ' +
      "does not complete, until that wave has 2 healthy sites again. The run waits for a (unhealthy). " +
      'Also, in wave "rest", 0 of 1 sites are updated and healthy.',
  );
  expect(next).toMatch(/goes on by itself.*skerry revert pos.*rollout resume pos/);
  expect(heldBy?.[0]).toMatchObject({ reason: "broken", wave: "lab", figures: { healthy: 1, needed: 2 } });
  expect(alert).toBeUndefined();
});

it("the alert after the deadline says that the whole first wave has broken later", () => {
  const bothBreak = `${A_BREAKS}; report b committed v2 sick=till; step`;
  const { words, alert } = shown(rollout("v2"), bothBreak, "step +30m");
  const sentence = '2 of 2 sites in wave "lab" became unhealthy with 1.2.0, and did not recover in time.';
  expect(words).toContain(sentence);
  expect(alert).toContain(sentence);
  expect(alert).toMatch(/reports: apps\/v1 Deployment shop\/till is not ready/);
  expect(alert).toMatch(/skerry revert pos.*rollout resume pos/);
});

const A_IS_SICK = "rollout v1; step; report a committed v1 sick=till";
const A_FAILS =
  "step; report a reverting v1 failed=unhealthy sick=till; explain a till; report b committed v2 healthy=9";
const EXCUSE = "a is not counted, because apps/v1 Deployment shop/till was already unhealthy there with 1.1.0.";

it("the status names an excused site with the version that it was unhealthy with", () => {
  const { phase, words, sites } = shown(A_IS_SICK, rollout("v2"), A_FAILS);
  expect(phase).toBe("rolling");
  expect(words).toContain(EXCUSE);
  expect(sites).toContain("this workload was already unhealthy with 1.1.0");
});

it("the alert for a wave without its quorum does not blame the version", () => {
  const { alert } = shown(A_IS_SICK, rollout("v2", "quorum: 100%"), A_FAILS);
  expect(alert).toContain(EXCUSE);
  expect(alert).toContain("rollout promote pos --wave lab");
  expect(alert).not.toMatch(/failed|revert/);
});
