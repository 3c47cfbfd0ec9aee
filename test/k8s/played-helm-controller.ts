/** Plays the Helm controller of k3s, without Helm. test/contract/k3s holds it to the real one. */
import { hash } from "node:crypto";
import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { UNMANAGED } from "../../shared/kubernetes/helm-releases.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";

/** Sends a request as the cluster's administrator. A PATCH is a merge patch unless `type` is set. */
export type Request = (
  method: string,
  path: string,
  body?: object,
  type?: string,
) => Promise<{ status: number; body: JsonObject }>;

const MANAGED_BY = "helmcharts.cattle.io/managed-by";
const AS_CONTROLLER = "?fieldManager=helm-controller@box";

export function requestsTo(cluster: Cluster): Request {
  return (...request) => ask(cluster, ...request) as ReturnType<Request>;
}

export function helmChartDefinition(labels: JsonObject = {}): KubeObject {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "helmcharts.helm.cattle.io", labels },
    spec: {
      group: "helm.cattle.io",
      names: { kind: "HelmChart", listKind: "HelmChartList", plural: "helmcharts", singular: "helmchart" },
      scope: "Namespaced",
      versions: [{ name: "v1", served: true, storage: true, subresources: { status: {} }, schema }],
    },
  };
}

/** Takes one step for each HelmChart. Call it again and again. */
export async function playHelmController(request: Request): Promise<void> {
  // Where the kind does not exist yet, the answer is not JSON.
  const { body } = await request("GET", "/apis/helm.cattle.io/v1/helmcharts").catch(() => ({ body: {} }));
  for (const chart of objectsAt(body, "items") as KubeObject[]) await step(chart, request);
}

async function step(chart: KubeObject, request: Request): Promise<unknown> {
  const { name, namespace } = chart.metadata;
  const path = `/apis/helm.cattle.io/v1/namespaces/${String(namespace)}/helmcharts/${name}`;
  const [jobs, jobName] = [`/apis/batch/v1/namespaces/${String(namespace)}/jobs`, `helm-install-${name}`];
  const deleteJob = () => request("DELETE", `${jobs}/${jobName}?propagationPolicy=Background`);
  const [annotations, spec] = [objectAt(chart.metadata, "annotations"), inNotationOfGo(objectAt(chart, "spec"))];
  if (UNMANAGED in annotations) return await deleteJob();
  if (!(MANAGED_BY in annotations)) {
    const metadata = { ...chart.metadata, annotations: { ...annotations, [MANAGED_BY]: "helm-controller" } };
    return await request("PUT", path + AS_CONTROLLER, { ...chart, metadata, spec }, "application/json");
  }
  const configHash = hash("sha256", stringifySorted(spec)).slice(0, 63);
  const job = await request("GET", `${jobs}/${jobName}`);
  if (job.status === 200) return JSON.stringify(job.body).includes(configHash) || (await deleteJob());
  const labels = { "helmcharts.helm.cattle.io/chart": name };
  const env = [
    { name: "FAILURE_POLICY", value: spec["failurePolicy"] ?? "reinstall" },
    { name: "CONFIG_HASH", value: configHash },
    { name: "TARGET_NAMESPACE", value: spec["targetNamespace"] ?? namespace },
  ];
  const pod = { restartPolicy: "OnFailure", containers: [{ name: "helm", image: "rancher/klipper-helm", env }] };
  const created = { metadata: { name: jobName, labels }, spec: { template: { metadata: { labels }, spec: pod } } };
  await request("POST", jobs, { apiVersion: "batch/v1", kind: "Job", ...created }, "application/json");
  return await request("PATCH", `${path}/status${AS_CONTROLLER}`, { status: { jobName } });
}

/** Go leaves out fields that are false or empty, and writes `10m` as `10m0s`. */
function inNotationOfGo(spec: JsonObject): JsonObject {
  const fields = Object.entries(spec).filter(([, value]) => value !== false && value !== "");
  return Object.fromEntries(
    fields.map(([key, value]) => [key, key === "timeout" ? String(value).replace(/m$/, "m0s") : value]),
  );
}
