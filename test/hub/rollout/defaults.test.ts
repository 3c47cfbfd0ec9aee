import { expect, it } from "vitest";
import { withRolloutDefaults } from "../../../shared/contract/documents/rollout.ts";
import { allowedVerbs, isVerbAllowed, RUN_PHASES } from "../../../shared/run-verbs.ts";
import { specOf } from "./samples.ts";

it("a rollout file has these defaults", () => {
  expect(specOf({ waves: [{ name: "lab", take: "2%" }] })).toEqual({
    kind: "Rollout/v1",
    bundle: "pos",
    version: "1.2.0",
    sites: {},
    values: {},
    waves: [{ name: "lab", take: "2%", soak: "0", success: "100%" }],
    quorum: "50%",
    // oxlint-disable-next-line unicorn/no-thenable -- the file's own key
    failure: { over: "0%", minSample: 1, then: "pause" },
    crashes: "pause",
    site: { deadline: "30m", offlineAfter: "5m", reportEvery: "60s" },
    late: "next",
  });
});

it("a file without waves gets planned ones, which tolerate some failures", () => {
  const spec = withRolloutDefaults({ kind: "Rollout/v1", bundle: "pos", version: "1.2.0", sites: {} });
  expect(spec).toEqual(specOf({ waves: "auto" }));
  expect(spec).toMatchObject({ waves: "auto", failure: { over: "10%", minSample: 5 }, crashes: "pause" });
});

it("each phase allows these verbs", () => {
  expect(Object.fromEntries(RUN_PHASES.map((phase) => [phase, allowedVerbs(phase)]))).toEqual({
    planned: ["pause", "approve", "skip", "revert", "abort"],
    preparing: ["pause", "approve", "promote", "skip", "retry", "revert", "abort"],
    rolling: ["pause", "approve", "promote", "skip", "retry", "revert", "abort"],
    paused: ["pause", "resume", "approve", "promote", "skip", "retry", "revert", "abort", "start"],
    completed: ["retry", "revert", "start"],
    reverting: ["revert", "abort"],
    reverted: ["revert", "start"],
    aborted: ["revert", "start"],
    superseded: ["revert"],
  });
  expect(isVerbAllowed("resume", "rolling")).toBe(false);
});
