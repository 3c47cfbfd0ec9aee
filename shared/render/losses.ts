/**
 * A gate judges only the Pods that still run, so it misses a wrong selector or a deleted ConfigMap.
 * This file forecasts such losses from manifests, for the warnings of `skerry`. A site reads the
 * same fields of its live objects, and reports only what it finds there.
 */

import { distinctLosses, type Loss } from "../contract/messages/losses.ts";
import {
  formatRef,
  groupKindOf,
  identityOf,
  isJob,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../kubernetes/kube-object.ts";
import { ALL_KEYS, configReadsOf, subPathReadsOf } from "./config-readers.ts";
import { BUILT_IN } from "./merge-keys.ts";
import { containersOf, type PodTemplate, podTemplatesOf } from "./pod-template.ts";

/** Manifests show all losses, except that the API server refuses a Pod. */
export type ManifestLoss = Loss & { kind: Exclude<Loss["kind"], "refused"> };

type Found = Pick<ManifestLoss, "kind" | "what">;
type Objects = readonly KubeObject[];

const OFFERING_KINDS: ReadonlySet<string> = new Set(["Service", "ConfigMap", "Secret", "ServiceAccount"]);
/** The forecast assumes that a DaemonSet has run on such a node. */
const USUAL_NODE = { "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64" };
/** Kubernetes gives the Pods of a StatefulSet these labels, which no template shows. */
const ADDED_LABELS = /^(?:statefulset|apps)\.kubernetes\.io\/pod-(?:name|index)$/;

/**
 * Both sets may include the objects of other bundles, but no Pods or ReplicaSets that belong to a
 * workload. `after` has only what is left after pruning.
 */
export function forecastLosses(before: Objects, after: Objects): ManifestLoss[] {
  const formers = new Map(before.map((object) => [factsOf(object).identity, object]));
  const gone = lostOffers(before, after);
  const [oldPods, pods] = [before, after].map(podsByNamespace) as [PodsByNamespace, PodsByNamespace];
  const services = (objects: Objects) => new Set(objects.filter(isService).flatMap(offersOf));
  const [oldServices, newServices] = [services(before), services(after)];
  const losses = after.flatMap((object) => {
    const former = formers.get(factsOf(object).identity);
    const needs = gone.size === 0 ? [] : needsOf(object);
    const found = needs.flatMap((what): Found[] => (gone.has(what) ? [{ kind: "needed", what }] : []));
    if (former !== undefined) {
      found.push(...lostNodes(former, object));
      if (isService(object)) found.push(...lostPods(former, object, oldPods, pods));
      found.push(...lostBackends(former, object, oldServices, newServices));
    }
    return distinctLosses(found.map((each) => ({ ...each, object: formatRef(refOf(object)) })));
  });
  return [...losses, ...lostClaims(before, after)];
}

interface Facts {
  identity: string;
  namespace: string;
  pods: readonly PodTemplate[];
  claims: readonly string[];
  backends: ReadonlyMap<string, string>;
}

/** Each overlay gets a forecast, and they share most of their objects. */
const FACTS = new WeakMap<KubeObject, Facts>();

function factsOf(object: KubeObject): Facts {
  return FACTS.getOrInsertComputed(object, readFacts);
}

function readFacts(object: KubeObject): Facts {
  const ref = refOf(object);
  return {
    identity: identityOf(ref),
    namespace: ref.namespace,
    pods: podTemplatesOf(object),
    claims: mountedClaims(object),
    backends: backendsOf(object),
  };
}

/** Names the objects, keys and ports that others may need, and that `after` no longer has. */
export function lostOffers(before: Objects, after: Objects): Set<string> {
  const kept = new Set(after.flatMap(offersOf));
  const made = new Set(after.flatMap(secretsMadeBy));
  const lost = before
    .filter((object) => object.kind !== "Secret" || !made.has(formatRef(refOf(object))))
    .flatMap(offersOf);
  return new Set(lost.filter((offer) => !kept.has(offer)));
}

/** Names the object, and those of its keys or ports that others may need. */
export function offersOf(object: KubeObject): string[] {
  if (!OFFERING_KINDS.has(groupKindOf(object))) return [];
  const name = identityOf(refOf(object));
  if (isService(object))
    return portsOf(object).flatMap(({ port, name: alias = port }) => [`${name}:${port}`, `${name}:${alias}`]);
  const keys = ["data", "binaryData", "stringData"].flatMap((part) => Object.keys(objectAt(object, part)));
  return [name, ...keys.map((key) => `the key ${key} of ${name}`)];
}

/**
 * The operator of a Certificate, ExternalSecret or SealedSecret writes the Secret that it names.
 */
export function secretsMadeBy(object: KubeObject): string[] {
  if (Object.hasOwn(BUILT_IN, object.apiVersion) || !/Secret|Certificate/.test(object.kind)) return [];
  const [spec, ref] = [objectAt(object, "spec"), refOf(object)];
  const name = String(spec["secretName"] ?? objectAt(spec, "target")["name"] ?? ref.name);
  return [formatRef({ ...ref, apiVersion: "v1", kind: "Secret", name })];
}

/** Names what a new Pod of the workload cannot start without, in the words of `offersOf`. */
export function needsOf(object: KubeObject): string[] {
  const { namespace } = refOf(object);
  const accounts = podTemplatesOf(object).map(({ spec }) => spec["serviceAccountName"] ?? "default");
  return [
    ...[...configReadsOf(object, "required"), ...subPathReadsOf(object)].map(({ ref, key }) =>
      key === ALL_KEYS ? identityOf(ref) : `the key ${key} of ${identityOf(ref)}`,
    ),
    // Kubernetes creates the account `default` again.
    ...accounts.flatMap((name) => (name === "default" ? [] : `ServiceAccount ${namespace}/${name}`)),
  ];
}

/** Other workloads turn unhealthy without a node, so a guess about the nodes is not worth it. */
function lostNodes(former: KubeObject, object: KubeObject): Found[] {
  if (object.kind !== "DaemonSet") return [];
  const [[old], [next]] = [podTemplatesOf(former), podTemplatesOf(object)];
  if (!old?.isComplete || next === undefined) return [];
  const node = { ...USUAL_NODE, ...objectAt(old.spec, "nodeSelector") };
  return selectsNode(old.spec, node) && !selectsNode(next.spec, node) ? [{ kind: "nodes", what: "" }] : [];
}

function selectsNode(pod: JsonObject, labels: JsonObject): boolean {
  const affinity = objectAt(objectAt(pod, "affinity"), "nodeAffinity");
  const terms = objectsAt(objectAt(affinity, "requiredDuringSchedulingIgnoredDuringExecution"), "nodeSelectorTerms");
  const isMet = ({ key, operator, values }: JsonObject): boolean => {
    const value = labels[String(key)];
    if (operator === "In" || operator === "NotIn")
      return (Array.isArray(values) && values.includes(value ?? null)) === (operator === "In");
    return (value === undefined) === (operator === "DoesNotExist");
  };
  const hasTerm = terms.length === 0 || terms.some((term) => objectsAt(term, "matchExpressions").every(isMet));
  return hasTerm && hasLabels(labels, objectAt(pod, "nodeSelector"));
}

export function hasLabels(labels: JsonObject, selector: JsonObject): boolean {
  return Object.entries(selector).every(([key, value]) => labels[key] === value);
}

/**
 * A claim is lost if a workload stops mounting it, and no other one starts to. If that workload is
 * gone, something must have come in its place, or it was simply removed and its data stays.
 */
function lostClaims(before: Objects, after: Objects): ManifestLoss[] {
  const users = before.filter((object) => factsOf(object).claims.length > 0);
  if (users.length === 0) return [];
  const formers = new Map(before.map((object) => [factsOf(object).identity, factsOf(object)]));
  const workloads = after.filter((object) => factsOf(object).pods.length > 0);
  const hasSuccessor = workloads.some((object) => {
    const { identity, claims } = factsOf(object);
    const former = formers.get(identity);
    return !isJob(refOf(object)) && (former === undefined || claims.some((claim) => !former.claims.includes(claim)));
  });
  return users.flatMap((user) => {
    const { identity, namespace, claims } = factsOf(user);
    const isGone = workloads.every((object) => factsOf(object).identity !== identity);
    if (isGone && (!hasSuccessor || isJob(refOf(user)))) return [];
    const keepsInUse = (object: KubeObject, claim: string): boolean => {
      const facts = factsOf(object);
      if (facts.namespace !== namespace || !facts.claims.includes(claim)) return false;
      const hasTakenOver = formers.get(facts.identity)?.claims.includes(claim) !== true;
      return facts.identity === identity || hasTakenOver || (isGone && !object.kind.endsWith("Job"));
    };
    return [...new Set(claims)]
      .filter((claim) => !workloads.some((object) => keepsInUse(object, claim)))
      .map((what): ManifestLoss => ({ kind: "claim", what, object: formatRef(refOf(user)) }));
  });
}

export function mountedClaims(workload: KubeObject): string[] {
  const templates = objectsAt(objectAt(workload, "spec"), "volumeClaimTemplates").map((claim) => {
    const { name } = objectAt(claim, "metadata");
    return [name, `${name}-${workload.metadata.name}-0`] as const;
  });
  return podTemplatesOf(workload).flatMap(({ spec }) => {
    const claims = new Map<Json | undefined, Json | undefined>([
      ...objectsAt(spec, "volumes").map(
        (each) => [each["name"], objectAt(each, "persistentVolumeClaim")["claimName"]] as const,
      ),
      ...templates,
    ]);
    return containersOf(spec)
      .flatMap(({ container }) => [...objectsAt(container, "volumeMounts"), ...objectsAt(container, "volumeDevices")])
      .map(({ name }) => claims.get(name))
      .filter((claim) => typeof claim === "string");
  });
}

type PodsByNamespace = ReadonlyMap<string, readonly PodTemplate[]>;

function podsByNamespace(objects: Objects): PodsByNamespace {
  const groups = Map.groupBy(objects.map(factsOf), ({ namespace }) => namespace);
  return new Map(Array.from(groups, ([namespace, same]) => [namespace, same.flatMap(({ pods }) => pods)]));
}

function lostPods(former: KubeObject, service: KubeObject, oldPods: PodsByNamespace, pods: PodsByNamespace): Found[] {
  const [had = [], has] = [podsBehind(former, oldPods), podsBehind(service, pods)];
  if (had.length === 0 || has === undefined) return [];
  if (has.length === 0) return [{ kind: "pods", what: "" }];
  return portsOf(service).flatMap((port) => {
    const old = portsOf(former).find((each) => each["port"] === port["port"] && protocolOf(each) === protocolOf(port));
    const isLost = old !== undefined && reaches(old, had) === true && reaches(port, has) === false;
    return isLost ? { kind: "port", what: String(port["port"]) } : [];
  });
}

/** Returns undefined unless the object is a Service that selects its Pods by their labels. */
export function selectorOf(service: KubeObject): JsonObject | undefined {
  const spec = objectAt(service, "spec");
  const selector = objectAt(spec, "selector");
  return isService(service) && spec["type"] !== "ExternalName" && Object.keys(selector).length > 0
    ? selector
    : undefined;
}

function podsBehind(service: KubeObject, pods: PodsByNamespace): PodTemplate[] | undefined {
  const selector = selectorOf(service);
  if (selector === undefined) return undefined;
  const ofTemplate = Object.fromEntries(Object.entries(selector).filter(([key]) => !ADDED_LABELS.test(key)));
  return (pods.get(refOf(service).namespace) ?? []).filter(({ labels }) => hasLabels(labels, ofTemplate));
}

export function declaredPorts(pod: JsonObject): JsonObject[] {
  return containersOf(pod).flatMap(({ container }) => objectsAt(container, "ports"));
}

/** A container need not declare its ports, so a number is unknown if the Pods declare none. */
function reaches(port: JsonObject, pods: readonly PodTemplate[]): boolean | undefined {
  const target = port["targetPort"] ?? port["port"];
  const declared = pods.flatMap(({ spec }) => declaredPorts(spec));
  if (declared.length === 0 && typeof target === "number") return undefined;
  return declared.some(({ name, containerPort }) => name === target || containerPort === target);
}

/** A backend that is new is a loss only if it takes the place of one that had worked. */
function lostBackends(former: KubeObject, ingress: KubeObject, had: Set<string>, has: Set<string>): Found[] {
  const old = factsOf(former).backends;
  return [...factsOf(ingress).backends].flatMap(([route, what]) =>
    had.has(old.get(route) ?? "") && !has.has(what) ? { kind: "backend", what } : [],
  );
}

/** Maps the host and path of each route of an Ingress to the port of a Service. */
export function backendsOf(ingress: KubeObject): Map<string, string> {
  const spec = groupKindOf(ingress) === "Ingress.networking.k8s.io" ? objectAt(ingress, "spec") : {};
  const routes = objectsAt(spec, "rules").flatMap((rule) =>
    objectsAt(objectAt(rule, "http"), "paths").map(
      (each) => [`${rule["host"]} ${each["path"]}`, objectAt(each, "backend")] as const,
    ),
  );
  return new Map(
    [["", objectAt(spec, "defaultBackend")] as const, ...routes].flatMap(([route, backend]) => {
      const service = objectAt(backend, "service");
      const { number, name = number } = objectAt(service, "port");
      return name === undefined ? [] : [[route, `Service ${refOf(ingress).namespace}/${service["name"]}:${name}`]];
    }),
  );
}

function isService(object: KubeObject): boolean {
  return object.kind === "Service" && groupKindOf(object) === "Service";
}

export function portsOf(service: KubeObject): JsonObject[] {
  return objectsAt(objectAt(service, "spec"), "ports");
}

export function protocolOf({ protocol = "TCP" }: JsonObject): Json {
  return protocol;
}
