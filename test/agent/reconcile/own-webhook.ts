import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

export const ADMISSION = "admissionregistration.k8s.io/v1";

export function rulesFor(...resources: string[]): JsonObject[] {
  return [{ apiGroups: ["*"], apiVersions: ["*"], operations: ["CREATE", "UPDATE"], resources, scope: "Namespaced" }];
}

export function selectorOf(namespace: string): JsonObject {
  return { matchLabels: { "kubernetes.io/metadata.name": namespace } };
}

/** Returns a webhook that checks one namespace, and is served by the Service `hook` in it. */
export function webhookFor(type: "Validating" | "Mutating", namespace: string, fields: JsonObject): KubeObject {
  const webhook = {
    name: `${namespace}.example.com`,
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    timeoutSeconds: 1,
    namespaceSelector: selectorOf(namespace),
    clientConfig: { service: { namespace, name: "hook" } },
    ...fields,
  };
  return {
    apiVersion: ADMISSION,
    kind: `${type}WebhookConfiguration`,
    metadata: { name: namespace },
    webhooks: [webhook],
  };
}

export function hookService(namespace: string): KubeObject {
  const spec = { selector: { app: "hook" }, ports: [{ port: 443 }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name: "hook", namespace }, spec };
}
