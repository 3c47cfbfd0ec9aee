import type {
  V1NodeSelectorRequirement,
  V1PersistentVolume,
  V1PersistentVolumeSpec,
  V1VolumeNodeAffinity,
} from "@kubernetes/client-node";
import type { AgentRights } from "../../shared/contract/documents/root.ts";
import { podStatus } from "../../shared/health/pod-status.ts";
import type { AsJson, PodSpec } from "../../shared/kubernetes/api-types.ts";
import {
  formatRef,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import type { NetworkVariables } from "../network/network-variables.ts";
import {
  AGENT_NAME,
  type AgentFiles,
  accountObject,
  checkPodObject,
  claimObject,
  deploymentObject,
  dnsObject,
  FILES_ANNOTATION,
  fileObjects,
  filesHash,
  serviceObject,
} from "./agent-objects.ts";
import {
  type InstalledNetwork,
  NO_NETWORK,
  networkObjects,
  nextNetwork,
  restartObject,
  revisionAnnotation,
} from "./network-objects.ts";

/**
 * `lost` means that the volume claim is being deleted, or that its volume or the volume's node is
 * gone.
 */
export type Volume = { state: "none" | "usable" | "lost" } | { state: "node-down"; node: string };

/** The parts of an agent's installation that exist in the cluster. */
export interface Present {
  /** The Deployments of all agents. */
  deployments: readonly KubeObject[];
  pods: readonly KubeObject[];
  /**
   * The service accounts, ConfigMaps and Secrets in the agent's namespace, each named as by
   * `formatRef`.
   */
  objects: readonly string[];
  volume: Volume;
  network: InstalledNetwork;
  /** The id of the site, or null if the agent is not a site yet. */
  site: string | null;
  /** What the agent's own configuration says, if the site was set up without joining. */
  configured: { fleet: string; site: string; root: string } | null;
  /** The Deployment that the Lease names. */
  acting: string | null;
  /** The address of the cluster's DNS server. */
  dns: string | null;
  /** The value of `--rights` in an earlier installation. */
  chosenRights?: AgentRights | undefined;
  /** This is true if an earlier installation had `--delete-images`. */
  deletesImages?: boolean;
}

export const EMPTY_CLUSTER: Present = {
  deployments: [],
  pods: [],
  objects: [],
  volume: { state: "none" },
  network: NO_NETWORK,
  site: null,
  configured: null,
  acting: null,
  dns: null,
};

export interface Wanted {
  files: AgentFiles;
  /** The network settings that the installer was given. The agent keeps its other ones. */
  variables: NetworkVariables;
  image: string;
  rights: readonly KubeObject[];
  /** The value of `--rights` in this or an earlier installation. */
  chosenRights?: AgentRights | undefined;
  /** This is true if this or an earlier installation has `--delete-images`. */
  deletesImages?: boolean;
}

/** The fields are in the order of their steps. */
export interface InstallPlan {
  /** The RBAC objects and the service account. Applying them does not disturb a running agent. */
  prepare: readonly KubeObject[];
  /** This Pod tests the new image. It must start before a running agent is stopped. */
  check: KubeObject | null;
  /** The Deployments to delete. */
  remove: readonly KubeObject[];
  /**
   * With `move`, the existing data gets a volume claim after its agent has ended. With `replace`,
   * the volume claim is deleted and created again.
   */
  volume: "keep" | "move" | "replace";
  /**
   * The Deployment that the Lease will name. If a bundle created that Deployment, it keeps its
   * image.
   */
  acting: string;
  apply: readonly KubeObject[];
  /**
   * The Deployment with the image that works now. It is applied if the new image does not come up.
   */
  fallback: KubeObject | null;
}

/**
 * Decides for `--if-missing`. An agent in a cloned disk image does not count, because it can never
 * start.
 */
export function isInstalled(present: Present): boolean {
  return present.deployments.length > 0 && (present.site !== null || !needsNewVolume(present));
}

export function planInstall(present: Present, wanted: Wanted): InstallPlan {
  const { files, variables, image, rights, chosenRights, deletesImages } = wanted;
  const { deployments, site, dns } = present;
  const prepare = [...rights, accountObject(chosenRights, deletesImages)];
  // A site keeps the files that it has.
  const newFiles = fileObjects(files).filter((file) => site === null || !has(present, file));
  const network = nextNetwork(present.network, variables);
  const hasSettings = Object.keys(variables).length > 0;
  const settings = hasSettings || site === null ? networkObjects(network) : [];
  const common = [...settings, ...newFiles, ...(dns === null ? [] : [dnsObject(dns)]), serviceObject()];
  const working = workingDeployment(present);
  const acting = working?.metadata.name ?? AGENT_NAME;
  if (acting !== AGENT_NAME) {
    const apply = hasSettings ? [...common, restartObject(acting, network)] : common;
    return { prepare, check: null, remove: [], volume: "keep", acting, apply, fallback: null };
  }

  const first = deployments.find(({ metadata }) => metadata.name === AGENT_NAME) ?? null;
  const template = podTemplate(first);
  const hash = site === null ? filesHash(files) : annotationOf(template);
  const annotations = { ...(hash !== null && { [FILES_ANNOTATION]: hash }), ...revisionAnnotation(network) };
  const { imagePullSecrets } = objectAt(template, "spec") as Partial<PodSpec>;
  const login: Partial<PodSpec> = imagePullSecrets === undefined ? {} : { imagePullSecrets };
  const { volume, objects, node } = planVolume(present, dataFolder(template));
  const isKept = volume === "keep" && (working !== null || isStarting(present, files));
  const isNewImage = deployments.length > 0 && imageOf(template) !== image;
  return {
    prepare,
    check: isNewImage
      ? checkPodObject(image, { ...login, ...(node !== null && ({ nodeName: node } satisfies Partial<PodSpec>)) })
      : null,
    // A Deployment that is created again has no manual edits, and its Pod does not wait for a
    // backoff.
    remove: isKept ? [] : deployments,
    volume,
    acting,
    apply: [...common, ...objects, deploymentObject(image, annotations, login)],
    fallback: working !== null && isKept && isNewImage ? deploymentObject(imageOf(template), annotations, login) : null,
  };
}

/**
 * Returns the Deployment that the Lease names, if it is up. If the Lease names no existing
 * Deployment, a single Deployment counts instead.
 */
function workingDeployment(present: Present): KubeObject | null {
  const { deployments, acting } = present;
  const named = deployments.find(({ metadata }) => metadata.name === acting);
  const found = named ?? (deployments.length === 1 ? deployments[0] : undefined);
  // The token of a Pod becomes invalid when its service account is deleted.
  return found !== undefined && isUp(found) && has(present, accountObject()) && !needsNewVolume(present) ? found : null;
}

/**
 * A Pod that is still starting is kept, so that an image pull on a slow link does not start again
 * with each run of the installer.
 */
function isStarting(present: Present, files: AgentFiles): boolean {
  const pods = present.pods.filter(isOfFirstDeployment).map(podStatus);
  const isComplete = [accountObject(), ...fileObjects(files)].every((object) => has(present, object));
  const isPending = pods.some(({ phase, reason }) => phase === "Pending" && reason === undefined);
  return present.deployments.length === 1 && isComplete && isPending;
}

/** A node that is down may come back, but a machine that is not a site yet has no data to lose. */
function needsNewVolume({ volume, site }: Present): boolean {
  return volume.state === "lost" || (volume.state === "node-down" && site === null);
}

/** `node` is the node with the data, if that is known. */
function planVolume(
  present: Present,
  folder: string | null,
): { volume: InstallPlan["volume"]; objects: KubeObject[]; node: string | null } {
  if (needsNewVolume(present)) return { volume: "replace", objects: [claimObject(null)], node: null };
  const running = present.pods.filter(({ metadata }) => metadata["deletionTimestamp"] === undefined);
  const node = running.map((pod) => objectAt(pod, "spec")["nodeName"]).find((name) => typeof name === "string") ?? null;
  const objects = folder === null ? [claimObject(null)] : [volumeAt(folder, node), claimObject(AGENT_NAME)];
  return { volume: folder === null ? "keep" : "move", objects: present.volume.state === "none" ? objects : [], node };
}

function has({ objects }: Present, object: KubeObject): boolean {
  return objects.includes(formatRef(refOf(object)));
}

export function isUp(deployment: KubeObject): boolean {
  const { observedGeneration, updatedReplicas, availableReplicas, replicas } = objectAt(deployment, "status");
  const isCurrent = observedGeneration === deployment.metadata["generation"];
  return isCurrent && updatedReplicas === 1 && availableReplicas === 1 && replicas === 1;
}

export function isOfFirstDeployment({ metadata }: KubeObject): boolean {
  return objectAt(metadata, "labels")["deployment"] === undefined && metadata["deletionTimestamp"] === undefined;
}

function podTemplate(deployment: KubeObject | null): JsonObject {
  return objectAt(objectAt(deployment ?? {}, "spec"), "template");
}

function imageOf(template: JsonObject): string {
  return String(objectsAt(objectAt(template, "spec"), "containers")[0]?.["image"] ?? "");
}

/** A site may have stored its data in a folder of the node, without a volume claim. */
function dataFolder(template: JsonObject): string | null {
  const data = objectsAt(objectAt(template, "spec"), "volumes").find(({ name }) => name === "data");
  const { path } = objectAt(data ?? {}, "hostPath");
  return typeof path === "string" ? path : null;
}

function annotationOf(template: JsonObject): string | null {
  const hash = objectAt(objectAt(template, "metadata"), "annotations")[FILES_ANNOTATION];
  return typeof hash === "string" ? hash : null;
}

/**
 * Wraps the existing folder in a volume, so that the agent keeps its data, and every later version
 * finds the data through the volume claim.
 */
function volumeAt(path: string, node: string | null): KubeObject {
  const here = {
    key: "kubernetes.io/hostname",
    operator: "In",
    values: [node ?? ""],
  } satisfies AsJson<V1NodeSelectorRequirement>;
  const affinity = {
    required: { nodeSelectorTerms: [{ matchExpressions: [here] }] },
  } satisfies AsJson<V1VolumeNodeAffinity>;
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: AGENT_NAME },
    spec: {
      capacity: { storage: "2Gi" },
      accessModes: ["ReadWriteOnce"],
      persistentVolumeReclaimPolicy: "Retain",
      storageClassName: "",
      hostPath: { path, type: "DirectoryOrCreate" },
      ...(node !== null && ({ nodeAffinity: affinity } satisfies AsJson<V1PersistentVolumeSpec>)),
    },
  } satisfies AsJson<V1PersistentVolume>;
}
