import { statSync } from "node:fs";
import { bad, type Finding, ok } from "../../shared/finding.ts";
import type { AgentConfig } from "../config.ts";
import { describeNotAsking, SET_UP_NODE } from "../features/images/image-state.ts";
import { blobsOf, type ImageStore, imageStoreIn } from "../features/images/image-store.ts";
import { connect } from "../kube/connect.ts";
import { type ClusterNode, clusterNode } from "../observe/nodes.ts";
import type { Status } from "../status/status.ts";

/** Returns no findings if the agent cannot read the nodes. */
export async function checkImages(config: AgentConfig, status: Status | null): Promise<Finding[]> {
  const nodes = await readNodes(config).catch(() => []);
  if (nodes.length === 0) return [];
  const states = status?.bundles.flatMap(({ images }) => images ?? []) ?? [];
  return [await imagesFinding({ nodes, sources: config.sources, states, store: imageStoreIn(config.dataDir) })];
}

async function readNodes({ kube }: AgentConfig): Promise<ClusterNode[]> {
  const client = await connect(kube);
  const list = client.list({ apiVersion: "v1", kind: "Node" }, {});
  return (await list.finally(() => client.close())).objects.map(clusterNode);
}

interface SiteImages {
  nodes: readonly Pick<ClusterNode, "name" | "asksAgent">[];
  sources: AgentConfig["sources"];
  /** The agent's status says this about the images of its bundles. */
  states: readonly NonNullable<Status["bundles"][number]["images"]>[];
  store: ImageStore;
}

/** A site need not use the mirror, so this is a fault only if a node cannot reach a registry. */
function registryFinding(nodes: readonly string[], states: SiteImages["states"]): Finding {
  const failure = states.find(({ needsSetUp, lacksRegistry }) => needsSetUp ?? lacksRegistry);
  const cure = `run \`${SET_UP_NODE}\` on each node, and give the bundles \`imageMirror\``;
  return failure === undefined
    ? ok("images", `${describeNotAsking(nodes)}. If only the agent's connection to the hub gets out, ${cure}`)
    : bad("images", `cannot download ${failure.message}`, cure);
}

/** Verifies all stored files. The agent downloads a damaged file again. */
export async function imagesFinding({ nodes, sources, states, store }: SiteImages): Promise<Finding> {
  const fix = `run \`${SET_UP_NODE}\` there`;
  const others = nodes.flatMap(({ name, asksAgent }) => (asksAgent ? [] : name));
  if (others.length === nodes.length) return registryFinding(others, states);
  if (others.length > 0) return bad("images", describeNotAsking(others), fix);
  const bypass = states.find(({ needsSetUp }) => needsSetUp);
  if (bypass !== undefined) return bad("images", bypass.message, "set up that node");
  const images = store.images();
  let [bytes, damaged] = [0, 0];
  for (const digest of new Set(images.flatMap(blobsOf))) {
    if (await store.verify(digest)) bytes += statSync(store.blobFile(digest)).size;
    else damaged += 1;
  }
  if (damaged > 0)
    return bad(
      "images",
      `files are missing or damaged: ${damaged}`,
      "let the site reach its mirror, and check its disk",
    );
  const asking = `${nodes.length === 1 ? "node" : "nodes"} ${nodes.map(({ name }) => name).join(", ")}`;
  const only = sources.every(({ git }) => git !== undefined)
    ? "; no source is a mirror, so only sticks bring them"
    : "";
  return ok("images", `${images.length} stored for ${asking}, ${Math.ceil(bytes / 1e6)} MB, all verified${only}`);
}
