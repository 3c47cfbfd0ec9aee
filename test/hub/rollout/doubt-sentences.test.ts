/** These tests check how a run explains harm, silence, missing Pods and failures elsewhere. */
import { expect, it } from "vitest";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import { apiStatus, reasonOfPause } from "../../../hub/rollout/status/api-status.ts";
import { describeStatus, describeSuccessor } from "../../../hub/rollout/status/run-status.ts";
import type { RunStatus } from "../../../shared/contract/api/run-status.ts";
import { adviceFor, outlookOf } from "./outlook.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const GATE = { wave: "lab", of: 4, needed: 2, waitingFor: sampleOf("succeeded", "a", "b"), ...ALL_COUNTED };
const SILENT = { kind: "quorum", counted: 1, silent: true, ...GATE } as const;
const HARMED = { kind: "moving", healthy: 4, harm: { bundle: "dns" }, ...GATE } as const;
const ELSEWHERE = { kind: "person", who: "hub", reason: "it has failed elsewhere", elsewhere: true } as const;

it.each<[string, RunStatus, RegExp]>([
  ["a silent wave says how many sites must report", SILENT, /3 of 4 sites fell silent.* hears from 2 sites/],
  ["a limited role sees no counts of a silent wave", { ...SILENT, partial: true }, /^\D*fell silent\D*$/],
  ["a limited role sees no counts of harmed sites", { ...HARMED, partial: true }, /^\D*dns has been unhealthy\D*$/],
  [
    "harm is not compared if there are no other sites",
    { ...HARMED, harm: { bundle: "dns", others: { unhealthy: 0, of: 0 } } },
    /at 2 of 4 sites in wave "lab" since their update to the version\. The hub has too little history[^.]*\. This concerns/,
  ],
  [
    "a pause for harm names the harmed bundle",
    {
      kind: "paused",
      why: { kind: "cannotPass", wave: "lab", failed: GATE.waitingFor.first, counted: 4, needed: 2, harm: HARMED.harm },
    },
    /^Paused because dns has been unhealthy at 2 of 4 sites/,
  ],
  [
    "a run without Pods that has not begun has stopped nothing yet",
    { kind: "paused", why: { kind: "nobody", wave: null, sites: 4, stopsPods: true } },
    /has no Pods, and would stop the application/,
  ],
])("%s", (_, status, sentence) => {
  expect(describeStatus(outlookOf(status))).toMatch(sentence);
});

it("a pause for failures in another rollout blames no person, and suggests a fix", () => {
  expect(reasonOfPause(ELSEWHERE).kind).toBe("elsewhere");
  expect(adviceFor(ELSEWHERE, "north")).toMatch(/^Release a fix.*skerry rollout resume north/);
});

it("a pause for an invalid file blames no person", () => {
  expect(reasonOfPause({ kind: "file", words: "it has no version" }).kind).toBe("file");
});

it("a run without a successor says that its rollout has ended", () => {
  expect(describeSuccessor(null)).toMatch(/rollout has ended/);
});

it("an updated wave that waits for a harmed bundle is at its gate", () => {
  const { hub } = fleetAfter(
    "a runs base, a sees base healthy, b opens, north completes v1, 2h pass, north names v2 soaking, a commits, a sees base unhealthy",
  );
  expect(hub.run("north").phase).toMatchObject({ kind: "rolling", step: "gating" });
});

it.each([
  [
    "all of them",
    2,
    undefined,
    /shop\/s1 no longer selects any Pod\. Also, Service shop\/s2 no longer selects any Pod\. That/,
  ],
  [
    "eight of many, and their number",
    9,
    undefined,
    /shop\/s8 no longer selects any Pod\. The sites report 9 losses in all\./,
  ],
  [
    "its own to a limited role",
    2,
    true,
    /in the update\. Service shop\/s1 no longer selects any Pod\. Service shop\/s2 /,
  ],
] as const)("a pause for losses names %s", (_, count, partial, sentence) => {
  const losses = Array.from({ length: count }, (_each, index) => ({
    kind: "pods" as const,
    object: `v1 Service shop/s${index + 1}`,
    what: "",
    site: "a",
  }));
  const heldBy: [Reason] = [
    { kind: "losses", wave: "lab", sites: GATE.waitingFor, losses, ...(partial && { partial }) },
  ];
  expect(describeStatus({ status: apiStatus({ kind: "held", heldBy }), heldBy })).toMatch(sentence);
});
