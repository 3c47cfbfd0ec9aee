import { loadAll } from "js-yaml";
import { expect, test } from "vitest";
import { leavingOutStuckPods } from "./stages.ts";

const stage = (name: string): string => `kind: Stage
metadata: { name: ${name} }
spec:
  selector:
    matchExpressions: [{ key: .status.phase, operator: In, values: [Pending] }]
  next: { statusTemplate: "phase: Running" }
`;

test("pod-ready skips stuck pods, and keeps its other conditions", () => {
  const changed = loadAll(leavingOutStuckPods([stage("pod-ready"), stage("pod-complete")].join("---\n")));
  const [before] = loadAll(stage("pod-complete"));
  expect(changed[1]).toEqual(before);
  expect(changed[0]).toMatchObject({
    metadata: { name: "pod-ready" },
    spec: {
      selector: {
        matchExpressions: [
          { key: ".status.phase", operator: "In", values: ["Pending"] },
          { key: '.metadata.labels["skerry.dev/test"]', operator: "NotIn", values: ["stuck"] },
          { key: ".metadata.labels.app", operator: "NotIn", values: ["skerry-agent"] },
        ],
      },
      next: { statusTemplate: "phase: Running" },
    },
  });
});

test("refuses stages without pod-ready", () => {
  expect(() => leavingOutStuckPods(stage("pod-delete"))).toThrow("no pod-ready");
});
