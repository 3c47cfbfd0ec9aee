import { Environment } from "@marcbachmann/cel-js";
import { expect, it } from "vitest";
import { type Exemption, exemptionExpression } from "../../../agent/apply/write-exemptions.ts";
import { type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { object } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";

const GUARD = refOf(object("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", null));
const RIGHT = "/admissionregistration.k8s.io/validatingadmissionpolicies/till/patch";
const LABELS = { app: "hook", tier: "web" };

interface Request {
  kind: string;
  name?: string;
  namespace?: string;
  operation?: string;
  subResource?: string;
  labels?: Record<string, string>;
  username?: string;
  /** The only permission that the user has. */
  right?: string;
}

/** Evaluates the match condition. The authorizer is a text that collects what it is asked. */
function isChecked(exemptions: Exemption[], given: Request): boolean {
  const { kind, labels, username = "system:kube-controller-manager", right, ...rest } = given;
  const cel = new Environment({ unlistedVariablesAreDyn: true, enableOptionalTypes: true });
  for (const step of ["group", "resource", "name", "check"])
    cel.registerFunction(`string.${step}(string): string`, (asked: string, part: string) => `${asked}/${part}`);
  cel.registerFunction("string.allowed(): bool", (asked: string) => asked === right);
  const request = { kind: { kind }, namespace: "shop", operation: "CREATE", userInfo: { username }, ...rest };
  const variables = { request, object: { metadata: { ...(labels && { labels }) } }, authorizer: "" };
  // This library cannot compare optional values, as Kubernetes can.
  const expression = exemptionExpression(GUARD, exemptions).replaceAll(" == optional.of(", '.orValue("") == (');
  return cel.evaluate(expression, variables);
}

const podsOf = (workload: KubeObject): Exemption => ({ of: "pods", ref: refOf(workload), workload });
const server = podsOf(
  object("apps/v1", "Deployment", "shop", { spec: { template: { metadata: { labels: LABELS } } } }),
);
const config: Exemption = { of: "object", ref: refOf(configMap("hook")) };
const job = podsOf(object("batch/v1", "Job", "shop"));
const namespace: Exemption = {
  of: "object",
  ref: { apiVersion: "v1", kind: "Namespace", namespace: "", name: "shop" },
};
const [CONFIG, POD] = [
  { kind: "ConfigMap", name: "hook" },
  { kind: "Pod", labels: LABELS },
];

it.each<[string, Exemption[], Request]>([
  [
    "the object, for a client that may change the guard",
    [config, server],
    { ...CONFIG, username: "ann", right: RIGHT },
  ],
  ["a Namespace, whose requests carry its own name twice", [namespace], { kind: "Namespace", name: "shop" }],
  ["the workload's Pods", [config, server], { ...POD, username: "system:serviceaccount:kube-system:replicaset" }],
  ["a Job's Pods", [job], { kind: "Pod", labels: { "batch.kubernetes.io/job-name": "till" } }],
  ["ReplicaSets", [server], { kind: "ReplicaSet" }],
  ["the deletion of an old Pod", [server], { kind: "Pod", operation: "DELETE" }],
  ["a status from a node", [server], { kind: "Pod", subResource: "status", username: "system:node:box1" }],
])("an exemption covers %s", (_title, exemptions, request) => {
  expect(isChecked(exemptions, request)).toBe(false);
});

it.each<[string, Exemption[], Request]>([
  ["another name", [config], { ...CONFIG, name: "other" }],
  ["another kind", [config, server], { ...CONFIG, kind: "Secret" }],
  ["an object in another namespace", [config], { ...CONFIG, namespace: "office" }],
  ["an ordinary user", [config], { ...CONFIG, username: "ann" }],
  [
    "a user who may only read the guard",
    [config],
    { ...CONFIG, username: "ann", right: RIGHT.replace("patch", "get") },
  ],
  ["an application's service account", [server], { ...POD, username: "system:serviceaccount:shop:till" }],
  ["a Pod in another namespace", [server], { ...POD, namespace: "office" }],
  ["a Pod with only some of the labels", [server], { ...POD, labels: { app: "hook" } }],
  ["a Pod without labels", [server], { kind: "Pod" }],
  ["another Job's Pod", [job], { kind: "Pod", labels: { "batch.kubernetes.io/job-name": "other" } }],
  ["all new Pods if the workload has no labels", [podsOf(object("apps/v1", "Deployment", "shop"))], POD],
  ["a workload whose Pods alone are exempt", [server], { kind: "Deployment", name: "till" }],
])("in spite of an exemption, the guard checks %s", (_title, exemptions, request) => {
  expect(isChecked(exemptions, request)).toBe(true);
});

it("without exemptions, there is no match condition", () => {
  expect(exemptionExpression(GUARD, [])).toBe("");
});
