import { expect, it } from "vitest";
import { isCheckedBy, providedBy } from "../../../agent/features/dry-run/bundle-provides.ts";
import { classifyDryRunError } from "../../../agent/features/dry-run/dry-run-error.ts";
import { KUBE_ERROR_CLASSES, KubeError, type KubeErrorClass } from "../../../agent/kube/kube.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const cluster = (kind: string, spec: object, apiVersion = "v1"): KubeObject =>
  ({ apiVersion, kind, metadata: { name: "shop" }, ...spec }) as KubeObject;
const NAMESPACE = cluster("Namespace", {});
const DEFINITION = cluster("CustomResourceDefinition", {
  spec: { group: "example.com", names: { kind: "Till" }, versions: [{ name: "v1", served: true }] },
});
const WEBHOOK = cluster("ValidatingWebhookConfiguration", {
  webhooks: [{ rules: [{ apiGroups: ["apps"], resources: ["deployments", "networkpolicies"] }] }],
});
const at = (apiVersion: string, kind: string, namespace = "shop") => ({ apiVersion, kind, namespace, name: "x" });
const TILL = at("example.com/v1", "Till");
const MAP = at("v1", "ConfigMap");

const kubeError = (kubeClass: KubeErrorClass, status = 422) =>
  new KubeError(kubeClass, "words", { status, reason: "" });

it.each<[string, KubeError, ReturnType<typeof at>, KubeObject[], string]>([
  ["its namespace comes with the bundle", kubeError("missing-namespace", 404), MAP, [NAMESPACE], "not-checked"],
  ["its namespace does not exist", kubeError("missing-namespace", 404), MAP, [], "refused"],
  [
    "another namespace comes with the bundle",
    kubeError("missing-namespace", 404),
    at("v1", "ConfigMap", "depot"),
    [NAMESPACE],
    "refused",
  ],
  ["its definition comes with the bundle", kubeError("missing-kind", 404), TILL, [DEFINITION], "not-checked"],
  ["its definition changes with the bundle", kubeError("manifest", 500), TILL, [DEFINITION], "not-checked"],
  ["its definition does not exist", kubeError("missing-kind", 404), TILL, [], "refused"],
  ["the server does not serve the new definition yet", kubeError("wait", 404), TILL, [DEFINITION], "not-checked"],
  ["a webhook does not answer, and the bundle installs one", kubeError("wait", 500), MAP, [WEBHOOK], "not-checked"],
  ["a webhook of others does not answer", kubeError("wait", 500), MAP, [], "again"],
  ["a webhook does not support dry runs", kubeError("no-dry-run", 400), MAP, [], "not-checked"],
  ["the object is not valid", kubeError("manifest"), MAP, [NAMESPACE, DEFINITION, WEBHOOK], "refused"],
])("%s", (_title, error, ref, objects, expected) => {
  expect(classifyDryRunError(error, ref, providedBy(objects)).is).toBe(expected);
});

it("faults of the content are refused with the server's message, others are tried again", () => {
  const meanings = KUBE_ERROR_CLASSES.map((errorClass) => [
    errorClass,
    classifyDryRunError(kubeError(errorClass), MAP, providedBy([])).is,
  ]);
  expect(Object.fromEntries(meanings)).toMatchObject({ policy: "refused", forbidden: "refused", throttled: "again" });
  expect(classifyDryRunError(kubeError("policy"), MAP, providedBy([]))).toEqual({
    is: "refused",
    message: "words",
  });
  expect(() => classifyDryRunError(new Error("a bug"), MAP, providedBy([]))).toThrow("a bug");
});

it("a webhook checks the kinds that its rules name", () => {
  const { webhooks } = providedBy([WEBHOOK]);
  expect(isCheckedBy(webhooks, at("apps/v1", "Deployment"))).toBe(true);
  expect(isCheckedBy(webhooks, at("apps/v1", "NetworkPolicy"))).toBe(true);
  expect(isCheckedBy(webhooks, at("apps/v1", "StatefulSet"))).toBe(false);
  expect(isCheckedBy(webhooks, at("v1", "Deployment"))).toBe(false);
  const all = providedBy([
    cluster("MutatingWebhookConfiguration", { webhooks: [{ rules: [{ apiGroups: ["*"], resources: ["*"] }] }] }),
  ]);
  expect(isCheckedBy(all.webhooks, MAP)).toBe(true);
});
