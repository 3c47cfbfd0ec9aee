/** This file decides what Kyverno's documents mean for a check without a cluster. */
import { matchesGlob } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import {
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { combineErrors } from "../../build/error-list.ts";

export interface KyvernoDocument {
  /** This is `file:line`. */
  where: string;
  object: JsonObject;
}

/** A `ValidatingPolicy` counts as one rule, whose definition is the policy's `spec`. */
export interface KyvernoRule {
  name: string;
  policy: KyvernoDocument;
  definition: JsonObject;
}

export interface KyvernoPolicies {
  /** These have the kind `ClusterPolicy` or `Policy`. */
  withRules: KyvernoDocument[];
  /** These have the kind `ValidatingPolicy` or `NamespacedValidatingPolicy`. */
  withCel: KyvernoDocument[];
  exceptions: KyvernoDocument[];
  values: JsonObject;
  /** Holds the objects that a `ValidatingPolicy` would read from a cluster. */
  context?: JsonObject;
  warnings: string[];
}

const OTHER_KIND =
  /^(?:Namespaced|Cluster)?(?:Mutating|Generating|Deleting|ImageValidating|Cleanup)Policy$|^GlobalContextEntry$/;
const NOT_RUN = "is not run, because Skerry only validates objects";

/** Other tools also have a kind `Policy`, but a misspelt `apiVersion` must still be reported. */
export function isForKyverno(object: JsonObject): boolean {
  const [apiVersion, kind] = [String(object["apiVersion"]), String(object["kind"])];
  if (/^(?:policies\.)?kyverno\.io\//.test(apiVersion)) return true;
  if (!/^(?:(?:Cluster|(?:Namespaced)?Validating)?Policy|PolicyException)$/.test(kind)) return false;
  return apiVersion.includes("kyverno") || /"(?:validate|validations|policyName)":/.test(JSON.stringify(object));
}

/** Returns false if these rules of a document only warn in all namespaces, or validate nothing. */
export function mayRefuse(
  object: JsonObject,
  rules: readonly JsonObject[] = objectsAt(objectAt(object, "spec"), "rules"),
): boolean {
  const [kind, spec] = [String(object["kind"]), objectAt(object, "spec")];
  if (kind === "PolicyException" || OTHER_KIND.test(kind)) return false;
  if (rules.length === 0 || "validationActions" in spec) return !onlyWarns({ object, where: "" }, "", "");
  return rules.filter(validates).some((rule) => {
    const { action, overrides } = actionsOf(spec, rule);
    return ![action, ...overrides.map((override) => override["action"])].every(isAudit);
  });
}

export function rulesOf(policy: KyvernoDocument): KyvernoRule[] {
  const [name, spec] = [nameOf(policy), objectAt(policy.object, "spec")];
  if (!("rules" in spec)) return [{ name, policy, definition: spec }];
  return objectsAt(spec, "rules").map((definition) => ({ name: `${name}/${definition["name"]}`, policy, definition }));
}

/** Kyverno derives rules for workloads from a rule for Pods, and shortens their names. */
export function isReportedAs({ name }: JsonObject, reported: string): boolean {
  return ["", "autogen-", "autogen-cronjob-"].some((prefix) => `${prefix}${name}`.slice(0, 63) === reported);
}

/**
 * Keeps only what validates. Kyverno would validate an object after it has mutated it, but sites
 * apply the object as it is.
 */
export function sortDocuments(documents: readonly KyvernoDocument[]): KyvernoPolicies {
  const sorted: KyvernoPolicies = { withRules: [], withCel: [], exceptions: [], values: {}, warnings: [] };
  const errors: AppError[] = [];
  const seen = new Map<string, string>();
  for (const document of documents) {
    const { object, where } = document;
    const kind = String(object["kind"]);
    const title = kind === "Values" ? kind : `${kind} ${nameOf(document)}`;
    const twin = kind === "Context" ? undefined : seen.get(title);
    seen.set(title, where);
    if (twin !== undefined)
      errors.push(new AppError("config", `${title} is also in ${twin}`, { where, fix: "keep one of them" }));
    else if (/^(?:Cluster)?Policy$/.test(kind)) sorted.withRules.push(...onlyValidating(document, sorted.warnings));
    else if (/^(?:Namespaced)?ValidatingPolicy$/.test(kind)) sorted.withCel.push(document);
    else if (kind === "PolicyException") sorted.exceptions.push(document);
    else if (kind === "Values") sorted.values = object;
    else if (kind === "Context") sorted.context = withContext(sorted.context ?? {}, object);
    else if (OTHER_KIND.test(kind)) sorted.warnings.push(`${where}: ${title} ${NOT_RUN}`);
    else errors.push(new AppError("config", `${kind} is not a kind of policy`, { where, fix: "correct `kind`" }));
  }
  if (errors.length > 0) throw combineErrors(errors);
  return sorted;
}

/** Kyverno reads only one file of this kind. */
function withContext(before: JsonObject, added: JsonObject): JsonObject {
  const all = (key: string): JsonObject[] => [before, added].flatMap((each) => objectsAt(objectAt(each, "spec"), key));
  const spec = Object.keys({ ...objectAt(before, "spec"), ...objectAt(added, "spec") }).map((key) => [key, all(key)]);
  return { ...added, metadata: { name: "context" }, spec: Object.fromEntries(spec) };
}

function validates(rule: JsonObject): boolean {
  return !["mutate", "generate", "verifyImages"].some((key) => key in rule);
}

function onlyValidating({ object, where }: KyvernoDocument, warnings: string[]): KyvernoDocument[] {
  const spec = objectAt(object, "spec");
  const all = objectsAt(spec, "rules");
  const rules = all.filter(validates);
  for (const rule of all) {
    const title = `${where}: the rule ${rule["name"]}`;
    if (!rules.includes(rule)) warnings.push(`${title} ${NOT_RUN}`);
    else if (/"(?:subjects|roles|clusterRoles)":/.test(JSON.stringify(objectAt(rule, "match")))) {
      warnings.push(`${title} selects users or roles, which only a cluster knows`);
    }
  }
  if (rules.length === all.length) return [{ object, where }];
  return rules.length === 0 ? [] : [{ where, object: { ...object, spec: { ...spec, rules } } }];
}

export function isNamespaced(kind: string): boolean {
  return /^(?:Policy|Namespaced)/.test(kind);
}

/** Returns the name that the policy has in a report. */
export function nameOf({ object }: KyvernoDocument): string {
  const { namespace = "default", name } = objectAt(object, "metadata");
  return isNamespaced(String(object["kind"])) ? `${namespace}/${name}` : String(name);
}

/**
 * Returns true if the policy says that this rule only warns. `kyverno apply --audit-warn` cannot
 * decide this: version 1.17 also turns `validationActions: [Deny]` into a warning.
 */
export function onlyWarns({ object }: KyvernoDocument, rule: string, namespace: string): boolean {
  const spec = objectAt(object, "spec");
  const actions = textsOf(spec["validationActions"]);
  if (actions.length > 0) return actions.every((action) => action === "Audit" || action === "Warn");
  const definition = objectsAt(spec, "rules").find((each) => isReportedAs(each, rule)) ?? {};
  const { action: usual, overrides } = actionsOf(spec, definition);
  // The labels of a namespace may be unknown, so an override by labels can only be stricter.
  const override = overrides.find(
    ({ action, namespaces = ["*"], namespaceSelector }) =>
      textsOf(namespaces).some((pattern) => matchesGlob(namespace, pattern)) &&
      (namespaceSelector === undefined || !isAudit(action)),
  );
  return isAudit(override?.["action"] ?? usual);
}

function actionsOf(spec: JsonObject, rule: JsonObject): { action: Json | undefined; overrides: JsonObject[] } {
  const validate = objectAt(rule, "validate");
  return {
    action: validate["failureAction"] ?? spec["validationFailureAction"],
    overrides: [
      ...objectsAt(validate, "failureActionOverrides"),
      ...objectsAt(spec, "validationFailureActionOverrides"),
    ],
  };
}

function isAudit(action: Json | undefined): boolean {
  return String(action).toLowerCase() === "audit";
}

/** Tells whether a `ValidatingPolicy` has a rule that may be for this kind, in this API group. */
export function hasRuleFor({ object }: KyvernoDocument, group: string, kind: string): boolean {
  // Only a cluster knows the plural of a kind, but the plural begins like this.
  const stem = kind.toLowerCase().slice(0, -1);
  return objectsAt(objectAt(objectAt(object, "spec"), "matchConstraints"), "resourceRules").some(
    ({ apiGroups, resources }) =>
      textsOf(apiGroups).includes(group) &&
      textsOf(resources).some((each) => each.startsWith("*") || each.startsWith(stem)),
  );
}

/**
 * Adds the labels of namespaces to the user's values, because Kyverno skips a rule with a
 * `namespaceSelector` without them. `unknown` lists the namespaces whose labels are not certain.
 */
export function withNamespaces(
  values: JsonObject,
  objects: readonly KubeObject[],
): { values: JsonObject; unknown: string[] } {
  const unknown: string[] = [];
  const names = new Set(objects.flatMap((object) => refOf(object).namespace || []));
  const namespaceSelector = [...names].map((name) => {
    const given = objectsAt(values, "namespaceSelector").filter((each) => each["name"] === name);
    const own = objects.flatMap(({ kind, metadata }) =>
      kind === "Namespace" && metadata.name === name ? metadata : [],
    );
    if (given.length === 0 && own.length !== 1) unknown.push(name);
    const labels = [...own, ...given].flatMap((each) => Object.entries(objectAt(each, "labels")));
    return { name, labels: { ...Object.fromEntries(labels), "kubernetes.io/metadata.name": name } };
  });
  return { values: { apiVersion: "cli.kyverno.io/v1alpha1", kind: "Values", ...values, namespaceSelector }, unknown };
}

export function textsOf(list: Json | undefined): string[] {
  return Array.isArray(list) ? list.map(String) : [];
}
