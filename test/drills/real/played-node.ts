/** Plays the kubelet, the volume provisioner and kube-proxy of a site's only node. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { Kube } from "../../../agent/kube/kube.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { volumeFor } from "../../k8s/played-volume.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { type Program, SCANNER } from "./objects.ts";

const NODE = "/api/v1/nodes/node-1";
const STRATEGIC = "application/strategic-merge-patch+json";

export class PlayedNode {
  readonly #cluster: Cluster;
  readonly #kube: Kube;
  readonly #clock: Clock;
  readonly #servers: Server[] = [];
  #isDiskFull = false;
  #addresses = 0;

  constructor(cluster: Cluster, kube: Kube, clock: Clock) {
    [this.#cluster, this.#kube, this.#clock] = [cluster, kube, clock];
  }

  async start(): Promise<void> {
    await ask(this.#cluster, "DELETE", "/api/v1/nodes/node-2");
    const room = { [SCANNER]: "1" };
    await this.#patch(NODE, { capacity: room, allocatable: room });
  }

  stop(): void {
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  /** An example of `type` is "apps/v1 Deployment". */
  async list(type: string, labels?: string): Promise<KubeObject[]> {
    const [apiVersion = "", kind = ""] = type.split(" ");
    return (await this.#kube.list({ apiVersion, kind }, { namespace: "shop", ...(labels && { labels }) })).objects;
  }

  /** Answers at this address of a Service, as long as Kubernetes has a ready endpoint for it. */
  async serve(service: string, address: string, port: number): Promise<void> {
    const hasEndpoint = async (): Promise<boolean> =>
      (await this.list("discovery.k8s.io/v1 EndpointSlice", `kubernetes.io/service-name=${service}`))
        .flatMap((slice) => objectsAt(slice, "endpoints"))
        .some((endpoint) => objectAt(endpoint, "conditions")["ready"] === true);
    const server = createServer((_, response) => {
      hasEndpoint().then(
        (has) => (has ? response.end() : response.destroy()),
        () => response.destroy(),
      );
    });
    this.#servers.push(server);
    await once(server.listen(port, address), "listening");
  }

  /** Makes one pass. Returns true if the node, the scheduler or a provisioner has work left. */
  async play(): Promise<boolean> {
    const [pods, claims] = await Promise.all([this.list("v1 Pod"), this.list("v1 PersistentVolumeClaim")]);
    const unbound = claims.filter((claim) => objectAt(claim, "status")["phase"] === "Pending");
    for (const claim of unbound)
      await this.#kube.apply(volumeFor(claim), { manager: "provisioner", force: true, dryRun: false });
    let isBusy = unbound.length > 0;
    for (const pod of pods) isBusy = (await this.#playPod(pod)) || isBusy;
    return isBusy;
  }

  async #playPod(pod: KubeObject): Promise<boolean> {
    const [spec, status] = [objectAt(pod, "spec"), objectAt(pod, "status")];
    if ("deletionTimestamp" in pod.metadata) return true;
    if (!("nodeName" in spec)) return !("conditions" in status) || "nominatedNodeName" in status;
    if (status["phase"] === "Succeeded" || status["phase"] === "Failed") return false;
    const next = this.#isDiskFull ? this.#evicted() : await this.#statusOf(pod);
    if (next === null) return false;
    await this.#patch(`/api/v1/namespaces/shop/pods/${pod.metadata.name}`, next);
    return true;
  }

  /** Returns null if the Pod has the status that it deserves. */
  async #statusOf(pod: KubeObject): Promise<JsonObject | null> {
    const [spec, status] = [objectAt(pod, "spec"), objectAt(pod, "status")];
    if (status["phase"] !== "Pending") return null;
    const { name = "", image = "" } = objectsAt(spec, "containers")[0] ?? {};
    const program = /\/([\w-]+)@/.exec(String(image))?.[1] as Program;
    const report = (phase: string, state: JsonObject, more: JsonObject = {}): JsonObject => {
      const ready = "running" in state;
      const container = { name, image, imageID: image, ready, started: ready, restartCount: 0, state, ...more };
      this.#addresses += 1;
      const podIP = status["podIP"] ?? `192.0.2.${this.#addresses}`;
      const addresses = { podIP, podIPs: [{ ip: podIP }] };
      return { phase, startTime: this.#now(), ...addresses, ...this.#readiness(ready), containerStatuses: [container] };
    };
    const waiting = await this.#missingConfig(spec);
    if (waiting !== null) return "containerStatuses" in status ? null : report("Pending", { waiting });
    const exitCode = { crashes: 1, arm64: 255 }[program as string] ?? 0;
    const times = { startedAt: this.#now(), finishedAt: this.#now() };
    const ended = { terminated: { exitCode, reason: exitCode === 0 ? "Completed" : "Error", ...times } };
    if (spec["restartPolicy"] === "Never") return report(exitCode === 0 ? "Succeeded" : "Failed", ended);
    if (exitCode !== 0)
      return report("Running", { waiting: { reason: "CrashLoopBackOff" } }, { restartCount: 4, lastState: ended });
    if (program === "fills-disk") await this.#fillDisk();
    return report("Running", { running: { startedAt: this.#now() } });
  }

  /** Looks for the ConfigMaps, Secrets and keys that the first container reads through its environment. */
  async #missingConfig(spec: JsonObject): Promise<JsonObject | null> {
    const [container = {}] = objectsAt(spec, "containers");
    const variables = objectsAt(container, "env").map((variable) => objectAt(variable, "valueFrom"));
    for (const source of [...objectsAt(container, "envFrom"), ...variables]) {
      const field = Object.keys(source).find((key) => /^(?:configMap|secret)/.test(key));
      const { name, key, optional } = objectAt(source, field ?? "");
      if (field === undefined || optional === true) continue;
      const kind = field.startsWith("secret") ? "Secret" : "ConfigMap";
      const found = await this.#kube.get({ apiVersion: "v1", kind, namespace: "shop", name: String(name) });
      const reason = "CreateContainerConfigError";
      if (found === null) return { reason, message: `${kind.toLowerCase()} "${name}" not found` };
      if (typeof key === "string" && !(key in objectAt(found, "data")))
        return { reason, message: `couldn't find key ${key} in ${kind} shop/${name}` };
    }
    return null;
  }

  /** The data is in a volume claim, so the eviction of Pods frees nothing. */
  async #fillDisk(): Promise<void> {
    this.#isDiskFull = true;
    const pressure = { type: "DiskPressure", status: "True", reason: "KubeletHasDiskPressure" };
    await this.#patch(NODE, { conditions: [{ ...pressure, lastTransitionTime: this.#now() }] });
  }

  #evicted(): JsonObject {
    const message = "The node was low on resource: ephemeral-storage.";
    return { phase: "Failed", reason: "Evicted", message, ...this.#readiness(false) };
  }

  #readiness(isReady: boolean): JsonObject {
    const [status, lastTransitionTime] = [isReady ? "True" : "False", this.#now()];
    return { conditions: ["ContainersReady", "Ready"].map((type) => ({ type, status, lastTransitionTime })) };
  }

  #now(): string {
    return new Date(this.#clock.now()).toISOString().replace(/\.\d+/, "");
  }

  async #patch(path: string, status: JsonObject): Promise<void> {
    const answer = await ask(this.#cluster, "PATCH", `${path}/status`, { status }, STRATEGIC);
    if (answer.status >= 300 && answer.status !== 404) throw new Error(`${path}: ${JSON.stringify(answer.body)}`);
  }
}
