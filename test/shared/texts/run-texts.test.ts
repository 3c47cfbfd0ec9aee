import { expect, it } from "vitest";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { waveState } from "../../../shared/texts/gate-text.ts";
import { fleetVerbEffect, verbEffect } from "../../../shared/texts/verb-effect.ts";

const waves = [
  { name: "lab", counts: { succeeded: 2 }, sites: [1, 2] },
  { name: "canary", counts: { succeeded: 3, failed: 1, timedOut: 1, offline: 1 }, sites: [1, 2, 3, 4, 5, 6] },
  { name: "rest", counts: { pending: 18 }, sites: Array.from({ length: 18 }) },
];
const run = (wave: string | null = "canary") => ({ waves, wave }) as unknown as RunView;

it.each([
  ["pause", "18 sites without this version will not get it"],
  ["approve", ". Then wave rest with 18 sites opens"],
  ["promote", "Wave rest with 18 sites opens now"],
  ["retry", "2 failed sites will get this version again"],
  ["abort", "18 sites will not get this version"],
  ["start", "A new run assigns the version in the rollout file to 26 sites"],
] as const)("says what %s will do to how many sites", (verb, text) => {
  expect(verbEffect({ ...run(), phase: "paused" }, verb)).toContain(text);
});

it("knows that nothing follows the last wave, and that the first follows the preparation", () => {
  expect(verbEffect(run("rest"), "approve")).toContain("the end of the run");
  expect(verbEffect(run(null), "promote")).toContain("Wave lab with 2 sites opens now");
});

it("counts the runs that a pause of the fleet stops, and each site once", () => {
  const sites = [
    { site: "s-1", outcome: "succeeded" },
    { site: "s-2", outcome: "pending" },
  ];
  const runs = (["rolling", "planned", "completed"] as const).map((phase) => ({
    ...run(),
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
