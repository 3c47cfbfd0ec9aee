import { groupKindOf, isJsonObject, type Json, type KubeObject } from "../kubernetes/kube-object.ts";

/**
 * The path to the parent of `caBundle` in each kind. A list on the path stands for all its items.
 */
const PARENTS: ReadonlyMap<string, readonly string[]> = new Map([
  ["MutatingWebhookConfiguration.admissionregistration.k8s.io", ["webhooks", "clientConfig"]],
  ["ValidatingWebhookConfiguration.admissionregistration.k8s.io", ["webhooks", "clientConfig"]],
  ["CustomResourceDefinition.apiextensions.k8s.io", ["spec", "conversion", "webhook", "clientConfig"]],
  ["APIService.apiregistration.k8s.io", ["spec"]],
]);

/**
 * Charts write these values where a controller sets the certificate later. `Cg==` is a line break
 * in base64.
 */
export function isPlaceholder(value: Json | undefined): boolean {
  return value === "" || value === null || value === "Cg==";
}

/** Removes each empty `caBundle`, so that the field belongs to the controller that fills it. */
export function withoutCaPlaceholders(object: KubeObject): KubeObject {
  const path = PARENTS.get(groupKindOf(object));
  return path === undefined ? object : (withoutPlaceholderAt(object, path) as KubeObject);
}

function withoutPlaceholderAt(value: Json, path: readonly string[]): Json {
  if (Array.isArray(value)) return value.map((item) => withoutPlaceholderAt(item, path));
  if (!isJsonObject(value)) return value;
  const [key, ...rest] = path;
  if (key === undefined) {
    const { caBundle, ...others } = value;
    return isPlaceholder(caBundle) ? others : value;
  }
  const inner = value[key];
  return inner === undefined ? value : { ...value, [key]: withoutPlaceholderAt(inner, rest) };
}
