/** These functions say whether an update can make the API server refuse Pods, and which ones. */
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import {
  apiGroupOf,
  groupKindOf,
  identityOf,
  type Json,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";

const KINDS: ReadonlySet<string> = new Set([
  "Namespace",
  "ResourceQuota",
  "LimitRange",
  "PriorityClass.scheduling.k8s.io",
  "RuntimeClass.node.k8s.io",
]);
/**
 * These API groups have the webhooks and policies of Kubernetes, Kyverno, Gatekeeper and
 * Kubewarden.
 */
const GROUPS = /^admissionregistration\.k8s\.io$|(?:^|\.)(?:kyverno\.io|gatekeeper\.sh|kubewarden\.io)$/;
const WORKLOADS = /^(?:(?:Deployment|StatefulSet|DaemonSet|ReplicaSet)\.apps|CronJob\.batch|ReplicationController)$/;

type Objects = readonly KubeObject[];

/** Returns the workloads of `before` whose Pods pass through an object that the update changes. */
export function workloadsToProbe(before: Objects, after: Objects): KubeObject[] {
  const [old, next] = [admissionObjects(before), admissionObjects(after)];
  const changed = [...old, ...next].filter(([name]) => !equalJson(rulesOf(old.get(name)), rulesOf(next.get(name))));
  const namespaces = new Set(
    changed.map(([, object]) => (object.kind === "Namespace" ? object.metadata.name : refOf(object).namespace)),
  );
  return before.filter(
    (object) => WORKLOADS.test(groupKindOf(object)) && (namespaces.has("") || namespaces.has(refOf(object).namespace)),
  );
}

function admissionObjects(objects: Objects): Map<string, KubeObject> {
  const found = objects.filter((object) => KINDS.has(groupKindOf(object)) || GROUPS.test(apiGroupOf(object)));
  return new Map(found.map((object) => [identityOf(refOf(object)), object]));
}

/**
 * A chart writes its version into the labels of all objects, but only those of a Namespace count.
 */
function rulesOf(object: KubeObject | undefined): Json {
  if (object === undefined) return null;
  return object.kind === "Namespace" ? object.metadata : { ...object, metadata: null };
}

/** Returns true if the update adds this admission webhook, or changes more than its certificate. */
export function changesWebhook(name: string, before: Objects, after: Objects): boolean {
  const definitionsIn = (objects: Objects): Json =>
    [...admissionObjects(objects).values()]
      .flatMap((object) => objectsAt(object, "webhooks"))
      .filter((webhook) => webhook["name"] === name)
      .map((webhook) => ({ ...webhook, clientConfig: { ...objectAt(webhook, "clientConfig"), caBundle: null } }));
  return !equalJson(definitionsIn(before), definitionsIn(after));
}
