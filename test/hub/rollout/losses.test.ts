/** These rules decide which losses pause a run. The rule tables have whole stories. */
import { expect, it } from "vitest";
import { noPodsAfterOtherRolloutGate, noPodsGate } from "../../../hub/rollout/gates/no-pods.ts";
import { ALL_PODS, atSites, unacceptedLosses } from "../../../hub/rollout/model/losses.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { withKnownLosses } from "../../../hub/rollout/requests/known-losses.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { keyOfLoss, type Loss } from "../../../shared/contract/messages/losses.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { gateInput, updated } from "./gate-input.ts";
import { digestOf, memberOf, reportOf, runOf, specOf, targetOf, withReport } from "./samples.ts";

const PODS: Loss = { kind: "pods", object: "v1 Service shop/web", what: "" };
const CLAIM: Loss = { kind: "claim", object: "apps/v1 Deployment shop/db", what: "data" };
const RUN = runOf([memberOf("a"), memberOf("b")]);
const WITHOUT_PODS = { ...targetOf(2), hasPods: false };

it.each<[string, Partial<Run>, Loss[]]>([
  ["a version with Pods", {}, [PODS, CLAIM]],
  ["a version that pauses for having no Pods", { target: WITHOUT_PODS, stopsPods: true }, [CLAIM]],
  ["that version after a person has accepted it", { target: WITHOUT_PODS, acceptedLosses: [ALL_PODS] }, [CLAIM]],
  ["a version without Pods that nobody was asked about", { target: WITHOUT_PODS }, [PODS, CLAIM]],
])("the losses that pause %s", (_title, run, expected) => {
  const [item] = reportOf({ losses: [PODS, CLAIM] }, undefined).items;
  expect(unacceptedLosses("a", item, { ...RUN, ...run })).toEqual(expected);
});

it("a loss at several sites names the first one, and lists the others", () => {
  expect(atSites({ ...PODS, site: "a" }, ["b", "c"])).toEqual([{ ...PODS, site: "b", others: ["c"] }]);
});

it("a version without Pods pauses only after its first wave, and not while something else holds the run", () => {
  const input = gateInput({ a: updated() }, { run: { stopsPods: true } });
  expect(noPodsGate(input)).toMatchObject([{ kind: "no-pods", wave: "lab" }]);
  expect(noPodsGate({ ...input, open: 1 })).toEqual([]);
  expect(noPodsGate({ ...input, isBlocked: true })).toEqual([]);
});

it("after another rollout, it pauses only before its own first wave", () => {
  const run: Run = { ...RUN, stopsPods: true, spec: specOf({ after: [{ rollout: "lab" }] }) };
  const reasonsAt = (index: number) => noPodsAfterOtherRolloutGate({ run, index, wave: "lab", now: 0 });
  expect(reasonsAt(0)).toMatchObject([{ kind: "no-pods", wave: null }]);
  expect(reasonsAt(1)).toEqual([]);
});

function knownLossesWith(items: Record<string, Partial<ReportItem>>, earlier: readonly Run[] = []): Run["knownLosses"] {
  const fleet = Object.entries(items).map(([id, item]) => withReport(memberOf(id), reportOf(item, undefined), 0));
  return withKnownLosses(RUN, earlier, fleet).knownLosses;
}

it("a first run knows the losses that its sites already have, but not those of other sites", () => {
  expect(knownLossesWith({ a: { losses: [PODS] }, b: { losses: [PODS] } })).toEqual([keyOfLoss(PODS)]);
  expect(knownLossesWith({ other: { losses: [PODS] } })).toBeUndefined();
});

it("a site that is still updating does not show that the others alone have a loss", () => {
  expect(knownLossesWith({ a: { losses: [PODS] }, b: { state: "applying" } })).toEqual([keyOfLoss(PODS)]);
});

it("a completed run passes on only the losses of its own version", () => {
  const completed: Run = { ...RUN, target: targetOf(1), stage: { kind: "completed", at: 0 } };
  const elsewhere = { digest: shortenDigest(digestOf(3)), losses: [CLAIM] };
  expect(knownLossesWith({ a: { losses: [PODS] }, b: elsewhere }, [completed])).toEqual([keyOfLoss(PODS)]);
});
