import { readFile } from "node:fs/promises";
import { Agent, request } from "node:https";
import type { JsonObject } from "../../shared/kubernetes/kube-object.ts";
import type { Recorded } from "../support/kube-errors.ts";
import { waitFor } from "../support/wait.ts";
import type { ControlPlane } from "./cluster.ts";
import type { SiteAccess } from "./sites.ts";

/**
 * The user of a request. `stranger` is a service account with only the rights that a case gives it.
 */
export type Asker = "admin" | "stranger" | "nobody";

export interface AskOptions {
  as?: Asker;
  type?: string;
  manager?: string;
  force?: boolean;
  query?: Readonly<Record<string, string>>;
}

export const APPLY = "application/apply-patch+yaml";
export const JSON_TYPE = "application/json";

/** Raw requests to an API server that cause errors. */
export class Provoker {
  private readonly site: SiteAccess;
  private readonly ca: Buffer;
  private readonly agent = new Agent({ keepAlive: true });
  private stranger = "";
  private readonly undo: (() => Promise<unknown>)[] = [];

  private readonly etcd: string | null;

  private constructor(site: SiteAccess, ca: Buffer, etcd: string | null) {
    this.site = site;
    this.ca = ca;
    this.etcd = etcd;
  }

  static async on({ sites: [site], etcd }: Pick<ControlPlane, "sites" | "etcd">): Promise<Provoker> {
    if (site === undefined) throw new Error("no site");
    const made = new Provoker(site, await readFile(site.caFile), etcd);
    await made.make("/api/v1/namespaces", namespace("golden"));
    await made.make("/api/v1/namespaces/golden/serviceaccounts", { metadata: { name: "stranger" } });
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest" };
    const path = "/api/v1/namespaces/golden/serviceaccounts/stranger/token";
    const { body } = await made.ask("POST", path, review, { type: JSON_TYPE });
    made.stranger = (JSON.parse(body) as { status: { token: string } }).status.token;
    return made;
  }

  /** The server version, such as `1.37.3`. */
  async release(): Promise<string> {
    const { gitVersion } = JSON.parse((await this.ask("GET", "/version")).body) as { gitVersion: string };
    return gitVersion.replace(/^v|\+.*$/g, "");
  }

  async ask(method: string, path: string, body?: unknown, options: AskOptions = {}): Promise<Recorded> {
    const { as = "admin", type = APPLY } = options;
    const token = { admin: this.site.adminToken, stranger: this.stranger, nobody: "nobody" }[as];
    const url = new URL(path, this.site.server);
    for (const [key, value] of Object.entries(options.query ?? {})) url.searchParams.set(key, value);
    return await new Promise((resolve, reject) => {
      const bytes =
        body === undefined ? undefined : Buffer.from(typeof body === "string" ? body : JSON.stringify(body));
      const headers = {
        authorization: `Bearer ${token}`,
        accept: JSON_TYPE,
        // Node sends the body of a DELETE only with a length.
        ...(bytes === undefined ? {} : { "content-type": type, "content-length": bytes.length }),
      };
      const call = request(url, { method, ca: this.ca, headers, agent: this.agent }, async (response) => {
        const text = Buffer.concat(await response.toArray()).toString();
        const retryAfter = response.headers["retry-after"];
        resolve({
          status: response.statusCode ?? 0,
          contentType: response.headers["content-type"] ?? "",
          ...(retryAfter !== undefined && { retryAfter: Number(retryAfter) }),
          body: text.trimEnd(),
        });
      });
      call.on("error", reject);
      call.end(bytes);
    });
  }

  /** A server-side apply. */
  async apply(path: string, object: unknown, options: AskOptions = {}): Promise<Recorded> {
    const { manager = "skerry", force = true, query = {} } = options;
    return await this.ask("PATCH", path, object, {
      ...options,
      query: { fieldManager: manager, force: String(force), ...query },
    });
  }

  /** Creates an object for a case, and deletes it at the end. */
  async make(collection: string, object: JsonObject): Promise<void> {
    const { status, body } = await this.ask("POST", collection, object, { type: JSON_TYPE });
    if (status !== 201) throw new Error(`POST ${collection}: ${status} ${body}`);
    const name = (object["metadata"] as { name: string }).name;
    this.undo.unshift(() => this.ask("DELETE", `${collection}/${name}`));
  }

  /** Replaces a word in a stored object by another of the same length, directly in etcd. */
  async rewrite(key: string, from: string, to: string): Promise<void> {
    const stored = Buffer.from(`/${this.site.name}/${key}`).toString("base64");
    const { kvs } = (await this.store("range", { key: stored })) as { kvs?: { value: string }[] };
    const value = Buffer.from(kvs?.[0]?.value ?? "", "base64").toString("latin1");
    if (value.split(from).length !== 2) throw new Error(`${key} does not hold ${from} once`);
    await this.store("put", { key: stored, value: Buffer.from(value.replace(from, to), "latin1").toString("base64") });
  }

  private async store(what: "range" | "put", body: object): Promise<unknown> {
    const answer = await fetch(`${this.etcd}/v3/kv/${what}`, { method: "POST", body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`etcd: ${answer.status} ${await answer.text()}`);
    return await answer.json();
  }

  /** Deletes an object that a refused request may have created. */
  leaves(path: string): void {
    this.undo.unshift(() => this.ask("DELETE", path));
  }

  /** Repeats the request until the server has seen the objects of the case. */
  async until(ask: () => Promise<Recorded>, holds: (answer: Recorded) => boolean): Promise<Recorded> {
    return await waitFor(async () => {
      const answer = await ask();
      if (holds(answer)) return answer;
      throw new Error(`not provoked: ${JSON.stringify(answer).slice(0, 500)}`);
    });
  }

  /** The first event of a watch, as an answer. */
  async firstEvent(path: string): Promise<Recorded> {
    return await new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${this.site.adminToken}`, accept: JSON_TYPE };
      const call = request(new URL(path, this.site.server), { ca: this.ca, headers, agent: false }, (response) => {
        response.once("data", (chunk: Buffer) => {
          call.destroy();
          const { object } = JSON.parse(chunk.toString().split("\n")[0] ?? "") as { object: { code: number } };
          resolve({ status: object.code, contentType: JSON_TYPE, body: JSON.stringify(object) });
        });
      });
      call.on("error", reject);
      call.end();
    });
  }

  async cleanUp(): Promise<void> {
    for (const each of this.undo) await each();
    this.agent.destroy();
  }
}

export function namespace(name: string, labels: Record<string, string> = {}): JsonObject {
  return { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
}

/** Replaces values that differ in each run: uids, versions and ports. */
export function comparable({ body, ...rest }: Recorded): object {
  const same = body
    .replaceAll(/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, "UID")
    .replaceAll(/127\.0\.0\.1:\d+/g, "127.0.0.1:PORT")
    .replaceAll(/current: \d+/g, "current: N")
    .replaceAll(/revision=\d+/g, "revision=N")
    .replaceAll(/too old resource version: \d+ \(\d+\)/g, "too old resource version: N (N)")
    .replaceAll(/larger than max \(\d+ vs/g, "larger than max (N vs")
    // The server names one of two unknown fields, in random order.
    .replaceAll(/\.(?:foo|zoo): field not declared/g, ".FIELD: field not declared");
  return { ...rest, body: same };
}
