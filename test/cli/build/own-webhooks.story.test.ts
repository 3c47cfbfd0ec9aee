import { expect, test } from "vitest";
import { ownWebhookWarnings } from "../../../cli/build/checks/own-webhooks.ts";
import type { ObjectFile } from "../../../cli/build/content/manifests.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { deployment } from "../../agent/reconcile/lab-site.ts";
import { hookService, rulesFor, selectorOf, webhookFor } from "../../agent/reconcile/own-webhook.ts";

const WARNING = expect.stringMatching(/^\/webhooks\/0: this webhook checks its own server, Deployment shop\/hook,/);

test.each<[string, JsonObject, unknown[]]>([
  ["checks its own Pods", {}, [WARNING]],
  ["checks its own Deployment", { rules: rulesFor("deployments") }, [WARNING]],
  ["checks everything", { rules: rulesFor("*"), namespaceSelector: {} }, [WARNING]],
  ["checks other kinds", { rules: rulesFor("ingresses") }, []],
  ["checks another namespace", { namespaceSelector: selectorOf("other") }, []],
  [
    "excludes its Pods",
    { objectSelector: { matchExpressions: [{ key: "app", operator: "NotIn", values: ["hook"] }] } },
    [],
  ],
  ["is ignored when it fails", { failurePolicy: "Ignore" }, []],
  ["has its server elsewhere", { clientConfig: { url: "https://hook.example.com" } }, []],
])("the warnings for a webhook that %s", (_title, fields, expected) => {
  const webhook = webhookFor("Mutating", "shop", { rules: rulesFor("pods"), ...fields });
  const files = [webhook, hookService("shop"), deployment("web", "ready"), deployment("hook", "ready")].map(
    (object) => ({ object, where: (pointer: string) => pointer }) as ObjectFile,
  );
  expect(ownWebhookWarnings(files)).toEqual(expected);
});
