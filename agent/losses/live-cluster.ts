import { connect, isIP } from "node:net";
import { AppError } from "../../shared/errors.ts";
import { formatRef, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import { workloadOf } from "../observe/observe-pod.ts";

const API_VERSIONS = {
  Pod: "v1",
  Node: "v1",
  Service: "v1",
  ResourceQuota: "v1",
  Ingress: "networking.k8s.io/v1",
  DaemonSet: "apps/v1",
} as const;
const CONNECT_MS = 2_000;

interface LiveClusterOptions {
  /** Names the objects that the site is about to prune. They count as gone, with their Pods. */
  dropped: ReadonlySet<string>;
  /** Returns true if the agent can reach this Pod, and may connect to it. */
  mayConnect(pod: KubeObject): boolean;
}

/** Reads the cluster for one comparison, and lists each kind at most once for a namespace. */
export class LiveCluster {
  private readonly kube: Pick<Kube, "get" | "list">;
  private readonly options: LiveClusterOptions;
  private readonly lists = new Map<string, KubeObject[] | undefined>();
  /** Has the first error that may have hidden a loss. */
  failure: string | null = null;
  isUnreachable = false;
  /** Pods that are being deleted still count against a quota. */
  hasTerminatingPods = false;

  constructor(kube: Pick<Kube, "get" | "list">, options: LiveClusterOptions) {
    this.kube = kube;
    this.options = options;
  }

  /**
   * Leaves out what is being deleted or has ended. Returns undefined if the list cannot be read.
   */
  async list(kind: keyof typeof API_VERSIONS, namespace: string): Promise<KubeObject[] | undefined> {
    const key = `${kind} ${namespace}`;
    if (!this.lists.has(key)) {
      const selection = { ...(namespace !== "" && { namespace }), labels: "!skerry.dev/holder" };
      const objects = (await this.read(this.kube.list({ apiVersion: API_VERSIONS[kind], kind }, selection)))?.objects;
      this.hasTerminatingPods ||= kind === "Pod" && objects?.some(isDeleted) === true;
      const staying = objects?.filter((object) => this.stays(object));
      this.lists.set(key, staying);
    }
    return this.lists.get(key);
  }

  /** Returns null if the object is gone, and undefined if it cannot be read. */
  async get(kind: string, namespace: string, name: string): Promise<KubeObject | null | undefined> {
    const object = await this.read(this.kube.get({ apiVersion: "v1", kind, namespace, name }));
    return object && (this.stays(object) ? object : null);
  }

  /** Opens a TCP connection and closes it. Returns undefined unless the Pod accepts or refuses. */
  async accepts(pod: KubeObject, port: number): Promise<boolean | undefined> {
    const host = String(objectAt(pod, "status")["podIP"]);
    if (isIP(host) === 0 || !this.options.mayConnect(pod)) return undefined;
    const { promise, resolve } = Promise.withResolvers<boolean | undefined>();
    const socket = connect({ host, port, timeout: CONNECT_MS }, () => resolve(true))
      .on("timeout", () => resolve(undefined))
      .on("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "ECONNREFUSED" ? false : undefined));
    return await promise.finally(() => socket.destroy());
  }

  private stays(object: KubeObject): boolean {
    const hasEnded = ["Succeeded", "Failed"].includes(String(objectAt(object, "status")["phase"]));
    // Somebody else may have created a pruned object again.
    const isOfBundle = object.kind === "Pod" || BUNDLE_LABEL in objectAt(object.metadata, "labels");
    return !isDeleted(object) && !hasEnded && !(isOfBundle && this.options.dropped.has(nameInBundle(object)));
  }

  /** A root grants only the kinds that its bundles may have, so a refused right is no failure. */
  private async read<Answer>(request: Promise<Answer>): Promise<Answer | undefined> {
    try {
      return await request;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const errorClass = error instanceof KubeError ? error.errorClass : "unreachable";
      if (errorClass !== "forbidden" && errorClass !== "missing-kind") this.failure ??= error.message;
      this.isUnreachable ||= errorClass === "unreachable" || errorClass === "throttled";
      return undefined;
    }
  }
}

/** Returns the name of the object, or for a Pod that of its workload. */
export function nameInBundle(object: KubeObject): string {
  return object.kind === "Pod" ? workloadOf(object) : formatRef(refOf(object));
}

function isDeleted({ metadata }: KubeObject): boolean {
  return metadata["deletionTimestamp"] !== undefined;
}
