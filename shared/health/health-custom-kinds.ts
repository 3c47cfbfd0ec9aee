import { HEALTHY, type HealthVerdict } from "../kubernetes/health.ts";
import type { HealthCheckedKind } from "../kubernetes/health-checked-kinds.ts";
import { UNMANAGED } from "../kubernetes/helm-releases.ts";
import { type JsonObject, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { condition, conditionProblem, failed, isTrue, numberAt, progressing, withReason } from "./conditions.ts";
import { bindingEntries, describeParent, listenerEntries, policyEntries, routeEntries } from "./status-entries.ts";

type Rule = (object: KubeObject, spec: JsonObject, status: JsonObject) => HealthVerdict;

/**
 * This rule is for kinds that have no status, or whose status does not show whether the object
 * works.
 */
const exists: Rule = () => HEALTHY;

/** Requires that each of these conditions exists and is True. */
function withConditions(...types: string[]): Rule {
  return ({ metadata }, _spec, status) => {
    for (const type of types) {
      const found = condition(status, type);
      const problem = found === undefined ? `is not ${type} yet` : conditionProblem(found, metadata);
      if (problem !== null) return progressing(problem);
    }
    return HEALTHY;
  };
}

/**
 * This rule is for kinds on which several controllers write conditions, each in its own entry of
 * a list. `missing` is the reason to show if no entry counts. If it is null, that is healthy.
 */
function withConditionsInEach(
  entriesOf: (object: KubeObject) => JsonObject[],
  types: readonly string[],
  missing: string | null,
): Rule {
  return (object) => {
    const entries = entriesOf(object);
    if (entries.length === 0 && missing !== null) return progressing(missing);
    for (const type of types) {
      for (const entry of entries) {
        const found = condition(entry, type);
        const problem = found === undefined ? null : conditionProblem(found, object.metadata);
        if (problem !== null) return progressing(problem + describeParent(entry));
      }
    }
    return HEALTHY;
  };
}

/** This rule is for objects that run once, and end in a phase. */
function endingInPhase(done: string, ...broken: string[]): Rule {
  return (_object, _spec, { phase }) => {
    if (phase === done) return HEALTHY;
    if (typeof phase !== "string") return progressing("has no phase yet");
    return broken.includes(phase) ? failed(`its phase is ${phase}`) : progressing("is not done yet");
  };
}

/**
 * The controller writes the status only once for each Job, and that write can be lost. So only a
 * failure counts here, and `helmJobHealth` checks the Job itself.
 */
const helmChart: Rule = ({ metadata }, _spec, status) => {
  if (UNMANAGED in objectAt(metadata, "annotations")) return HEALTHY;
  const broken = condition(status, "Failed");
  // The reason `Job create failed` is not final, because the controller tries again.
  if (isTrue(broken) && broken?.["reason"] !== "Job create failed") return failed(withReason("has failed", broken));
  return isTrue(broken) ? progressing("its Job could not be created") : HEALTHY;
};

const PLAN_JOB_FAILED = /^Job \S+ failed on Node ([\w.-]{1,253}): (\w{1,60})/;

/**
 * The status has no generation, so only its version shows whether it is current. Old controllers
 * write no Complete condition. A failed Job is not final, because the controller starts another.
 */
const upgradePlan: Rule = (_object, { version }, status) => {
  const { latestVersion, applying } = status;
  const isOutdated =
    typeof version === "string" && (latestVersion ?? "") !== "" && version.replaceAll("+", "-") !== latestVersion;
  if (isOutdated) return progressing("its controller has not processed the new version yet");
  const complete = condition(status, "Complete");
  const [, node, reason] = PLAN_JOB_FAILED.exec(String(complete?.["message"])) ?? [];
  if (node !== undefined) return progressing(`its Job has failed on node ${node}: ${reason}`);
  if (complete !== undefined) return isTrue(complete) ? HEALTHY : progressing(withReason("is not Complete", complete));
  const isDone = latestVersion !== undefined && !(Array.isArray(applying) && applying.length > 0);
  return isDone ? HEALTHY : progressing("is not applied to all of its nodes yet");
};

/** These reasons are permanent. Others are temporary, such as a broker that does not answer yet. */
const STRIMZI_PERMANENT = /^(?:Invalid\w*|NotSupported|ResourceConflict)$/;

const strimzi: Rule = (object, spec, status) => {
  const broken = condition(status, "NotReady");
  if (isTrue(broken)) {
    const message = withReason("is NotReady", broken);
    return STRIMZI_PERMANENT.test(String(broken?.["reason"])) ? failed(message) : progressing(message);
  }
  // An unmanaged topic never becomes Ready.
  return isTrue(condition(status, "Unmanaged")) ? HEALTHY : withConditions("Ready")(object, spec, status);
};

/** These reasons of Argo Rollouts are permanent. */
const ROLLOUT_FAILED = new Set<unknown>(["ProgressDeadlineExceeded", "RolloutAborted"]);

const rollout: Rule = (_object, _spec, status) => {
  const { phase } = status;
  const progress = condition(status, "Progressing");
  const invalid = condition(status, "InvalidSpec");
  if (isTrue(invalid)) return failed(withReason("is not valid", invalid));
  if (phase === "Healthy") return HEALTHY;
  if (phase === "Paused") return progressing("is paused at a step");
  const message = withReason(phase === "Degraded" ? "is Degraded" : "its rollout is not complete", progress);
  return phase === "Degraded" && ROLLOUT_FAILED.has(progress?.["reason"]) ? failed(message) : progressing(message);
};

/** Longhorn wrote its conditions in lower case before 1.6. */
const longhornVolume: Rule = (_object, _spec, status) => {
  if (status["robustness"] === "faulted") return progressing("all of its replicas have failed");
  const scheduled = condition(status, "Scheduled") ?? condition(status, "scheduled");
  if (!isTrue(scheduled)) return progressing(withReason("cannot schedule its replicas", scheduled));
  const { state } = status;
  return state === "attached" || state === "detached" ? HEALTHY : progressing("is neither attached nor detached");
};

const backupTarget: Rule = (_object, spec, status) =>
  (spec["backupTargetURL"] ?? "") === "" || status["available"] === true ? HEALTHY : progressing("is not available");

/** Older versions of Longhorn have no field `applied`, so only `false` counts. */
const applied: Rule = (_object, _spec, status) =>
  status["applied"] === false ? progressing("is not applied yet") : HEALTHY;

/** This rule is for CloudNativePG objects that exist inside a database. */
const inDatabase: Rule = (_object, _spec, status) =>
  status["applied"] === true ? HEALTHY : progressing("is not applied to its database yet");

const postgres: Rule = (object, spec, status) => {
  const hibernates = condition(status, "cnpg.io/hibernation");
  if (isTrue(hibernates)) return HEALTHY;
  if (status["phase"] === "Cluster is unrecoverable and needs manual intervention") {
    return failed("needs manual recovery");
  }
  return withConditions("Ready")(object, spec, status);
};

const pooler: Rule = (_object, spec, status) => {
  const wanted = numberAt(spec, "instances", 1);
  const existing = numberAt(status, "instances");
  return existing < wanted ? progressing(`${existing} of ${wanted} instances exist`) : HEALTHY;
};

const READY = withConditions("Ready");
const ROUTE = withConditionsInEach(routeEntries, ["Accepted", "ResolvedRefs"], "no Gateway has processed it yet");
const MONITOR = withConditionsInEach(bindingEntries, ["Accepted"], null);
const PROMETHEUS = withConditions("Reconciled", "Available");

export const CUSTOM_RULES: Readonly<Record<HealthCheckedKind, Rule>> = {
  "HelmChart.helm.cattle.io": helmChart,
  "HelmChartConfig.helm.cattle.io": exists,
  "Plan.upgrade.cattle.io": upgradePlan,

  "Certificate.cert-manager.io": READY,
  "CertificateRequest.cert-manager.io": READY,
  "ClusterIssuer.cert-manager.io": READY,
  "Issuer.cert-manager.io": READY,

  "AnalysisRun.argoproj.io": endingInPhase("Successful", "Failed", "Error", "Inconclusive"),
  "AnalysisTemplate.argoproj.io": exists,
  "ClusterAnalysisTemplate.argoproj.io": exists,
  "Experiment.argoproj.io": endingInPhase("Successful", "Failed", "Error", "Inconclusive"),
  "Rollout.argoproj.io": rollout,

  "Kafka.kafka.strimzi.io": strimzi,
  "KafkaBridge.kafka.strimzi.io": strimzi,
  "KafkaConnect.kafka.strimzi.io": strimzi,
  "KafkaConnector.kafka.strimzi.io": strimzi,
  "KafkaMirrorMaker2.kafka.strimzi.io": strimzi,
  "KafkaNodePool.kafka.strimzi.io": exists,
  "KafkaTopic.kafka.strimzi.io": strimzi,
  "KafkaUser.kafka.strimzi.io": strimzi,

  "BackupTarget.longhorn.io": backupTarget,
  "RecurringJob.longhorn.io": exists,
  "Setting.longhorn.io": applied,
  "Volume.longhorn.io": longhornVolume,

  "IngressRoute.traefik.io": exists,
  "IngressRouteTCP.traefik.io": exists,
  "IngressRouteUDP.traefik.io": exists,
  "Middleware.traefik.io": exists,
  "MiddlewareTCP.traefik.io": exists,
  "ServersTransport.traefik.io": exists,
  "ServersTransportTCP.traefik.io": exists,
  "TLSOption.traefik.io": exists,
  "TLSStore.traefik.io": exists,
  "TraefikService.traefik.io": exists,

  "BackendTLSPolicy.gateway.networking.k8s.io": withConditionsInEach(
    policyEntries,
    ["Accepted", "ResolvedRefs"],
    "no Gateway has processed it yet",
  ),
  "GRPCRoute.gateway.networking.k8s.io": ROUTE,
  "Gateway.gateway.networking.k8s.io": (object, spec, status) => {
    const whole = withConditions("Accepted", "Programmed")(object, spec, status);
    if (whole.health !== "healthy") return whole;
    return withConditionsInEach(listenerEntries, ["Accepted", "ResolvedRefs", "Programmed"], null)(
      object,
      spec,
      status,
    );
  },
  "GatewayClass.gateway.networking.k8s.io": withConditions("Accepted"),
  "HTTPRoute.gateway.networking.k8s.io": ROUTE,
  "ReferenceGrant.gateway.networking.k8s.io": exists,
  "TCPRoute.gateway.networking.k8s.io": ROUTE,
  "TLSRoute.gateway.networking.k8s.io": ROUTE,
  "UDPRoute.gateway.networking.k8s.io": ROUTE,

  "ClusterExternalSecret.external-secrets.io": READY,
  "ClusterSecretStore.external-secrets.io": READY,
  "ExternalSecret.external-secrets.io": READY,
  "PushSecret.external-secrets.io": READY,
  "SecretStore.external-secrets.io": READY,
  "SealedSecret.bitnami.com": withConditions("Synced"),

  "Alertmanager.monitoring.coreos.com": PROMETHEUS,
  "AlertmanagerConfig.monitoring.coreos.com": MONITOR,
  "PodMonitor.monitoring.coreos.com": MONITOR,
  "Probe.monitoring.coreos.com": MONITOR,
  "Prometheus.monitoring.coreos.com": PROMETHEUS,
  "PrometheusAgent.monitoring.coreos.com": PROMETHEUS,
  "PrometheusRule.monitoring.coreos.com": MONITOR,
  "ScrapeConfig.monitoring.coreos.com": MONITOR,
  "ServiceMonitor.monitoring.coreos.com": MONITOR,
  "ThanosRuler.monitoring.coreos.com": PROMETHEUS,

  "Configuration.serving.knative.dev": READY,
  "DomainMapping.serving.knative.dev": READY,
  "Revision.serving.knative.dev": READY,
  "Route.serving.knative.dev": READY,
  "Service.serving.knative.dev": READY,
  "Broker.eventing.knative.dev": READY,
  "Trigger.eventing.knative.dev": READY,
  "KnativeEventing.operator.knative.dev": READY,
  "KnativeServing.operator.knative.dev": READY,

  "Backup.postgresql.cnpg.io": endingInPhase("completed", "failed"),
  "Cluster.postgresql.cnpg.io": postgres,
  "ClusterImageCatalog.postgresql.cnpg.io": exists,
  "Database.postgresql.cnpg.io": inDatabase,
  "ImageCatalog.postgresql.cnpg.io": exists,
  "Pooler.postgresql.cnpg.io": pooler,
  "Publication.postgresql.cnpg.io": inDatabase,
  "ScheduledBackup.postgresql.cnpg.io": exists,
  "Subscription.postgresql.cnpg.io": inDatabase,
};
