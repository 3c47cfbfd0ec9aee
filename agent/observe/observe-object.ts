import { condition } from "../../shared/health/conditions.ts";
import { healthOf, mayLackStatus } from "../../shared/health/health.ts";
import { hasMissedDeadline } from "../../shared/health/health-workloads.ts";
import { checksOf, coversRequest, EXEMPTION_CONDITION, isGuard } from "../../shared/kubernetes/admission.ts";
import { hasForeignData } from "../../shared/kubernetes/foreign-data.ts";
import { whyDeletionHangs } from "../../shared/kubernetes/hanging-namespace.ts";
import { HEALTHY, type HealthVerdict } from "../../shared/kubernetes/health.ts";
import { isHelmChart } from "../../shared/kubernetes/helm-releases.ts";
import { isPartOfK3s, keepMarkOf } from "../../shared/kubernetes/keep-marks.ts";
import {
  formatRef,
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
import { needsSpareRoom } from "../../shared/kubernetes/pod-room.ts";
import {
  isSetByAutoscaler,
  mayScaleToZero,
  replicasIn,
  replicasOwner,
  scaleTargetOf,
  setsReplicas,
} from "../../shared/kubernetes/replicas.ts";
import { serviceReservationsOf } from "../../shared/kubernetes/service-reservations.ts";
import { namedSiteKeys, presentSiteKeys } from "../../shared/kubernetes/site-keys.ts";
import type { HealthRules } from "../../shared/render/health-rules.ts";
import type { IgnoredFields } from "../../shared/render/ignored-fields.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import { caBundlesOf } from "./ca-bundles.ts";
import type { Fingerprinter } from "./fingerprint.ts";
import { helmFactsOf, helmJobHealth, helmJobOf } from "./helm-job.ts";
import { mayBeInTheWay } from "./in-the-way.ts";
import { STARTED_BY } from "./job-health.ts";
import { isCronJob, podRevisionOf, podSpecHash, waitsForOldPods } from "./observe-pod.ts";

/**
 * A new custom object without a status is not healthy for this long. After that, its kind probably
 * has no status, which Kubernetes does not reveal. The grace period does not apply if the kind has
 * a health rule.
 */
const STATUS_GRACE_MS = 30_000;

export interface ObservationRules {
  health: HealthRules;
  /** The ignored fields, by the name of the object. */
  overlooked: ReadonlyMap<string, IgnoredFields>;
}

/**
 * `now` is a monotonic time in ms. `previous` is the last observation of an object with this name.
 */
export function observeObject(
  object: KubeObject,
  fingerprint: Fingerprinter,
  rulesOf: (bundle: string) => ObservationRules | undefined,
  now: number,
  previous?: ObservedObject,
): ObservedObject {
  const label = objectAt(object.metadata, "labels")[BUNDLE_LABEL];
  const bundle = typeof label === "string" ? label : "";
  const ref = refOf(object);
  const rules = rulesOf(bundle);
  const rule = rules?.health.get(`${object.apiVersion} ${object.kind}`);
  const replicas = replicasOwner(object);
  const podRevision = podRevisionOf(object);
  const uid = String(object.metadata["uid"] ?? "");
  const keep = keepMarkOf(object);
  const serviceReservations = serviceReservationsOf(object);
  const scaleTarget = scaleTargetOf(object);
  const caBundles = caBundlesOf(object);
  const startedBy = objectAt(object.metadata, "annotations")[STARTED_BY];
  const hasGrace = rule === undefined && mayLackStatus(object);
  return {
    ref,
    uid,
    resourceVersion: String(object.metadata["resourceVersion"] ?? ""),
    ...fingerprint(object, rules?.overlooked.get(formatRef(ref))),
    ...timedVerdict(object, healthOf(object, rule), now, previous),
    ...podRefusalOf(object),
    ...(needsSpareRoom(object) && { needsSpareRoom: true }),
    ...deletionOf(object),
    ...guardOf(object),
    ...(mayBeInTheWay(object) && { mayBeInTheWay: true }),
    ...(serviceReservations.length > 0 && { serviceReservations }),
    ...(scaleTarget !== undefined && { scaleTarget }),
    ...(scaleTarget !== undefined && mayScaleToZero(object) && { scalesToZero: true }),
    ...(caBundles !== undefined && { caBundles }),
    ...(typeof startedBy === "string" && { startedBy }),
    bundle,
    ...(keep !== undefined && { keep }),
    ...(isPartOfK3s(object) && { isPartOfK3s: true }),
    ...(hasOtherManagers(object) && { hasOtherManagers: true }),
    ...(hasForeignData(object) && { hasForeignData: true }),
    ...siteKeysOf(object),
    ...(replicas !== undefined && { replicas }),
    ...(replicas !== "ours" && setsReplicas(object) && { foreignReplicas: replicasIn(object) }),
    ...(replicas === "scaled" && !isSetByAutoscaler(object) && { scaledTo: replicasIn(object) }),
    ...(podRevision !== undefined && { podRevision }),
    ...(isCronJob(ref) && { jobTemplate: podSpecHash(objectAt(objectAt(object, "spec"), "jobTemplate")) }),
    ...(waitsForOldPods(object) && { waitsForOldPods: true }),
    ...(rule !== undefined && isHelmChart(object) && { hasRule: true }),
    ...helmJobOf(object, now, previous),
    ...helmFactsOf(object),
    ...(hasGrace && { graceEnds: (previous?.uid === uid ? previous.graceEnds : undefined) ?? now + STATUS_GRACE_MS }),
  };
}

function timedVerdict(
  object: KubeObject,
  verdict: HealthVerdict,
  now: number,
  previous: ObservedObject | undefined,
): Pick<ObservedObject, "verdict" | "failedSince"> {
  // A Deployment keeps its missed deadline across generations, until a Pod makes progress.
  if (verdict.health !== "failed" && !hasMissedDeadline(objectAt(object, "status"))) return { verdict };
  return { verdict, failedSince: previous === undefined ? Number.NEGATIVE_INFINITY : (previous.failedSince ?? now) };
}

function podRefusalOf(object: KubeObject): Pick<ObservedObject, "podRefusal"> {
  const failure = condition(objectAt(object, "status"), "ReplicaFailure");
  if (failure === undefined || object.kind !== "Deployment") return {};
  return { podRefusal: String(failure["message"]).includes("exceeded quota") ? "quota" : "other" };
}

function siteKeysOf(object: KubeObject): Pick<ObservedObject, "siteKeys" | "hasSiteKeys"> {
  const siteKeys = namedSiteKeys(object);
  if (siteKeys.length === 0) return {};
  return presentSiteKeys(object).length === 0 ? { siteKeys } : { siteKeys, hasSiteKeys: true };
}

function hasOtherManagers(object: KubeObject): boolean {
  return managedFieldsEntries(object).some((entry) => entry.subresource === "" && !isOurApply(entry));
}

function guardOf(object: KubeObject): Pick<ObservedObject, "guard"> {
  if (!isGuard(object)) return {};
  const webhooks = objectsAt(object, "webhooks");
  const conditions = checksOf(object).flatMap((check) => objectsAt(check, "matchConditions"));
  return {
    guard: {
      webhooks: webhooks.map(({ name }) => String(name)),
      checksPods: webhooks.some(
        (each) => coversRequest(each, "CREATE", "", "pods") || coversRequest(each, "UPDATE", "apps", "replicasets"),
      ),
      exemption: String(conditions.find(({ name }) => name === EXEMPTION_CONDITION)?.["expression"] ?? ""),
    },
  };
}

function deletionOf(object: KubeObject): Pick<ObservedObject, "deleting" | "finalizers" | "hangsOn"> {
  const { deletionTimestamp, finalizers } = object.metadata;
  if (deletionTimestamp === undefined) return { deleting: false };
  const hangsOn = whyDeletionHangs(object);
  return {
    deleting: true,
    ...(Array.isArray(finalizers) && { finalizers: finalizers.map(String) }),
    ...(hangsOn !== null && { hangsOn }),
  };
}

/** Returns the kinds whose rules differ, each as `apiVersion kind`. */
export function changedKinds(before: HealthRules, after: HealthRules): ReadonlySet<string> {
  const kinds = new Set([...before.keys(), ...after.keys()]);
  return new Set([...kinds].filter((kind) => before.get(kind)?.source !== after.get(kind)?.source));
}

/** Returns the names of the objects whose ignored fields differ. */
export function changedIgnoredFields(
  before: ObservationRules["overlooked"],
  after: ObservationRules["overlooked"],
): ReadonlySet<string> {
  if (before === after) return new Set();
  const names = new Set([...before.keys(), ...after.keys()]);
  return new Set([...names].filter((name) => JSON.stringify(before.get(name)) !== JSON.stringify(after.get(name))));
}

/** Missing objects, and those in an unknown state, are not healthy. */
export interface HealthSummary {
  total: number;
  healthy: number;
  verdict: HealthVerdict;
  /** Names the object or check that the verdict is about, unless all are healthy. */
  unhealthy?: string;
}

/**
 * Returns the name and health of each object of a bundle. `jobs` has the recorded results of Jobs,
 * which take precedence over their live state.
 *
 * `now` is a monotonic time in ms. It is null once the site has committed the version, so that a
 * restart of the agent does not restart the grace period for a missing status.
 */
export function healthOfObjects(
  rendered: { objects: readonly { ref: ObjectRef }[] },
  live: LiveView,
  jobs: ReadonlyMap<string, HealthVerdict>,
  now: number | null,
): (readonly [string, HealthVerdict])[] {
  return rendered.objects.map(({ ref }): [string, HealthVerdict] => {
    const name = formatRef(ref);
    return [name, jobs.get(name) ?? verdictOf(ref, name, live, now)];
  });
}

export function summariseHealth(verdicts: readonly (readonly [string, HealthVerdict])[]): HealthSummary {
  const unhealthy = verdicts.filter(([, { health }]) => health !== "healthy");
  const counts = { total: verdicts.length, healthy: verdicts.length - unhealthy.length };
  const [name = "", verdict = HEALTHY] = unhealthy.find(([, { health }]) => health === "failed") ?? unhealthy[0] ?? [];
  if (verdict.health === "healthy") return { ...counts, verdict };
  return { ...counts, verdict: { health: verdict.health, reason: `${name} ${verdict.reason}` }, unhealthy: name };
}

function verdictOf(ref: ObjectRef, name: string, live: LiveView, now: number | null): HealthVerdict {
  const unseen = unseenReason(live, ref);
  if (unseen !== undefined) return { health: "progressing", reason: `is in an unknown state: ${unseen}` };
  const observed = live.objects.get(name);
  if (observed === undefined) return { health: "progressing", reason: "does not exist" };
  const { verdict, graceEnds, helmJob } = observed;
  if (verdict.health !== "healthy" || observed.hasRule) return verdict;
  // A change of its HelmChartConfig replaces the Job of a chart too.
  const config = helmJob && live.objects.get(formatRef({ ...ref, kind: "HelmChartConfig" }));
  const isInGrace = now !== null && [graceEnds, config?.graceEnds].some((end) => end !== undefined && now < end);
  if (helmJob !== undefined) return helmJobHealth(helmJob, live, ref.kind, isInGrace);
  return isInGrace ? { health: "progressing", reason: "has no status yet" } : verdict;
}
