import { expect, test } from "vitest";
import { type Blockage, partsOf, remedyFor } from "../../../agent/plan/own-guards.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { rendered } from "../../shared/render/sample.ts";
import { deployment } from "../reconcile/lab-site.ts";
import { hookService, webhookFor } from "../reconcile/own-webhook.ts";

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
