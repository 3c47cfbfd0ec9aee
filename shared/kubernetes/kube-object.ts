/** Kubernetes objects as plain data, and the summary that is kept of live ones. */

import type { HealthVerdict } from "./health.ts";

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

/** The field manager of the agent's server-side applies. */
export const FIELD_MANAGER = "skerry";

/** Identifies an object in a cluster. `namespace` is empty for cluster-scoped objects. */
export interface ObjectRef {
  apiVersion: string;
  kind: string;
  namespace: string;
  name: string;
}

/** An object of any kind. Only its identity is certain to be there. */
export interface KubeObject {
  apiVersion: string;
  kind: string;
  metadata: JsonObject & { name: string };
  [key: string]: Json;
}

export function refOf(object: KubeObject): ObjectRef {
  const namespace = object.metadata["namespace"];
  return {
    apiVersion: object.apiVersion,
    kind: object.kind,
    namespace: typeof namespace === "string" ? namespace : "",
    name: object.metadata.name,
  };
}

/** `Deployment.apps`, `ConfigMap`: a kind as kubectl writes it. */
export function groupKindOf({ apiVersion, kind }: { apiVersion: string; kind: string }): string {
  const slash = apiVersion.indexOf("/");
  return slash === -1 ? kind : `${kind}.${apiVersion.slice(0, slash)}`;
}

/** Neither a list nor null. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A member that is an object; an empty object where it is anything else. */
export function objectAt(parent: JsonObject, key: string): JsonObject {
  const value = parent[key];
  return isJsonObject(value) ? value : {};
}

/** The objects in a list. */
export function objectsAt(parent: JsonObject, key: string): JsonObject[] {
  const value = parent[key];
  return Array.isArray(value) ? value.filter(isJsonObject) : [];
}

/** `apps/v1 Deployment shop/till`, for messages and as the key of maps. */
export function formatRef(ref: ObjectRef): string {
  return `${ref.apiVersion} ${ref.kind} ${ref.namespace === "" ? "" : `${ref.namespace}/`}${ref.name}`;
}

/**
 * Two hashes that show whether an object is still as our last apply left it. `fields` covers the
 * fields that we own (`fieldsV1` of our entry) and changes when somebody takes or removes one.
 * `live` covers their values. If either differs, the object has drifted.
 */
export interface Fingerprint {
  fields: string;
  live: string;
}

/**
 * The summary of a live object, a few hundred bytes long: enough to plan changes and to check its
 * health.
 */
export interface ObservedObject extends Fingerprint {
  ref: ObjectRef;
  uid: string;
  resourceVersion: string;
  verdict: HealthVerdict;
  /** Monotonic ms. Until then, a custom object without a status is not healthy yet. */
  graceEnds?: number;
  deleting: boolean;
  /** Only while it is being deleted. */
  finalizers?: readonly string[];
  /** A version without it may be unable to run while it exists. */
  mayBeInTheWay?: true;
  /** Of a Service: its node ports and addresses, which no other Service can have. */
  serviceClaims?: readonly string[];
  /** Of an autoscaler: its workload. */
  scaleTarget?: ObjectRef;
  /** The value of the annotation that keeps the object when it leaves its bundle. */
  keep?: string;
  /** The value of our label. */
  bundle: string;
  /** Who owns the number of replicas: we, or somebody who used `/scale`. */
  replicas?: "ours" | "scaled";
  /**
   * For a HelmChart of k3s: the Job that installs it, and the generation of the chart that the Job
   * is for.
   */
  helmJob?: { ref: ObjectRef; generation: number };
  /** The fingerprint was made with older rules of the bundle, so the object must be read again. */
  stale?: true;
  /** Of a workload: the `revision` of the Pods with its present template, where that is known. */
  podRevision?: string;
  /** Of a workload: it starts no Pod in place of one that is still being deleted. */
  waitsForOldPods?: true;
  /** Of a Job: the version and secret values that started it. Older agents did not note it. */
  startedBy?: string;
  /** The `caBundle` of each of its webhooks, by name. */
  caBundles?: Readonly<Record<string, string>>;
}

/** The summary of a live Pod. Times are monotonic ms; -Infinity: before this process saw it. */
export interface ObservedPod {
  ref: ObjectRef;
  uid: string;
  /** `apps/v1 Deployment shop/till`. */
  workload: string;
  /** The same for all Pods of one template of the workload. */
  revision: string;
  isReady: boolean;
  deleting: boolean;
  /** It has succeeded or failed, and does not start again. */
  hasEnded: boolean;
  problem: PodProblem | null;
  /** `total`: of all containers. The rest is about the container that crashed last. */
  crashes: { total: number; count: number; container: string; words: string } | null;
  /** Recent crashes while no other workload was starting. */
  crashesAlone: number;
  createdAt: number;
  crashedAt: number;
  /** Since when others may have to wait for it; null where it is ready or does not run. */
  startingSince: number | null;
  node?: string;
  /** When the kubelet took it, by the clock of its node: ms since 1970. */
  reachedNodeAt?: number;
  /** Its spec, where the scheduler finds no node and has left one out that takes no Pods now. */
  unscheduled?: JsonObject;
}

/** A node that is not ready, while others are. */
export interface DownNode {
  name: string;
  /** By the clock of the cluster: ms since 1970. */
  since: number;
  /** Whether a Pod with this spec could run there, if the node were ready and empty. */
  hasRoomFor(spec: JsonObject): boolean;
}

export interface PodProblem {
  /** `blocked`: it cannot start. `unready`: it runs, and may only need more time. */
  kind: "crashed" | "blocked" | "unready";
  container: string | null;
  words: string;
}

/** The live objects with our label, by name, and the kinds that are not completely known. */
export interface LiveView {
  objects: ReadonlyMap<string, ObservedObject>;
  /**
   * Kinds that are not listed yet or whose watch is broken, with the reason. The key is `apps/v1
   * Deployment`, or `apps/v1 Deployment shop` for one namespace.
   */
  unseen: ReadonlyMap<string, string>;
  /**
   * The Jobs with which k3s installs charts, where a bundle has charts. They do not have our label.
   */
  helmJobs?: LiveView;
  /** By the name of their workload. */
  pods?: ReadonlyMap<string, readonly ObservedPod[]>;
  /** Namespaces in which the agent may not watch Pods. */
  podsForbidden?: ReadonlySet<string>;
  downNodes?: readonly DownNode[];
  /** When a node was last down: monotonic ms. Infinity while one is. */
  nodeDownAt?: number;
}

/** Why it is unknown whether an object exists; undefined where it is known. */
export function unseenReason({ unseen }: LiveView, ref: ObjectRef): string | undefined {
  if (unseen.size === 0) return undefined;
  const kind = `${ref.apiVersion} ${ref.kind}`;
  return unseen.get(kind) ?? unseen.get(`${kind} ${ref.namespace}`);
}

export function isSecret({ apiVersion, kind }: Pick<ObjectRef, "apiVersion" | "kind">): boolean {
  return apiVersion === "v1" && kind === "Secret";
}
