import { bad, type Finding, ok } from "../../shared/finding.ts";
import { DEPLOYMENT_VARIABLE } from "../../shared/kubernetes/agent-deployment.ts";
import {
  COPY_NAME,
  FAILOVER_VARIABLE,
  NO_AGENT_LABEL,
  SET_UP_FAILOVER,
  STATE_SECRET,
} from "../../shared/kubernetes/agent-failover.ts";
import { listCopies } from "../features/failover/copy-pods.ts";
import { leftOutOf } from "../features/failover/state-secret.ts";
import { connect, type KubeSettings } from "../kube/connect.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import { clusterNode, isPlaceForAgent } from "../observe/nodes.ts";

/**
 * Returns no findings outside of the agent's Pod, at a site with one node, or if the API server
 * does not answer.
 */
export async function checkFailover(settings: KubeSettings, env: NodeJS.ProcessEnv): Promise<Finding[]> {
  if (env[DEPLOYMENT_VARIABLE] === undefined) return [];
  const kube = await connect(settings);
  try {
    return await failoverFindings(kube, env["SKERRY_NODE"] ?? "", env[FAILOVER_VARIABLE] !== undefined);
  } catch (error) {
    if (error instanceof KubeError) return [];
    throw error;
  } finally {
    kube.close();
  }
}

export async function failoverFindings(
  kube: Pick<Kube, "list" | "get">,
  own: string,
  isSetUp: boolean,
): Promise<Finding[]> {
  const { objects: nodes } = await kube.list({ apiVersion: "v1", kind: "Node" }, {});
  if (nodes.length < 2) return [];
  const others = nodes.map(clusterNode).filter((node) => node.name !== own && isPlaceForAgent(node));
  if (others.length === 0)
    return [ok("failover", `the agent stays on ${own}: each other node has a taint, or the label ${NO_AGENT_LABEL}`)];
  // This is not a fault. Every node may be able to use the volume, and the agent has no permission
  // to find that out.
  if (!isSetUp) return [ok("failover", `not set up. If the volume is on node ${own} only, run: ${SET_UP_FAILOVER}`)];
  const secret = await kube.get(STATE_SECRET);
  if (secret !== null && leftOutOf(secret).includes("versions")) {
    const problem = `the state of the site does not fit into the Secret ${STATE_SECRET.name}`;
    const fix = "give this site fewer bundles, or bundles with fewer objects";
    return [bad("failover", `${problem}, so on another node the agent needs its sources`, fix)];
  }
  const alive = new Set(others.flatMap(({ name, isReady }) => (isReady ? name : [])));
  const copies = (await listCopies(kube)).filter(({ node }) => alive.has(node));
  const where = (isComplete: boolean): string =>
    copies
      .flatMap((copy) => (copy.isComplete === isComplete ? copy.node : []))
      .toSorted()
      .join(", ");
  if (copies.length === 0)
    return [bad("failover", `no node other than ${own} has a copy`, `start another node, or run: ${SET_UP_FAILOVER}`)];
  if (where(false) === "") return [ok("failover", `the agent runs on ${own}, and can move to ${where(true)}`)];
  // The scheduler may choose a node with an incomplete copy, even if it lacks the agent's image.
  const fix = `if it stays so, see the state and the log of the Pod ${COPY_NAME} there, in skerry-system`;
  return [bad("failover", `the copy of versions and images is not complete on ${where(false)}`, fix)];
}
