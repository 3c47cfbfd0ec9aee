import { EXEMPTION_CONDITION } from "../../shared/kubernetes/admission.ts";
import { podLabelsOf } from "../../shared/kubernetes/called-services.ts";
import {
  isJob,
  type KubeObject,
  type ObjectRef,
  type ObservedObject,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import type { Journal } from "../../shared/ports.ts";
import { journaled } from "../../shared/process/journaled.ts";
import type { Kube } from "../kube/kube.ts";

/**
 * An exemption is a match condition in a guard, so the guard stays in force for all other requests.
 * The condition has a field manager of its own. It therefore is not drift, and an empty apply
 * removes it.
 */
const APPLY = { manager: "skerry-exemption", force: true, dryRun: false };

const NAMESPACE = '(has(request.namespace) && request.kind.kind != "Namespace" ? request.namespace : "")';
const OBJECT = `request.kind.kind + " " + ${NAMESPACE} + "/" + (has(request.name) ? request.name : "")`;
const BY_CONTROL_PLANE = 'request.userInfo.username.matches("^system:(kube-|node:|serviceaccount:kube-system:)")';
/** Kubernetes writes these objects to start Pods, and to send traffic to them. */
const FOR_PODS = [
  'request.kind.kind in ["ReplicaSet", "ControllerRevision", "Binding", "Endpoints", "EndpointSlice"]',
  'has(request.subResource) && request.subResource == "status"',
];

export type Exemption = { of: "object"; ref: ObjectRef } | { of: "pods"; ref: ObjectRef; workload: KubeObject };

/**
 * Returns a CEL expression that is false for the exempt requests, or "" if there are none. Only the
 * control plane can use an exemption, and clients that may change the guard anyway.
 */
export function exemptionExpression(guard: ObjectRef, exemptions: readonly Exemption[]): string {
  if (exemptions.length === 0) return "";
  const objects = exemptions.flatMap(({ of, ref }) =>
    of === "object" ? `${ref.kind} ${ref.namespace}/${ref.name}` : [],
  );
  const requests = [
    ...(objects.length === 0 ? [] : [`(${OBJECT}) in ${JSON.stringify(objects)}`]),
    ...exemptions.flatMap((each) => (each.of === "pods" ? podRequests(each.workload) : [])),
  ];
  const resource = `${guard.kind.toLowerCase().replace(/y$/, "ie")}s`;
  const rights = `authorizer.group("admissionregistration.k8s.io").resource("${resource}")`;
  const mayChangeGuard = `${rights}.name(${JSON.stringify(guard.name)}).check("patch").allowed()`;
  return `!((${requests.join(" || ")}) && (${BY_CONTROL_PLANE} || ${mayChangeGuard}))`;
}

function podRequests(workload: KubeObject): string {
  const ref = refOf(workload);
  const labels = isJob(ref) ? { "batch.kubernetes.io/job-name": ref.name } : podLabelsOf(workload);
  const hasLabels = Object.entries(labels).map(
    ([key, value]) => `object.metadata.?labels[?${JSON.stringify(key)}] == optional.of(${JSON.stringify(value)})`,
  );
  // The old Pods that must make room can have other labels.
  const ownPods = `request.kind.kind == "Pod" && (request.operation == "DELETE" || ${hasLabels.join(" && ") || "false"})`;
  return `${NAMESPACE} == ${JSON.stringify(ref.namespace)} && (${[...FOR_PODS, ownPods].join(" || ")})`;
}

/** Throws `conflict` if the guard has changed since it was observed, for example its owner. */
export async function writeExemptions(
  { ref, uid, resourceVersion, guard }: ObservedObject,
  expression: string,
  { kube, journal }: { kube: Pick<Kube, "apply">; journal: Journal },
): Promise<KubeObject> {
  const matchConditions = [{ name: EXEMPTION_CONDITION, expression }];
  const content = ref.kind.endsWith("Policy")
    ? { spec: { matchConditions } }
    : { webhooks: (guard?.webhooks ?? []).map((name) => ({ name, matchConditions })) };
  const metadata = { name: ref.name, uid, resourceVersion };
  const object: KubeObject = { apiVersion: ref.apiVersion, kind: ref.kind, metadata };
  if (expression !== "") Object.assign(object, content);
  return (await journaled(journal, "kube.apply", () => kube.apply(object, APPLY))).object;
}
