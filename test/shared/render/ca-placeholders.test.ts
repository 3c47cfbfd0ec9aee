import { expect, it } from "vitest";
import { groupKindOf, type JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { withoutCaPlaceholders } from "../../../shared/render/ca-placeholders.ts";
import { object, rendered } from "./sample.ts";

const webhooks = (clientConfig: JsonObject): JsonObject => ({ webhooks: [{ name: "a", clientConfig }] });

it.each<[string, string, (client: JsonObject) => JsonObject]>([
  ["MutatingWebhookConfiguration", "admissionregistration.k8s.io/v1", webhooks],
  ["ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1", webhooks],
  ["APIService", "apiregistration.k8s.io/v1", (spec) => ({ spec })],
  [
    "CustomResourceDefinition",
    "apiextensions.k8s.io/v1",
    (clientConfig) => ({ spec: { conversion: { webhook: { clientConfig } } } }),
  ],
])("an empty caBundle of a %s is left to its controller", (kind, apiVersion, content) => {
  const render = (client: JsonObject) =>
    rendered([object(apiVersion, kind, null, content(client))], { kinds: [groupKindOf({ apiVersion, kind })] })
      .objects[0]?.object;
  for (const caBundle of ["", "Cg==", null]) expect(render({ caBundle })).toEqual(render({}));
  expect(render({ caBundle: "Y2VydA==" })).toMatchObject(content({ caBundle: "Y2VydA==" }));
});

it("a chart's `webhooks: null` is no placeholder", () => {
  const empty = object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", null, { webhooks: null });
  expect(withoutCaPlaceholders(empty)).toEqual(empty);
});
