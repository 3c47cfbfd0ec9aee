import { type KubeObject, type ObjectRef, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type CrdSchemas, crdSchemasOf } from "./crd-schemas.ts";

/**
 * Parts of a bundle that the API server must have before it can check the other objects of the
 * bundle.
 */
export interface BundleProvides {
  namespaces: ReadonlySet<string>;
  crdSchemas: CrdSchemas;
  /** The resources that the bundle's admission webhooks check. */
  webhooks: readonly { groups: readonly string[]; resources: readonly string[] }[];
}

const WEBHOOKS = new Set(["ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"]);

export function providedBy(objects: readonly KubeObject[]): BundleProvides {
  return {
    namespaces: new Set(objects.filter(({ kind }) => kind === "Namespace").map(({ metadata }) => metadata.name)),
    crdSchemas: crdSchemasOf(objects),
    webhooks: objects
      .filter(({ kind }) => WEBHOOKS.has(kind))
      .flatMap((object) => objectsAt(object, "webhooks"))
      .flatMap((webhook) => objectsAt(webhook, "rules"))
      .map((rule) => ({ groups: texts(rule["apiGroups"]), resources: texts(rule["resources"]) })),
  };
}

export function isPrerequisite({ kind }: ObjectRef): boolean {
  return kind === "Namespace" || kind === "CustomResourceDefinition";
}

export function isWebhookConfiguration({ kind }: ObjectRef): boolean {
  return WEBHOOKS.has(kind);
}

/** Webhooks name resources in the plural, which can only be guessed from a kind. */
export function isCheckedBy(webhooks: BundleProvides["webhooks"], { apiVersion, kind }: ObjectRef): boolean {
  const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
  const singular = kind.toLowerCase();
  const plurals = new Set(["*", "*/*", `${singular}s`, `${singular}es`, `${singular.replace(/y$/, "ie")}s`]);
  return webhooks.some(
    ({ groups, resources }) =>
      (groups.includes("*") || groups.includes(group)) && resources.some((name) => plurals.has(name)),
  );
}

function texts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}
