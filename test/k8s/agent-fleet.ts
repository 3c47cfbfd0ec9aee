import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rbacFor } from "../../agent/rights/rbac-rules.ts";
import type { BundleView } from "../../shared/contract/api/fleet.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { VERSION } from "../../shared/version.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { AGENT_DELEGATION, type AgentVersion, rollOutAgent } from "../lab/demo/agent-version.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { DELEGATION } from "../lab/demo/fleet.ts";
import { type Stage, setStage, siteOf, until } from "../lab/demo/stage.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { type AgentPods, playAgentPods } from "./agent-pods.ts";

const NAMESPACE = "/api/v1/namespaces/skerry-system";
const DEPLOYMENTS = "/apis/apps/v1/namespaces/skerry-system/deployments";
const LEASE = "/apis/coordination.k8s.io/v1/namespaces/skerry-system/leases/skerry-agent";
const MINUTE = 60_000;

/** A site whose agent runs in its cluster. */
export interface ClusterSite {
  id: string;
  pods: AgentPods;
  /** The names of the Deployments of its agents. */
  deployments(): Promise<string[]>;
  /** The Deployment whose agent acts. */
  acting(): Promise<unknown>;
  /** What the hub knows of the agent's bundle there. */
  bundle(): Promise<BundleView | undefined>;
}

export interface AgentFleet {
  hub: Stage["hub"];
  sites: ClusterSite[];
  /** The commands of an operator, for a version of the agent. `edit` changes its Deployment. */
  rollOut(version: string, edit?: (yaml: string) => string): Promise<void>;
  /** `skerry rollout revert agent`. */
  revert(): Promise<void>;
}

/**
 * Sites `s-1`, `s-2`, each a wave of its own, with the agent of deploy/agent.yaml. `released`: the
 * installed agent, and each image with this tag, is the program of that release.
 */
export async function startAgentFleet(
  clusters: readonly Cluster[],
  undo: Undo,
  released?: string,
): Promise<AgentFleet> {
  const programs = new Map(released === undefined ? [] : [[released, releasedPrograms(released, undo)]]);
  const dir = mkdtempSync(join(tmpdir(), "skerry-token-"));
  undo.add(() => rmSync(dir, { recursive: true }));
  const hubTokenFile = join(dir, "token");
  writeFileSync(hubTokenFile, randomUUID());
  const stage = await setStage({
    hubTokenFile,
    clusters: [],
    rollout: "",
    delegations: [DELEGATION, AGENT_DELEGATION],
    say: () => {},
    undo,
  });
  const { fleet, hub } = stage;
  const sites = await Promise.all(
    clusters.map((cluster, index) => install(stage, cluster, `s-${index + 1}`, programs, undo)),
  );
  for (const { id, reportKey } of sites) await fleet.signSite({ id, labels: { wave: id }, reportKey });
  await fleet.publishTrust();
  const waves = sites.map(({ id }) => `  - { name: ${id}, sites: { wave: ${id} } }\n`).join("");
  // Only tests with this tree's agent wait for a deadline to pass.
  const deadline = released === undefined ? "40s" : "10m";
  const rollOut = (version: string, edit?: AgentVersion["edit"]) =>
    rollOutAgent(fleet, { version, waves: `waves:\n${waves}`, deadline, ...(edit && { edit }) });
  const access = ["--hub", hub.url, "--token-file", hubTokenFile, "--who", "ada"];
  const revert = async () =>
    void (await fleet.skerry("rollout", "revert", "agent", "--reason", "it is slow", ...access));
  return { hub, sites, rollOut, revert };
}

/** With exactly the rights that `skerry-agent rbac` writes. */
async function install(
  { fleet, hub }: Stage,
  cluster: Cluster,
  id: string,
  programs: ReadonlyMap<string, string>,
  undo: Undo,
): Promise<ClusterSite & { reportKey: string }> {
  const file = join(import.meta.dirname, "../../deploy/agent.yaml");
  const text = readFileSync(file, "utf8")
    .replace("fleet: shops", "fleet: demo")
    .replace("s-0017", id)
    .replace(`skerry-agent:${VERSION}`, `skerry-agent:${[...programs.keys()][0] ?? VERSION}`)
    .replace(/digest: "0+"/, `digest: ${fleet.rootDigest}`)
    .replace("https://git.example.com/fleet.git", await fleet.git("remote", "get-url", "origin"));
  const objects = readYamlDocuments(text, file).map(({ value }) => value as unknown as KubeObject);
  for (const node of ["node-1", "node-2"])
    await ask(cluster, "PATCH", `/api/v1/nodes/${node}`, { metadata: { labels: { "kubernetes.io/hostname": node } } });
  undo.add(() => removeNamespace(cluster));
  const rights = rbacFor([DELEGATION, AGENT_DELEGATION], []).objects.map(renamed);
  for (const object of [...objects.slice(0, 2), ...rights, ...objects.slice(2)]) await apply(cluster, object);
  const pods = playAgentPods(cluster, { config: "poll: 1s\nreconnect: { within: 0s, atMost: 2s }\n", programs });
  undo.add(() => pods.stop());
  const reportKey = await until("the agent has a report key", MINUTE, async () => {
    return /"reportKey":"([^"]+)"/.exec(readFileSync(pods.logFile("skerry-agent"), "utf8"))?.[1];
  });
  const get = async (path: string) => (await ask(cluster, "GET", path)).body as KubeObject;
  return {
    id,
    reportKey,
    pods,
    deployments: async () =>
      ((await get(DEPLOYMENTS))["items"] as KubeObject[]).map(({ metadata }) => metadata.name).toSorted(),
    acting: async () => objectAt(await get(LEASE), "spec")["holderIdentity"],
    bundle: async () => siteOf(await hub.view(), id)?.bundles.find(({ bundle }) => bundle === "agent"),
  };
}

/** The user of the tests has a ClusterRole with the name of the agent's. */
function renamed(object: KubeObject): KubeObject {
  if (!object.kind.startsWith("ClusterRole")) return object;
  const name = "skerry-upgrade";
  const roleRef = { ...objectAt(object, "roleRef"), name };
  return { ...object, metadata: { name }, ...(object.kind === "ClusterRoleBinding" && { roleRef }) };
}

async function apply(cluster: Cluster, object: KubeObject): Promise<void> {
  const { namespace = null, name } = object.metadata;
  const base = object.apiVersion === "v1" ? "/api/v1" : `/apis/${object.apiVersion}`;
  const place = namespace === null ? "" : `/namespaces/${String(namespace)}`;
  const path = `${base}${place}/${object.kind.toLowerCase()}s/${name}?fieldManager=test&force=true`;
  const { status, body } = await ask(cluster, "PATCH", path, object, "application/apply-patch+yaml");
  if (status >= 300) throw new Error(`${path}: ${JSON.stringify(body)}`);
}

async function removeNamespace(cluster: Cluster): Promise<void> {
  await ask(cluster, "DELETE", NAMESPACE);
  await until("the namespace is gone", 2 * MINUTE, async () => (await ask(cluster, "GET", NAMESPACE)).status === 404);
}
