import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import { type KubeObject, type ObjectRef, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Kube } from "../kube/kube.ts";
import { AGENT_NAME } from "./agent-objects.ts";
import { applyObjects, removeObject } from "./apply-install.ts";
import { COPY_DAEMON_SET, erasePod, podSpecOf } from "./failover-objects.ts";
import { FOLLOW_NAME } from "./follow-rights.ts";
import { pollUntil } from "./poll.ts";
import { PODS } from "./read-present.ts";
import { listNodes, readFolder, removePodsOfDeadNodes } from "./set-up-failover.ts";

const STEP_MS = 120_000;
const RBAC = "rbac.authorization.k8s.io/v1";
/** These can allow the agent to write its Deployment. With the first, it can restore the others. */
const BINDINGS: readonly ObjectRef[] = [
  { apiVersion: RBAC, kind: "ClusterRoleBinding", namespace: "", name: FOLLOW_NAME },
  { apiVersion: RBAC, kind: "ClusterRoleBinding", namespace: "", name: AGENT_NAME },
  { apiVersion: RBAC, kind: "RoleBinding", namespace: AGENT_NAMESPACE, name: AGENT_NAME },
];

/**
 * Stops the agent, and empties its folder on each node. Kubernetes never deletes such a folder, and
 * it may contain the keys of the site. Returns a line for each node. Throws `KubeError`.
 */
export async function eraseCopies(kube: Kube, clock: Clock): Promise<{ lines: string[]; nodesWithKeys: string[] }> {
  const folder = await readFolder(kube);
  if (folder === null) return { lines: [], nodesWithKeys: [] };
  const inNamespace = async (kind: typeof PODS): Promise<KubeObject[]> =>
    (await kube.list(kind, { namespace: AGENT_NAMESPACE })).objects;
  const listWorkloads = async (): Promise<KubeObject[]> => {
    const deployments = await inNamespace({ apiVersion: "apps/v1", kind: "Deployment" });
    const agents = deployments.filter((deployment) => isAgentDeployment(refOf(deployment)));
    return [(await kube.get(COPY_DAEMON_SET)) ?? [], agents].flat();
  };
  const [like] = (await listWorkloads()).map(podSpecOf);
  await pollUntil(clock, STEP_MS, async () => {
    const pods = await inNamespace(PODS);
    await removePodsOfDeadNodes(kube, pods);
    // An agent restores the Deployment of its bundle, and so starts its own successor, until the
    // API server refuses that. So the bindings and the workloads are deleted in each round.
    for (const binding of BINDINGS) await removeObject(kube, await kube.get(binding));
    const workloads = await listWorkloads();
    for (const workload of workloads) await removeObject(kube, workload);
    return workloads.length === 0 && !pods.some(writesToFolder);
  });
  // A Pod that has not ended in time can write the keys again after they have been erased.
  const remaining = (await inNamespace(PODS)).filter(writesToFolder);
  const nodesInUse = new Set(remaining.map((pod) => objectAt(pod, "spec")["nodeName"]));
  const erase = async (node: string, number: number): Promise<boolean> => {
    if (like === undefined) return false;
    const pod = erasePod(folder, like, node, number);
    const phase = async (): Promise<unknown> => objectAt((await kube.get(refOf(pod))) ?? {}, "status")["phase"];
    await applyObjects(kube, [pod], clock);
    await pollUntil(clock, STEP_MS, async () => ["Succeeded", "Failed"].includes(String(await phase())));
    return (await phase()) === "Succeeded";
  };
  const nodes = await listNodes(kube);
  const isErased = await Promise.all(
    nodes.map(async ({ name, isReady }, number) => isReady && (await erase(name, number)) && !nodesInUse.has(name)),
  );
  const lines = nodes.map(({ name }, number) =>
    isErased[number]
      ? `emptied ${folder} on node ${name}`
      : `node ${name} may still have the keys of the site: delete ${folder} there`,
  );
  return { lines, nodesWithKeys: nodes.filter((_, number) => !isErased[number]).map(({ name }) => name) };
}

function writesToFolder(pod: KubeObject): boolean {
  return /^skerry-(?:agent|copy)-/.test(pod.metadata.name);
}
