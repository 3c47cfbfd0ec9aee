/** This file finds the rules that Kyverno passes or skips although they cannot work. */
import {
  isJsonObject,
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { isNamespaced, type KyvernoRule, mayRefuse, textsOf } from "./kyverno-policies.ts";
import { misspeltKinds } from "./misspelt-kinds.ts";
import type { Gap } from "./policy-tool.ts";
import type { SiteObject } from "./site-objects.ts";

/** An entry of a rule's `context` with one of these keys reads from a cluster or a registry. */
const EXTERNAL_SOURCES = ["configMap", "apiCall", "globalReference", "imageRegistry"];

export interface KnownData {
  folder: string;
  objects: readonly SiteObject[];
  values: JsonObject;
  /** Lists the namespaces of the objects whose labels are not known. */
  unknown: readonly string[];
}

/** A rule needs its data only if it has matched an object, so other bundles are not held back. */
export function kyvernoGaps(
  { name, policy, definition }: KyvernoRule,
  hasMatched: boolean,
  { folder, objects, values, unknown }: KnownData,
): Gap[] {
  const { object, where } = policy;
  const metadata = objectAt(object, "metadata");
  const kinds = valuesOfKey(definition["match"], "kinds").flatMap(textsOf);
  const found = misspeltKinds(
    kinds.map((kind) => kind.replace(/^(?:(?:apps|batch)\/)?v1\//, "")),
    objects,
  );
  if (isNamespaced(String(object["kind"])) && metadata["namespace"] === undefined) {
    const fix = "write metadata.namespace into the policy, because Skerry does not run kustomize on policies";
    found.push({ problem: "is in a policy without a namespace", fix });
  }
  if (unknown.length > 0 && readsNamespaceLabels(definition)) {
    const fix = `add them to \`namespaceSelector\` in ${folder}/values.yaml`;
    found.push({ problem: `needs the labels of the namespace ${unknown.join(", ")}`, fix });
  }
  const missing = hasMatched ? missingVariables(definition, String(metadata["name"]), values) : [];
  for (const variable of missing) {
    const fix = `put that data into ${folder}/values.yaml`;
    found.push({ problem: `reads \`${variable}\` from a cluster or a registry, which Kyverno cannot ask here`, fix });
  }
  const isWarning = !mayRefuse(object, [definition]);
  return found.map(({ problem, fix }) => ({ where, message: `the rule ${name} ${problem}`, fix, isWarning }));
}

/** The label with the namespace's name is always known. */
function readsNamespaceLabels(definition: JsonObject): boolean {
  const keys = valuesOfKey(definition, "namespaceSelector")
    .filter(isJsonObject)
    .flatMap((selector) => [...Object.keys(objectAt(selector, "matchLabels")), ...valuesOfKey(selector, "key")]);
  return (
    keys.some((key) => key !== "kubernetes.io/metadata.name") ||
    /namespaceObject(?!\.metadata\.name\b)/.test(JSON.stringify(definition))
  );
}

function missingVariables(definition: JsonObject, policy: string, values: JsonObject): string[] {
  const own = objectsAt(values, "policies").filter(({ name }) => name === policy);
  const given = [values["globalValues"], ...valuesOfKey(own, "values"), ...valuesOfKey(own, "foreachValues")]
    .filter(isJsonObject)
    .flatMap(Object.keys);
  return valuesOfKey(definition, "context")
    .flatMap((context) => objectsAt({ context }, "context"))
    .filter((entry) => EXTERNAL_SOURCES.some((source) => source in entry))
    .map(({ name }) => String(name))
    .filter((name) => !given.some((key) => `${key.replaceAll('"', "")}.`.startsWith(`${name}.`)));
}

/** Searches all levels, except patterns, whose keys are those of the checked object. */
function valuesOfKey(value: Json | undefined, wanted: string): Json[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    if (key === "pattern" || key === "anyPattern") return [];
    return key === wanted ? [item] : valuesOfKey(item, wanted);
  });
}
