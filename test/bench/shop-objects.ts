import type { JsonObject, KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { until } from "../lab/demo/stage.ts";

const NAMESPACE = "shop";
const OTHER_NAMESPACES = ["office", "telemetry"];
const IMAGE = `registry.example/till:1.0.0@sha256:${"ab".repeat(32)}`;
const PODS_PER_NAMESPACE = 30;

export const BUNDLES: readonly string[] = times(12, (index) => `pos-${index}`);

/** Each bundle has 25 objects. In the first bundle, 21 of them are CRDs of 20 KB. */
export function objectsOf(bundle: string): KubeObject[] {
  const apps = times(2, (index) => `${bundle}-app-${index}`);
  const rest =
    bundle === BUNDLES[0]
      ? times(21, customResourceDefinition)
      : times(21, (index) => configMap(`${bundle}-settings-${index}`, NAMESPACE));
  return [...apps.map((app) => deployment(app, NAMESPACE, 1)), ...apps.map(service), ...rest];
}

/**
 * Creates 3,000 objects of no bundle, a third of them in the namespace of the bundles. Returns the
 * API paths of the Pods in that namespace.
 */
export async function addForeignObjects(cluster: Cluster): Promise<string[]> {
  const namespaces = [NAMESPACE, ...OTHER_NAMESPACES];
  const spread = (count: number, make: (name: string, namespace: string) => KubeObject) =>
    times(count, (index) => make(`foreign-${index}`, namespaces[index % namespaces.length] ?? ""));
  for (const name of namespaces) await create(cluster, { apiVersion: "v1", kind: "Namespace", metadata: { name } });
  const objects = [
    ...spread(3, (name, namespace) => deployment(name, namespace, PODS_PER_NAMESPACE)),
    ...spread(200, secret),
    ...spread(1_500, configMap),
    ...spread(1_210, event),
  ].values();
  const createNext = async (): Promise<void> => {
    for (const object of objects) await create(cluster, object);
  };
  await Promise.all(times(8, createNext));
  const path = `/api/v1/namespaces/${NAMESPACE}/pods`;
  let pods: KubeObject[] = [];
  await until("the Pods of no bundle", 600_000, async () => {
    pods = (await ask(cluster, "GET", `${path}?fieldSelector=status.phase=Running`)).body["items"] as KubeObject[];
    return pods.length === PODS_PER_NAMESPACE;
  });
  return pods.map(({ metadata }) => `${path}/${metadata.name}`);
}

/** Changes a condition of the Pod, as the controller of a readiness gate does. */
export async function changeStatus(cluster: Cluster, pod: string, number: number): Promise<void> {
  const conditions = [{ type: "example.com/probed", status: "True", message: `probe ${number}` }];
  const type = "application/strategic-merge-patch+json";
  const { status } = await ask(cluster, "PATCH", `${pod}/status`, { status: { conditions } }, type);
  if (status !== 200) throw new Error(`the change of ${pod} was answered with ${status}`);
}

async function create(cluster: Cluster, object: KubeObject): Promise<void> {
  const { apiVersion, kind, metadata } = object;
  const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
  const scope = kind === "Namespace" ? "" : `/namespaces/${String(metadata["namespace"])}`;
  const { status, body } = await ask(
    cluster,
    "POST",
    `${group}${scope}/${kind.toLowerCase()}s`,
    object,
    "application/json",
  );
  if (status !== 201) throw new Error(`${kind} ${metadata.name} was refused: ${String(body["message"])}`);
}

function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_value, index) => make(index));
}

function configMap(name: string, namespace: string): KubeObject {
  const data = Object.fromEntries(times(10, (index) => [`setting-${index}`, `value ${index} of ${name}`]));
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data };
}

function secret(name: string, namespace: string): KubeObject {
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace },
    stringData: { release: "x".repeat(100_000) },
  };
}

function event(name: string, namespace: string): KubeObject {
  const involvedObject = { apiVersion: "v1", kind: "ConfigMap", name, namespace };
  return {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name, namespace },
    involvedObject,
    reason: "Loaded",
    type: "Normal",
  };
}

function service(name: string): KubeObject {
  const spec = { selector: { app: name }, ports: [{ name: "http", port: 80, targetPort: 8080, protocol: "TCP" }] };
  return { apiVersion: "v1", kind: "Service", metadata: { name, namespace: NAMESPACE }, spec };
}

function deployment(name: string, namespace: string, replicas: number): KubeObject {
  const labels = { app: name };
  const container = {
    name: "app",
    image: IMAGE,
    env: times(5, (index) => ({ name: `SETTING_${index}`, value: `value ${index}` })),
    ports: [{ name: "http", containerPort: 8080, protocol: "TCP" }],
    readinessProbe: { httpGet: { path: "/ready", port: "http" } },
  };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, namespace }, spec };
}

function customResourceDefinition(number: number): KubeObject {
  const field = (index: number): [string, JsonObject] => [
    `field${index}`,
    { type: "string", description: `Field ${index} of device ${number}. ${"It is described at length. ".repeat(5)}` },
  ];
  const spec = { type: "object", properties: Object.fromEntries(times(100, field)) };
  const schema = { openAPIV3Schema: { type: "object", properties: { spec } } };
  const plural = `device${number}s`;
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.shop.example.com` },
    spec: {
      group: "shop.example.com",
      scope: "Namespaced",
      names: { plural, singular: `device${number}`, kind: `Device${number}` },
      versions: [{ name: "v1", served: true, storage: true, schema }],
    },
  };
}
