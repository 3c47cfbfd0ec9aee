import { expect, it } from "vitest";
import { observePod } from "../../../agent/observe/observe-pod.ts";
import type { PlanInput } from "../../../agent/plan/apply-plan.ts";
import type { JsonObject, ObservedPod } from "../../../shared/kubernetes/kube-object.ts";
import { object } from "../../shared/render/sample.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, inWords, liveOf, planned, refName, rowsOf } from "./sample.ts";

const NOW = 60_000;

/** Each Pod is outdated, and has not been ready for a minute, unless its changes say otherwise. */
function planFor(changes: Partial<ObservedPod>[], spec: JsonObject = {}, more: Partial<PlanInput> = {}): string[] {
  const set = object("apps/v1", "StatefulSet", "shop", { spec });
  const pods = changes.map((change, index) => {
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: `till-${index}`, namespace: "shop" } };
    return { ...observePod(pod, undefined, [], 0), revision: "old", ...change };
  });
  const seen = observed(set, { podRevision: "new", verdict: { health: "progressing", reason: "is not ready" } });
  const live = { ...liveOf([seen]), pods: new Map([[refName(set), pods]]) };
  const bundle = bundleOf([set]);
  return inWords(planned(bundle, { inventory: rowsOf(bundle), live, now: NOW, ...more }));
}

it("deletes the last outdated Pod that is not ready", () => {
  expect(planFor([{}, {}, { isReady: true }])).toEqual(["delete Pod till-1 (blocking)"]);
});

it.each<[string, Parameters<typeof planFor>]>([
  ["that was ready a moment ago", [[{ startingSince: NOW - 5_000 }]]],
  ["while one with the new template is not ready", [[{}, { revision: "new" }]]],
  ["while another one is being replaced", [[{}, { deleting: true }]]],
  ["below the partition", [[{}], { updateStrategy: { rollingUpdate: { partition: 1 } } }]],
  ["outside of an update", [[{}], {}, { isUpdating: false }]],
])("leaves a Pod %s", (_title, given) => {
  expect(planFor(...given)).toEqual([]);
});

it("only names the Pod with the strategy OnDelete", () => {
  expect(planFor([{}], { updateStrategy: { type: "OnDelete" } })).toEqual([
    expect.stringContaining("OnDelete: delete its Pod till-0"),
  ]);
});

it.each([
  ["crashed", ["delete Pod till-0 (blocking)"]],
  ["blocked", ["delete Pod till-0 (blocking)"]],
  ["unready", []],
] as const)("for an outdated Pod that is %s since a moment ago, the plan is %j", (kind, expected) => {
  expect(planFor([{ startingSince: NOW, problem: { kind, container: "till", message: "" } }])).toEqual(expected);
});
