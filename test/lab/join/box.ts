import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type JsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { VERSION } from "../../../shared/version.ts";
import { type AgentPods, playAgentPods } from "../../k8s/agent-pods.ts";
import { ask, type Cluster } from "../demo/cluster.ts";

const DIST = join(import.meta.dirname, "../../../dist");
const DEPLOYMENTS = "/apis/apps/v1/namespaces/skerry-system/deployments";
const LEASE = "/apis/coordination.k8s.io/v1/namespaces/skerry-system/leases/skerry-agent";
/** Dozens of them share two cores. */
const PAUSE_MS = 1_000;

/** A machine with a cluster of the lab, in which the real agent runs. */
export interface Box {
  id: string;
  cluster: Cluster;
  pods: AgentPods;
  /** Runs `skerry-agent install` with a join file and the tag of an image, until the agent is up. */
  install(joinFile: string, tag?: string): Promise<void>;
  /** The names of the Deployments of its agents. */
  deployments(): Promise<string[]>;
  /** The Deployment whose agent acts. */
  acting(): Promise<unknown>;
}

/**
 * The cluster must be made with `hasRealAgents`, and `id` is also the hostname. `programs` has the
 * folders of the images whose tag does not run `dist/`. The caller stops the pods.
 */
export function newBox(cluster: Cluster, id: string, dir: string, programs?: ReadonlyMap<string, string>): Box {
  const pods = playAgentPods(cluster, {
    config: "reconnect: { within: 0s, atMost: 5s }\n",
    node: id,
    pauseMs: PAUSE_MS,
    programs,
  });
  const kubeconfig = join(dir, `${id}.kubeconfig`);
  writeFileSync(kubeconfig, JSON.stringify(kubeconfigOf(cluster)), { mode: 0o600 });
  const get = async (path: string) => (await ask(cluster, "GET", path)).body as JsonObject;
  return {
    id,
    cluster,
    pods,
    install: async (joinFile, tag = VERSION) => {
      const program = join(programs?.get(tag) ?? DIST, "skerry-agent.js");
      const image = `registry.example.com/skerry-agent:${tag}`;
      const options = ["--join", joinFile, "--image", image, "--kubeconfig", kubeconfig];
      await promisify(execFile)(process.execPath, [program, "install", ...options]);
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
