/**
 * Types for Kubernetes objects as plain data, and for the summaries that the agent keeps of live
 * objects.
 */

import type { HealthVerdict } from "./health.ts";

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

/** The field manager of the agent's server-side applies. */
export const FIELD_MANAGER = "skerry";

/** Identifies an object in a cluster. `namespace` is empty for cluster-scoped objects. */
export interface ObjectRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** An object of any kind. Only the fields that identify it are certain to exist. */
export interface KubeObject {
  apiVersion: string;
  kind: string;
  metadata: JsonObject & { name: string };
  [key: string]: Json;
}

export function refOf(object: KubeObject): ObjectRef {
  const namespace = object.metadata["namespace"];
  return Object.freeze({
    apiVersion: object.apiVersion,
    kind: object.kind,
    namespace: typeof namespace === "string" ? namespace : "",
    name: object.metadata.name,
  });
}

export function isJob(ref: ObjectRef): boolean {
  return ref.kind === "Job" && groupKindOf(ref) === "Job.batch";
}

/** Returns the kind as kubectl writes it, such as `Deployment.apps` or `ConfigMap`. */
export function groupKindOf({ apiVersion, kind }: { apiVersion: string; kind: string }): string {
  const slash = apiVersion.indexOf("/");
  return slash === -1 ? kind : `${kind}.${apiVersion.slice(0, slash)}`;
}

/** An object keeps its identity when a version writes it with another `apiVersion`. */
export function identityOf(ref: ObjectRef): string {
  return `${groupKindOf(ref)} ${ref.namespace}/${ref.name}`;
}

/** Returns the empty string for the core group. */
export function apiGroupOf({ apiVersion }: { apiVersion: string }): string {
  const slash = apiVersion.indexOf("/");
  return slash === -1 ? "" : apiVersion.slice(0, slash);
}

/** Lists and null do not count as objects. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the member if it is an object, and otherwise an empty object. */
export function objectAt(parent: JsonObject, key: string): JsonObject {
  const value = parent[key];
  return isJsonObject(value) ? value : {};
}

/** Returns the objects in a member that is a list, and otherwise an empty list. */
export function objectsAt(parent: JsonObject, key: string): JsonObject[] {
  const value = parent[key];
  return Array.isArray(value) ? value.filter(isJsonObject) : [];
}

/**
 * The agent looks up each object by its name several times in every cycle, and a map is much slower
 * with a newly built string. Only frozen references are remembered, because they cannot change.
 */
const NAMES = new WeakMap<ObjectRef, string>();

/** Names an object without its namespace, which a build may still fill in. */
export function kindAndNameOf(object: KubeObject): string {
  return `${groupKindOf(object)} ${object.metadata.name}`;
}

/** Returns a text such as `apps/v1 Deployment shop/till`, for messages and as a map key. */
export function formatRef(ref: ObjectRef): string {
  const known = NAMES.get(ref);
  if (known !== undefined) return known;
  // `join` builds one compact string, whereas a template would keep all of its parts in memory.
  const name = [ref.apiVersion, ref.kind, ref.namespace === "" ? ref.name : `${ref.namespace}/${ref.name}`].join(" ");
  if (Object.isFrozen(ref)) NAMES.set(ref, name);
  return name;
}

/**
 * Two hashes that show whether an object is still as the agent's last apply left it. `fields`
 * covers the set of fields that the agent owns (its `fieldsV1`), and changes when somebody takes
 * over or removes a field. `live` covers the values of these fields. If either hash differs, the
 * object has drifted.
 */
export interface Fingerprint {
  fields: string;
  live: string;
}

/**
 * The summary of a live object. It takes a few hundred bytes, and is enough to plan changes and to
 * check the object's health.
 */
export interface ObservedObject extends Fingerprint {
  ref: ObjectRef;
  uid: string;
  resourceVersion: string;
  verdict: HealthVerdict;
  /**
   * Since this time (monotonic ms), the status has shown a failure. It is -Infinity if this process
   * has never seen the object without that failure.
   */
  failedSince?: number;
  /** Until this time (monotonic ms), a custom object without a status does not count as healthy. */
  graceEnds?: number;
  deleting: boolean;
  /** Set only while the object is being deleted. */
  finalizers?: readonly string[];
  /** Quotes the conditions of a Namespace whose deletion hangs. */
  hangsOn?: string;
  /** A version that drops this object may be unable to run while the object still exists. */
  mayBeInTheWay?: true;
  /**
   * For a Service, the node ports and addresses that no other Service can have at the same time.
   */
  serviceReservations?: readonly string[];
  /** For an autoscaler, the workload that it scales. */
  scaleTarget?: ObjectRef;
  /** Is set for an autoscaler that may stop its workload. */
  scalesToZero?: true;
  /** The annotation or label that protects the object from pruning, as `name: value`. */
  keep?: string;
  isPartOfK3s?: true;
  /** Another field manager has written the object, and not only its status or its scale. */
  hasOtherManagers?: true;
  /** Is set for a Secret into which another client has written data. */
  hasForeignData?: true;
  /** The keys of a ConfigMap or Secret that belong to the site, whether or not they still exist. */
  siteKeys?: readonly string[];
  /** Is set if one of these keys exists. */
  hasSiteKeys?: true;
  /** The value of the label `skerry.dev/bundle`. */
  bundle: string;
  /** Who owns the number of replicas: the agent, or somebody who used `/scale`. */
  replicas?: "ours" | "scaled";
  /**
   * The number that somebody has set through `/scale`, unless that is known to be an autoscaler.
   */
  scaledTo?: number;
  /**
   * For a k3s HelmChart, the Job that installs it, and the chart generation that the Job is for.
   * `keepsRelease` means that its failure policy is not `reinstall`, and `isNew` that no apply has
   * changed it since its creation.
   */
  helmJob?: {
    ref: ObjectRef;
    generation: number;
    release: { name: string; namespace: string };
    keepsRelease: boolean;
    isNew: boolean;
  };
  /** Is set if a rule of the bundle decides on the health of such a chart, and not its Job. */
  hasRule?: true;
  /** For the Job of a HelmChart, its failure policy and the hash of the chart's configuration. */
  helmSettings?: {
    policy: string | undefined;
    hash: string | undefined;
    namespace: string | undefined;
    hasSecretValues: boolean;
    isPaused: boolean;
  };
  /** For a Secret of Helm, the revision of a release that it records, with its Job's hash. */
  helmRevision?: { release: string; number: number; status: string; hash: string | null; error: string | null };
  /** The Helm release that has last written the object, as `namespace/name`. */
  ofRelease?: string;
  /** The fingerprint was made with older rules of the bundle, so the object must be read again. */
  stale?: true;
  /**
   * For a workload, the `revision` of the Pods that have its current template, if that is known.
   */
  podRevision?: string;
  /** Set for a workload that does not replace a Pod while the Pod is still being deleted. */
  waitsForOldPods?: true;
  /** Set for a workload that stops no old Pod until an additional Pod is ready. */
  needsSpareRoom?: true;
  /** The number of replicas, unless the agent has set it. */
  foreignReplicas?: number;
  /** Set for a Deployment whose next Pod the API server refuses. */
  podRefusal?: "quota" | "other";
  /** For a CronJob, a hash of the Pods that its next Job gets. */
  jobTemplate?: string;
  /** For a Job, the version and secret values that started it. Older agents did not record this. */
  startedBy?: string;
  /** The `caBundle` of each webhook in the object, by the webhook's name. */
  caBundles?: Readonly<Record<string, string>>;
  /**
   * Set for a webhook configuration or an admission policy. `exemption` is the expression of the
   * agent's own match condition, or "" if there is none.
   */
  guard?: { webhooks: readonly string[]; checksPods: boolean; exemption: string };
}

/**
 * The summary of a live Pod. Times are monotonic ms, and -Infinity means a time before this process
 * first saw the Pod.
 */
export interface ObservedPod {
  ref: ObjectRef;
  uid: string;
  /** The Pod's workload, such as `apps/v1 Deployment shop/till`. */
  workload: string;
  /** All Pods that were created from the same template of the workload have the same revision. */
  revision: string;
  isReady: boolean;
  deleting: boolean;
  /** The Pod has succeeded or failed, and will not start again. */
  hasEnded: boolean;
  problem: PodProblem | null;
  /**
   * `unexcused` is the number of recent crashes that the counter of crashes counts too. The other
   * fields describe the container that crashed last.
   */
  crashes: { unexcused: number; count: number; container: string; message: string } | null;
  /** The number of recent crashes that happened while no other workload was starting. */
  crashesAlone: number;
  createdAt: number;
  crashedAt: number;
  /**
   * When the Pod began to start, during which time other Pods may have to wait for it. It is null
   * if the Pod is ready or does not run.
   */
  startingSince: number | null;
  node?: string;
  /** The tolerations without a time limit, if the Pod has any. */
  tolerations?: readonly JsonObject[];
  /** When the kubelet accepted the Pod, in ms since 1970 on the node's clock. */
  reachedNodeAt?: number;
  /**
   * The Pod's spec, if the scheduler found no node for it and skipped a node that is tainted or
   * unschedulable.
   */
  unscheduled?: JsonObject;
}

/** A node that is not ready, while other nodes are. */
export interface DownNode {
  name: string;
  /** When the node went down, in ms since 1970 on the cluster's clock. */
  since: number;
  /** Whether a Pod with this spec could run there, if the node were ready and empty. */
  hasCapacityFor(spec: JsonObject): boolean;
}

export interface PodProblem {
  /**
   * `blocked` means that the Pod cannot start. `unready` means that it runs, and may only need more
   * time.
   */
  kind: "crashed" | "blocked" | "unready";
  container: string | null;
  message: string;
}

/**
 * The live objects that have Skerry's label, by name, and the kinds for which this view is
 * incomplete.
 */
export interface LiveView {
  objects: ReadonlyMap<string, ObservedObject>;
  /**
   * Kinds that are not listed yet or whose watch is broken, with the reason. The key is `apps/v1
   * Deployment`, or `apps/v1 Deployment shop` for one namespace.
   */
  unseen: ReadonlyMap<string, string>;
  /**
   * The kinds that the API server does not offer in the watched API version. The value is an API
   * version in which it offers the kind, or null if the kind is gone.
   */
  unserved?: ReadonlyMap<string, string | null>;
  /** The Jobs with which k3s installs charts, if a bundle has charts. They lack Skerry's label. */
  helmJobs?: LiveView;
  /** The Secrets with the current and the failed revisions of Helm, if a bundle has charts. */
  helmReleases?: LiveView;
  /** The Pods, grouped by the name of their workload. */
  pods?: ReadonlyMap<string, readonly ObservedPod[]>;
  /** Namespaces in which the agent may not watch Pods. */
  podsForbidden?: ReadonlySet<string>;
  /** Namespaces in which the agent may not watch the Jobs of CronJobs. */
  jobsForbidden?: ReadonlySet<string>;
  /** Returns the Jobs of CronJobs that cannot start at this monotonic time. */
  stalledJobs?(now: number): readonly { ref: ObjectRef; uid: string; cronJob: string; template: string }[];
  /** Says until when the Job of a CronJob needs this object, or returns null if none needs it. */
  whyJobNeeds?(ref: ObjectRef): string | null;
  downNodes?: readonly DownNode[];
  /** When a node was last down, in monotonic ms. It is Infinity while a node is down. */
  nodeDownAt?: number;
}

/** Returns the reason why the view cannot tell whether an object exists, or undefined if it can. */
export function unseenReason({ unseen }: LiveView, ref: ObjectRef): string | undefined {
  if (unseen.size === 0) return undefined;
  const kind = `${ref.apiVersion} ${ref.kind}`;
  return unseen.get(kind) ?? unseen.get(`${kind} ${ref.namespace}`);
}

/**
 * Returns null if the object's kind is gone, and another API version if only the object's version
 * is gone. Returns undefined if the server offers that version, or has not said otherwise.
 */
export function servedInstead({ unserved }: LiveView, ref: ObjectRef): string | null | undefined {
  return unserved?.size ? unserved.get(`${ref.apiVersion} ${ref.kind}`) : undefined;
}

export function isSecret({ apiVersion, kind }: Pick<ObjectRef, "apiVersion" | "kind">): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

/**
 * Whether an operator may create Pods that an object of this API group owns. The objects that k3s
 * installs for a HelmChart have no owner.
 */
export function mayHaveOperator(group: string): boolean {
  return group.includes(".") && !group.endsWith(".k8s.io") && group !== "helm.cattle.io";
}
