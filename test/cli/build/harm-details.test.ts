import { expect, test } from "vitest";
import { overwrittenObjects } from "../../../cli/build/checks/other-tools.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { pullPolicyHarms } from "../../../cli/build/content/pull-policy.ts";
import { steadyDifferences, versionRemover, workOf } from "../../../cli/build/harm-details.ts";
import { nameOfHarm } from "../../../cli/build/harms.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

function job(container: object, metadata: object = {}): KubeObject {
  const spec = { template: { spec: { containers: [{ name: "a", image: "example.com:5000/till:1", ...container }] } } };
  return { apiVersion: "batch/v1", kind: "Job", metadata: { name: "setup", ...metadata }, spec };
}

test.each([
  [{ image: "example.com:5000/till:2" }, true],
  [{ image: `example.com:5000/till:2@sha256:${"a".repeat(64)}` }, true],
  [{ resources: { limits: { memory: "1Gi" } } }, true],
  [{ image: "example.com:5000/other:1" }, false],
  [{ args: ["--tries", "2"] }, false],
])("a Job with %j does the same work: %s", (change, isSame) => {
  const args = ["--tries", "1"];
  const works = [job({ args }), job({ args, ...change })].map((each) => JSON.stringify(workOf(each)));
  expect(works[0] === works[1]).toBe(isSame);
});

test("a tag is removed where an argument repeats it, but not from an address", () => {
  const remove = versionRemover([job({ image: "till:v1.0.1" })]);
  expect(remove("--to=1.0.1 setup-1-0-1 till:v1.0.1 11.0.1.4 1.0.12")).toBe(
    "--to=VERSION setup-VERSION till 11.0.1.4 1.0.12",
  );
});

test("a difference stays the same if both sides get a new variable or a new line", () => {
  const between = (others: object[], lines: string) => {
    const side = (task: string) => job({ env: [...others, { name: "TASK", value: `${lines}${task}` }] });
    return steadyDifferences(side("reset"), side("migrate"), String);
  };
  expect(between([], "")).toHaveLength(1);
  expect(between([{ name: "DEBUG", value: "1" }], "set -e\n")).toEqual(between([], ""));
});

test("`always-pull` is accepted for one container's repository, with any tag", () => {
  const nameFor = (image: string) => {
    const object = job({ image, imagePullPolicy: "Always" });
    return pullPolicyHarms({ path: "a.json", file: object, object }, []).map(nameOfHarm);
  };
  expect(nameFor("till:2")).toEqual(nameFor("till:1"));
  expect(nameFor("other:1")).not.toEqual(nameFor("till:1"));
});

test("`overwritten-object` is accepted for one annotation", () => {
  const nameFor = (value: string) => {
    const text = JSON.stringify(job({}, { annotations: { "kustomize.toolkit.fluxcd.io/ssa": value } }));
    return overwrittenObjects(readManifests([{ path: "a.json", text }]).files).map(nameOfHarm);
  };
  expect(nameFor("Ignore")).not.toEqual(nameFor("IfNotPresent"));
});
