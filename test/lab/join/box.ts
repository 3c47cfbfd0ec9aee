import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type JsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type AgentPods, playAgentPods } from "../../k8s/agent-pods.ts";
import { ask, type Cluster } from "../demo/cluster.ts";

const AGENT = join(import.meta.dirname, "../../../dist/skerry-agent.js");
const IMAGE = "registry.example.com/skerry-agent:0.2.0";
const DEPLOYMENTS = "/apis/apps/v1/namespaces/skerry-system/deployments";
const LEASE = "/apis/coordination.k8s.io/v1/namespaces/skerry-system/leases/skerry-agent";
/** Dozens of them share two cores. */
const PAUSE_MS = 1_000;

/** A machine with a cluster of the lab, in which the real agent runs. */
export interface Box {
  id: string;
  pods: AgentPods;
  /** Runs `skerry-agent install` with a join file, until the agent is up. */
  install(joinFile: string): Promise<void>;
  /** The names of the Deployments of its agents. */
  deployments(): Promise<string[]>;
  /** The Deployment whose agent acts. */
  acting(): Promise<unknown>;
}

/** `cluster`: made with `hasRealAgents`. `id`: also its hostname. The caller stops its pods. */
export function newBox(cluster: Cluster, id: string, dir: string): Box {
  const pods = playAgentPods(cluster, {
    config: "reconnect: { within: 0s, atMost: 5s }\n",
    node: id,
    pauseMs: PAUSE_MS,
  });
  const kubeconfig = join(dir, `${id}.kubeconfig`);
  writeFileSync(kubeconfig, JSON.stringify(kubeconfigOf(cluster)), { mode: 0o600 });
  const get = async (path: string) => (await ask(cluster, "GET", path)).body as JsonObject;
  return {
    id,
    pods,
    install: async (joinFile) => {
      const options = ["--join", joinFile, "--image", IMAGE, "--kubeconfig", kubeconfig];
      await promisify(execFile)(process.execPath, [AGENT, "install", ...options]);
    },
    deployments: async () =>
      objectsAt(await get(DEPLOYMENTS), "items").map((object) => String(objectAt(object, "metadata")["name"])),
    acting: async () => objectAt(await get(LEASE), "spec")["holderIdentity"],
  };
}

/** Without that key, clients refuse plain HTTP. */
export function kubeconfigOf({ server, adminToken }: Pick<Cluster, "server" | "adminToken">): object {
  return {
    apiVersion: "v1",
    kind: "Config",
    "current-context": "lab",
    contexts: [{ name: "lab", context: { cluster: "lab", user: "admin" } }],
    clusters: [{ name: "lab", cluster: { server, "insecure-skip-tls-verify": true } }],
    users: [{ name: "admin", user: { token: adminToken } }],
  };
}
