import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { HEALTH_CHECKED_KINDS, isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import { groupKindOf, type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { compileHealthRules } from "../../../shared/render/health-rules.ts";
import { definedScope } from "../content/default-namespace.ts";
import type { ObjectFile } from "../content/manifests.ts";
import { atSourceLine } from "./rendered-objects.ts";

/**
 * Compiles the rules as the sites do. Refuses a rule that matches no object of the bundle, because
 * its apiVersion or kind may be wrong.
 */
export function checkHealthRules(
  { rules = [] }: BundleManifest["health"],
  files: readonly ObjectFile[],
  where: (pointer: string) => string,
): void {
  try {
    compileHealthRules(rules);
  } catch (error) {
    throw error instanceof AppError ? atSourceLine(error, [], where) : error;
  }
  for (const [index, { apiVersion, kind }] of rules.entries()) {
    const versions = files.filter(({ object }) => object.kind === kind).map(({ object }) => object.apiVersion);
    if (versions.includes(apiVersion)) continue;
    throw new AppError("schema", `the bundle has no ${apiVersion} ${kind}`, {
      where: where(`/health/rules/${index}`),
      fix: versions.length === 0 ? "remove the rule" : `write its apiVersion: ${[...new Set(versions)].join(", ")}`,
    });
  }
}

/**
 * Warns about the custom kinds that have neither a built-in health rule nor one in bundle.yaml. A
 * rule would add nothing if the bundle's CRD shows that a kind has no status, or has conditions.
 */
export function kindsWithoutRule(
  { rules = [] }: BundleManifest["health"],
  files: readonly ObjectFile[],
  where: (pointer: string) => string,
): string[] {
  const needNoRule = files.flatMap(({ object }) =>
    hasOwnStatus(object) ? [] : definedScope(object).map(([kind]) => kind),
  );
  const known = new Set<string>([...HEALTH_CHECKED_KINDS, ...rules.map(groupKindOf), ...needNoRule]);
  const kinds = files.filter(({ object }) => isCustomKind(object.apiVersion)).map(({ object }) => groupKindOf(object));
  const unknownKinds = [...new Set(kinds)].filter((kind) => !known.has(kind)).toSorted();
  if (unknownKinds.length === 0) return [];
  return [
    `${where("/health")}: no health rule for ${unknownKinds.join(", ")}: only common conditions such as Ready are checked; add a rule under health.rules`,
  ];
}

/** Returns true if a CRD may give its objects a status that has no conditions. */
function hasOwnStatus(definition: KubeObject): boolean {
  return objectsAt(objectAt(definition, "spec"), "versions").some((version) => {
    const schema = objectAt(objectAt(version, "schema"), "openAPIV3Schema");
    const fields = objectAt(schema, "properties");
    if (!("status" in fields)) return schema["x-kubernetes-preserve-unknown-fields"] === true;
    return !("conditions" in objectAt(objectAt(fields, "status"), "properties"));
  });
}
