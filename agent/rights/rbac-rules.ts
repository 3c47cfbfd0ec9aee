import type {
  RbacV1Subject,
  V1Namespace,
  V1PolicyRule,
  V1Role,
  V1RoleBinding,
  V1RoleRef,
} from "@kubernetes/client-node";
import { AGENT_NAMESPACE, type Delegation, PRIVILEGED_KIND } from "../../shared/contract/documents/root.ts";
import type { AsJson, Metadata } from "../../shared/kubernetes/api-types.ts";
import { CLUSTER_SCOPED_KINDS } from "../../shared/kubernetes/cluster-scoped-kinds.ts";
import { type KubeObject, mayHaveOperator } from "../../shared/kubernetes/kube-object.ts";
import { ANSWER_LEASE } from "../../shared/kubernetes/trial-leases.ts";
import { cleanupRights } from "./cleanup-rights.ts";
import { mayBeClusterWide, resourceGroups } from "./rbac-resources.ts";

/** Server-side apply needs `create` and `patch` to create an object. */
const MANAGE_VERBS = ["get", "list", "watch", "create", "patch", "delete"];
const READ_VERBS = ["get", "list", "watch"];

const NAME = "skerry-agent";
const RBAC = "rbac.authorization.k8s.io";
const ACCOUNT = { kind: "ServiceAccount", name: NAME, namespace: AGENT_NAMESPACE } satisfies AsJson<RbacV1Subject>;

/** Namespaces that every cluster has. */
const BUILTIN_NAMESPACES: ReadonlySet<string> = new Set(["default", "kube-system", "kube-public", "kube-node-lease"]);
/**
 * These labels match deploy/agent.yaml, so that applying one file does not change what the other
 * file sets.
 */
const OWN_LABELS = { "pod-security.kubernetes.io/enforce": "privileged" };

export type Rule = AsJson<V1PolicyRule> & { apiGroups: string[]; resources: string[] };

/**
 * These rules cover the backup of the site's keys and version marks, the Lease that holds updates,
 * and the Lease that names the acting agent.
 */
const OWN_RULES: readonly Rule[] = [
  rule("", ["secrets"], ["get", "list", "watch", "create", "patch"], ["skerry-site"]),
  rule("coordination.k8s.io", ["leases"], READ_VERBS, ["skerry-hold"]),
  rule("coordination.k8s.io", ["leases"], ["get", "create", "patch"], ["skerry-agent"]),
];

/** The agent reads the Leases with which people ask for trials, and answers in one of its own. */
const TRIAL_RULES: readonly Rule[] = [
  rule("coordination.k8s.io", ["leases"], ["list", "watch"]),
  rule("coordination.k8s.io", ["leases"], ["get", "create", "patch"], [ANSWER_LEASE.name]),
];

/** With these kinds, the agent can already start any Pod, so `POD_RULES` add little power. */
const STARTS_PODS = /^(?:\*|Pod|ReplicationController|[^.]+\.(?:apps|batch))$/;

/**
 * The agent needs these rules to keep images on the nodes, to replace the Pods of a failed version,
 * and to say why they failed.
 */
const POD_RULES: readonly Rule[] = [
  rule("", ["pods"], MANAGE_VERBS),
  rule("", ["configmaps"], ["create", "patch"]),
  rule("", ["pods/log"], ["get"]),
  rule("", ["events", "resourcequotas"], ["list"]),
];

/** With these rules, the agent says why the Job of a HelmChart fails. */
const HELM_JOB_RULES: readonly Rule[] = [
  rule("", ["pods"], READ_VERBS),
  rule("", ["pods/log"], ["get"]),
  rule("", ["events"], ["list"]),
];
/** A health check can ask a Service of a Helm release, which may be in any namespace. */
const RELEASE_SERVICES = rule("", ["services"], ["get"]);
const HELM_KIND = /\.helm\.(?:cattle|toolkit\.fluxcd)\.io$/;

/** With this rule, the agent finds the custom resource for which an operator has created a Pod. */
const OWNER_RULE = rule("apps", ["daemonsets", "deployments", "replicasets", "statefulsets"], ["get"]);

export interface RbacManifests {
  objects: KubeObject[];
  /**
   * The notes describe permissions that are wider than the root asks for, and permissions that are
   * missing.
   */
  notes: string[];
}

/**
 * Returns the least permissions that an agent needs for these delegations. `clusterWide` lists the
 * custom kinds that are not namespaced. The extent `required` leaves out the permissions that an
 * agent does not need to install versions, because a site keeps the permissions with which it was
 * installed.
 */
export function rbacFor(
  delegations: readonly Delegation[],
  clusterWide: readonly string[],
  extent: "all" | "required" = "all",
): RbacManifests {
  const notes = new Set<string>();
  // Nodes report which images they have, whether they are ready, and how full their disks are.
  const clusterRules: Rule[] =
    extent === "all"
      ? [rule("", ["nodes"], READ_VERBS), rule("", ["nodes/stats"], ["get"])]
      : [rule("", ["nodes"], ["get", "list"])];
  const ownRules = [...OWN_RULES, ...(extent === "all" ? TRIAL_RULES : [])];
  const rulesByNamespace = new Map<string, Rule[]>([[AGENT_NAMESPACE, ownRules]]);
  const isClusterWide = (kind: string) => CLUSTER_SCOPED_KINDS.has(kind) || clusterWide.includes(kind);
  for (const { pattern, namespaces, kinds } of delegations) {
    const namespacedKinds = kinds.filter((kind) => !isClusterWide(kind));
    const rules = namespacedKinds.flatMap(manageRules);
    if (extent === "all" && kinds.some((kind) => STARTS_PODS.test(kind))) {
      rules.push(...POD_RULES);
      if (kinds.some((kind) => mayHaveOperator(kind.split(".").slice(1).join(".")))) rules.push(OWNER_RULE);
      // Holder Pods use the agent's image, which the agent reads from its own Deployment.
      rulesByNamespace.get(AGENT_NAMESPACE)?.push(rule("apps", ["deployments"], ["get"]));
    }
    // Only their Jobs show whether a k3s HelmChart is installed, and whether a CronJob fails.
    const runsCronJobs = extent === "all" && kinds.includes("CronJob.batch");
    const hasHelmCharts = namespacedKinds.some((kind) => kind.endsWith(".helm.cattle.io"));
    if (runsCronJobs || hasHelmCharts) rules.push(rule("batch", ["jobs"], READ_VERBS));
    // A rollback deletes a CronJob's Job that cannot start.
    if (runsCronJobs) rules.push(rule("batch", ["jobs"], ["delete"]));
    if (extent === "all" && hasHelmCharts) rules.push(...HELM_JOB_RULES);
    // Helm records a failed release in a Secret of any namespace. Whoever may write a HelmChart can
    // already read all Secrets through its Job.
    if (extent === "all" && kinds.includes("HelmChart.helm.cattle.io"))
      clusterRules.push(rule("", ["secrets"], ["list", "watch"]));
    // The agent reports the loss of a claim that a StatefulSet has created.
    if (extent === "all" && kinds.includes("StatefulSet.apps") && !kinds.includes("PersistentVolumeClaim"))
      rules.push(rule("", ["persistentvolumeclaims"], ["list"]));
    // A Helm release can have claims in any namespace, and the agent must not uninstall them.
    if (extent === "all" && kinds.some((kind) => HELM_KIND.test(kind)))
      clusterRules.push(rule("", ["persistentvolumeclaims"], ["list"]), RELEASE_SERVICES);
    // The agent marks the claims of a chart, so that Helm keeps them in an upgrade.
    if (extent === "all" && hasHelmCharts) clusterRules.push(rule("", ["persistentvolumeclaims"], ["patch"]));
    clusterRules.push(...kinds.filter((kind) => isClusterWide(kind) && kind !== "Namespace").flatMap(manageRules));
    if (kinds.some((kind) => kind === "*" || kind === "Namespace")) clusterRules.push(...namespaceRules(namespaces));
    for (const namespace of namespaces) {
      if (namespace.endsWith("*")) {
        clusterRules.push(...rules);
        notes.add(
          `The rights of ${pattern} apply in all namespaces, because RBAC has no patterns such as ${namespace}. To limit them, list the namespaces in the root.`,
        );
      } else rulesByNamespace.set(namespace, [...(rulesByNamespace.get(namespace) ?? []), ...rules]);
    }
    for (const note of notesOf(pattern, kinds)) notes.add(note);
  }
  const roles = [...rulesByNamespace].toSorted(([a], [b]) => (a < b ? -1 : 1)).filter(([, rules]) => rules.length > 0);
  const namespaces = roles.map(([namespace]) => namespace).filter((namespace) => !BUILTIN_NAMESPACES.has(namespace));
  if (namespaces.some((namespace) => namespace !== AGENT_NAMESPACE)) {
    notes.add(
      "A Role needs its namespace, so the namespaces are created here. This removes labels that you set on them with `kubectl apply`: apply your own file again afterwards.",
    );
  }
  return {
    objects: [
      ...namespaces.map(namespaceOf),
      ...roleAndBinding("ClusterRole", {}, clusterRules),
      ...roles.flatMap(([namespace, rules]) => roleAndBinding("Role", { namespace }, rules)),
    ],
    notes: [...notes],
  };
}

/**
 * Returns the permissions for an agent that follows the root. No person says which custom kinds are
 * cluster-scoped, and their CRDs may arrive later with the bundle. So the agent gets these kinds in
 * the whole cluster. Such an agent also deletes its unused images.
 */
export function rbacToFollow(delegations: readonly Delegation[]): RbacManifests {
  const { objects, notes } = rbacFor(delegations, delegations.flatMap(({ kinds }) => kinds).filter(mayBeClusterWide));
  return { objects: [...objects, ...cleanupRights()], notes };
}

function namespaceOf(name: string): KubeObject {
  const labels: Metadata = name === AGENT_NAMESPACE ? { labels: OWN_LABELS } : {};
  return { apiVersion: "v1", kind: "Namespace", metadata: { name, ...labels } } satisfies AsJson<V1Namespace>;
}

/** RBAC can limit all verbs except `list` and `watch` to named namespaces. */
function namespaceRules(namespaces: readonly string[]): Rule[] {
  const hasPattern = namespaces.some((namespace) => namespace.endsWith("*"));
  return [
    rule("", ["namespaces"], ["list", "watch"]),
    rule("", ["namespaces"], ["get", "create", "patch", "delete"], hasPattern ? undefined : [...namespaces]),
  ];
}

function notesOf(pattern: string, kinds: readonly string[]): string[] {
  const notes: string[] = [];
  if (kinds.includes("*")) {
    notes.push(
      `${pattern} may use any kind, but only built-in kinds are granted here. List its custom kinds in the root, such as Till.example.com or *.example.com.`,
    );
  }
  if (kinds.some((kind) => PRIVILEGED_KIND.test(kind) && kind.endsWith(`.${RBAC}`))) {
    notes.push(
      `${pattern} may contain RBAC objects, but Kubernetes lets the agent grant only rights that it has itself. Add those rights to its roles, or the verbs escalate and bind.`,
    );
  }
  return notes;
}

function manageRules(kind: string): Rule[] {
  return resourceGroups(kind).map(({ group, plurals }) => rule(group, plurals, MANAGE_VERBS));
}

function rule(group: string, resources: readonly string[], verbs: readonly string[], names?: string[]): Rule {
  return {
    apiGroups: [group],
    resources: [...resources],
    ...(names !== undefined && ({ resourceNames: names } satisfies Partial<Rule>)),
    verbs: [...verbs],
  };
}

function roleAndBinding(
  kind: "Role" | "ClusterRole",
  where: { namespace?: string },
  rules: readonly Rule[],
): KubeObject[] {
  const metadata = { name: NAME, ...where } satisfies Metadata;
  const apiVersion = `${RBAC}/v1`;
  const roleRef = { apiGroup: RBAC, kind, name: NAME } satisfies AsJson<V1RoleRef>;
  return [
    { apiVersion, kind, metadata, rules: mergeRules(rules) } satisfies AsJson<V1Role>,
    { apiVersion, kind: `${kind}Binding`, metadata, roleRef, subjects: [ACCOUNT] } satisfies AsJson<V1RoleBinding>,
  ];
}

/** Joins rules that differ only in their resources. */
function mergeRules(rules: readonly Rule[]): Rule[] {
  const merged = new Map<string, Rule>();
  for (const each of rules) {
    const key = JSON.stringify([each.apiGroups, each.verbs, each.resourceNames ?? []]);
    const resources = new Set([...(merged.get(key)?.resources ?? []), ...each.resources]);
    merged.set(key, { ...each, resources: resources.has("*") ? ["*"] : [...resources].toSorted() });
  }
  return [...merged.values()];
}
