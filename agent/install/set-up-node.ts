import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import type { V1Node, V1Service } from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import { type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import { describeNotAsking, SET_UP_NODE } from "../features/images/image-state.ts";
import type { Kube } from "../kube/kube.ts";
import { MIRROR_ANNOTATION, MIRROR_PORT } from "../observe/nodes.ts";
import { AGENT_NAME } from "./agent-objects.ts";
import { applyObjects } from "./apply-install.ts";
import { JOB_VARIABLE } from "./k3s-manifest.ts";
import { K3S_REGISTRIES, nodeFilesOf } from "./node-files.ts";

/** Only the nodes and Pods of the cluster can reach the address of this Service. */
const SERVICE: KubeObject = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "skerry-images", namespace: AGENT_NAMESPACE },
  spec: { selector: { app: AGENT_NAME }, ports: [{ name: "images", port: MIRROR_PORT }] },
} satisfies AsJson<V1Service>;

/**
 * Makes containerd on this machine ask the agent for images first. containerd needs no restart.
 * `folder` is the value of `--images`. Returns a line for each change. Throws `usage`, `config` and
 * `kube`.
 */
export async function setUpNode(kube: Kube, folder: string, clock: Clock): Promise<string[]> {
  const { node, names } = await ownNode(kube);
  if (node === undefined) {
    throw new AppError("usage", `this machine, ${ownName()}, is none of the nodes ${names.join(", ")}`, {
      fix: "run the command at a node; if its name is not its hostname, set SKERRY_NODE to that name",
    });
  }
  const found = nodeFilesOf(node, folder);
  // The Job sees only the usual folders of k3s. Nobody watches it, so it must still install the
  // agent.
  const isHidden =
    found instanceof AppError || found.hosts !== folder || dirname(found.registries) !== dirname(K3S_REGISTRIES);
  if (isHidden && process.env[JOB_VARIABLE] !== undefined)
    return [`This Job cannot reach the settings of containerd on this node. Run there: ${SET_UP_NODE}`];
  if (found instanceof AppError) throw found;
  const { hosts, registries } = found;
  if (!existsSync(dirname(hosts))) {
    throw new AppError("usage", "this machine has no containerd of k3s or RKE2, or you are not root", {
      where: dirname(hosts),
      fix: "use sudo at the node; with another distribution, name the `config_path` of containerd: --images /etc/containerd/certs.d",
    });
  }
  const service = await applyObjects(kube, [SERVICE], clock);
  const ip = String(objectAt((await kube.get(refOf(SERVICE))) ?? {}, "spec")["clusterIP"]);
  const files = await writeNodeFiles(hosts, registries, `http://${isIPv6(ip) ? `[${ip}]` : ip}:${MIRROR_PORT}`);
  // The annotation comes last, because it tells the agent that the files are in place.
  return [
    ...service,
    ...files,
    ...(await applyObjects(kube, [annotated(node, { [MIRROR_ANNOTATION]: hosts })], clock)),
  ];
}

/**
 * Returns lines that name the nodes which are not set up. Returns none if no node of the site is
 * set up.
 */
export async function remindOfNodes(kube: Pick<Kube, "list">): Promise<string[]> {
  const { names, setUp } = await ownNode(kube);
  const others = names.filter((name) => !setUp.includes(name));
  if (setUp.length === 0 || others.length === 0) return [];
  return [
    `${describeNotAsking(others)}. Run there: ${SET_UP_NODE}`,
    "At an agent node of k3s, add --kubeconfig with that of a server.",
  ];
}

/** Returns a warning for a site with a proxy, unless one of its nodes asks the agent for images. */
export async function remindOfProxy(kube: Pick<Kube, "list">): Promise<string[]> {
  if ((await ownNode(kube)).setUp.length > 0) return [];
  return [
    "The agent's proxy does not apply to the nodes, which pull images by themselves.",
    `If only the proxy gets out of this network, run on each node: ${SET_UP_NODE}`,
    "Each node then also needs the archives of k3s' own images and of the agent's image: see docs/start/images.md.",
  ];
}

/**
 * Undoes `setUpNode`. Otherwise, once the Service is gone, each pull would wait for its address.
 * Returns a line for each change.
 */
export async function resetNode(kube: Kube, clock: Clock): Promise<string[]> {
  const { node, setUp } = await ownNode(kube);
  const hosts = objectAt(node?.metadata ?? {}, "annotations")[MIRROR_ANNOTATION];
  const isHere = node !== undefined && typeof hosts === "string" && existsSync(hosts);
  const others = setUp.filter((name) => !isHere || name !== node.metadata.name);
  const reminders = others.map((name) => `node ${name} still asks the agent for images: run this command there, too`);
  if (!isHere) return reminders;
  const found = nodeFilesOf(node, hosts);
  const files = await writeNodeFiles(hosts, found instanceof AppError ? K3S_REGISTRIES : found.registries, null);
  return [...files, ...(await applyObjects(kube, [annotated(node, {})], clock)), ...reminders];
}

/**
 * `address` is the agent's address, and null removes it. Returns a line for each change. Throws
 * `config`.
 */
export async function writeNodeFiles(hosts: string, registries: string, address: string | null): Promise<string[]> {
  // The import is dynamic, so that the running agent never loads the YAML library that preserves
  // comments.
  const { certificateKeys, withMirrorEndpoints, withMirrorHost } = await import("./node-mirror.ts");
  const changes: string[] = [];
  const edit = (file: string, change: (text: string) => string, missing = ""): void => {
    const before = existsSync(file) ? readFileSync(file, "utf8") : null;
    const after = change(before ?? missing);
    if (after === (before ?? missing)) return;
    if (after === "") rmSync(file);
    else writeDurably(before === null ? file : realpathSync(file), after);
    changes.push(`${after === "" ? "deleted" : "wrote"} ${file}`);
  };
  try {
    edit(registries, (text) => withMirrorEndpoints(text, address, registries));
    mkdirSync(join(hosts, "_default"), { recursive: true });
    // A registry with a folder of its own does not use `_default`.
    for (const entry of readdirSync(hosts, { withFileTypes: true }).filter((each) => !each.isFile())) {
      const folder = join(hosts, entry.name);
      edit(join(folder, "hosts.toml"), (text) => withMirrorHost(text, address), certificateKeys(readdirSync(folder)));
    }
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    const message = `cannot change the settings of containerd: ${(cause as Error).message}`;
    throw new AppError("config", message, { fix: "run the command with sudo", cause });
  }
  return changes;
}

function ownName(): string {
  return process.env["SKERRY_NODE"] ?? hostname().toLowerCase();
}

/** `setUp` has the names of the nodes that ask the agent for images. */
async function ownNode(
  kube: Pick<Kube, "list">,
): Promise<{ node: KubeObject | undefined; names: string[]; setUp: string[] }> {
  const { objects } = await kube.list({ apiVersion: "v1", kind: "Node" }, {});
  const setUp = objects.filter(({ metadata }) => MIRROR_ANNOTATION in objectAt(metadata, "annotations"));
  return {
    node: objects.find(({ metadata }) => metadata.name === ownName()),
    names: objects.map(({ metadata }) => metadata.name),
    setUp: setUp.map(({ metadata }) => metadata.name),
  };
}

function annotated({ metadata }: KubeObject, annotations: Record<string, string>): KubeObject {
  return { apiVersion: "v1", kind: "Node", metadata: { name: metadata.name, annotations } } satisfies AsJson<V1Node>;
}
