import { AppError } from "../../shared/errors.ts";
import type { JsonObject, KubeObject, ObjectRef } from "../../shared/kubernetes/kube-object.ts";

/**
 * The requests that the agent sends to a Kubernetes API server. They throw `KubeError` and do not
 * retry. `test/contract/kube` checks them on the lab's API server and on a real one.
 */
export interface Kube {
  /** Server-side apply. `force` takes over fields that other managers own. */
  apply(object: KubeObject, options: ApplyOptions): Promise<Applied>;
  /** null where the object, its namespace or its kind does not exist. */
  get(ref: ObjectRef): Promise<KubeObject | null>;
  /**
   * Deletes the object with this UID; a `conflict` where it has another one. `deleting`: a
   * finalizer or a grace period still keeps the object. With `graceSeconds` 0, a Pod goes without
   * an answer of its node.
   */
  remove(
    ref: ObjectRef,
    options: { uid: string; propagation: "Background" | "Foreground" | "Orphan"; graceSeconds?: number | undefined },
  ): Promise<"gone" | "deleting">;
  /** Changes who owns which fields. A `conflict` where the object is no longer the same as `of`. */
  setManagedFields(of: KubeObject, ownership: Ownership): Promise<KubeObject>;
  list(kind: KindRef, options: Selection): Promise<{ objects: KubeObject[]; resourceVersion: string }>;
  /**
   * Watches from `resourceVersion`. Without it, reports all objects first, and then `synced`.
   * Resolves when the server ends the watch or `signal` aborts. Throws `expired` where the server
   * no longer has this resource version.
   */
  watch(kind: KindRef, options: WatchOptions): Promise<void>;
  /**
   * The end of a container's log, within 10 s. null where there is none: the Pod is gone, or the
   * container has not run. The text can contain secrets and control characters.
   */
  readLog(pod: ObjectRef, options: LogOptions): Promise<string | null>;
}

export interface LogOptions {
  container: string;
  /** The log of the run before the last restart. */
  previous: boolean;
  lines: number;
  /** Where the lines are longer than this, their beginning is left out. */
  maxBytes: number;
}

/** A request that RBAC allows or not. */
export interface Right {
  /** Empty for the core group. */
  group: string;
  resource: string;
  verb: string;
  namespace?: string;
  name?: string;
}

/** Asks the API server what this client may do. Throws as `Kube`. */
export interface Rights {
  mayI(right: Right): Promise<boolean>;
}

/** When a certificate is valid, ms. */
export interface Validity {
  from: number;
  until: number;
}

/** What the servers of the cluster say about themselves. */
export interface Servers {
  /** Of the API server at the start of the last watch, ms. Null before that, and without TLS. */
  readonly certificateEndsAt: number | null;
  /**
   * `/stats/summary` of a kubelet. The API server passes it on only with the right `nodes/proxy`,
   * which also allows commands in every Pod. Throws as `Kube`.
   */
  kubeletStats(host: string, port: number): Promise<{ summary: JsonObject; certificate: Validity | null }>;
}

export interface KindRef {
  apiVersion: string;
  kind: string;
}

/** Without `namespace`: all namespaces. `labels`: a label selector. `name`: only this object. */
export interface Selection {
  namespace?: string;
  labels?: string;
  name?: string;
}

export interface ApplyOptions {
  manager: string;
  force: boolean;
  dryRun: boolean;
}

export interface Applied {
  object: KubeObject;
  /** The object did not exist; after a dry run, it still does not. */
  created: boolean;
  warnings: string[];
}

/** The new `managedFields` of an object, and annotations to remove. */
export interface Ownership {
  managedFields: JsonObject[];
  dropAnnotations: string[];
}

export type WatchEvent =
  | { type: "added" | "modified" | "deleted"; object: KubeObject }
  /** All existing objects were reported, as of this resource version. */
  | { type: "synced"; resourceVersion: string }
  | { type: "bookmark"; resourceVersion: string };

export interface WatchOptions extends Selection {
  resourceVersion?: string;
  /** The server has accepted the watch. */
  onOpen?(): void;
  onEvent(event: WatchEvent): void;
  signal: AbortSignal;
}

/**
 * What an error means for the next step. `manifest`: the same object is never accepted. `wait`: a
 * later request may succeed. `no-dry-run`: a webhook does not support dry runs. `unreachable`: no
 * answer of an API server. `server`: any other failure of it.
 */
export const KUBE_ERROR_CLASSES = [
  "manifest",
  "immutable",
  "policy",
  "forbidden",
  "quota",
  "conflict",
  "missing-namespace",
  "missing-kind",
  "terminating",
  "wait",
  "throttled",
  "expired",
  "no-dry-run",
  "unreachable",
  "server",
] as const;
export type KubeErrorClass = (typeof KUBE_ERROR_CLASSES)[number];

/** `message` quotes the server without values that may be secret: see `server-message.ts`. */
export class KubeError extends AppError {
  readonly errorClass: KubeErrorClass;
  readonly status: number;
  readonly reason: string;
  /** Paths of the refused fields, as the server writes them. */
  readonly fields: readonly string[];
  /** The server's Retry-After in seconds. */
  readonly retryAfter: number | undefined;

  constructor(
    errorClass: KubeErrorClass,
    message: string,
    details: {
      status: number;
      reason: string;
      fields?: readonly string[];
      retryAfter?: number | undefined;
      where?: string;
      cause?: unknown;
    },
  ) {
    super("kube", message, { ...(details.where === undefined ? {} : { where: details.where }), cause: details.cause });
    this.name = "KubeError";
    this.errorClass = errorClass;
    this.status = details.status;
    this.reason = details.reason;
    this.fields = details.fields ?? [];
    this.retryAfter = details.retryAfter;
  }
}
