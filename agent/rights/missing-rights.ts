import { inAgentPod } from "../../shared/kubernetes/agent-deployment.ts";
import { type JsonObject, type KubeObject, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import type { Kube, Right, Rights } from "../kube/kube.ts";

/**
 * A person must run this command, because Kubernetes lets the agent grant only permissions that it
 * already has.
 */
export const GRANT_COMMAND = `${inAgentPod("rbac")} | kubectl apply -f -`;

/**
 * Describes the permissions in these Roles and ClusterRoles that the agent lacks. It is enough to
 * check one verb of each rule, because `rbac` and `install` grant whole rules. No right is missing
 * in a namespace that does not exist, or is being deleted.
 */
export async function missingRights(
  objects: readonly KubeObject[],
  api: Rights & Pick<Kube, "get">,
): Promise<string[]> {
  const missing: string[] = [];
  for (const right of objects.flatMap(rightsOf)) {
    if ((await api.mayI(right)) || (await isGone(right.namespace, api))) continue;
    const kind = right.group === "" ? right.resource : `${right.resource}.${right.group}`;
    missing.push(`${right.verb} ${kind}${right.namespace === undefined ? "" : ` in ${right.namespace}`}`);
  }
  return missing;
}

/** An agent that may not read a namespace cannot have pruned it either. */
async function isGone(name: string | undefined, api: Pick<Kube, "get">): Promise<boolean> {
  if (name === undefined) return false;
  return await api.get({ apiVersion: "v1", kind: "Namespace", namespace: "", name }).then(
    (namespace) => namespace === null || namespace.metadata["deletionTimestamp"] !== undefined,
    () => false,
  );
}

function rightsOf(object: KubeObject): Right[] {
  const { namespace } = object.metadata;
  const place = typeof namespace === "string" ? { namespace } : {};
  return objectsAt(object, "rules").flatMap((rule) =>
    textsAt(rule, "resources").map((resource) => {
      const [group = ""] = textsAt(rule, "apiGroups");
      const [name] = textsAt(rule, "resourceNames");
      return {
        group,
        resource,
        verb: textsAt(rule, "verbs").at(-1) ?? "get",
        ...place,
        ...(name !== undefined && { name }),
      };
    }),
  );
}

function textsAt(rule: JsonObject, key: string): string[] {
  const value = rule[key];
  return Array.isArray(value) ? value.filter((text) => typeof text === "string") : [];
}
