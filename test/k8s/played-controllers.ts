import { createServer, type Server } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import { readYamlAsKubectl } from "../../shared/yaml/yaml-documents.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { type Authority, createAuthority } from "../lab/git/certificates.ts";
import { playHelmController, requestsTo } from "./played-helm-controller.ts";

const PAUSE_MS = 250;
/**
 * Label of the cluster-wide objects that these controllers create, so that the test deletes them,
 * too.
 */
export const OF_TEST = { [BUNDLE_LABEL]: "test" };

/** Two webhooks and an aggregated API. */
const CALLED = new Set([
  "cert-manager/cert-manager-webhook",
  "ingress-nginx/ingress-nginx-controller-admission",
  "kube-system/metrics-server",
]);

/**
 * Does the work of controllers that do not run here: k3s gives addresses to Services and installs
 * HelmCharts, Longhorn creates volumes, cert-manager signs certificates, and the operator of
 * Prometheus and the system-upgrade-controller write their status.
 */
export function playControllers(cluster: Cluster): { trouble(): string | null; stop(): Promise<void> } {
  const played = new PlayedControllers(cluster);
  const running = played.run();
  return {
    trouble: () => played.trouble,
    stop: async () => {
      played.stopped = true;
      await running;
    },
  };
}

class PlayedControllers {
  stopped = false;
  /** Errors of the last round. */
  trouble: string | null = null;
  readonly #cluster: Cluster;
  readonly #authority: Authority = createAuthority();
  readonly #servers = new Map<string, Server>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async run(): Promise<void> {
    while (!this.stopped) {
      this.trouble = await this.#round().then(
        () => null,
        (error: unknown) => String(error),
      );
      await sleep(PAUSE_MS);
    }
    for (const server of this.#servers.values()) {
      server.closeAllConnections();
      server.close();
    }
  }

  async #round(): Promise<void> {
    await this.#giveAddresses();
    await this.#answerCalls();
    await this.#injectAuthority();
    for (const plural of ["clusterissuers", "issuers", "certificates"]) {
      await this.#report(`/apis/cert-manager.io/v1/${plural}`, ["Ready"]);
    }
    for (const plural of ["prometheuses", "alertmanagers"]) {
      await this.#report(`/apis/monitoring.coreos.com/v1/${plural}`, ["Reconciled", "Available"]);
    }
    await playHelmController(requestsTo(this.#cluster));
    await this.#completePlans();
    await this.#makeStorageClass();
    await this.#makeVolumes();
  }

  /** No objects where the kind does not exist yet: then the answer is not JSON. */
  async #list(path: string): Promise<KubeObject[]> {
    const { body } = await ask(this.#cluster, "GET", path).catch(() => ({ body: {} }));
    return objectsAt(body as JsonObject, "items") as KubeObject[];
  }

  async #write(method: string, path: string, object: object): Promise<void> {
    const type = method === "POST" ? "application/json" : undefined;
    const { status, body } = await ask(this.#cluster, method, path, object, type);
    // Another controller may have created or deleted it.
    if (status >= 300 && status !== 404 && status !== 409) throw new Error(`${path}: ${JSON.stringify(body)}`);
  }

  async #giveAddresses(): Promise<void> {
    for (const service of await this.#list("/api/v1/services")) {
      const isGiven = objectsAt(objectAt(objectAt(service, "status"), "loadBalancer"), "ingress").length > 0;
      if (objectAt(service, "spec")["type"] !== "LoadBalancer" || isGiven) continue;
      const status = { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } };
      await this.#write("PATCH", `${pathOf("/api/v1/services", service)}/status`, { status });
    }
  }

  async #answerCalls(): Promise<void> {
    for (const service of await this.#list("/api/v1/services")) {
      const { name, namespace } = service.metadata;
      const key = `${String(namespace)}/${name}`;
      if (!CALLED.has(key) || this.#servers.has(key)) continue;
      const server = createServer(this.#authority.issue([`${name}.${String(namespace)}.svc`]), (request, response) => {
        const chunks: Buffer[] = [];
        request.on("data", (chunk: Buffer) => chunks.push(chunk));
        request.on("end", () => {
          const answer = request.method === "POST" ? reviewed(Buffer.concat(chunks)) : resources(request.url ?? "");
          response.writeHead(answer === null ? 404 : 200, { "content-type": "application/json" });
          response.end(JSON.stringify(answer));
        });
      });
      const { clusterIP, ports } = objectAt(service, "spec");
      const [{ port }] = ports as [{ port: number }];
      await new Promise<void>((resolve, reject) => {
        server.once("error", reject).listen(port, String(clusterIP), resolve);
      });
      this.#servers.set(key, server);
    }
  }

  async #injectAuthority(): Promise<void> {
    const path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    for (const configuration of await this.#list(path)) {
      const annotations = Object.keys(objectAt(configuration.metadata, "annotations"));
      if (!annotations.some((key) => key.startsWith("cert-manager.io/inject-ca-from"))) continue;
      const [webhook] = objectsAt(configuration, "webhooks");
      if (webhook === undefined || "caBundle" in objectAt(webhook, "clientConfig")) continue;
      const value = Buffer.from(this.#authority.ca).toString("base64");
      const patch = [{ op: "add", path: "/webhooks/0/clientConfig/caBundle", value }];
      await ask(this.#cluster, "PATCH", pathOf(path, configuration), patch, "application/json-patch+json");
    }
  }

  /** Sets these conditions to True for the current generation. */
  async #report(path: string, types: readonly string[]): Promise<void> {
    for (const object of await this.#list(path)) {
      const { generation } = object.metadata;
      if (objectsAt(objectAt(object, "status"), "conditions")[0]?.["observedGeneration"] === generation) continue;
      const same = { status: "True", observedGeneration: generation, lastTransitionTime: new Date().toISOString() };
      const conditions = types.map((type) => ({ type, ...same }));
      await this.#write("PATCH", `${pathOf(path, object)}/status`, { status: { conditions } });
    }
  }

  async #completePlans(): Promise<void> {
    const path = "/apis/upgrade.cattle.io/v1/plans";
    for (const plan of await this.#list(path)) {
      const { version } = objectAt(plan, "spec");
      if (objectAt(plan, "status")["latestVersion"] === version) continue;
      const status = { latestVersion: version, conditions: [{ type: "Complete", status: "True" }] };
      await this.#write("PATCH", `${pathOf(path, plan)}/status`, { status });
    }
  }

  /** Pods of Longhorn apply the content of a ConfigMap. */
  async #makeStorageClass(): Promise<void> {
    const path = "/api/v1/namespaces/longhorn-system/configmaps/longhorn-storageclass";
    const { body } = await ask(this.#cluster, "GET", path);
    const text = objectAt(body as JsonObject, "data")["storageclass.yaml"];
    if (typeof text !== "string") return;
    const [document] = readYamlAsKubectl(text, path).documents;
    if (isJsonObject(document?.value))
      await this.#write("POST", "/apis/storage.k8s.io/v1/storageclasses", document.value);
  }

  async #makeVolumes(): Promise<void> {
    for (const claim of await this.#list("/api/v1/persistentvolumeclaims")) {
      const { name, namespace, uid } = claim.metadata;
      const { storageClassName, accessModes, resources: wanted } = objectAt(claim, "spec");
      if (objectAt(claim, "status")["phase"] !== "Pending" || storageClassName !== "longhorn") continue;
      const volume = {
        metadata: { name: `pvc-${String(uid)}`, labels: OF_TEST },
        spec: {
          storageClassName,
          accessModes,
          capacity: isJsonObject(wanted) ? wanted["requests"] : {},
          claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
          csi: { driver: "driver.longhorn.io", volumeHandle: `pvc-${String(uid)}` },
        },
      };
      await this.#write("POST", "/api/v1/persistentvolumes", volume);
    }
  }
}

function pathOf(all: string, { metadata }: KubeObject): string {
  const at = all.lastIndexOf("/");
  const where = metadata["namespace"] === undefined ? "" : `/namespaces/${String(metadata["namespace"])}`;
  return `${all.slice(0, at)}${where}${all.slice(at)}/${metadata.name}`;
}

/** A webhook that allows everything. */
function reviewed(bytes: Buffer): object {
  const { apiVersion, kind, request } = JSON.parse(bytes.toString()) as { request: { uid: string } } & JsonObject;
  return { apiVersion, kind, response: { uid: request.uid, allowed: true } };
}

/** The API description of the metrics server. */
function resources(url: string): object | null {
  if (!url.startsWith("/apis/metrics.k8s.io/v1beta1")) return null;
  return { kind: "APIResourceList", apiVersion: "v1", groupVersion: "metrics.k8s.io/v1beta1", resources: [] };
}
