import { expect, it } from "vitest";
import type { RunView } from "../../../shared/api/fleet.ts";
import { gateSentences, waveState } from "../../../shared/texts/gate-text.ts";
import { fleetVerbEffect, verbEffect } from "../../../shared/texts/verb-effect.ts";
import { ALL_COUNTED, sampleOf } from "../../hub/rollout/samples.ts";

const waves = [
  { name: "lab", counts: { succeeded: 2 }, sites: [1, 2] },
  { name: "canary", counts: { succeeded: 3, failed: 1, timedOut: 1, offline: 1 }, sites: [1, 2, 3, 4, 5, 6] },
  { name: "rest", counts: { pending: 18 }, sites: Array.from({ length: 18 }) },
];
const run = (because: unknown, wave: string | null = "canary") => ({ waves, because, wave }) as unknown as RunView;
const counted = {
  wave: "canary",
  healthy: 3,
  of: 5,
  needed: 5,
  waitingFor: sampleOf("applying", "s-1"),
  ...ALL_COUNTED,
};

it("explains the gate with its numbers", () => {
  expect(gateSentences(run({ kind: "moving", ...counted, offline: sampleOf("offline", "s-7") }))).toEqual([
    "3 of the 5 sites that count in wave canary are healthy.",
    "2 more must be healthy before wave rest opens.",
    "Not counted: 1 offline.",
  ]);
  const soaking = { kind: "soaking", ...counted, healthy: 5, shortestSeconds: 380, soakSeconds: 600 };
  expect(gateSentences(run({ ...soaking, wave: "rest" }))).toEqual([
    "5 of the 5 sites that count in wave rest are healthy.",
    "That is enough: 5 are needed.",
    "The newest of them has been healthy for 6 min; after 10 min, the run completes.",
  ]);
  const approval = { kind: "approval", wave: "canary", given: ["bob"], needed: 2, notBy: "ada" };
  expect(gateSentences(run(approval))).toEqual([
    "1 approval missing. Given: bob. ada started the run, and cannot approve it.",
  ]);
  expect(gateSentences(run({ kind: "completed" }))).toEqual([]);
});

it.each([
  ["pause", "18 sites without this version will not get it"],
  ["approve", ". Then wave rest with 18 sites opens"],
  ["promote", "Wave rest with 18 sites opens now"],
  ["retry", "2 failed sites will get this version again"],
  ["abort", "18 sites will not get this version"],
  ["start", "A new run assigns the version in the rollout file to 26 sites"],
] as const)("says what %s will do to how many sites", (verb, text) => {
  expect(verbEffect({ ...run({ kind: "paused" }), phase: "paused" }, verb)).toContain(text);
});

it("knows that nothing follows the last wave, and that the first follows the preparation", () => {
  expect(verbEffect(run({ kind: "paused" }, "rest"), "approve")).toContain("the end of the run");
  expect(verbEffect(run({ kind: "preparing" }, null), "promote")).toContain("Wave lab with 2 sites opens now");
});

it("counts the runs that a pause of the fleet stops, and each site once", () => {
  const sites = [
    { site: "s-1", outcome: "succeeded" },
    { site: "s-2", outcome: "pending" },
  ];
  const runs = (["rolling", "planned", "completed"] as const).map((phase) => ({
    ...run({}),
    phase,
    waves: [{ sites }],
  }));
  expect(fleetVerbEffect({ runs: runs as unknown as RunView[] }, "pause")).toContain(
    "2 runs will pause, and 1 site will wait",
  );
});

it.each([
  ["rolling", ["passed", "open", "waiting"]],
  ["paused", ["passed", "paused", "waiting"]],
  ["reverted", ["passed", "stopped", "not started"]],
] as const)("names the waves of a run that is %s", (phase, expected) => {
  expect((["passed", "open", "waiting"] as const).map((state) => waveState({ phase }, { state }))).toEqual(expected);
});
