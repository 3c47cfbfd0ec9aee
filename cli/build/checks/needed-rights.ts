/** Describes the delegation that a bundle needs for its objects. */
import { AGENT_NAMESPACE, type Delegation, requiresTwoSignatures } from "../../../shared/contract/documents/root.ts";
import type { AppError } from "../../../shared/errors.ts";
import { isBuiltInGroup } from "../../../shared/kubernetes/built-in-groups.ts";
import { CLUSTER_SCOPED_KINDS } from "../../../shared/kubernetes/cluster-scoped-kinds.ts";
import { apiGroupOf, groupKindOf, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { delegationRefusals } from "../../../shared/render/delegation-check.ts";
import { installerRefusals } from "../../../shared/render/installer-kinds.ts";

export interface NeededRights {
  /** This delegation has the keys of the current one, which may be too few for its threshold. */
  delegation: Delegation;
  /**
   * Maps each missing right, such as `namespace shop`, to the refusals that granting it would end.
   */
  reasons: ReadonlyMap<string, readonly AppError[]>;
}

/**
 * Widens `present` as little as possible, or returns null if no wider delegation helps. The agent's
 * namespace is never added, because a person must decide that.
 */
export function neededRights(
  bundle: string,
  present: Delegation,
  objects: readonly { path: string; object: KubeObject }[],
  clusterScoped: readonly string[] = [],
): NeededRights | null {
  const needed = { ...present, pattern: bundle, namespaces: [...present.namespaces], kinds: [...present.kinds] };
  const reasons = new Map<string, AppError[]>();
  const lacks = (right: string, [refusal]: readonly AppError[]): boolean => {
    if (refusal !== undefined) reasons.set(right, [...(reasons.get(right) ?? []), refusal]);
    return refusal !== undefined;
  };
  const clusterWide = new Set([
    ...CLUSTER_SCOPED_KINDS,
    ...clusterScoped,
    ...objects.flatMap(({ object }) => definedClusterWide(object)),
  ]);
  for (const { path, object } of objects) {
    const kind = groupKindOf(object);
    const namespace = kind === "Namespace" ? refOf(object).name : refOf(object).namespace;
    // An object that only lacks its namespace keeps its own error.
    if (namespace === "" && !clusterWide.has(kind) && !/^Cluster|Class\./.test(kind)) continue;
    const all: Delegation = {
      ...present,
      kinds: [kind],
      namespaces: [namespace],
      podSecurity: "privileged",
      threshold: 2,
    };
    // The sites' own checks decide what is missing, with one limit applied at a time.
    const refusals = (limit: Partial<Delegation>): AppError[] => [
      ...delegationRefusals(object, { ...all, ...limit }, path),
      ...installerRefusals(object, { ...all, ...limit }, path),
    ];
    if (lacks(`kind ${kind}`, refusals({ kinds: present.kinds, threshold: present.threshold }))) {
      needed.kinds.push(kind);
      if (refusals({ threshold: 1 }).length > 0) needed.threshold = Math.max(needed.threshold, 2);
    }
    if (
      namespace !== AGENT_NAMESPACE &&
      lacks(`namespace ${namespace}`, refusals({ namespaces: present.namespaces }))
    ) {
      needed.namespaces.push(namespace);
    }
    for (const refusal of refusals({ podSecurity: present.podSecurity ?? "baseline" })) {
      lacks(refusal.message, [refusal]);
      if (refusals({ podSecurity: "baseline" }).length > 0) needed.podSecurity = "privileged";
      else if (needed.podSecurity === "restricted") needed.podSecurity = "baseline";
    }
    // `*` allows custom kinds, but gives an agent no RBAC rights for them.
    const group = apiGroupOf(object);
    if (!isBuiltInGroup(group) && !needed.kinds.includes(kind)) needed.kinds.push(`*.${group}`);
  }
  if (reasons.size === 0) return null;
  const threshold = requiresTwoSignatures(needed) ? Math.max(needed.threshold, 2) : needed.threshold;
  const [namespaces, kinds] = [[...new Set(needed.namespaces)], [...new Set(needed.kinds)]];
  return { delegation: { ...needed, threshold, namespaces, kinds }, reasons };
}

function definedClusterWide(object: KubeObject): string[] {
  const spec = objectAt(object, "spec");
  if (object.kind !== "CustomResourceDefinition" || spec["scope"] !== "Cluster") return [];
  return [`${String(objectAt(spec, "names")["kind"])}.${String(spec["group"])}`];
}
