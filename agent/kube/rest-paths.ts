import {
  apiGroupOf,
  formatRef,
  type JsonObject,
  type ObjectRef,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { type Answer, errorFromAnswer, invalidAnswer } from "./classify-api-error.ts";
import { type KindRef, KubeError } from "./kube.ts";
import { asJsonObject, parseJsonObject } from "./rest-body.ts";

interface Resource {
  /** A path such as `/api/v1` or `/apis/apps/v1`. */
  base: string;
  /** A resource name such as `deployments`. */
  plural: string;
  namespaced: boolean;
}

type Resources = ReadonlyMap<string, Resource>;

/**
 * Finds the path of a kind by API discovery. Reads each group version once, and again when it lacks
 * a requested kind.
 */
export class ApiPaths {
  private readonly get: (path: string) => Promise<Answer>;
  private readonly known = new Map<string, Promise<Resources>>();

  constructor(get: (path: string) => Promise<Answer>) {
    this.get = get;
  }

  /**
   * Throws `missing-kind` for an unknown kind, and `manifest` for a name that cannot be part of a
   * path.
   */
  async object(ref: ObjectRef): Promise<string> {
    const where = formatRef(ref);
    const resource = await this.resource(ref, where);
    if (resource.namespaced !== (ref.namespace !== "")) {
      const message = resource.namespaced
        ? "its kind needs a namespace"
        : "its kind is not namespaced; list the kind under `clusterScoped` in bundle.yaml";
      throw invalidRef(message, where);
    }
    // `segment` refuses an empty name, with which a DELETE would hit the whole collection.
    return `${collection(resource, ref.namespace, where)}/${segment(ref.name, "name", where)}`;
  }

  async collection(kind: KindRef, namespace: string | undefined): Promise<string> {
    const where = `${kind.apiVersion} ${kind.kind}`;
    return collection(await this.resource(kind, where), namespace ?? "", where);
  }

  /**
   * A 404 does not prove that a kind is gone, because it can come from a proxy or from a server
   * that is starting. So only the lists of a ready server count.
   */
  async servedVersion(kind: KindRef): Promise<string | null> {
    const where = `${kind.apiVersion} ${kind.kind}`;
    const ready = await this.get("/readyz");
    if (ready.status !== 200) throw errorFromAnswer(ready, where);
    const group = apiGroupOf(kind);
    for (const apiVersion of group === "" ? ["v1"] : await this.versionsOf(group, where)) {
      if ((await this.fetch(apiVersion)).has(kind.kind)) return apiVersion;
    }
    return null;
  }

  /** The server lists the versions of a group with the preferred version first. */
  private async versionsOf(group: string, where: string): Promise<string[]> {
    const answer = await this.get("/apis");
    if (answer.status !== 200) throw errorFromAnswer(answer, where);
    const groups = objectsAt(parseJsonObject(answer.body) ?? {}, "groups");
    if (groups.length === 0) throw invalidAnswer("no list of API groups", where);
    const versions = objectsAt(groups.find(({ name }) => name === group) ?? {}, "versions");
    return versions.map(({ groupVersion }) => String(groupVersion));
  }

  /** Call this when a path of the group version has answered with 404. */
  forget(apiVersion: string): void {
    this.known.delete(apiVersion);
  }

  private async resource({ apiVersion, kind }: KindRef, where: string): Promise<Resource> {
    const cached = await this.known.get(apiVersion);
    const resource = cached?.get(kind) ?? (await this.discover(apiVersion, cached)).get(kind);
    if (resource === undefined) throw missingKind(where, 200);
    return resource;
  }

  /** Parallel callers share one request. `stale` is the cached result that lacks the kind. */
  private async discover(apiVersion: string, stale: Resources | undefined): Promise<Resources> {
    const current = this.known.get(apiVersion);
    if (current !== undefined && (await current) !== stale) return current;
    const renewed = this.known.get(apiVersion);
    if (renewed !== undefined && renewed !== current) return renewed;
    const fresh = this.fetch(apiVersion);
    this.known.set(apiVersion, fresh);
    fresh.catch(() => {
      if (this.known.get(apiVersion) === fresh) this.known.delete(apiVersion);
    });
    return fresh;
  }

  private async fetch(apiVersion: string): Promise<Resources> {
    const parts = apiVersion.split("/").map((part) => segment(part, "group or version", apiVersion));
    if (parts.length > 2) throw invalidRef("its apiVersion is not `version` or `group/version`", apiVersion);
    const base = `/${parts.length === 1 ? "api" : "apis"}/${parts.join("/")}`;
    const answer = await this.get(base);
    if (answer.status === 404) throw missingKind(apiVersion, 404);
    if (answer.status !== 200) throw errorFromAnswer(answer, apiVersion);
    return resourcesOf(base, parseJsonObject(answer.body));
  }
}

function resourcesOf(base: string, list: JsonObject | undefined): Resources {
  const resources = list?.["resources"];
  if (!Array.isArray(resources)) {
    throw invalidAnswer("no list of resources for API discovery", base);
  }
  const byKind = new Map<string, Resource>();
  for (const entry of resources) {
    const resource = asJsonObject(entry);
    const plural = resource?.["name"];
    const kind = resource?.["kind"];
    const isSubresource = String(plural).includes("/");
    if (typeof plural !== "string" || typeof kind !== "string" || isSubresource || byKind.has(kind)) continue;
    byKind.set(kind, { base, plural, namespaced: resource?.["namespaced"] === true });
  }
  return byKind;
}

function collection(resource: Resource, namespace: string, where: string): string {
  if (namespace === "" || !resource.namespaced) return `${resource.base}/${resource.plural}`;
  return `${resource.base}/namespaces/${segment(namespace, "namespace", where)}/${resource.plural}`;
}

/**
 * Enforces the server's rule for names in paths. A name must not be empty, `.` or `..`, and must
 * not contain `/` or `%`.
 */
function segment(text: string, field: string, where: string): string {
  if (/^\.{0,2}$|[/%]/.test(text) || !text.isWellFormed())
    throw invalidRef(`its ${field} cannot be part of a path`, where);
  return encodeURIComponent(text);
}

function invalidRef(message: string, where: string): KubeError {
  return new KubeError("manifest", message, { status: 0, reason: "", where });
}

function missingKind(where: string, status: number): KubeError {
  return new KubeError("missing-kind", "the API server does not know its kind", { status, reason: "NotFound", where });
}
