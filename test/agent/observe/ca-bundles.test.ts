import { describe, expect, it } from "vitest";
import { injectedCaBundles, withCaBundles } from "../../../agent/observe/ca-bundles.ts";
import { observeObject } from "../../../agent/observe/observe-object.ts";
import { groupKindOf, type JsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { object, rendered } from "../../shared/render/sample.ts";
import { fingerprint } from "../../support/secrets.ts";
import { liveOf, refName } from "../plan/sample.ts";
import { webhookFor } from "../reconcile/own-webhook.ts";

describe.each<[string, (clientConfig: JsonObject) => KubeObject]>([
  ["webhook", (clientConfig) => webhookFor("Mutating", "shop", { clientConfig })],
  ["APIService", (spec) => object("apiregistration.k8s.io/v1", "APIService", null, { spec })],
  [
    "CRD",
    (clientConfig) =>
      object("apiextensions.k8s.io/v1", "CustomResourceDefinition", null, {
        spec: { conversion: { webhook: { clientConfig } } },
      }),
  ],
])("a restored %s", (_kind, holding) => {
  const withCa = (caBundle?: string) =>
    holding({ service: { namespace: "shop", name: "hook" }, ...(caBundle && { caBundle }) });

  /** `history` has what the site saw in the cluster, cycle by cycle. */
  function restored(desired: KubeObject, ...history: KubeObject[][]): KubeObject {
    const bundle = rendered([desired], { kinds: [groupKindOf(desired)] });
    let known: ReturnType<typeof injectedCaBundles> = {};
    for (const objects of history) {
      const live = liveOf(objects.map((each) => observeObject(each, fingerprint, () => undefined, 0)));
      known = injectedCaBundles(known, bundle, live);
    }
    return withCaBundles(desired, known[refName(desired)] ?? {});
  }

  it("has the last caBundle that the site saw", () => {
    expect(restored(withCa(), [withCa("b2xk")], [withCa("bmV3")], [])).toEqual(withCa("bmV3"));
    expect(restored(withCa(), [withCa()], [])).toEqual(withCa());
  });

  it("has the bundle's own caBundle, if there is one", () => {
    expect(restored(withCa("b3du"), [withCa("bmV3")], [])).toEqual(withCa("b3du"));
  });
});
