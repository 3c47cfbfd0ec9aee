import { createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { AppError } from "../errors.ts";
import {
  HttpClient,
  type HttpClientOptions,
  type HttpRequest,
  type HttpResponse,
  readBody,
  statusError,
} from "../http/http-client.ts";
import { requestedWaitMs, retryAfterOf } from "../http/retry-after.ts";
import { authorizationHeader } from "../http/source-address.ts";
import type { Download } from "./git-calls.ts";
import {
  BRANCHES,
  fetchRequest,
  fetchRequestV1,
  HEADS_MAX_BYTES,
  lsRefsRequest,
  type RefListing,
  readPack,
  readPackets,
  readRefs,
  requirePartialFetch,
  SERVICE,
  type Wanted,
} from "./git-protocol.ts";

/** Some servers recognise Git clients by this user agent. */
const HEADERS = { "user-agent": "git/skerry", "accept-encoding": "gzip" };

export interface GitRemote extends Omit<HttpClientOptions, "pins"> {
  /** The size limit for one response from the server. */
  maxResponseBytes: number;
}

/** The calls that a Git source needs from a server, whether they travel over HTTP or SSH. */
export interface GitTransport extends Pick<GitServer, "heads" | "download" | "disconnect"> {
  /** Over SSH, a server with protocol version 1 refuses every commit that is not a head. */
  mayServeOnlyHeads?: true;
}

/**
 * Talks to one repository on a server, over a persistent connection. It never opens a pack, and
 * holds at most `HEADS_MAX_BYTES` of a response, so it can safely run outside the child process.
 */
export class GitServer {
  readonly #remote: GitRemote;
  readonly #client: HttpClient;
  /**
   * The candidate values for the `Authorization` header. The value that worked last comes first.
   */
  #logins: readonly string[];
  /** Version 2 of the protocol, or the capabilities of a server that only speaks version 1. */
  #protocol: 2 | { capabilities: ReadonlySet<string> } | undefined;

  /** Throws `config` where a proxy variable is not an address. */
  constructor(remote: GitRemote) {
    this.#remote = remote;
    const { authorization, ...access } = remote;
    this.#client = new HttpClient(access);
    this.#logins = authorization === undefined ? [] : formsOf(authorization);
  }

  /**
   * Returns the heads of the branches with these prefixes. A server that only speaks version 1
   * lists all branches. Version 2 is tried first, without asking whether the server speaks it,
   * which saves one request per poll.
   */
  async heads(prefixes: readonly string[]): Promise<Map<string, string>> {
    const listed = typeof this.#protocol === "object" ? null : await this.#listRefs(prefixes);
    if (listed instanceof Map) return listed;
    if (requestedWaitMs(listed) > 0) throw listed;
    const { heads, capabilities } = await this.#advertisedRefs();
    if (heads === null) throw listed ?? new AppError("malformed", "the Git server has changed its protocol; try again");
    this.#protocol = { capabilities };
    return heads;
  }

  /** Downloads the wanted pack into a file. The file is complete only if the promise resolves. */
  download({ wanted, file }: Download, signal: AbortSignal): Promise<void> {
    return pipeline(this.#pack(wanted), createWriteStream(file), { signal });
  }

  /** Also aborts a running request. The next request connects again. */
  disconnect(): void {
    this.#client.close();
  }

  async *#pack(wanted: Wanted): AsyncGenerator<Uint8Array> {
    if (this.#protocol === undefined) await this.heads(BRANCHES);
    if (wanted.isPartial) requirePartialFetch((await this.#advertisedRefs()).capabilities);
    const protocol = this.#protocol;
    const request = typeof protocol === "object" ? fetchRequestV1(protocol.capabilities, wanted) : fetchRequest(wanted);
    const response = await this.#post(request, this.#remote.maxResponseBytes);
    if (response.status !== 200) throw await responseError(response);
    yield* readPack(readPackets(response.body));
  }

  /**
   * Lists the heads with protocol version 2. Returns an error if the server does not seem to speak
   * that version.
   */
  async #listRefs(prefixes: readonly string[]): Promise<Map<string, string> | AppError> {
    const response = await this.#post(lsRefsRequest(prefixes), HEADS_MAX_BYTES);
    if (response.status !== 200) return responseError(response);
    const body = await readBody(response);
    try {
      const { heads } = await readRefs(readPackets([body]));
      if (heads === null) return new AppError("malformed", "the Git server does not list its branches");
      this.#protocol = 2;
      return heads;
    } catch (error) {
      if (error instanceof AppError) return error;
      throw error;
    }
  }

  /**
   * Sends the request with which Git clients normally start. A version 1 server answers with all
   * refs, and a version 2 server only announces its version.
   */
  async #advertisedRefs(): Promise<RefListing> {
    const url = `${this.#remote.url}/info/refs?service=${SERVICE}`;
    const headers = { ...HEADERS, "git-protocol": "version=2" };
    const response = await this.#request({ url, headers, maxBytes: HEADS_MAX_BYTES });
    if (response.status !== 200) throw await responseError(response);
    const body = await readBody(response);
    const type = response.headers["content-type"] ?? "";
    if (type === `application/x-${SERVICE}-advertisement`) return readRefs(readPackets([body]));
    if (type.startsWith("text/html")) {
      const fix = "check the address: it may lead to a login page";
      throw new AppError("malformed", "the server answers with a web page", { fix });
    }
    const fix = "serve the repository over Git's smart HTTP, with `git http-backend` or any forge";
    throw new AppError("malformed", "the server does not speak Git's smart HTTP", { fix });
  }

  async #request(request: HttpRequest): Promise<HttpResponse> {
    const [first, second] = this.#logins;
    if (first === undefined) return this.#client.request(request);
    const send = (authorization: string, expects: readonly number[]) =>
      this.#client.request({ ...request, headers: { ...request.headers, authorization }, expects });
    if (second === undefined) return send(first, []);
    const answer = await send(first, [401]);
    if (answer.status !== 401) return answer;
    await readBody(answer);
    const response = await send(second, []);
    this.#logins = [second, first];
    return response;
  }

  #post(body: Uint8Array, maxBytes: number): Promise<HttpResponse> {
    const headers = {
      ...HEADERS,
      "content-type": `application/x-${SERVICE}-request`,
      ...(typeof this.#protocol !== "object" && { "git-protocol": "version=2" }),
    };
    return this.#request({ method: "POST", url: `${this.#remote.url}/${SERVICE}`, headers, body, maxBytes });
  }
}

/** GitHub and GitLab take a token only as a password, and other servers only as a bearer token. */
function formsOf(authorization: string): string[] {
  const [, password] = /^Bearer (.*)$/.exec(authorization) ?? [];
  if (password === undefined) return [authorization];
  return [authorization, authorizationHeader({ basic: { user: "x-access-token", password } })];
}

/** Includes the server's explanation in the error, if the server sent plain text. */
async function responseError(response: HttpResponse): Promise<AppError> {
  const { code, message } = statusError(response.status, "such repository");
  const isText = /^(?:text\/plain|application\/x-git)/.test(response.headers["content-type"] ?? "");
  const body = Buffer.from(await readBody(response)).toString();
  const explanation = isText
    ? body
        .replaceAll(/[^ -~]+/g, " ")
        .trim()
        .slice(0, 200)
    : "";
  return new AppError(code, explanation === "" ? message : `${message}: ${explanation}`, {
    cause: retryAfterOf(response),
  });
}
