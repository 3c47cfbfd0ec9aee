import {
  formatRef,
  groupKindOf,
  type JsonObject,
  type KubeObject,
  type LiveView,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";

/**
 * Many charts leave the `caBundle` of a webhook empty, and a hook fills it in once. The API server
 * cannot call the webhook without that field, so the site must put it back when it restores the
 * object.
 */

/**
 * The key is the name of the webhook. An APIService or a CRD has only one `caBundle`, whose key is
 * "".
 */
export type CaBundles = Readonly<Record<string, string>>;

/** Returns the parts of an object that can have a `caBundle`, with their names. */
function holdersOf(object: KubeObject): [name: string, holder: JsonObject][] {
  switch (groupKindOf(object)) {
    case "ValidatingWebhookConfiguration.admissionregistration.k8s.io":
    case "MutatingWebhookConfiguration.admissionregistration.k8s.io":
      return objectsAt(object, "webhooks").map((each) => [String(each["name"]), objectAt(each, "clientConfig")]);
    case "APIService.apiregistration.k8s.io":
      return [["", objectAt(object, "spec")]];
    case "CustomResourceDefinition.apiextensions.k8s.io":
      return [["", objectAt(objectAt(objectAt(objectAt(object, "spec"), "conversion"), "webhook"), "clientConfig")]];
    default:
      return [];
  }
}

function callsServer([, holder]: [string, JsonObject]): boolean {
  return Boolean(holder["service"] ?? holder["url"]) && holder["insecureSkipTLSVerify"] !== true;
}

/**
 * The value is "" for a webhook without a `caBundle`. Returns undefined if the object has no
 * webhook.
 */
export function caBundlesOf(object: KubeObject): CaBundles | undefined {
  const holders = holdersOf(object).filter(callsServer);
  if (holders.length === 0) return undefined;
  return Object.fromEntries(holders.map(([name, holder]) => [name, String(holder["caBundle"] ?? "")]));
}

/** Fills in only the `caBundle` fields that the object leaves empty. */
export function withCaBundles(object: KubeObject, bundles: CaBundles): KubeObject {
  const filled = structuredClone(object);
  for (const [name, holder] of holdersOf(filled).filter(callsServer)) {
    const bundle = bundles[name];
    if (bundle && !holder["caBundle"]) holder["caBundle"] = bundle;
  }
  return filled;
}

/**
 * Returns the `caBundle` fields that other clients have filled in, by object. While a webhook is
 * missing, its last known value is kept.
 */
export function injectedCaBundles(
  before: Readonly<Record<string, CaBundles>>,
  { objects }: Pick<RenderedBundle, "objects">,
  live: LiveView,
): Record<string, CaBundles> {
  const injected: Record<string, CaBundles> = {};
  for (const { ref, object } of objects) {
    const own = ref.namespace === "" ? caBundlesOf(object) : undefined;
    if (own === undefined) continue;
    const name = formatRef(ref);
    const known = Object.entries({ ...before[name], ...live.objects.get(name)?.caBundles });
    const filled = known.filter(([webhook, bundle]) => bundle !== "" && own[webhook] === "");
    if (filled.length > 0) injected[name] = Object.fromEntries(filled);
  }
  return injected;
}
