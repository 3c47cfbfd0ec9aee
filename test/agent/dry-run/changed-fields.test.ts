import { expect, it } from "vitest";
import {
  changedFields as changedWith,
  declaredFields,
  type ObjectVersions,
} from "../../../agent/features/dry-run/changed-fields.ts";
import type { Json, JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const changedFields = (versions: Omit<ObjectVersions, "takenOver">) => changedWith({ ...versions, takenOver: null });

/**
 * The object as a server has it after our apply of `owned`, with fields of the server and of
 * others.
 */
function live(object: KubeObject, owned: JsonObject, others: JsonObject = {}): KubeObject {
  const managedFields: Json[] = [
    { manager: "kubectl", operation: "Update", fieldsV1: { "f:spec": { "f:replicas": {} } } },
    { manager: "skerry", operation: "Apply", fieldsV1: owned },
  ];
  const metadata = { ...object.metadata, uid: "u-17", resourceVersion: "99", managedFields };
  return { ...object, ...others, metadata };
}

const till = (spec: JsonObject, metadata: JsonObject = {}): KubeObject => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "till", namespace: "shop", ...metadata },
  spec,
});
const displayed = (object: KubeObject, shown = object) => ({ object, shown });
const CONTAINERS = (fields: JsonObject) => ({ "f:spec": { "f:containers": { 'k:{"name":"till"}': fields } } });

it("shows only fields that we own, and list items by their keys", () => {
  const before = till({
    containers: [
      { name: "proxy", image: "p:9" },
      { name: "till", image: "till:1" },
    ],
    replicas: 7,
  });
  const after = till({ containers: [{ name: "till", image: "till:2" }], replicas: 3 });
  const fields = CONTAINERS({ ".": {}, "f:name": {}, "f:image": {} });
  const versions = { live: live(before, fields), answer: live(after, fields, { status: { replicas: 1 } }) };
  expect(changedFields({ ...versions, desired: displayed(after), running: displayed(before) })).toEqual([
    { path: "/spec/containers[name=till]/image", from: '"till:1"', to: '"till:2"' },
  ]);
});

it("shows added and removed fields", () => {
  const before = live(till({ paused: true, minReadySeconds: 5 }), {
    "f:spec": { "f:paused": {}, "f:minReadySeconds": {} },
  });
  const after = live(till({ minReadySeconds: 5, strategy: { type: "Recreate" } }), {
    "f:spec": { "f:minReadySeconds": {}, "f:strategy": { "f:type": {} } },
  });
  expect(changedFields({ live: before, answer: after, desired: displayed(after), running: null })).toEqual([
    { path: "/spec/paused", from: "true" },
    { path: "/spec/strategy/type", to: '"Recreate"' },
  ]);
});

it("shows the name of a site value, so that the diff is the same at all sites", () => {
  const fields = { "f:spec": { "f:hostname": {} } };
  const diffAt = (site: string) =>
    changedFields({
      live: live(till({ hostname: `${site}.old` }), fields),
      answer: live(till({ hostname: `${site}.new` }), fields),
      desired: displayed(till({ hostname: `${site}.new` }), till({ hostname: "${SITE}.new" })),
      running: displayed(till({ hostname: `${site}.old` }), till({ hostname: "${SITE}.old" })),
    });
  expect(diffAt("s-1")).toEqual([{ path: "/spec/hostname", from: "${SITE}.old", to: "${SITE}.new" }]);
  expect(diffAt("s-2")).toEqual(diffAt("s-1"));
});

it("shows a site value where only that changes, or where somebody edited it", () => {
  const fields = { "f:spec": { "f:hostname": {} } };
  const named = till({ hostname: "${SITE}" });
  const diffFrom = (before: string, ran: string) =>
    changedFields({
      live: live(till({ hostname: before }), fields),
      answer: live(till({ hostname: "s-2" }), fields),
      desired: displayed(till({ hostname: "s-2" }), named),
      running: displayed(till({ hostname: ran }), named),
    });
  expect(diffFrom("s-1", "s-1")).toEqual([{ path: "/spec/hostname", from: '"s-1"', to: '"s-2"' }]);
  expect(diffFrom("edited", "s-1")).toEqual([{ path: "/spec/hostname", from: '"edited"', to: "${SITE}" }]);
});

it("shows that fields set by kubectl are removed when a bundle takes the object over, but not those of controllers", () => {
  const spec = { paused: true, minReadySeconds: 5, replicas: 3, hostname: "a" };
  const ours = { manager: "skerry", operation: "Apply", fieldsV1: { "f:spec": { "f:hostname": {} } } };
  const manualFields = { "f:paused": {}, "f:minReadySeconds": {}, "f:hostname": {} };
  const scaler = {
    manager: "scaler",
    operation: "Update",
    fieldsV1: { "f:spec": { "f:replicas": {}, "f:paused": {} } },
  };
  const kubectl = { manager: "kubectl", operation: "Update", fieldsV1: { "f:spec": manualFields } };
  const object = (managedFields: JsonObject[]) => till(spec, { managedFields });
  const united = { manager: "skerry", operation: "Apply", fieldsV1: { "f:spec": manualFields } };
  const changes = changedWith({
    live: object([kubectl, scaler]),
    answer: object([ours, kubectl, scaler]),
    desired: displayed(till({ hostname: "a" })),
    running: null,
    takenOver: { managedFields: [united, scaler] },
  });
  expect(changes).toEqual([{ path: "/spec/minReadySeconds", from: "5" }]);
});

it("cuts long values, with a hash of the whole", () => {
  const fields = { "f:spec": { "f:hostname": {} } };
  const [change] = changedFields({
    live: live(till({ hostname: "a" }), fields),
    answer: live(till({ hostname: "b".repeat(5_000) }), fields),
    desired: displayed(till({})),
    running: null,
  });
  expect(change?.to).toMatch(/^"b{199}\.\.\. \(5002 characters, [0-9a-f]{16}\)$/);
});

const secret = (data: JsonObject, metadata: JsonObject = {}): KubeObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "pin", namespace: "shop", ...metadata },
  type: "Opaque",
  data,
});

it("shows only hashes of the bundle's values of a Secret, and no live value", () => {
  const fields = {
    "f:data": { "f:clear": {}, "f:sealed": {} },
    "f:metadata": { "f:annotations": { "f:note": {} } },
    "f:type": {},
  };
  const shown = secret({ clear: "UExBSU4=", sealed: "sealed:0123456789abcdef" }, { annotations: { note: "MARKER" } });
  const changes = changedFields({
    live: live(secret({ clear: "T0xE", sealed: "T0xE" }, { annotations: { note: "OLD" } }), fields),
    answer: live(secret({ clear: "UExBSU4=", sealed: "TkVX" }, { annotations: { note: "MARKER" } }), fields),
    desired: displayed(shown),
    running: null,
  });
  expect(changes).toEqual([
    { path: "/data/clear", from: "hidden", to: expect.stringMatching(/^hash:[0-9a-f]{16}$/) },
    { path: "/data/sealed", from: "hidden", to: "sealed:0123456789abcdef" },
    { path: "/metadata/annotations/note", from: "hidden", to: expect.stringMatching(/^hash:[0-9a-f]{16}$/) },
  ]);
  const declared = declaredFields({ shown });
  expect(JSON.stringify([changes, declared])).not.toMatch(/MARKER|OLD|T0xE|TkVX|UExBSU4/);
  expect(declared).toContainEqual({ path: "/data/sealed", to: "sealed:0123456789abcdef" });
  expect(declared).toContainEqual({ path: "/type", to: '"Opaque"' });
});

it("shows all fields of a new object, except for its name", () => {
  const labels = { "skerry.dev/bundle": "pos", app: "till" };
  expect(declaredFields({ shown: till({ template: { args: ["-v", "${SITE}"], env: [] } }, { labels }) })).toEqual([
    { path: "/metadata/labels/app", to: '"till"' },
    { path: "/spec/template/args/0", to: '"-v"' },
    { path: "/spec/template/args/1", to: "${SITE}" },
    { path: "/spec/template/env", to: "[]" },
  ]);
});
