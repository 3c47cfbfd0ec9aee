/** A small shop, and the edits from which `long/losses.node.test.ts` draws its versions. */
import { stringify } from "yaml";
import type { Random } from "../../shared/ports.ts";

const SECOND_PORT = 8081;

/**
 * The image serves `/www` at the port in `PORT`, and at a second port that no manifest declares.
 */
export const SERVER = `httpd -p ${SECOND_PORT} -h /www; exec httpd -f -p \${PORT:-8080} -h /www`;

const USUAL = {
  build: "1",
  deployment: "web",
  label: "web",
  selector: "web" as string | null,
  service: "web",
  backend: "web",
  backendPort: 80,
  listensOn: 8080,
  declares: 8080 as number | null,
  targetPort: 8080 as number | string,
  hasProbe: true,
  claim: "receipts",
  configMap: "prices",
  reads: "prices",
  keys: ["tax", "unused"],
  account: "scanner" as string | null,
  nodeSelector: {} as Record<string, string>,
  hasDatabase: true,
  databasePod: null as string | null,
  quota: "1Gi",
};

export type ShopFiles = typeof USUAL;

/** Shops differ in whether their Pods declare ports and have probes. */
export function drawShop(random: Random): ShopFiles {
  return { ...USUAL, declares: random() < 0.7 ? 8080 : null, hasProbe: random() < 0.7 };
}

type Edits = Readonly<Record<string, (shop: ShopFiles) => Partial<ShopFiles>>>;

/** Only the cluster says whether a version works. The two lists just keep the draw balanced. */
const MEANT_WELL: Edits = {
  "restart the Pods": () => ({ build: "2" }),
  "change a label and its selector": () => ({ label: "till", selector: "till" }),
  "rename the Deployment": () => ({ deployment: "till" }),
  "rename the Service and its backend": () => ({ service: "till", backend: "till" }),
  "send the Ingress to an operator's Service": () => ({ backend: "operated" }),
  "send the Service to an operator's Pods": () => ({ selector: "operated" }),
  "narrow a Service to one Pod": () => ({ databasePod: "db-0" }),
  "name the target port": ({ listensOn }) => ({ declares: listensOn, targetPort: "http" }),
  "use an undeclared port": () => ({ targetPort: SECOND_PORT }),
  "declare only another port": () => ({ declares: SECOND_PORT }),
  "move to a new port": ({ declares }) => ({ listensOn: 9090, declares: declares && 9090, targetPort: 9090 }),
  "rename a ConfigMap and its use": () => ({ configMap: "costs", reads: "costs" }),
  "drop an unused key": () => ({ keys: ["tax"] }),
  "select Linux nodes": () => ({ nodeSelector: { "kubernetes.io/os": "linux" } }),
  "lower the quota to its use": () => ({ quota: "40Mi" }),
};

const MISTAKES: Edits = {
  "mistype the selector": () => ({ selector: "wbe" }),
  "change only the label": () => ({ label: "till" }),
  "drop the selector": () => ({ selector: null }),
  "select a missing Pod": () => ({ databasePod: "db-1" }),
  "drop the database": () => ({ hasDatabase: false }),
  "mistype the port's number": () => ({ targetPort: 8008 }),
  "mistype the port's name": () => ({ targetPort: "htpp" }),
  "move the port without the program": ({ declares }) => ({ declares: declares && 9090, targetPort: 9090 }),
  "move the program without the port": () => ({ listensOn: 9090 }),
  "mistype the backend": () => ({ backend: "wbe" }),
  "mistype the backend's port": () => ({ backendPort: 8080 }),
  "rename only the Service": () => ({ service: "till" }),
  "rename only the ConfigMap": () => ({ configMap: "costs" }),
  "drop a key": () => ({ keys: ["unused"] }),
  "drop a ServiceAccount": () => ({ account: null }),
  "mistype the node selector": () => ({ nodeSelector: { "kubernetes.io/os": "Linux" } }),
  "rename the claim": () => ({ claim: "bills" }),
  "lower the quota below its use": () => ({ quota: "10Mi" }),
};

/** Makes one or two edits. In half of the versions, the last one is meant as a mistake. */
export function drawVersion(shop: ShopFiles, random: Random): { edits: string[]; files: ShopFiles } {
  const lists = [...(random() < 0.5 ? [MEANT_WELL] : []), random() < 0.5 ? MEANT_WELL : MISTAKES];
  const drawn = lists.flatMap((list) => {
    const index = Math.floor(random() * Object.keys(list).length);
    return Object.entries(list).slice(index, index + 1);
  });
  const files = { ...shop };
  for (const [, edit] of drawn) Object.assign(files, edit(files));
  return { edits: drawn.map(([name]) => name), files };
}

function workload(kind: string, name: string, role: string, container: object, pod: object = {}): object {
  const containers = [{ name: "app", resources: { requests: { memory: "10Mi" } }, ...container }];
  const template = {
    metadata: { labels: { app: name, role } },
    spec: { terminationGracePeriodSeconds: 1, containers, ...pod },
  };
  const ofKind = { StatefulSet: { serviceName: name }, Deployment: { strategy: { type: "Recreate" } } }[kind];
  const spec = { selector: { matchLabels: { app: name } }, template, ...ofKind };
  return { apiVersion: "apps/v1", kind, metadata: { name }, spec };
}

function core(kind: string, name: string, rest: object): object {
  return { apiVersion: "v1", kind, metadata: { name }, ...rest };
}

function service(name: string, selector: object | undefined, targetPort: number | string = 8080): object {
  return core("Service", name, { spec: { selector, ports: [{ port: 80, targetPort }] } });
}

function inNamespace(namespace: string, objects: readonly (object | false | null)[]): string {
  return objects
    .filter((object): object is { metadata: object } => Boolean(object))
    .map((object) => ({ ...object, metadata: { ...object.metadata, namespace } }))
    .map((object) => `---\n${stringify(object, { aliasDuplicateObjects: false, version: "1.1" })}`)
    .join("");
}

/** No bundle has these objects, as if an operator had created them. It shows the same receipts. */
export function operatedObjects(namespace: string, image: string): string {
  const container = { image, volumeMounts: [{ name: "data", mountPath: "/www/data" }] };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: USUAL.claim } }];
  const ports = [{ name: "http", containerPort: 8080 }];
  return inNamespace(namespace, [
    workload("Deployment", "operated", "operated", { ...container, ports }, { volumes }),
    service("operated", { role: "operated" }),
  ]);
}

export function manifestsOf(files: ShopFiles, namespace: string, image: string): string {
  const web = {
    image,
    env: [
      { name: "BUILD", value: files.build },
      { name: "PORT", value: String(files.listensOn) },
    ],
    ...(files.declares !== null && { ports: [{ name: "http", containerPort: files.declares }] }),
    ...(files.hasProbe && { readinessProbe: { tcpSocket: { port: files.listensOn }, periodSeconds: 2 } }),
    volumeMounts: [{ name: "data", mountPath: "/www/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: files.claim } }];
  const env = [{ name: "TAX", valueFrom: { configMapKeyRef: { name: files.reads, key: "tax" } } }];
  const scanner = { nodeSelector: files.nodeSelector, serviceAccountName: USUAL.account };
  const backend = { service: { name: files.backend, port: { number: files.backendPort } } };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const ofDatabase = files.databasePod && { "statefulset.kubernetes.io/pod-name": files.databasePod };
  return inNamespace(namespace, [
    workload("Deployment", files.deployment, files.label, web, { volumes }),
    service(files.service, files.selector === null ? undefined : { role: files.selector }, files.targetPort),
    { ...core("Ingress", "door", { spec: { defaultBackend: backend } }), apiVersion: "networking.k8s.io/v1" },
    core("PersistentVolumeClaim", files.claim, { spec: claim }),
    files.hasDatabase && workload("StatefulSet", "db", "db", { image }),
    service("db", { role: "db", ...ofDatabase }),
    workload("DaemonSet", "scanner", "scanner", { image, env }, scanner),
    service("scanner", { role: "scanner" }),
    core("ConfigMap", files.configMap, { data: Object.fromEntries(files.keys.map((key) => [key, "7"])) }),
    files.account !== null && core("ServiceAccount", files.account, {}),
    core("ResourceQuota", "shop", { spec: { hard: { "requests.memory": files.quota } } }),
  ]);
}
