/** These tests check how a run explains harm, silence, missing Pods and failures elsewhere. */

import { expect, it } from "vitest";
import { type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { describeSuccessor } from "../../../hub/rollout/status/run-status.ts";
import { adviceFor, sentencesFor } from "./outlook.ts";
import { sampleOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const SITES = { wave: "lab", sites: sampleOf("succeeded", "a", "b") };
const SILENT: Reason = { kind: "silent", ...SITES, counted: 1, of: 4, needed: 2 };
const HARM: Reason<"suspect"> = { kind: "suspect", ...SITES, trouble: "harm", bundle: "dns", of: 4, since: 0 };

it.each<[string, Reason, RegExp]>([
  ["a silent wave says how many sites must report", SILENT, /3 of 4 sites fell silent.* hears from 2 sites/],
  ["a limited role sees no counts of a silent wave", { ...SILENT, partial: true }, /^\D*fell silent\D*$/],
  ["a limited role sees no counts of harmed sites", { ...HARM, partial: true }, /^\D*dns has been unhealthy\D*$/],
  [
    "harm is not compared if there are no other sites",
    { ...HARM, others: { unhealthy: 0, of: 0 } },
    /at 2 of 4 sites in wave "lab" since their update to the version\. The hub has too little history[^.]*\. This concerns/,
  ],
  [
    "a pause for harm names the harmed bundle",
    { kind: "harmed", ...SITES, counted: 4, needed: 2, bundle: "dns" },
    /^Paused because dns has been unhealthy at 2 of 4 sites/,
  ],
  [
    "a run without Pods that has not begun has stopped nothing yet",
    { kind: "no-pods", ...WHOLE_RUN },
    /has no Pods, and would stop the application/,
  ],
])("%s", (_, reason, sentence) => {
  expect(sentencesFor(reason)).toMatch(sentence);
});

it("a pause for failures in another rollout blames no person, and suggests a fix", () => {
  const elsewhere: Reason = { kind: "elsewhere", ...WHOLE_RUN, message: "it has failed elsewhere" };
  expect(sentencesFor(elsewhere)).toBe("Paused because it has failed elsewhere.");
  expect(adviceFor(elsewhere, "north")).toMatch(/^Release a fix.*skerry rollout resume north/);
});

it("a pause for an invalid file blames no person", () => {
  expect(sentencesFor({ kind: "file", ...WHOLE_RUN, message: "it has no version" })).toMatch(
    /^Paused because its file/,
  );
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
  const reason: Reason = { kind: "losses", ...SITES, losses, ...(partial && { partial }) };
  expect(sentencesFor(reason)).toMatch(sentence);
});
