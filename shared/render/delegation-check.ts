import { AGENT_NAMESPACE, type Delegation, PRIVILEGED_KIND } from "../contract/documents/root.ts";
import { matchesPattern } from "../contract/documents/schema-types.ts";
import { AppError } from "../errors.ts";
import { CLUSTER_SCOPED_KINDS } from "../kubernetes/cluster-scoped-kinds.ts";
import { formatRef, groupKindOf, type KubeObject, refOf } from "../kubernetes/kube-object.ts";
import { BUILT_IN } from "./merge-keys.ts";
import { podSecurityIssues } from "./pod-security.ts";
import { podTemplatesOf } from "./pod-template.ts";

/** Yields a `privilege` error for everything in an object that its delegation does not allow. */
export function* delegationRefusals(object: KubeObject, delegation: Delegation, path: string): Generator<AppError> {
  const ref = refOf(object);
  const where = `files/${path} ${formatRef(ref)}`;
  const delegationName = `delegation ${delegation.pattern}`;
  const kind = groupKindOf(object);
  if (!delegation.kinds.some((pattern) => matchesKindPattern(pattern, kind))) {
    yield new AppError("privilege", `${delegationName} does not allow kind ${kind}`, {
      where,
      fix: "name the kind in the root's delegation",
    });
  }
  const namespace = kind === "Namespace" ? ref.name : ref.namespace;
  if (namespace === "") {
    if (!delegation.kinds.includes(kind)) {
      yield isNamespaced(object)
        ? new AppError(
            "privilege",
            `${delegationName} only allows a ${object.kind} in a namespace, and this one has none`,
            { where, fix: "write metadata.namespace" },
          )
        : new AppError(
            "privilege",
            `${delegationName} allows an object without a namespace only if it names the kind ${kind} without a wildcard`,
            { where, fix: "write metadata.namespace, or name this cluster-scoped kind in the root's delegation" },
          );
    }
  } else if (!delegation.namespaces.some((pattern) => matchesNamespacePattern(pattern, namespace))) {
    yield new AppError("privilege", `${delegationName} does not allow namespace ${namespace}`, {
      where,
      fix: "name the namespace in the root's delegation",
    });
  }
  const granted = delegation.podSecurity ?? "baseline";
  for (const { path: at, spec, annotations, isComplete } of podTemplatesOf(object)) {
    // The level `restricted` requires settings that a partial Pod template may leave out.
    const level = granted === "restricted" && !isComplete ? "baseline" : granted;
    for (const { path: below, rule } of podSecurityIssues(spec, annotations, level)) {
      yield new AppError("privilege", `pod security ${level} of ${delegationName} forbids ${rule}`, {
        where: `${where} ${at}${below}`,
      });
    }
  }
}

/** Returns false for custom kinds, because only the cluster knows whether they are namespaced. */
export function isNamespaced(object: KubeObject): boolean {
  return Object.hasOwn(BUILT_IN, object.apiVersion) && !CLUSTER_SCOPED_KINDS.has(groupKindOf(object));
}

function matchesKindPattern(pattern: string, kind: string): boolean {
  if (!pattern.startsWith("*")) return pattern === kind;
  if (PRIVILEGED_KIND.test(kind)) return false;
  return pattern === "*" || kind.endsWith(pattern.slice(1));
}

function matchesNamespacePattern(pattern: string, namespace: string): boolean {
  if (pattern.endsWith("*") && namespace === AGENT_NAMESPACE) return false;
  return matchesPattern(pattern, namespace);
}
