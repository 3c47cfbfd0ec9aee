import { progressing } from "../../shared/health/conditions.ts";
import { HEALTHY, type HealthVerdict } from "../../shared/kubernetes/health.ts";
import {
  failurePolicyOf,
  type HelmRelease,
  isHelmChart,
  isSuspended,
  RELEASE_NAME,
  RELEASE_NAMESPACE,
  releaseOf,
} from "../../shared/kubernetes/helm-releases.ts";
import {
  formatRef,
  type JsonObject,
  type KubeObject,
  type LiveView,
  type ObjectRef,
  type ObservedObject,
  objectAt,
  objectsAt,
  refOf,
  unseenReason,
} from "../../shared/kubernetes/kube-object.ts";
import { isOurApply, managedFieldsEntries } from "../../shared/kubernetes/managed-fields.ts";
import type { Selection } from "../kube/kube.ts";
import { errorOfRevision } from "./helm-error.ts";

export const HELM_FAILED = "Helm has failed: ";
const CHART_LABEL = "helmcharts.helm.cattle.io/chart";
const HASH_LABEL = "helmcharts.helm.cattle.io/configHash";

/** Selects the Jobs by which k3s installs charts. */
export const HELM_JOBS: Selection = { labels: CHART_LABEL };

/** Selects the Secrets in which Helm records its releases. They are large, so most are left out. */
export const HELM_RELEASES: Selection = { labels: "owner=helm,status!=superseded" };

/** After a change of a HelmChart, k3s needs a second or two to replace the old, completed Job. */
const REPLACE_MS = 10_000;

/** A HelmChartConfig is installed by the Job of the chart with the same name. */
export function installJobOf({ namespace, name }: ObjectRef): ObjectRef {
  return { apiVersion: "batch/v1", kind: "Job", namespace, name: `helm-install-${name}` };
}

/**
 * Returns the Job that installs the chart, and the time until which that may still be the old Job.
 * The result is empty if there is no Job.
 */
export function helmJobOf(
  object: KubeObject,
  now: number,
  previous?: ObservedObject,
): Pick<ObservedObject, "helmJob" | "graceEnds"> {
  // k3s deletes the Job of an unmanaged chart.
  if (!isHelmChart(object) || isSuspended(object)) return {};
  const generation = Number(object.metadata["generation"] ?? 0);
  const uid = String(object.metadata["uid"] ?? "");
  const keepsRelease = (failurePolicyOf(object) ?? "reinstall") !== "reinstall";
  // The controller's own notation also makes a new generation.
  const appliedAt = managedFieldsEntries(object).find(isOurApply)?.time;
  const isNew = generation <= 1 || (appliedAt !== undefined && appliedAt === object.metadata["creationTimestamp"]);
  const isSame = previous?.uid === uid && previous.helmJob?.generation === generation;
  return {
    helmJob: { ref: installJobOf(refOf(object)), generation, release: releaseOf(object), keepsRelease, isNew },
    graceEnds: (isSame ? previous.graceEnds : undefined) ?? now + REPLACE_MS,
  };
}

/** Reads what the controller has told the Job of a chart. Old controllers set no hash. */
export function jobSettings(job: JsonObject): NonNullable<ObservedObject["helmSettings"]> {
  const pod = objectAt(objectAt(objectAt(job, "spec"), "template"), "spec");
  const variables = objectsAt(pod, "containers").flatMap((container) => objectsAt(container, "env"));
  const [policy, hash, namespace] = ["FAILURE_POLICY", "CONFIG_HASH", "TARGET_NAMESPACE"].map((wanted) =>
    variables.find(({ name }) => name === wanted)?.["value"]?.toString(),
  );
  // The first source has the values of the manifests, and each further one is a Secret.
  const values = objectsAt(pod, "volumes").find(({ name }) => name === "values") ?? {};
  const hasSecretValues = objectsAt(objectAt(values, "projected"), "sources").length > 1;
  return { policy, hash, namespace, hasSecretValues, isPaused: objectAt(job, "spec")["suspend"] === true };
}

/** The result is empty unless Helm has written the object, or it is the Job of a chart. */
export function helmFactsOf(object: KubeObject): Pick<ObservedObject, "helmRevision" | "helmSettings" | "ofRelease"> {
  const labels = objectAt(object.metadata, "labels");
  if (object.kind === "Job" && CHART_LABEL in labels) return { helmSettings: jobSettings(object) };
  const { [RELEASE_NAME]: release, [RELEASE_NAMESPACE]: namespace } = objectAt(object.metadata, "annotations");
  if (typeof release === "string") return { ofRelease: `${String(namespace)}/${release}` };
  if (object["type"] !== "helm.sh/release.v1") return {};
  const { name, version, status, [HASH_LABEL]: hash } = labels;
  const details = { hash: hash?.toString() ?? null, error: status === "failed" ? errorOfRevision(object) : null };
  return { helmRevision: { release: String(name), number: Number(version), status: String(status), ...details } };
}

/**
 * The chart counts as healthy if the agent may not read Jobs. `mayBeOld` means that k3s may still
 * replace the Job.
 */
export function helmJobHealth(
  { ref, release: declared, isNew }: NonNullable<ObservedObject["helmJob"]>,
  live: LiveView,
  kind: string,
  mayBeOld: boolean,
): HealthVerdict {
  if (mayBeOld) return progressing("k3s may not have processed it yet");
  if (live.helmJobs === undefined || unseenReason(live.helmJobs, ref) !== undefined) return HEALTHY;
  const job = live.helmJobs.objects.get(formatRef(ref));
  // A HelmChartConfig may exist before its chart. But after repeated failures, k3s also waits for
  // longer and longer before it creates the next Job.
  if (job === undefined) {
    const isExpected = kind === "HelmChart" || isUnfinished(declared.name, live);
    return isExpected ? progressing(`its Job ${ref.name} does not exist`) : HEALTHY;
  }
  const { verdict, helmSettings: { policy, hash, namespace, hasSecretValues, isPaused } = {} } = job;
  if (isPaused) return progressing(`k3s is starting or replacing its Job ${ref.name}`);
  // Only the Job tells a HelmChartConfig where its release is.
  const release = kind === "HelmChart" ? declared : { ...declared, namespace: namespace ?? declared.namespace };
  const ofJob = verdict.health === "healthy" ? verdict : { ...verdict, reason: `Job ${ref.name}: ${verdict.reason}` };
  const revisions = revisionsOf(release, live);
  const [newest] = revisions;
  // A release that the agent cannot see counts as healthy.
  if (newest === undefined || newest.status === "deployed") return ofJob;
  // A Job completes although Helm has failed, and the controller replaces it at once. So the
  // revision is the only lasting sign of the failure.
  if (verdict.health !== "healthy" && (newest.status !== "failed" || newest.hash !== hash)) return ofJob;
  const hint = `has a Helm release whose revision ${newest.number} is ${newest.status}; see \`helm history ${release.name} -n ${release.namespace}\``;
  const mayQuote = newest.error !== null && !hasSecretValues;
  const why = mayQuote ? { reason: `${HELM_FAILED}${newest.error}`, quotesHelm: mayQuote } : { reason: hint };
  // k3s tries again. That may help a first installation, or a release that is yet to be
  // reinstalled.
  const isFirst = isNew && revisions.every(({ status }) => status !== "deployed");
  const mayRecover = (policy === "reinstall" && newest.number > 1) || (isFirst && verdict.health === "progressing");
  return { health: newest.status === "failed" && !mayRecover ? "failed" : "progressing", ...why };
}

/** Returns true if a release with this name, in any namespace, has failed or is being changed. */
function isUnfinished(name: string, live: LiveView): boolean {
  return [...(live.helmReleases?.objects.values() ?? [])].some(
    ({ ref: { namespace }, helmRevision }) =>
      helmRevision?.release === name &&
      (revisionsOf({ name, namespace }, live)[0]?.status ?? "deployed") !== "deployed",
  );
}

/** Returns the visible revisions of a release, the newest first. */
export function revisionsOf(
  { name, namespace }: HelmRelease,
  { helmReleases: secrets }: LiveView,
): (NonNullable<ObservedObject["helmRevision"]> & { uid: string })[] {
  if (secrets === undefined) return [];
  return [...secrets.objects.values()]
    .filter(({ ref }) => ref.namespace === namespace && unseenReason(secrets, ref) === undefined)
    .flatMap(({ helmRevision, uid }) => (helmRevision?.release === name ? [{ ...helmRevision, uid }] : []))
    .toSorted((a, b) => b.number - a.number);
}
