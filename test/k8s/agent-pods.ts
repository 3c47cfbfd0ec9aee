import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Status } from "../../agent/status/status.ts";
import { type JsonObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { type Program, startProgram } from "../lab/demo/program.ts";
import { freePort } from "../support/free-port.ts";

const NAMESPACE = "/api/v1/namespaces/skerry-system";
const PODS = `${NAMESPACE}/pods`;
const DIST = join(import.meta.dirname, "../../dist");
const VOLUMES = "/api/v1/persistentvolumes";
const VOLUME = "skerry-agent-pods";

interface Running {
  program: Program | null;
  port: number;
  restarts: number;
  isReady: boolean | null;
}

interface AgentPodOptions {
  /** Added to agent.yaml. */
  config?: string;
  /** Name of the node, which an agent reports as its hostname. */
  node?: string;
  /** Between two looks at the pods. */
  pauseMs?: number;
  /** Folders of released programs, by the tag of their image. Other tags run `dist/`. */
  programs?: ReadonlyMap<string, string> | undefined;
}

export interface AgentPods {
  /** The folder that all pods mount as /var/lib/skerry. */
  readonly volume: string;
  /** Names of the pods with a process. */
  running(): string[];
  /** Kills the processes of a Deployment at once, as a crash does. They start again. */
  kill(deployment: string): Promise<void>;
  /** Kills all processes, as a loss of power does. None starts until `switchOn`. */
  switchOff(): Promise<void>;
  switchOn(): void;
  /** What the site page of a Deployment's agent says. */
  status(deployment: string): Promise<Status>;
  /** The log of all processes of a Deployment. */
  logFile(deployment: string): string;
  stop(): Promise<void>;
}

/**
 * Does the work of the kubelet for the pods of agents: runs the real program with the ConfigMap,
 * the Secrets, the environment and the service account of the pod, restarts it when it ends, and
 * reports its readiness. Images with `broken` in their name cannot be pulled.
 */
export function playAgentPods(
  cluster: Cluster,
  { config: extraConfig = "", node = "node-1", pauseMs = 200, programs }: AgentPodOptions = {},
): AgentPods {
  const dir = mkdtempSync(join(tmpdir(), "skerry-agent-pods-"));
  const volume = join(dir, "volume");
  mkdirSync(volume);
  const pods = new Map<string, Running>();
  const stopping = new AbortController();
  let hasVolume = false;
  let isBound = false;
  let isOn = true;

  const get = async (path: string): Promise<JsonObject> => {
    const { status, body } = await ask(cluster, "GET", path);
    return status === 200 ? (body as JsonObject) : {};
  };
  const logFile = (deployment: string) => join(dir, `${deployment}.log`);
  const deploymentOf = (pod: string) => pod.replace(/-[a-z0-9]+-[a-z0-9]+$/, "");

  async function mount(name: string, spec: JsonObject, port: number): Promise<string> {
    const folder = join(dir, name);
    const files: [string, string][] = [];
    for (const volumeSource of objectsAt(spec, "volumes")) {
      const sources = objectsAt(objectAt(volumeSource, "projected"), "sources");
      const at = volumeSource["name"] === "sources" ? "skerry-sources" : "skerry";
      for (const source of sources.length === 0 ? [volumeSource] : sources) {
        const map = objectAt(source, "configMap")["name"];
        const secret = objectAt(source, "secret")["name"] ?? objectAt(source, "secret")["secretName"];
        const content = await (map === undefined
          ? secret === undefined
            ? Promise.resolve({})
            : get(`${NAMESPACE}/secrets/${String(secret)}`)
          : get(`${NAMESPACE}/configmaps/${String(map)}`));
        for (const [key, value] of Object.entries(objectAt(content, "data")))
          files.push([
            join(at, key),
            map === undefined ? Buffer.from(String(value), "base64").toString() : String(value),
          ]);
      }
    }
    const account = `${NAMESPACE}/serviceaccounts/${String(spec["serviceAccountName"])}/token`;
    const { body } = await ask(cluster, "POST", account, { spec: { expirationSeconds: 3600 } }, "application/json");
    files.push(["token", String(objectAt(body as JsonObject, "status")["token"])]);
    for (const [path, text] of files) {
      const own = text
        .replaceAll("/var/lib/skerry", volume)
        .replaceAll("/etc/skerry", join(folder, "skerry"))
        .replaceAll("0.0.0.0:9464", `127.0.0.1:${port}`);
      const ca = cluster.caFile === null ? "" : `, caFile: ${cluster.caFile}`;
      const kube = `kube: { server: "${cluster.server}", tokenFile: ${join(folder, "token")}${ca} }`;
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), path === "skerry/agent.yaml" ? `${own}\n${kube}\n${extraConfig}` : own);
    }
    return join(folder, "skerry/agent.yaml");
  }

  async function run(pod: JsonObject, running: Running): Promise<void> {
    const name = String(objectAt(pod, "metadata")["name"]);
    const [container = {}] = objectsAt(objectAt(pod, "spec"), "containers");
    if (String(container["image"]).includes("broken")) return;
    running.port = running.port === 0 ? await freePort() : running.port;
    const config = await mount(name, objectAt(pod, "spec"), running.port);
    const env = Object.fromEntries(
      objectsAt(container, "env").map(({ name: key, value }) => [String(key), String(value ?? node)]),
    );
    // Where the tests themselves run in a Pod, the agent must not use the DNS of that cluster.
    env["KUBERNETES_SERVICE_HOST"] = "";
    const tag = /skerry-agent:([^@]+)/.exec(String(container["image"]))?.[1] ?? "";
    const program = join(programs?.get(tag) ?? DIST, "skerry-agent.js");
    running.program = startProgram(name, program, ["run", "--config", config], logFile(deploymentOf(name)), env);
  }

  async function report(name: string, running: Running): Promise<void> {
    const { port, program } = running;
    const isReady =
      program !== null &&
      (await fetch(`http://127.0.0.1:${port}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      ));
    if (isReady === running.isReady) return;
    const status = isReady ? "True" : "False";
    const at = new Date().toISOString();
    const conditions = ["Initialized", "Ready", "ContainersReady", "PodScheduled"].map((type) => {
      return { type, status: type === "Ready" || type === "ContainersReady" ? status : "True", lastTransitionTime: at };
    });
    const state = program === null ? { waiting: { reason: "ImagePullBackOff" } } : { running: { startedAt: at } };
    const containers = [
      { name: "agent", image: "", imageID: "", ready: isReady, restartCount: running.restarts, state },
    ];
    const phase = program === null ? "Pending" : "Running";
    const next = { status: { phase, podIP: "127.0.0.1", conditions, containerStatuses: containers } };
    const { status: code } = await ask(cluster, "PATCH", `${PODS}/${name}/status`, next);
    if (code === 200) running.isReady = isReady;
  }

  /** There is no storage class. The pods share one folder anyway. */
  async function bindVolume(): Promise<void> {
    if (hasVolume || isBound) return;
    const claim = await get(`${NAMESPACE}/persistentvolumeclaims/skerry-agent`);
    const { phase } = objectAt(claim, "status");
    isBound = phase === "Bound";
    if (phase !== "Pending") return;
    const { accessModes, resources } = objectAt(claim, "spec");
    const spec = {
      accessModes,
      capacity: objectAt({ resources: resources ?? {} }, "resources")["requests"],
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: "skerry-system", name: "skerry-agent" },
      hostPath: { path: "/var/lib/skerry" },
    };
    await ask(cluster, "POST", VOLUMES, { metadata: { name: VOLUME }, spec }, "application/json");
    hasVolume = true;
  }

  async function round(): Promise<void> {
    await bindVolume();
    const found = objectsAt(await get(`${PODS}?labelSelector=app%3Dskerry-agent`), "items");
    const alive = found.filter((pod) => {
      const { deletionTimestamp } = objectAt(pod, "metadata");
      return deletionTimestamp === undefined && objectAt(pod, "spec")["nodeName"] !== undefined;
    });
    const names = new Set(alive.map((pod) => String(objectAt(pod, "metadata")["name"])));
    for (const [name, { program }] of pods) {
      if (names.has(name)) continue;
      pods.delete(name);
      await program?.stop();
    }
    for (const pod of alive) {
      const name = String(objectAt(pod, "metadata")["name"]);
      const running = pods.get(name) ?? { program: null, port: 0, restarts: 0, isReady: null };
      pods.set(name, running);
      if (running.program?.hasEnded === true) {
        running.program = null;
        running.restarts += 1;
      }
      if (running.program === null && isOn) await run(pod, running);
      await report(name, running);
    }
  }

  const playing = (async () => {
    while (!stopping.signal.aborted) {
      // The API server may be away for a while.
      await round().catch((error: unknown) => appendFileSync(join(dir, "kubelet.log"), `${String(error)}\n`));
      await sleep(pauseMs);
    }
  })();
  return {
    volume,
    running: () => [...pods].flatMap(([name, { program }]) => (program === null ? [] : [name])),
    kill: async (deployment) => {
      for (const [name, { program }] of pods) if (deploymentOf(name) === deployment) await program?.kill();
    },
    switchOff: async () => {
      isOn = false;
      for (const { program } of pods.values()) await program?.kill();
    },
    switchOn: () => {
      isOn = true;
    },
    status: async (deployment) => {
      const found = [...pods].find(([name]) => deploymentOf(name) === deployment);
      const response = await fetch(`http://127.0.0.1:${found?.[1].port}/status.json`);
      return (await response.json()) as Status;
    },
    logFile,
    stop: async () => {
      stopping.abort();
      await playing;
      await Promise.all([...pods.values()].map(({ program }) => program?.stop()));
      if (hasVolume) await ask(cluster, "DELETE", `${VOLUMES}/${VOLUME}`);
      rmSync(dir, { recursive: true, force: true });
    },
  };
}
