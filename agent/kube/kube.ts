import { AppError } from "../../shared/errors.ts";
import type { JsonObject, KubeObject, ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { AdmissionRefusal } from "./admission-refusal.ts";

/**
 * The requests that the agent sends to a Kubernetes API server. They throw `KubeError` and do not
 * retry. `test/contract/kube` checks them against the lab's API server and a real one.
 */
export interface Kube {
  /** Sends a server-side apply. `force` takes over fields that other managers own. */
  apply(object: KubeObject, options: ApplyOptions): Promise<Applied>;
  /** Returns null if the object, its namespace or its kind does not exist. */
  get(ref: ObjectRef): Promise<KubeObject | null>;
  /**
   * Deletes the object with this UID, and throws `conflict` if the object has another UID. Returns
   * `deleting` while a finalizer or a grace period keeps the object. If `graceSeconds` is 0, a Pod
   * is removed without confirmation from its node. An object whose kind is gone counts as `gone`.
   * Throws `missing-kind` if only its API version is gone.
   */
  remove(
    ref: ObjectRef,
    options: { uid: string; propagation: "Background" | "Foreground" | "Orphan"; graceSeconds?: number | undefined },
  ): Promise<"gone" | "deleting">;
  /**
   * Changes which manager owns which fields. Throws `conflict` if the object has changed since `of`
   * was read.
   */
  setManagedFields(of: KubeObject, ownership: Ownership): Promise<KubeObject>;
  /**
   * Returns an API version in which the server offers the kind, or null if its API group has no
   * such kind any more. Throws unless a ready server has answered for each version of the group.
   */
  servedVersion(kind: KindRef): Promise<string | null>;
  list(kind: KindRef, options: ListOptions): Promise<{ objects: KubeObject[]; resourceVersion: string }>;
  /**
   * Watches from `resourceVersion`. Without that option, it first reports all objects, and then
   * `synced`. Resolves when the server ends the watch or `signal` aborts. Throws `expired` if the
   * server no longer has this resource version.
   */
  watch(kind: KindRef, options: WatchOptions): Promise<void>;
  /**
   * Reads the end of a container's log within 10 s. Returns null if the Pod is gone or the
   * container has not run. The text can contain secrets and control characters.
   */
  readLog(pod: ObjectRef, options: LogOptions): Promise<string | null>;
}

export interface LogOptions {
  container: string;
  /** If this is true, the log is that of the run before the last restart. */
  previous: boolean;
  lines: number;
  /** If the lines have more bytes than this in total, the beginning is left out. */
  maxBytes: number;
}

/** A request that RBAC may allow or deny. */
export interface Right {
  /** This is empty for the core API group. */
  group: string;
  resource: string;
  verb: string;
  namespace?: string;
  name?: string;
}

/** Asks the API server what this client may do. Throws `KubeError`. */
export interface Rights {
  mayI(right: Right): Promise<boolean>;
}

/** The validity period of a certificate, in ms since 1970. */
export interface Validity {
  from: number;
  until: number;
}

/** What the servers of the cluster say about themselves. */
export interface Servers {
  /**
   * When the API server's certificate expires, in ms since 1970, as seen at the start of the last
   * watch. It is null before the first answer, and without TLS.
   */
  readonly certificateEndsAt: number | null;
  /**
   * Reads `/stats/summary` directly from a kubelet. Going through the API server would need the
   * permission `nodes/proxy`, which also allows commands in every Pod. Throws `KubeError`.
   */
  kubeletStats(host: string, port: number): Promise<{ summary: JsonObject; certificate: Validity | null }>;
}

export interface KindRef {
  apiVersion: string;
  kind: string;
}

/**
 * Without `namespace`, all namespaces are selected. `labels` is a label selector, and `name`
 * selects a single object.
 */
export interface Selection {
  namespace?: string;
  labels?: string;
  name?: string;
}

export interface ListOptions extends Selection {
  /** The objects then have only their `metadata`, if the server can leave the rest out. */
  onlyMetadata?: boolean;
}

export interface ApplyOptions {
  manager: string;
  force: boolean;
  dryRun: boolean;
}

export interface Applied {
  object: KubeObject;
  /** This is true if the object did not exist before. After a dry run, it still does not exist. */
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
  /** All existing objects have been reported, as of this resource version. */
  | { type: "synced"; resourceVersion: string }
  | { type: "bookmark"; resourceVersion: string };

export interface WatchOptions extends Selection {
  resourceVersion?: string;
  /** This is called when the server has accepted the watch. */
  onOpen?(): void;
  onEvent(event: WatchEvent): void;
  signal: AbortSignal;
}

/**
 * The class of an error says what to do next. With `manifest`, the same object will never be
 * accepted. With `wait`, a later request may succeed. `no-dry-run` means that a webhook does not
 * support dry runs. `unreachable` means that no API server answered, and `server` is any other
 * failure of the server.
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

/**
 * `message` quotes the server without values that may be secret. `server-message.ts` removes them.
 */
export class KubeError extends AppError {
  readonly errorClass: KubeErrorClass;
  readonly status: number;
  readonly reason: string;
  /** Paths of the refused fields, as the server writes them. */
  readonly fields: readonly string[];
  /** The server's Retry-After in seconds. */
  readonly retryAfter: number | undefined;
  readonly refusal: AdmissionRefusal | undefined;

  constructor(
    errorClass: KubeErrorClass,
    message: string,
    details: {
      status: number;
      reason: string;
      fields?: readonly string[];
      retryAfter?: number | undefined;
      refusal?: AdmissionRefusal | undefined;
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
    this.refusal = details.refusal;
  }
}

/**
 * Returns true if the server may accept the object with other values. An admission plugin answers
 * with 403, for example if a volume claim cannot grow.
 */
export function refusesValues(error: unknown): error is KubeError {
  return error instanceof KubeError && (error.status === 422 || error.errorClass === "policy");
}

export function isMissingKind(error: unknown): boolean {
  return error instanceof KubeError && error.errorClass === "missing-kind";
}
