import { type Kube, KubeError, type WatchEvent } from "../../../agent/kube/kube.ts";
import { type Json, type JsonObject, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";

export interface Write {
  verb: "apply" | "delete";
  name: string;
  /** The label of the object that was sent, or of the object that was deleted. */
  bundle: string;
}

export function labelOf({ metadata }: KubeObject): string {
  return String(objectAt(metadata, "labels")["skerry.dev/bundle"]);
}

/**
 * A cluster of ConfigMaps in one namespace. It answers without a network, so that a sequence takes
 * only milliseconds. The agent is the only field manager, so an apply replaces the whole object.
 */
export class ConfigMapCluster {
  readonly objects = new Map<string, KubeObject>();
  /** An admission policy refuses objects with these values of `data.version`. */
  readonly refused = new Set<string>();
  private readonly watchers = new Set<(event: WatchEvent) => void>();
  private readonly onWrite: (write: Write) => void;
  private revision = 0;

  /** `onWrite` is called before each write of the agent. */
  constructor(onWrite: (write: Write) => void) {
    this.onWrite = onWrite;
  }

  readonly kube = {
    apply: async (sent) => {
      const { name } = sent.metadata;
      if (this.refused.has(String(objectAt(sent, "data")["version"])))
        throw new KubeError("policy", "refused by an admission policy", { status: 403, reason: "Forbidden" });
      this.onWrite({ verb: "apply", name, bundle: labelOf(sent) });
      const before = this.objects.get(name);
      const { labels = {}, annotations = {} } = sent.metadata;
      const fieldsV1 = fieldsOf({ data: sent["data"] ?? {}, metadata: { labels, annotations } });
      const managedFields = [{ manager: "skerry", operation: "Apply", apiVersion: "v1", fieldsV1 }];
      const uid = before?.metadata["uid"] ?? `uid-${this.revision}`;
      const object = this.save({ ...sent, metadata: { ...sent.metadata, uid, managedFields } });
      return { object, created: before === undefined, warnings: [] };
    },
    get: async ({ name }) => this.objects.get(name) ?? null,
    // Before a version deletes a ConfigMap, the agent looks for the workloads that need it.
    list: async () => ({ objects: [], resourceVersion: String(this.revision) }),
    remove: async ({ name }) => {
      const object = this.objects.get(name);
      if (object !== undefined) this.onWrite({ verb: "delete", name, bundle: labelOf(object) });
      this.delete(name);
      return "gone";
    },
    watch: async (_kind, { onEvent, signal }) => {
      for (const object of this.objects.values()) onEvent({ type: "added", object });
      onEvent({ type: "synced", resourceVersion: String(this.revision) });
      this.watchers.add(onEvent);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      this.watchers.delete(onEvent);
    },
  } satisfies Partial<Kube> as Partial<Kube> as Kube;

  /** Stores an object, and tells the watchers. */
  save(object: KubeObject): KubeObject {
    const stored = this.withNextRevision(object);
    const type = this.objects.has(object.metadata.name) ? "modified" : "added";
    this.objects.set(object.metadata.name, stored);
    for (const watcher of this.watchers) watcher({ type, object: stored });
    return stored;
  }

  delete(name: string): void {
    const object = this.objects.get(name);
    if (object === undefined) return;
    this.objects.delete(name);
    const last = this.withNextRevision(object);
    for (const watcher of this.watchers) watcher({ type: "deleted", object: last });
  }

  private withNextRevision(object: KubeObject): KubeObject {
    this.revision += 1;
    return { ...object, metadata: { ...object.metadata, resourceVersion: String(this.revision) } };
  }
}

function fieldsOf(value: Json): JsonObject {
  const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
  return Object.fromEntries(members.map(([key, member]) => [`f:${key}`, fieldsOf(member)]));
}
