import { expect, test } from "vitest";
import { CHANGED_ANNOTATION } from "../../../agent/apply/config-marks.ts";
import { withUnpinnedImages } from "../../../agent/apply/unpinned-images.ts";
import { isHarmlessTakeover } from "../../../agent/features/dry-run/takeover.ts";
import { minAgentForKeys } from "../../../cli/build/min-agent.ts";
import type { DiffEntry } from "../../../shared/contract/messages/diff.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { ignoredFieldsOf } from "../../../shared/render/ignored-fields.ts";

const changed = (path: string): DiffEntry => ({ object: "a", action: "change", fields: [{ path }] });
const MARKED = changed("/metadata/labels/skerry.dev~1bundle");
const LEFT = { count: 1, sha256: "" };

test.each<[string, DiffEntry[], boolean]>([
  ["the marks of tools", [MARKED, changed("/metadata/labels/kustomize.toolkit.fluxcd.io~1name")], true],
  [
    "a site without the application",
    [
      { object: "a", action: "create" },
      { object: "b", action: "not-checked" },
    ],
    true,
  ],
  ["the name label of a Namespace", [changed("/metadata/labels/kubernetes.io~1metadata.name")], true],
  ["a change without fields", [{ object: "a", action: "change" }], false],
  ["a secret value", [{ ...MARKED, fields: [{ path: "/data/pin", from: "hidden", to: "hidden" }] }], false],
  [
    "a restart for new configuration",
    [changed(`/spec/template/metadata/annotations/${CHANGED_ANNOTATION.replace("/", "~1")}`)],
    false,
  ],
  ["a value", [MARKED, changed("/data/currency")], false],
  ["an annotation of the application", [changed("/metadata/annotations/cert-manager.io~1issuer")], false],
  ["a mark of the Pods", [changed("/spec/template/metadata/labels/helm.sh~1chart")], false],
  ["an object that the application lacks", [MARKED, { object: "b", action: "create" }], false],
  ["a Job that runs again", [{ object: "a", action: "recreate" }], false],
  ["an object that was not checked", [{ object: "a", action: "not-checked" }], false],
  ["fields that the diff leaves out", [{ ...MARKED, left: LEFT }], false],
])("judges a takeover with %s", (_, objects, isHarmless) => {
  expect(isHarmlessTakeover({ objects, unchanged: 0 })).toBe(isHarmless);
  expect(isHarmlessTakeover({ objects, unchanged: 0, left: LEFT })).toBe(false);
});

const PINNED = `till:1@sha256:${"a".repeat(64)}`;

test.each([
  ["till:1", "till:1"],
  ["till:2", PINNED],
  ["till", PINNED],
  ["mirror/till:1", PINNED],
  [`till:1@sha256:${"b".repeat(64)}`, PINNED],
])("with `only: digest`, a container that runs %s gets %s", (image, expected) => {
  const pod = (...containers: { name: string; image: string }[]) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "a" },
    spec: { containers },
  });
  const other = { name: "other", image: PINNED };
  const desired = pod({ name: "main", image: PINNED }, other);
  const rules = ignoredFieldsOf(desired, refOf(desired), [{ paths: ["/spec/containers/0/image"], only: "digest" }]);
  const live = pod({ ...other, image: "till:1" }, { name: "main", image });
  expect(withUnpinnedImages(desired, live, rules)).toEqual(pod({ name: "main", image: expected }, other));
  expect(withUnpinnedImages(desired, null, rules)).toEqual(desired);
});

test("only a bundle with `only: digest` needs agents of 0.6.0", () => {
  const neededFor = (rule: { only?: "digest" }) =>
    minAgentForKeys({
      health: { deadline: "10m", holdFor: "0" },
      drift: { mode: "correct", ignore: [{ paths: ["/spec"], ...rule }] },
    });
  expect([neededFor({ only: "digest" }), neededFor({})]).toEqual(["0.6.0", undefined]);
});
