import type { V1DeleteOptions, V1SelfSubjectAccessReview } from "@kubernetes/client-node";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import {
  FIELD_MANAGER,
  formatRef,
  type Json,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { type Answer, errorFromAnswer, invalidAnswer } from "./classify-api-error.ts";
import type {
  Applied,
  ApplyOptions,
  KindRef,
  Kube,
  ListOptions,
  LogOptions,
  Ownership,
  Right,
  Rights,
  Selection,
  Servers,
  WatchOptions,
} from "./kube.ts";
import { isMissingKind, KubeError } from "./kube.ts";
import { applyBody, asJsonObject, asKubeObject, parseJsonObject } from "./rest-body.ts";
import { ApiPaths } from "./rest-paths.ts";
import type { ApiRequest, Transport } from "./rest-transport.ts";
import { LineSplitter, parseWatchEvent } from "./rest-watch.ts";

/**
 * A list is read in pages of this many objects, which limits the memory that it takes here and on
 * the server.
 */
const PAGE_SIZE = 100;
const METADATA_LIST = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
/** An object has up to 1.5 MiB, and JSON may escape each byte as six. */
const MAX_EVENT_BYTES = 16 * 1024 * 1024;
/** The server ends a watch after this time. Its default is 30 to 60 minutes. */
const WATCH_SECONDS = 6 * 3600;
const KUBELET_LIMITS = { timeoutMs: 10_000, maxBodyBytes: 4 * 1024 * 1024 };
const LOG_TIMEOUT_MS = 10_000;
/** A kubelet sends this text with status 200 after the container was removed. */
const LOG_IS_GONE = /^unable to retrieve container logs for \S+$/;

export class RestKube implements Kube, Rights, Servers {
  private readonly transport: Transport;
  private readonly paths: ApiPaths;

  constructor(transport: Transport) {
    this.transport = transport;
    this.paths = new ApiPaths((path) => transport.send({ method: "GET", path }));
  }

  async apply(object: KubeObject, options: ApplyOptions): Promise<Applied> {
    const ref = refOf(object);
    const body = applyBody(object);
    const query = new URLSearchParams({ fieldManager: options.manager, force: String(options.force) });
    if (options.dryRun) query.set("dryRun", "All");
    const path = `${await this.paths.object(ref)}?${query}`;
    const request: ApiRequest = { method: "PATCH", path, contentType: "application/apply-patch+yaml", body };
    const answer = await this.request(request, ref, object);
    const applied = asKubeObject(parseJsonObject(answer.body));
    if (applied === undefined) throw invalidAnswer("no object in the answer to an apply", formatRef(ref));
    return { object: applied, created: answer.status === 201, warnings: answer.warnings };
  }

  async get(ref: ObjectRef): Promise<KubeObject | null> {
    const answer = await this.requestOrNull({ method: "GET" }, ref).catch((error: unknown) => {
      if (isMissingKind(error)) return null;
      throw error;
    });
    if (answer === null) return null;
    const object = asKubeObject(parseJsonObject(answer.body));
    if (object === undefined) throw invalidAnswer("no object in the answer to a get", formatRef(ref));
    return object;
  }

  async mayI(right: Right): Promise<boolean> {
    const review = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview" };
    const body = JSON.stringify({
      ...review,
      spec: { resourceAttributes: right },
    } satisfies AsJson<V1SelfSubjectAccessReview>);
    const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
    const answer = await this.request({ method: "POST", path, contentType: "application/json", body }, review);
    return asJsonObject(parseJsonObject(answer.body)?.["status"])?.["allowed"] === true;
  }

  get certificateEndsAt(): number | null {
    return this.transport.certificate?.until ?? null;
  }

  async kubeletStats(host: string, port: number): ReturnType<Servers["kubeletStats"]> {
    const kubelet = this.transport.to(
      new URL(`https://${host.includes(":") ? `[${host}]` : host}:${port}`),
      KUBELET_LIMITS,
    );
    try {
      const answer = await kubelet.send({ method: "GET", path: "/stats/summary" });
      if (answer.status !== 200) throw errorFromAnswer(answer, host);
      return { summary: parseJsonObject(answer.body) ?? {}, certificate: kubelet.certificate };
    } finally {
      kubelet.close();
    }
  }

  async remove(
    ref: ObjectRef,
    options: { uid: string; propagation: "Background" | "Foreground" | "Orphan"; graceSeconds?: number | undefined },
  ): Promise<"gone" | "deleting"> {
    // All options are in the body, because the server ignores the query if there is a body.
    const body = JSON.stringify({
      apiVersion: "v1",
      kind: "DeleteOptions",
      propagationPolicy: options.propagation,
      ...(options.graceSeconds !== undefined &&
        ({ gracePeriodSeconds: options.graceSeconds } satisfies AsJson<V1DeleteOptions>)),
      preconditions: { uid: options.uid },
    } satisfies AsJson<V1DeleteOptions>);
    const request = { method: "DELETE", contentType: "application/json", body } as const;
    const answer = await this.requestOrNull(request, ref).catch(async (error: unknown) => {
      if (isMissingKind(error) && (await this.servedVersion(ref)) === null) return null;
      throw error;
    });
    if (answer === null) return "gone";
    const object = parseJsonObject(answer.body);
    if (object === undefined) throw invalidAnswer("no object in the answer to a delete", formatRef(ref));
    return isStillThere(object) ? "deleting" : "gone";
  }

  async setManagedFields(of: KubeObject, { managedFields, dropAnnotations }: Ownership): Promise<KubeObject> {
    const ref = refOf(of);
    const { uid, resourceVersion } = of.metadata;
    const annotations = Object.fromEntries(dropAnnotations.map((name) => [name, null]));
    const metadata = { uid, resourceVersion, managedFields, ...(dropAnnotations.length > 0 && { annotations }) };
    const path = `${await this.paths.object(ref)}?${new URLSearchParams({ fieldManager: FIELD_MANAGER })}`;
    const body = JSON.stringify({ metadata });
    const answer = await this.request(
      { method: "PATCH", path, contentType: "application/merge-patch+json", body },
      ref,
    );
    const owned = asKubeObject(parseJsonObject(answer.body));
    if (owned === undefined) throw invalidAnswer("no object in the answer to a patch", formatRef(ref));
    return owned;
  }

  servedVersion(kind: KindRef): Promise<string | null> {
    return this.paths.servedVersion(kind);
  }

  async list(kind: KindRef, options: ListOptions): Promise<{ objects: KubeObject[]; resourceVersion: string }> {
    const objects: KubeObject[] = [];
    let resourceVersion = "";
    for await (const page of this.pages(kind, options)) {
      objects.push(...page.objects);
      resourceVersion = page.resourceVersion;
    }
    return { objects, resourceVersion };
  }

  /**
   * Lists the objects first. `sendInitialEvents` would save this request, but some releases refuse
   * it, and some aggregated API servers ignore it or never end the initial events.
   */
  async watch(kind: KindRef, options: WatchOptions): Promise<void> {
    const { signal, onEvent } = options;
    let from = options.resourceVersion;
    if (from === undefined) {
      for await (const page of this.pages(kind, options)) {
        for (const object of page.objects) {
          if (signal.aborted) return;
          onEvent({ type: "added", object });
        }
        from = page.resourceVersion;
      }
      if (signal.aborted) return;
      onEvent({ type: "synced", resourceVersion: from ?? "" });
      if (signal.aborted) return;
    }
    const query = selection(options);
    query.set("watch", "true");
    query.set("allowWatchBookmarks", "true");
    query.set("timeoutSeconds", String(WATCH_SECONDS));
    query.set("resourceVersion", from ?? "");
    const path = `${await this.paths.collection(kind, options.namespace)}?${query}`;
    const where = about(kind);
    const lines = new LineSplitter(MAX_EVENT_BYTES);
    const answer = await this.transport.stream(path, signal, {
      open: () => options.onOpen?.(),
      chunk: (chunk) => {
        for (const line of lines.push(chunk)) {
          if (signal.aborted) return;
          const event = parseWatchEvent(line, where);
          if (event !== undefined) onEvent(event);
        }
      },
    });
    if (answer !== null) throw this.errorOf(answer, kind);
    if (lines.hasPartialLine && !signal.aborted) throw invalidAnswer("an incomplete watch event", where);
  }

  /** Does not use `limitBytes`, which would cut off the last lines. */
  async readLog(pod: ObjectRef, { container, previous, lines, maxBytes }: LogOptions): Promise<string | null> {
    const query = new URLSearchParams({ container, previous: String(previous), tailLines: String(lines) });
    const signal = AbortSignal.timeout(LOG_TIMEOUT_MS);
    let end = Buffer.alloc(0);
    const refusal = await this.transport.stream(`${await this.paths.object(pod)}/log?${query}`, signal, {
      open: () => {},
      chunk: (chunk) => {
        end = Buffer.concat([end, chunk]).subarray(-maxBytes);
      },
    });
    if (signal.aborted) throw invalidAnswer(`no complete log within ${LOG_TIMEOUT_MS / 1000} s`, formatRef(pod));
    if (refusal?.status === 400 || refusal?.status === 404) return null;
    if (refusal !== null) throw this.errorOf(refusal, pod);
    // Cutting the log may have split a character.
    const text = end.toString("utf8").replace(/^\ufffd+/, "");
    return LOG_IS_GONE.test(text) ? null : text;
  }

  /**
   * Lists the objects page by page. All pages get the resource version of the first page. A watch
   * from that version misses nothing, even if a server lists each page at another version.
   */
  private async *pages(
    kind: KindRef,
    of: ListOptions,
  ): AsyncGenerator<{ objects: KubeObject[]; resourceVersion: string }> {
    const path = await this.paths.collection(kind, of.namespace);
    const query = selection(of);
    query.set("limit", String(PAGE_SIZE));
    const form = of.onlyMetadata ? { accept: METADATA_LIST } : {};
    let first: string | undefined;
    for (;;) {
      const answer = await this.request({ method: "GET", path: `${path}?${query}`, ...form }, kind);
      const page = parseJsonObject(answer.body);
      const metadata = asJsonObject(page?.["metadata"]);
      if (metadata === undefined) throw invalidAnswer("no list in the answer to a list", about(kind));
      const { resourceVersion, continue: next } = metadata;
      first ??= typeof resourceVersion === "string" ? resourceVersion : "";
      yield { objects: items(page?.["items"], kind), resourceVersion: first };
      if (typeof next !== "string" || next === "") return;
      query.set("continue", next);
    }
  }

  /** Throws a `KubeError` for any status other than 2xx. */
  private async request(
    request: ApiRequest,
    about: KindRef | ObjectRef,
    sent?: KubeObject,
  ): Promise<Answer & { warnings: string[] }> {
    const answer = await this.transport.send(request);
    if (answer.status >= 200 && answer.status < 300) return answer;
    throw this.errorOf(answer, about, sent);
  }

  /**
   * Returns null if the object or its namespace does not exist. Throws for a 404 in plain text,
   * which may come from a proxy, or from a server that does not serve the kind yet.
   */
  private async requestOrNull(request: Omit<ApiRequest, "path">, ref: ObjectRef): Promise<Answer | null> {
    try {
      return await this.request({ ...request, path: await this.paths.object(ref) }, ref);
    } catch (error) {
      if (!(error instanceof KubeError) || isMissingKind(error)) throw error;
      if (error.status === 404 && error.reason === "NotFound") return null;
      throw error;
    }
  }

  private errorOf(answer: Answer, target: KindRef | ObjectRef, sent?: KubeObject): KubeError {
    const error = errorFromAnswer(answer, about(target), sent);
    // The kind may have been added or removed since its discovery. An ordinary 404 for one object
    // is no sign of that.
    const isAboutKind = error.errorClass === "missing-kind" || error.reason !== "NotFound";
    if (answer.status === 404 && isAboutKind) this.paths.forget(target.apiVersion);
    return error;
  }
}

function about(target: KindRef | ObjectRef): string {
  return "name" in target ? formatRef(target) : `${target.apiVersion} ${target.kind}`;
}

function selection(options: Selection): URLSearchParams {
  const { labels, name } = options;
  return new URLSearchParams({
    ...(labels !== undefined && { labelSelector: labels }),
    ...(name !== undefined && { fieldSelector: `metadata.name=${name}` }),
  });
}

function items(list: Json | undefined, kind: KindRef): KubeObject[] {
  return (Array.isArray(list) ? list : []).map((item) => {
    const object = asKubeObject(item, kind);
    if (object === undefined) throw invalidAnswer("a list item without a name", about(kind));
    return object;
  });
}

/**
 * The answer to a delete is either a `Status` or the object itself. A finalizer or a grace period
 * may keep the object for a while.
 */
function isStillThere(object: JsonObject): boolean {
  const metadata = asJsonObject(object["metadata"]);
  if (object["kind"] === "Status" || metadata?.["deletionTimestamp"] === undefined) return false;
  const finalizers = [metadata["finalizers"], asJsonObject(object["spec"])?.["finalizers"]].flat();
  return finalizers.some((name) => typeof name === "string") || metadata["deletionGracePeriodSeconds"] !== 0;
}
