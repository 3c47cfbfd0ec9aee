import { expect, test } from "vitest";
import type { AdmissionRefusal } from "../../../agent/kube/admission-refusal.ts";
import { observeObject } from "../../../agent/observe/observe-object.ts";
import { type Blockage, guardsBehind, partsOf, remedyFor } from "../../../agent/plan/own-guards.ts";
import { groupKindOf, type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { IMAGE, object, rendered } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { fingerprint } from "../../support/secrets.ts";
import { deployment } from "../reconcile/lab-site.ts";
import { ADMISSION, hookService, rulesFor, webhookFor } from "../reconcile/own-webhook.ts";
import { liveOf, rowsOf } from "./sample.ts";

const [webhook, hook, web] = [
  webhookFor("Mutating", "shop", {}),
  deployment("hook", "ready"),
  deployment("web", "ready"),
];
const kinds = ["*", "MutatingWebhookConfiguration.admissionregistration.k8s.io"];
const { objects } = rendered([webhook, hookService("shop"), hook, web], { kinds });
const guard = { ref: refOf(webhook), parts: partsOf([refOf(webhook)], objects) };
const database = { ...refOf(web), apiVersion: "example.com/v1", kind: "Database" };
const networkPolicy = { ...refOf(web), apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };

test.each<[string, string, Partial<Blockage>]>([
  ["the webhook's server", "exempt", { ref: refOf(hook) }],
  ["the server, after one refusal", "wait", { ref: refOf(hook), blockedForMs: 0 }],
  ["another workload, while the server is repaired", "wait", {}],
  ["another workload, if the server does not recover", "exempt", { blockedForMs: 200_000 }],
  ["another workload, if the server comes in a later phase", "exempt", { repair: "later" }],
  ["another workload, if the version removes the webhook", "exempt", { guard: { ...guard, parts: [] } }],
  ["a NetworkPolicy, which may cut the server off", "exempt", { ref: networkPolicy, repair: "done" }],
  ["an update that its own webhook denies", "respect", { answer: "denied", repair: "done" }],
  ["an update that breaks its webhook", "respect", { repair: "done", blockedForMs: 500_000 }],
  ["Pods that were refused before the repair", "wait", { of: "pods", repair: "done", isRollback: true }],
  ["a rollback that the restored webhook refuses", "exempt", { repair: "done", isRollback: true }],
  [
    "a rollback that an operator denies",
    "respect",
    { ref: database, answer: "denied", repair: "done", isRollback: true },
  ],
])("the remedy for %s is to %s", (_title, remedy, changes) => {
  const usual = { guard, ref: refOf(web), isRollback: false, blockedForMs: 10_000, deadlineMs: 600_000 };
  expect(remedyFor({ ...usual, of: "object", answer: "none", repair: "under-way", ...changes })).toBe(remedy);
});

const observe = (of: KubeObject) => observeObject(of, fingerprint, () => undefined, 0);

/** Returns the parts of each own guard behind a refusal. `bundle` labels all live objects. */
function partsBehind(
  refusal: AdmissionRefusal,
  applied: KubeObject[],
  { next = applied, live = applied, bundle = "pos" } = {},
) {
  const versionOf = (all: KubeObject[]) => rendered(all, { kinds: [...new Set(all.map(groupKindOf))] });
  const seen = liveOf(live.map((each) => ({ ...observe(each), bundle })));
  const guards = guardsBehind(refusal, { desired: versionOf(next), inventory: rowsOf(versionOf(applied)), live: seen });
  return guards.map(({ parts }) => parts.map(({ ref }) => `${ref.kind} ${ref.name}`).toSorted());
}

const BY_WEBHOOK = { by: "webhook", name: "shop.example.com", answer: "none" } as const;

test("a webhook's parts are its server and that server's configuration, unless the version removes it", () => {
  const containers = [{ name: "hook", image: IMAGE, envFrom: [{ configMapRef: { name: "rules" } }] }];
  const server = deployment("hook", "ready", {
    template: { metadata: { labels: { app: "hook" } }, spec: { containers } },
  });
  const rest = [hookService("shop"), server, web, configMap("rules"), configMap("other")];
  expect(partsBehind(BY_WEBHOOK, [webhook, ...rest])).toEqual([
    ["ConfigMap rules", "Deployment hook", "MutatingWebhookConfiguration shop", "Service hook"],
  ]);
  expect(partsBehind(BY_WEBHOOK, [webhook, ...rest], { next: rest })).toEqual([[]]);
});

test("a webhook is not the bundle's own if it has another name or owner, or only a copy of the label", () => {
  expect(partsBehind({ ...BY_WEBHOOK, name: "other.example.com" }, [webhook])).toEqual([]);
  expect(partsBehind(BY_WEBHOOK, [webhook], { bundle: "base" })).toEqual([]);
  expect(partsBehind(BY_WEBHOOK, [web], { live: [webhook] })).toEqual([]);
});

const BY_POLICY = { by: "policy", name: "till", binding: "till", answer: "denied" } as const;
const policy = object(ADMISSION, "ValidatingAdmissionPolicy", null, { spec: { paramKind: { kind: "ConfigMap" } } });
const bindingOf = (paramRef: JsonObject) =>
  object(ADMISSION, "ValidatingAdmissionPolicyBinding", null, { spec: { policyName: "till", paramRef } });

test.each<[JsonObject, string[]]>([
  [{ name: "web" }, ["ConfigMap web"]],
  [{ selector: {} }, ["ConfigMap other", "ConfigMap web"]],
])("a policy's parts include the parameters that %j may select", (paramRef, parameters) => {
  expect(partsBehind(BY_POLICY, [policy, bindingOf(paramRef), web, configMap("web"), configMap("other")])).toEqual([
    [...parameters, "ValidatingAdmissionPolicy till", "ValidatingAdmissionPolicyBinding till"],
  ]);
});

test("a policy is the bundle's own only together with its binding", () => {
  const both = [policy, bindingOf({})];
  expect(partsBehind(BY_POLICY, [policy], { live: both })).toEqual([]);
  expect(partsBehind({ ...BY_POLICY, binding: "other" }, both)).toEqual([]);
  expect(partsBehind({ ...BY_POLICY, name: "other" }, both)).toEqual([]);
  expect(partsBehind(BY_POLICY, both, { next: [policy] })).toEqual([[]]);
});

test.each([
  ["pods", true],
  ["replicasets", true],
  ["configmaps", false],
])("the agent sees the exemption in a webhook for %s, and whether it can stop Pods", (resource, checksPods) => {
  const matchConditions = [
    { name: "own", expression: "true" },
    { name: "skerry.dev/exemption", expression: "false" },
  ];
  const seen = observe(webhookFor("Validating", "shop", { rules: rulesFor(resource), matchConditions }));
  expect(seen.guard).toEqual({ webhooks: ["shop.example.com"], checksPods, exemption: "false" });
});
