/** These functions read in the cluster whether something that used to work is lost. */

import { condition, isTrue, numberAt } from "../../shared/health/conditions.ts";
import {
  formatRef,
  identityOf,
  type JsonObject,
  type KubeObject,
  objectAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { parseQuantity } from "../../shared/kubernetes/quantity.ts";
import { replicasIn } from "../../shared/kubernetes/replicas.ts";
import {
  backendsOf,
  declaredPorts,
  hasLabels,
  mountedClaims,
  needsOf,
  offersOf,
  portsOf,
  protocolOf,
  selectorOf,
} from "../../shared/render/losses.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import { clusterNode, mayRunOn } from "../observe/nodes.ts";
import { workloadOf } from "../observe/observe-pod.ts";
import type { PossibleLoss } from "../store/store.ts";
import type { LiveCluster } from "./live-cluster.ts";

/** The verdict is `unknown` if the site cannot read what it would need in order to tell. */
type Verdict = { is: "lost"; what: string } | { is: "intact" } | { is: "unknown" };

const INTACT: Verdict = { is: "intact" };
const UNKNOWN: Verdict = { is: "unknown" };

/** `what` names the lost part of the object. It is empty if the loss concerns the whole object. */
function lost(what = ""): Verdict {
  return { is: "lost", what };
}

interface Site {
  cluster: LiveCluster;
  /** The manifests of all bundles say what the next Pods will be like. */
  manifests: readonly KubeObject[];
}

type Judge = (loss: PossibleLoss, site: Site & { namespace: string }) => Promise<Verdict>;

/** A new Pod counts against these resources of a quota. */
const OF_PODS = /^(?:(?:count\/)?pods|cpu|memory|ephemeral-storage|hugepages-.*|(?:limits|requests)\.(?!storage$).*)$/;

export function judgeLoss(loss: PossibleLoss, site: Site): Promise<Verdict> {
  const [namespace = ""] = loss.object.slice(loss.object.lastIndexOf(" ") + 1).split("/");
  return JUDGES[loss.kind](loss, { ...site, namespace });
}

const JUDGES: Readonly<Record<PossibleLoss["kind"], Judge>> = {
  async nodes({ object }, { cluster, manifests, namespace }) {
    const workloads = object.includes(" DaemonSet ") ? await cluster.list("DaemonSet", namespace) : manifests;
    if (workloads === undefined) return UNKNOWN;
    const workload = named(workloads, object);
    return workload === null ? INTACT : await judgePlacement(workload, cluster);
  },

  async pods({ object }, site) {
    const services = await site.cluster.list("Service", site.namespace);
    if (services === undefined) return UNKNOWN;
    const service = named(services, object);
    if (service === null) return INTACT;
    if (selectorOf(service) !== undefined) return await judgeSelectedPods(service, site);
    return lacksEndpoints(service, site.manifests) ? lost() : INTACT;
  },

  async port({ object, what, route = "TCP", target: old }, { cluster, namespace }) {
    const services = await cluster.list("Service", namespace);
    const pods = await cluster.list("Pod", namespace);
    if (services === undefined || pods === undefined) return UNKNOWN;
    const service = named(services, object);
    if (service === null) return INTACT;
    const port = portsOf(service).find((each) => String(each["port"]) === what && protocolOf(each) === route);
    const behind = podsBehind(service, pods.filter(isReady)) ?? [];
    if (port === undefined || behind.length === 0) return INTACT;
    const target = targetOf(port, behind);
    if (target === null) return lost(what);
    const { pod, number, isDeclared } = target;
    const isDropped = !isDeclared && old?.isDeclared !== false;
    if (number === old?.number && !isDropped) return INTACT;
    const isOpen = route === "TCP" ? await cluster.accepts(pod, number) : undefined;
    if (isOpen) return INTACT;
    // A Pod also refuses while it starts, or behind a NetworkPolicy, but then on its old port too.
    if (isOpen === false && old !== undefined && (await cluster.accepts(pod, old.number))) return lost(what);
    return isDropped && declaredPorts(objectAt(pod, "spec")).length > 0 ? lost(what) : INTACT;
  },

  async backend({ object, what, route, before = [] }, site) {
    const { cluster, namespace } = site;
    const ingresses = await cluster.list("Ingress", namespace);
    const services = await cluster.list("Service", namespace);
    if (ingresses === undefined || services === undefined) return UNKNOWN;
    const ingress = named(ingresses, object);
    const routes = ingress === null ? [] : [...backendsOf(ingress)];
    const [, backend] = routes.find(([key, value]) => (route === undefined ? value === what : key === route)) ?? [];
    if (backend === undefined) return INTACT;
    const service = services.find((each) => offersOf(each).includes(backend));
    if (service === undefined) return lost(backend);
    // If the old Service has lost its Pods, that is a loss of its own.
    if (before.includes(backend)) return INTACT;
    return (await judgeSelectedPods(service, site)).is === "lost" ? lost(backend) : INTACT;
  },

  async claim({ object, what, before = [] }, { cluster, namespace }) {
    const pods = await cluster.list("Pod", namespace);
    if (pods === undefined) return UNKNOWN;
    const users = pods.filter((pod) => mountedClaims(pod).includes(what)).map(workloadOf);
    const isUsed = users.some((user) => user === object || !before.includes(user));
    return !isUsed && pods.some(isPodOf(object)) ? lost(what) : INTACT;
  },

  async needed({ object, what, before }, { cluster, manifests, namespace }) {
    const workload = named(manifests, object);
    const readers = workload ? [workload] : (await cluster.list("Pod", namespace))?.filter(isPodOf(object));
    if (readers === undefined) return UNKNOWN;
    if (!readers.some((reader) => needsAndClaimsOf(reader).includes(what))) return INTACT;
    const [, kind = "", name = ""] = /(\w+) [^ /]*\/(\S+)$/.exec(what) ?? [];
    const live = await cluster.get(kind, namespace, name);
    // A new need has no earlier provider, so somebody else may have created the object.
    if (live === undefined && before?.length === 0) return UNKNOWN;
    const givers = live === undefined ? manifests : [live ?? []].flat();
    const isOffered = givers.some((giver) => identityOf(refOf(giver)) === what || offersOf(giver).includes(what));
    return isOffered ? INTACT : lost(what);
  },

  refused: (_, { cluster, namespace }) => judgeQuotas(namespace, cluster),
};

/** Names the objects, keys and volume claims without which a new Pod cannot start. */
export function needsAndClaimsOf(workload: KubeObject): string[] {
  const { namespace } = refOf(workload);
  return [...needsOf(workload), ...mountedClaims(workload).map((name) => `PersistentVolumeClaim ${namespace}/${name}`)];
}

function named(objects: readonly KubeObject[], name: string): KubeObject | null {
  return objects.find((object) => formatRef(refOf(object)) === name) ?? null;
}

function isPodOf(workload: string): (pod: KubeObject) => boolean {
  return (pod) => workloadOf(pod) === workload;
}

export function isReady(pod: KubeObject): boolean {
  return isTrue(condition(objectAt(pod, "status"), "Ready"));
}

/** Returns undefined for a Service that does not select its Pods by their labels. */
export function podsBehind(service: KubeObject, pods: readonly KubeObject[]): KubeObject[] | undefined {
  const selector = selectorOf(service);
  return selector && pods.filter(({ metadata }) => hasLabels(objectAt(metadata, "labels"), selector));
}

/** A workload may have no Pod for a while, because it restarts or somebody has scaled it down. */
async function judgeSelectedPods(service: KubeObject, { cluster, manifests }: Site): Promise<Verdict> {
  const { namespace } = refOf(service);
  const selector = selectorOf(service);
  if (selector === undefined) return INTACT;
  const willHavePods = manifests
    .filter((each) => /^(?:Deployment|StatefulSet)$/.test(each.kind) && replicasIn(each) > 0)
    .filter((each) => refOf(each).namespace === namespace)
    .some((each) => podTemplatesOf(each).some(({ labels }) => hasLabels(labels, selector)));
  if (willHavePods) return INTACT;
  const pods = await cluster.list("Pod", namespace);
  if (pods === undefined) return UNKNOWN;
  return podsBehind(service, pods)?.length === 0 ? lost() : INTACT;
}

/** Without its selector, a Service keeps its old endpoints only until these Pods are replaced. */
function lacksEndpoints(service: KubeObject, manifests: readonly KubeObject[]): boolean {
  const { name } = service.metadata;
  const hasEndpoints = manifests.some(({ kind, metadata }) =>
    kind === "Endpoints" ? metadata.name === name : objectAt(metadata, "labels")["kubernetes.io/service-name"] === name,
  );
  return !hasEndpoints && objectAt(service, "spec")["type"] !== "ExternalName";
}

/** Finds where a Service's port leads. Returns null for a name that none of the Pods declares. */
export function targetOf(
  port: JsonObject,
  pods: readonly KubeObject[],
): { pod: KubeObject; number: number; isDeclared: boolean } | null {
  const target = port["targetPort"] ?? port["port"];
  for (const pod of pods) {
    const ports = declaredPorts(objectAt(pod, "spec"));
    const declared = ports.find(({ name, containerPort }) => name === target || containerPort === target);
    if (declared !== undefined) return { pod, number: Number(declared["containerPort"]), isDeclared: true };
  }
  return typeof target === "number" && pods[0] ? { pod: pods[0], number: target, isDeclared: false } : null;
}

/**
 * A DaemonSet counts its nodes. A CronJob has no Pods between its runs, so its next Pod decides.
 */
export async function judgePlacement(workload: KubeObject, cluster: LiveCluster): Promise<Verdict> {
  if (workload.kind === "DaemonSet") {
    return numberAt(objectAt(workload, "status"), "desiredNumberScheduled") > 0 ? INTACT : lost();
  }
  const nodes = (await cluster.list("Node", ""))?.map(clusterNode) ?? [];
  if (nodes.length === 0) return UNKNOWN;
  const hasNode = nodes.some((node) => podTemplatesOf(workload).some(({ spec }) => mayRunOn(spec, node)));
  return hasNode ? INTACT : lost();
}

/** A full quota admits a Pod in place of an old one, but a quota below its use does not. */
export async function judgeQuotas(namespace: string, cluster: LiveCluster): Promise<Verdict> {
  const quotas = await cluster.list("ResourceQuota", namespace);
  if (quotas === undefined) return UNKNOWN;
  for (const quota of quotas) {
    const used = objectAt(objectAt(quota, "status"), "used");
    for (const [resource, limit] of Object.entries(objectAt(objectAt(quota, "spec"), "hard"))) {
      if (!OF_PODS.test(resource) || !(parseQuantity(used[resource]) > parseQuantity(limit))) continue;
      // This shows whether Pods are still being deleted, after which the use may fit.
      await cluster.list("Pod", namespace);
      return lost(
        `its quota ${quota.metadata.name} limits ${resource} to ${limit}, but the Pods already use ${used[resource]}`,
      );
    }
  }
  return INTACT;
}
