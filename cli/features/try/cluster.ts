import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import type { KubeConfig } from "@kubernetes/client-node";
import { AppError, messageOf } from "../../../shared/errors.ts";
import {
  FIELD_MANAGER,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import type { CliContext } from "../../context.ts";

const TIMEOUT_MS = 15_000;
const LOG_LINES = 10;

/** The API server has answered, and has refused the request. */
export class Refused extends AppError {
  readonly status: number;

  constructor(status: number, message: string) {
    super("kube", message);
    this.status = status;
  }
}

/**
 * Opens a context of the person's kubeconfig. The library only logs in, because its own requests
 * drop the fields that its models do not know.
 */
export async function openCluster(env: CliContext["env"], context: string | undefined): Promise<Cluster> {
  const { KubeConfig } = await import("@kubernetes/client-node");
  const files = (env["KUBECONFIG"] || join(homedir(), ".kube", "config")).split(delimiter).filter(Boolean);
  const configs = files.flatMap((file) => {
    const config = new KubeConfig();
    try {
      config.loadFromFile(file);
      return [config];
    } catch (cause) {
      // Like kubectl, this skips the files of the list that do not exist.
      if (files.length > 1 && (cause as NodeJS.ErrnoException).code === "ENOENT") return [];
      const fix = "set KUBECONFIG to the kubeconfig of the test site";
      throw new AppError("config", `cannot read the kubeconfig: ${messageOf(cause)}`, { where: file, fix, cause });
    }
  });
  // If several files have the same name, the first one counts.
  const config = new KubeConfig();
  config.loadFromOptions({
    clusters: configs.flatMap(({ clusters }) => clusters),
    users: configs.flatMap(({ users }) => users),
    contexts: configs.flatMap(({ contexts }) => contexts),
    currentContext: context ?? configs.find(({ currentContext }) => currentContext)?.currentContext ?? "",
  });
  const server = config.getCurrentCluster()?.server;
  if (server !== undefined) return new Cluster(config, server);
  const names = config.contexts.map(({ name }) => name).join(", ") || "none";
  const wanted = context === undefined ? "current context" : `context ${context}`;
  throw new AppError("config", `the kubeconfig has no ${wanted} with a cluster`, {
    where: files.join(delimiter),
    fix: `name one of its contexts with --context: ${names}`,
  });
}

/** Sends requests with the person's own rights. The methods throw `Refused` or `unreachable`. */
export class Cluster {
  private readonly config: KubeConfig;
  private readonly server: string;
  /** Has the name of the resource for each API version and kind. */
  private readonly resources = new Map<string, string>();

  constructor(config: KubeConfig, server: string) {
    this.config = config;
    this.server = server.replace(/\/$/, "");
  }

  get context(): string {
    return this.config.getCurrentContext();
  }

  async get(ref: ObjectRef): Promise<KubeObject | null> {
    try {
      return JSON.parse(await this.send("GET", await this.pathOf(ref))) as KubeObject;
    } catch (error) {
      if (error instanceof Refused && error.status === 404) return null;
      throw error;
    }
  }

  /**
   * Applies as the agent's field manager, so that the agent's next apply removes all that this one
   * adds. Without `force`, the server refuses to change a field that somebody else has set.
   */
  async apply(object: KubeObject, { force }: { force: boolean }): Promise<void> {
    const query = new URLSearchParams({ fieldManager: FIELD_MANAGER, force: String(force) });
    await this.send("PATCH", `${await this.pathOf(refOf(object))}?${query}`, object);
  }

  async pods(namespace: string, labels: JsonObject): Promise<KubeObject[]> {
    const labelSelector = Object.entries(labels).map(([name, value]) => `${name}=${String(value)}`);
    const query = new URLSearchParams({ labelSelector: labelSelector.join() });
    const list = JSON.parse(await this.send("GET", `/api/v1/namespaces/${namespace}/pods?${query}`)) as JsonObject;
    return objectsAt(list, "items") as KubeObject[];
  }

  async endOfLog({ namespace, name }: ObjectRef, container: string, previous: boolean): Promise<string[]> {
    const query = new URLSearchParams({ container, previous: String(previous), tailLines: String(LOG_LINES) });
    const log = await this.send("GET", `/api/v1/namespaces/${namespace}/pods/${name}/log?${query}`);
    return log.split("\n").filter((line) => line.trim() !== "");
  }

  private async pathOf({ apiVersion, kind, namespace, name }: ObjectRef): Promise<string> {
    const base = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    if (!this.resources.has(`${base} ${kind}`)) {
      for (const each of objectsAt(JSON.parse(await this.send("GET", base)) as JsonObject, "resources"))
        if (!String(each["name"]).includes("/")) this.resources.set(`${base} ${each["kind"]}`, String(each["name"]));
    }
    const resource = this.resources.get(`${base} ${kind}`);
    if (resource === undefined) throw new Refused(404, `the cluster has no kind ${kind} in ${apiVersion}`);
    const place = namespace === "" ? "" : `/namespaces/${encodeURIComponent(namespace)}`;
    return `${base}${place}/${resource}/${encodeURIComponent(name)}`;
  }

  private async send(method: "GET" | "PATCH", path: string, body?: KubeObject): Promise<string> {
    const headers = body === undefined ? {} : { "content-type": "application/apply-patch+yaml" };
    const options: RequestOptions = { method, headers };
    const where = `context ${this.context}`;
    // This runs for each request, so that the library can renew the token of a plugin.
    await this.config.applyToHTTPSOptions(options).catch((cause: unknown) => {
      throw new AppError("config", `cannot use the kubeconfig: ${messageOf(cause)}`, { where, cause });
    });
    const request = this.server.startsWith("http:") ? httpRequest : httpsRequest;
    const { status, answer } = await new Promise<IncomingMessage>((resolve, reject) => {
      request(this.server + path, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve)
        .on("error", reject)
        .end(body && JSON.stringify(body));
    })
      .then(async (response) => ({ status: response.statusCode ?? 0, answer: await text(response) }))
      .catch((cause: unknown) => {
        throw new AppError("unreachable", `cannot reach the API server: ${messageOf(cause)}`, { where, cause });
      });
    if (status < 300) return answer;
    const message = serverMessage(answer) ?? `the API server answers with the status ${status}`;
    throw status >= 500 || status === 429
      ? new AppError("unreachable", message, { where })
      : new Refused(status, message);
  }
}

function serverMessage(answer: string): string | undefined {
  try {
    return (JSON.parse(answer) as { message?: string }).message;
  } catch {
    return undefined;
  }
}
