/** These tests read the advice of a run, and follow it as a person would. */
import { describe, expect, it } from "vitest";
import { rowOf } from "../../../hub/rollout/status/reasons.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import { fleetAfter, type TableFleet } from "./tables/events.ts";

const FLEET = "each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass";
const LAB = `${FLEET}, the hub has history, north names v2 three-soaking, sites follow`;
const SHORT_SOAK = `${FLEET}, the hub has history, north names v2 lab-of-an-hour, each of abc commits`;
const HARMED = `${SHORT_SOAK}, each of abc sees base unhealthy, 8h pass`;
const RESTARTED = `${SHORT_SOAK}${", each of abc restarts, 55m pass".repeat(9)}, each of abc restarts`;
const PASSED = `${FLEET}, the hub has history, north names v2 patient-waves, a commits, b verifies, 20m pass`;

/** Each situation names the reason that holds its run first. */
const SITUATIONS: readonly [reason: string, events: string][] = [
  ["suspect", `${LAB}, each of ab sees base unhealthy`],
  ["suspect", `${LAB}, each of ab falls ill`],
  ["suspect", `${LAB}, each of ab leaves, 5m pass`],
  ["harmed", HARMED],
  ["restarted", RESTARTED],
  ["stayed-broken", `${LAB}, each of abc falls ill, 30m pass`],
  ["too-few-healthy", `${LAB}, a falls ill`],
  ["broken", `${PASSED}, b commits, each of cdef verifies, 20m pass, a accepts, b falls ill, each of cdef commits`],
  ["silent", `${PASSED}, a daily had silence for 9h, 2m pass, a leaves, 5m pass, b commits`],
  ["failures", `${FLEET}, north names v2 three-soaking, a fails`],
  ["no-sites", `${FLEET}, north names v2 canary, skip north --site a`],
  ["approval", `${FLEET}, north names v2 approved, a commits`],
  ["person", `${LAB}, pause north`],
  ["no-pods", `v1 has Pods, v2 has no Pods, ${FLEET}, north names v2 canary, a commits`],
  ["losses", `${FLEET}, north names v2 canary, a has lost web, a commits`],
];

function stateOf({ hub }: TableFleet): RunState {
  return hub.decision?.states.find(({ run }) => run.id === hub.run("north").id) as RunState;
}

function adviceOf(fleet: TableFleet): string {
  const { run, heldBy } = stateOf(fleet);
  const [first] = heldBy;
  return (first && rowOf(first).remedy?.(first, run, heldBy)) ?? "";
}

function commandsIn(advice: string): string[] {
  return Array.from(
    advice.matchAll(/`skerry (?:rollout (.+?)|revert pos) --reason TEXT`/g),
    ([, command]) => command ?? "skerry revert",
  );
}

/** A run that soaks or updates its sites needs nobody. */
function expectToGoOn(fleet: TableFleet): void {
  const { run, heldBy } = stateOf(fleet);
  expect(run.phase.kind).not.toBe("paused");
  expect(heldBy.filter((reason) => rowOf(reason).effect !== "waits")).toEqual([]);
}

describe.each(SITUATIONS)("the advice for `%s` (situation %#)", (reason, events) => {
  const commands = commandsIn(adviceOf(fleetAfter(events)));

  it("names a command", () => {
    expect(stateOf(fleetAfter(events)).heldBy[0]?.kind).toBe(reason);
    expect(commands).not.toEqual([]);
  });

  it.each(commands)("works with `%s` alone", (command) => {
    const fleet = fleetAfter(`${events}, ${command} as bob`);
    if (command.includes("revert")) expect(fleet.hub.run("north").revert).toBeDefined();
    else expectToGoOn(fleet);
  });
});

it.each([
  `${HARMED}, each of abc sees base healthy, 1h pass`,
  `${SHORT_SOAK}, each of abc falls ill, 30m pass, each of abc recovers, 1h pass`,
  `${RESTARTED}, 61m pass`,
  `${FLEET}, north names v2 three-soaking, each of bc commits, a verifies, 30m pass, a commits`,
])("a pause whose trouble has ended advises only to resume (situation %#)", (events) => {
  const fleet = fleetAfter(events);
  const advice = adviceOf(fleet);
  expect(advice).not.toMatch(/fix|revert/);
  expect(commandsIn(advice)).toEqual(["resume north"]);
  fleet.play("resume north");
  expectToGoOn(fleet);
});

describe("the way past a suspect version", () => {
  it.each([
    [
      "`resume` if the open wave is healthy",
      "each of ab sees base unhealthy, 30m pass",
      /revert pos.* go on anyway, run `skerry rollout resume/,
    ],
    [
      "`promote` if the open wave lacks healthy sites",
      "each of ab falls ill",
      /without these sites, run `skerry rollout promote/,
    ],
  ])("is %s", (_, events, advice) => {
    expect(adviceOf(fleetAfter(`${LAB}, ${events}`))).toMatch(advice);
  });
});
