import { expect, it } from "vitest";
import { planWrites, type WritesInput, withoutFieldsOfSite } from "../../../cli/features/try/plan-writes.ts";
import { identityOf, type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";

const objectOf = (apiVersion: string, kind: string, rest: JsonObject = {}): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: "a", namespace: "shop" },
  ...rest,
});
const JOB = objectOf("batch/v1", "Job");
const set = (spec: JsonObject) => objectOf("apps/v1", "StatefulSet", { spec });

function plan(object: KubeObject, signedHash: string | null, more: Partial<WritesInput> = {}) {
  const ref = refOf(object);
  const { writes, leftOut } = planWrites({
    objects: [{ ref, object, recreate: false, hash: "abcdef" }],
    phases: undefined,
    signed: signedHash === null ? {} : { [identityOf(ref)]: signedHash },
    written: new Map(),
    jobs: [],
    holder: "ada",
    ...more,
  });
  return [...writes.map((each) => each.ref.name), ...leftOut];
}

it.each<[string, KubeObject, string | null, string]>([
  ["a claim", objectOf("v1", "PersistentVolumeClaim"), null, "changes no PersistentVolumeClaim"],
  ["a CRD", objectOf("apiextensions.k8s.io/v1", "CustomResourceDefinition"), "old", "changes no Custom"],
  ["secret values", objectOf("v1", "Secret", { data: { a: "sealed:0123456789abcdef" } }), "old", "secret values"],
  ["a Job", JOB, "old", "only with --job a"],
  ["a CronJob", objectOf("batch/v1", "CronJob"), null, "only with --job a"],
  ["a chart of k3s", objectOf("helm.cattle.io/v1", "HelmChart"), "old", "installs further objects"],
  ["a ConfigMap that becomes immutable", objectOf("v1", "ConfigMap", { immutable: true }), "old", "immutable"],
  ["a new StatefulSet with claims", set({ volumeClaimTemplates: [{}] }), null, "would create volume claims"],
  [
    "a policy that deletes claims",
    set({ persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" } }),
    "old",
    "delete",
  ],
  [
    "a new autoscaler",
    objectOf("autoscaling/v2", "HorizontalPodAutoscaler", { spec: { scaleTargetRef: { name: "a" } } }),
    null,
    "outlast",
  ],
])("a trial leaves out %s, and says why", (_title, object, signedHash, reason) => {
  expect(plan(object, signedHash)).toEqual([expect.stringContaining(reason)]);
});

it("an object that is as signed is neither written nor named, unless the trial has changed it", () => {
  const config = objectOf("v1", "ConfigMap");
  expect([plan(config, "abcdef"), plan(JOB, "abcdef")]).toEqual([[], []]);
  expect(plan(config, "abcdef", { written: new Map([["ConfigMap shop/a", "other"]]) })).toEqual(["a"]);
});

it("a Job that is asked for runs under a name of its own, unless it has no way back", () => {
  expect(plan(JOB, "abcdef", { jobs: ["a"] })).toEqual(["a-try-abcdef"]);
  const phases = [{ name: "migrate", objects: { kind: "Job" }, noReturn: true }];
  expect(plan(JOB, null, { jobs: ["a"], phases })).toEqual(["Job.batch shop/a: its phase has `noReturn`"]);
});

it("replicas and ignored fields are written only where the agent would restore them", () => {
  const object = set({ replicas: 3, serviceName: "a", minReadySeconds: 5 });
  const ignored = [["spec", "minReadySeconds"]];
  const owning = (fields: JsonObject): KubeObject => {
    const managedFields = [{ manager: "skerry", operation: "Apply", fieldsV1: { "f:spec": fields } }];
    return { ...object, metadata: { ...object.metadata, managedFields } };
  };
  expect(withoutFieldsOfSite(object, owning({ "f:serviceName": {} }), ignored)["spec"]).toEqual({ serviceName: "a" });
  expect(withoutFieldsOfSite(object, owning({ "f:replicas": {}, "f:minReadySeconds": {} }), ignored)).toEqual(object);
});
