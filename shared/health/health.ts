import type { CelProgram } from "../kubernetes/cel.ts";
import { whyDeletionHangs } from "../kubernetes/hanging-namespace.ts";
import { HEALTHY, type HealthVerdict } from "../kubernetes/health.ts";
import { isCustomKind } from "../kubernetes/health-checked-kinds.ts";
import { groupKindOf, type JsonObject, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { celHealth } from "./cel-health.ts";
import { condition, conditionProblem, failed, generationIn, isTrue, progressing, withReason } from "./conditions.ts";
import { apiService, claim, definition, namespace, service, signingRequest, volume } from "./health-builtin-kinds.ts";
import { CUSTOM_RULES } from "./health-custom-kinds.ts";
import { daemonSet, deployment, job, pod, replicaSet, statefulSet } from "./health-workloads.ts";

/**
 * Determines the health of an object from its status, with the rules of kstatus
 * (sigs.k8s.io/cli-utils `pkg/kstatus/status`) or stricter ones. `rule` is the bundle's own rule
 * for the kind. It replaces the built-in rules once the object's status is current.
 */
export function healthOf(object: KubeObject, rule?: CelProgram): HealthVerdict {
  if (object.metadata["deletionTimestamp"] !== undefined) {
    const cause = whyDeletionHangs(object);
    return progressing(
      cause === null ? "is being deleted" : `is being deleted, but Kubernetes cannot finish that: ${cause}`,
    );
  }
  const status = objectAt(object, "status");
  const observed = generationIn(status, "observedGeneration");
  const generation = generationIn(object.metadata, "generation");
  if (observed !== undefined && generation !== undefined && observed !== generation) {
    return progressing(`its controller has processed generation ${observed} of ${generation}`);
  }
  if (rule !== undefined) return celHealth(rule, object);
  const stalled = condition(status, "Stalled");
  if (isTrue(stalled)) return failed(withReason("is Stalled", stalled));
  const reconciling = condition(status, "Reconciling");
  if (isTrue(reconciling)) return progressing(withReason("is Reconciling", reconciling));
  return (RULES.get(groupKindOf(object)) ?? conditionsHealth)(object, objectAt(object, "spec"), status);
}

type Rule = (object: KubeObject, spec: JsonObject, status: JsonObject) => HealthVerdict;

const always: Rule = () => HEALTHY;

const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>(
  Object.entries({
    "Deployment.apps": deployment,
    "StatefulSet.apps": statefulSet,
    "DaemonSet.apps": daemonSet,
    "ReplicaSet.apps": replicaSet,
    ReplicationController: replicaSet,
    "Job.batch": job,
    "CronJob.batch": always,
    Pod: pod,
    Service: service,
    PersistentVolumeClaim: claim,
    PersistentVolume: volume,
    Namespace: namespace,
    "PodDisruptionBudget.policy": always,
    "CustomResourceDefinition.apiextensions.k8s.io": definition,
    "APIService.apiregistration.k8s.io": apiService,
    "CertificateSigningRequest.certificates.k8s.io": signingRequest,
    ...CUSTOM_RULES,
  }),
);

/** These conditions must be True if they exist. */
const GOOD = [
  "Ready",
  "Available",
  "Synced",
  "Healthy",
  "Succeeded",
  "Reconciled",
  "Accepted",
  "Programmed",
  "Installed",
  "Deployed",
  "Valid",
];
/** These conditions must not be True. */
const BAD = [
  "Failed",
  "NotReady",
  "Degraded",
  "Error",
  "Failure",
  "Invalid",
  "Unavailable",
  "Unhealthy",
  "ReconcileError",
  "ReconcileFailed",
  "ReleaseFailed",
];

/**
 * This rule is stricter than kstatus, which checks only Ready. It never returns `failed`, because
 * conditions may change.
 */
function conditionsHealth({ metadata }: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  for (const type of BAD) {
    const found = condition(status, type);
    if (isTrue(found)) return progressing(withReason(`reports ${type}`, found));
  }
  for (const type of GOOD) {
    const found = condition(status, type);
    const problem = found === undefined ? null : conditionProblem(found, metadata);
    if (problem !== null) return progressing(problem);
  }
  const { phase } = status;
  return phase === "Failed" || phase === "Error" ? progressing(`its phase is ${phase}`) : HEALTHY;
}

/**
 * Returns true if it is unknown whether the object will ever get a status. That applies to a custom
 * kind that has no rule and no status yet.
 */
export function mayLackStatus(object: KubeObject): boolean {
  const isKnown = RULES.has(groupKindOf(object));
  return !isKnown && isCustomKind(object.apiVersion) && Object.keys(objectAt(object, "status")).length === 0;
}
