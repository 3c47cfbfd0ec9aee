import { isIP } from "node:net";
import type { HealthCheck } from "../../../shared/contract/documents/health-check.ts";
import { RELEASE_NAME, RELEASE_NAMESPACE, releaseOf } from "../../../shared/kubernetes/helm-releases.ts";
import {
  type Json,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { isOurApply, managedFieldsEntries } from "../../../shared/kubernetes/managed-fields.ts";
import { servicePort } from "../../../shared/kubernetes/service-port.ts";
import type { Clock } from "../../../shared/ports.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import { type CheckResult, failed, unknown } from "./check-result.ts";
import { queryResult } from "./query-result.ts";
import { askService } from "./service-request.ts";

export interface CheckDeps {
  bundle: string;
  kube: Pick<Kube, "get" | "list">;
  clock: Clock;
  signal: AbortSignal;
  /** If this is set, the check asks only this Pod instead of the Service. */
  pod?: ObjectRef | undefined;
  /** The objects of the bundle that install or configure Helm releases. */
  releases?: readonly KubeObject[] | undefined;
}

/** Never rejects. */
export async function runCheck(check: HealthCheck, deps: CheckDeps): Promise<CheckResult> {
  try {
    return await askAndJudge(check, deps);
  } catch (error) {
    if (error instanceof KubeError && error.status === 403)
      return unknown(`the agent may not get Service ${check.service}: give it a Role for that`);
    return unknown(`Service ${check.service}: ${(error as Error).message}`);
  }
}

async function askAndJudge(check: HealthCheck, deps: CheckDeps): Promise<CheckResult> {
  const { http, prometheus } = check;
  const [namespace = "", name = ""] = check.service.split("/");
  // If Prometheus is down, that is not the fault of the version.
  const problem = (text: string): CheckResult =>
    (prometheus === undefined ? failed : unknown)(`Service ${check.service} ${text}`);
  const service = await deps.kube.get({ apiVersion: "v1", kind: "Service", namespace, name });
  if (service === null) return problem("does not exist");
  const isOwn = objectAt(service.metadata, "labels")[BUNDLE_LABEL] === deps.bundle;
  if (http !== undefined && !isOwn && !isOfReleases(service, deps.releases ?? []))
    return problem("is not part of this bundle");
  const found = servicePort(service, check.port);
  if ("problem" in found) return problem(found.problem);
  // The cluster IP is a safe target, because the API server accepts only addresses from the
  // cluster's range for Services.
  const ip = String(objectAt(service, "spec")["clusterIP"]);
  if (isIP(ip) === 0) return problem("has no cluster IP");
  if (await hasAddedEndpoints(deps.kube, namespace, name)) return problem("has an EndpointSlice from a bundle");
  const address =
    deps.pod === undefined ? { ip, port: found.port } : podAddress(await deps.kube.get(deps.pod), found.targetPort);
  if (address === null) return problem("has no Pod of this version with its target port");
  const path = http?.path ?? `/api/v1/query?${new URLSearchParams({ query: prometheus?.query ?? "" })}`;
  const answer = await askService(
    { ...address, name: `${name}.${namespace}.svc`, path, readsBody: http === undefined },
    deps,
  );
  if ("problem" in answer) return problem(answer.problem);
  const { status, body } = answer;
  if (prometheus !== undefined) return queryResult(prometheus, status, body);
  return status >= 200 && status < 300 ? { outcome: "passed" } : problem(`answers ${status} to GET ${path}`);
}

/** A HelmChartConfig does not tell the namespace of its release. */
function isOfReleases({ metadata }: KubeObject, installers: readonly KubeObject[]): boolean {
  const { [RELEASE_NAME]: name, [RELEASE_NAMESPACE]: namespace } = objectAt(metadata, "annotations");
  return installers.some((installer) => {
    if (installer.kind === "HelmChartConfig") return installer.metadata.name === name;
    const release = releaseOf(installer);
    return release.name === name && release.namespace === namespace;
  });
}

function podAddress(pod: KubeObject | null, targetPort: Json): { ip: string; port: number } | null {
  if (pod === null) return null;
  const ip = String(objectAt(pod, "status")["podIP"]);
  const ports = objectsAt(objectAt(pod, "spec"), "containers").flatMap((container) => objectsAt(container, "ports"));
  const port = ports.find(({ name }) => name === targetPort)?.["containerPort"] ?? targetPort;
  return isIP(ip) !== 0 && typeof port === "number" ? { ip, port } : null;
}

/** A bundle could point a Service to any address with an EndpointSlice of its own. */
async function hasAddedEndpoints(kube: CheckDeps["kube"], namespace: string, name: string): Promise<boolean> {
  const kind = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" };
  try {
    const { objects } = await kube.list(kind, { namespace, labels: `kubernetes.io/service-name=${name}` });
    // The bundle label proves nothing here, because Kubernetes copies it from the Service to its
    // own slices.
    return objects.some((slice) => managedFieldsEntries(slice).some(isOurApply));
  } catch (error) {
    // If the agent cannot list EndpointSlices, it cannot apply them either.
    if (error instanceof KubeError && (error.status === 403 || error.errorClass === "missing-kind")) return false;
    throw error;
  }
}
