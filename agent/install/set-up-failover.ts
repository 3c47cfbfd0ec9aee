import type { V1Node, V1PersistentVolume, V1PersistentVolumeSpec } from "@kubernetes/client-node";
import { AppError } from "../../shared/errors.ts";
import { agentDeploymentRef } from "../../shared/kubernetes/agent-deployment.ts";
import { FAILOVER, FAILOVER_VARIABLE, NO_AGENT_LABEL, STATE_SECRET } from "../../shared/kubernetes/agent-failover.ts";
import type { AsJson, Metadata } from "../../shared/kubernetes/api-types.ts";
import { formatRef, type KubeObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import { readFailoverLease, writeFailoverLease } from "../features/failover/failover-lease.ts";
import { RELEASED } from "../features/failover/lease-rules.ts";
import { readActingLease } from "../features/upgrade/acting-lease.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import { type ClusterNode, clusterNode, isPlaceForAgent, mayRunOn } from "../observe/nodes.ts";
import { AGENT_NAME, claimObject } from "./agent-objects.ts";
import { applyObjects, removeObject } from "./apply-install.ts";
import {
  copyDaemonSet,
  FAILOVER_CONFIG,
  failoverObjects,
  folderOf,
  podSpecOf,
  SHARED_VOLUME,
  sharedVolume,
} from "./failover-objects.ts";
import { isUp } from "./plan-install.ts";
import { pollUntil } from "./poll.ts";
import { agentPods } from "./read-present.ts";

const CLAIM = refOf(claimObject(null));
/**
 * The installer's own field manager cannot be used, because an apply would then drop the fields
 * that it has set on the same objects.
 */
const APPLY = { manager: "skerry-failover", force: true, dryRun: false };
/**
 * This value of the no-agent label keeps the agent on the node with its data, until its state is
 * stored in the cluster.
 */
const UNTIL_SET_UP = "installing";
const DELETION_MS = 300_000;

/**
 * Lets the agent move between the nodes of a site that has several. Each step is idempotent.
 * Returns lines to show to the user. Throws `kube`.
 */
export async function setUpFailover(kube: Kube, clock: Clock, withinMs: number): Promise<string[]> {
  const acting = agentDeploymentRef((await readActingLease(kube))?.holder ?? AGENT_NAME);
  const agent = await kube.get(acting);
  if (agent === null) return [];
  const lines: string[] = [];
  if ((await readFolder(kube)) === null) {
    const folder = folderOf(await volumeOf(kube, await kube.get(CLAIM)));
    const nodes = (await listNodes(kube)).filter((node) => node.isReady && isPlaceForAgent(node));
    if (folder === null || nodes.length < 2) return [];
    const obstacle = await obstacleOf(kube, agent);
    if (obstacle !== null) return [`The agent cannot move to another node yet: ${obstacle}`];
    // No agent holds the failover Lease yet. It is created as released, so that the first agent
    // need not wait for it to expire.
    if ((await readFailoverLease(kube)).version === null) await writeFailoverLease(kube, RELEASED, null);
    lines.push(...(await applyObjects(kube, failoverObjects(folder), clock)));
  }
  lines.push(...(await repairFailover(kube, clock)));
  const kept = (await listNodes(kube)).filter(({ labels }) => labels[NO_AGENT_LABEL] === UNTIL_SET_UP);
  if (kept.length > 0) await untilStateIsStored(kube, clock, withinMs);
  for (const { name } of kept)
    await kube.apply({ apiVersion: "v1", kind: "Node", metadata: { name } } satisfies AsJson<V1Node>, APPLY);
  lines.push(...(await applyObjects(kube, [copyDaemonSet(String(await readFolder(kube)), agent)], clock)));
  if (kept.length === 0) return lines;
  await pollUntil(clock, withinMs, async () => isUp((await kube.get(acting)) ?? agent));
  return [...lines, "If its node dies or is drained, the agent now moves to another one."];
}

/**
 * Restores what an agent needs to start at a site where failover is set up, fully or in part.
 * Returns a line for each change. Throws `kube`.
 */
export async function repairFailover(kube: Kube, clock: Clock): Promise<string[]> {
  const folder = await readFolder(kube);
  if (folder === null) return [];
  const lines = await applyObjects(kube, failoverObjects(folder), clock);
  // A Deployment starts no Pod of a new version while the Pod of an old version exists.
  await removePodsOfDeadNodes(
    kube,
    (await agentPods(kube)).filter((pod) => !isStaying(pod)),
  );
  const claim = await kube.get(CLAIM);
  const volume = await volumeOf(kube, claim);
  const isShared = volume?.metadata.name === SHARED_VOLUME.name;
  if (claim !== null && isStaying(claim) && isShared && isStaying(volume)) return lines;
  if (volume !== null && !isShared) await releaseOwnVolume(kube, volume);
  await removeClaim(kube, claim, clock);
  // Kubernetes never binds a volume again that belonged to another volume claim.
  for (const old of [volume, await kube.get(SHARED_VOLUME)]) await removeObject(kube, old);
  await untilGone(clock, "volume", async () => (await kube.get(SHARED_VOLUME)) === null);
  const changes = await applyObjects(kube, [sharedVolume(folder), claimObject(SHARED_VOLUME.name)], clock);
  return [...lines, ...(claim === null ? [] : [`deleted ${formatRef(CLAIM)}`]), ...changes];
}

/** Returns the agent's folder on each node, or null if failover is not set up. */
export async function readFolder(kube: Kube): Promise<string | null> {
  const folder = objectAt((await kube.get(FAILOVER_CONFIG)) ?? {}, "data")[FAILOVER_VARIABLE];
  if (typeof folder === "string") return folder;
  const volume = await volumeOf(kube, await kube.get(CLAIM));
  return volume?.metadata.name === SHARED_VOLUME.name ? folderOf(volume) : null;
}

/**
 * A dead node never confirms that its Pods have ended. If an agent still runs there, the failover
 * Lease stops it.
 */
export async function removePodsOfDeadNodes(kube: Kube, pods: readonly KubeObject[]): Promise<void> {
  const dead = new Set((await listNodes(kube)).flatMap(({ name, isReady }) => (isReady ? [] : name)));
  for (const pod of pods) if (dead.has(String(objectAt(pod, "spec")["nodeName"]))) await removeObject(kube, pod, 0);
}

export async function listNodes(kube: Kube): Promise<ClusterNode[]> {
  try {
    return (await kube.list({ apiVersion: "v1", kind: "Node" }, {})).objects.map(clusterNode);
  } catch (error) {
    if (error instanceof KubeError && error.errorClass === "missing-kind") return [];
    throw error;
  }
}

/**
 * Returns why failover cannot be set up now, or null. The setup needs one more start of the agent
 * on the same node.
 */
async function obstacleOf(kube: Kube, agent: KubeObject): Promise<string | null> {
  const sources = objectsAt(objectsAt(podSpecOf(agent), "containers")[0] ?? {}, "envFrom");
  if (!sources.some((source) => objectAt(source, "configMapRef")["name"] === FAILOVER))
    return "its Deployment does not read the settings for failover. Upgrade the agent, and run this command again.";
  const [pod, other] = (await agentPods(kube)).filter(isStaying);
  if (!isUp(agent) || pod === undefined || other !== undefined)
    return "it is not ready, or an upgrade runs. Run this command again later.";
  const name = String(objectAt(pod, "spec")["nodeName"]);
  const node = await kube.get({ apiVersion: "v1", kind: "Node", namespace: "", name });
  if (NO_AGENT_LABEL in objectAt(node?.metadata ?? {}, "labels"))
    return `its node ${name} has the label ${NO_AGENT_LABEL}. Remove that, and run this command again.`;
  const [taint] = node === null ? [] : clusterNode(node).taints;
  if (taint !== undefined)
    return `its node ${name} has the taint ${String(taint["key"])}. Remove that, and run this command again.`;
  const isCordoned = objectAt(node ?? {}, "spec")["unschedulable"] === true;
  return isCordoned ? `its node is cordoned. Run \`kubectl uncordon ${name}\`, and this command again.` : null;
}

/**
 * Makes the folder outlive its volume, and labels the other nodes so that the agent can start only
 * on the node with the data.
 */
async function releaseOwnVolume(kube: Kube, volume: KubeObject): Promise<void> {
  const { required = {} } = objectAt(objectAt(volume, "spec"), "nodeAffinity");
  const pod = { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } };
  const nodes = await listNodes(kube);
  const others = nodes.filter((node) => !mayRunOn(pod, { ...node, taints: [] }));
  // If the node with the data was deleted, the agent may start on any other node.
  for (const node of others.length < nodes.length ? others : []) {
    if (NO_AGENT_LABEL in node.labels) continue;
    const metadata = { name: node.name, labels: { [NO_AGENT_LABEL]: UNTIL_SET_UP } } satisfies Metadata;
    await kube.apply({ apiVersion: "v1", kind: "Node", metadata } satisfies AsJson<V1Node>, APPLY);
  }
  const { apiVersion, kind, metadata } = volume;
  const spec = { persistentVolumeReclaimPolicy: "Retain" } satisfies AsJson<V1PersistentVolumeSpec>;
  await kube.apply(
    { apiVersion, kind, metadata: { name: metadata.name }, spec } satisfies AsJson<V1PersistentVolume>,
    APPLY,
  );
}

/**
 * A volume claim stays as long as a scheduled Pod uses it. New Pods are not scheduled in the
 * meantime.
 */
async function removeClaim(kube: Kube, claim: KubeObject | null, clock: Clock): Promise<void> {
  await removeObject(kube, claim);
  await untilGone(clock, "claim", async () => {
    if ((await kube.get(CLAIM)) === null) return true;
    const placed = (await agentPods(kube)).filter((pod) => objectAt(pod, "spec")["nodeName"] !== undefined);
    for (const pod of placed.filter(isStaying)) await removeObject(kube, pod);
    await removePodsOfDeadNodes(kube, placed);
    return false;
  });
}

async function untilGone(clock: Clock, what: string, isGone: () => Promise<boolean>): Promise<void> {
  if (await pollUntil(clock, DELETION_MS, isGone)) return;
  throw new AppError("kube", `the old ${what} of the agent is still in use`, {
    fix: "see `kubectl -n skerry-system get pods,pvc,pv`, and run this command again",
  });
}

async function untilStateIsStored(kube: Kube, clock: Clock, withinMs: number): Promise<void> {
  if (await pollUntil(clock, withinMs, async () => (await kube.get(STATE_SECRET)) !== null)) return;
  throw new AppError("kube", "the agent has not stored its state in the cluster, so it stays on its node", {
    fix: "see `kubectl -n skerry-system describe pods`: its node must not be cordoned. Then run this command again",
  });
}

async function volumeOf(kube: Kube, claim: KubeObject | null): Promise<KubeObject | null> {
  const { volumeName: name } = objectAt(claim ?? {}, "spec");
  return typeof name === "string" ? await kube.get({ ...SHARED_VOLUME, name }) : null;
}

function isStaying({ metadata }: KubeObject): boolean {
  return metadata["deletionTimestamp"] === undefined;
}
