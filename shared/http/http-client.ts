/** An HTTP client for a single host, built for untrusted servers and unreliable connections. */

import { setMaxListeners } from "node:events";
import * as http from "node:http";
import * as https from "node:https";
import { pipeline, type Readable } from "node:stream";
import { TLSSocket } from "node:tls";
import { createGunzip } from "node:zlib";
import { AppError, type ErrorSubcode, messageOf } from "../errors.ts";
import { type Connector, connectorOf, type OpenConnection } from "./connect.ts";
import { forFirstRequest } from "./for-first-request.ts";
import { peerChain } from "./pinned-certificate.ts";
import { type ProxyEnv, proxyAuthorization } from "./proxy.ts";
import { USER_AGENT } from "./user-agent.ts";

/** A response must deliver at least `bytes` in every period, starting with its first byte. */
export interface TransferRate {
  bytes: number;
  withinMs: number;
}

/**
 * This is 20 bytes a second, a fifth of what a slow radio link carries. It stops a server that
 * keeps a site busy with a trickle of bytes.
 */
export const DEFAULT_MINIMUM_RATE: TransferRate = { bytes: 600, withinMs: 30_000 };

export interface HttpClientOptions {
  /** Any address on the host. The client sends nothing to other hosts. */
  url: string;
  /** The value of the `Authorization` header. */
  authorization?: string;
  /** Certificate authorities, as PEM. They replace the authorities that Node trusts. */
  ca?: string;
  /** Pinned certificates, which take the place of `ca`. See `ExpectedServer`. */
  pins?: string | null;
  /** The environment variables that `proxyFor` reads. */
  proxy?: ProxyEnv;
  /** Opens the connections, in place of `proxy`. */
  connector?: Connector | undefined;
  /** This is called for each new connection. */
  onConnection?(connection: OpenConnection): void;
  /** A connection counts as lost after this many milliseconds without data. */
  idleTimeoutMs: number;
  /** The default is `DEFAULT_MINIMUM_RATE`. */
  minimumRate?: TransferRate;
}

export interface HttpRequest {
  method?: "GET" | "HEAD" | "POST" | "DELETE";
  url: string;
  /** With `accept-encoding: gzip`, the client unpacks the body. */
  headers?: Readonly<Record<string, string>>;
  body?: Uint8Array;
  /** The size limit for the response body, both as transferred and after decompression. */
  maxBytes: number;
  /** The statuses among 3xx, 401 and 403 that the caller handles itself. */
  expects?: readonly number[];
  /**
   * The caller mainly needs the status, so a response is accepted even if it does not announce its
   * length and its body may be incomplete.
   */
  bodyIsOptional?: true;
  /** This is called each time that the request gets a connection, and so may reach the server. */
  onSend?(): void;
}

export interface HttpResponse {
  status: number;
  headers: http.IncomingHttpHeaders;
  /**
   * Iterate over the body once, to its end or until `break`. It throws `unreachable` if it is
   * incomplete, and otherwise `too-large` or `malformed`.
   */
  body: AsyncIterable<Uint8Array>;
  /**
   * Returns when the server's certificate expires, in ms since 1970. Returns null without TLS, and
   * if TLS resumed a session.
   */
  certificateEndsAt?(): number | null;
}

export class HttpClient {
  readonly #options: HttpClientOptions;
  readonly #origin: string;
  readonly #connector: Connector;
  readonly #agent: http.Agent;
  #opening = new AbortController();

  /** Throws `config` where a proxy variable is not an address. */
  constructor(options: HttpClientOptions) {
    const url = new URL(options.url);
    const { ca, pins, idleTimeoutMs: silenceMs, connector = connectorOf(options.proxy ?? {}) } = options;
    this.#options = options;
    this.#origin = url.origin;
    this.#connector = connector;
    // A wrong variable is reported when the program starts. A connector's settings can change.
    if (options.connector === undefined) connector.proxyFor(url);
    const resumption = {};
    this.#agent = new (url.protocol === "https:" ? https : http).Agent({ keepAlive: true });
    this.#agent.createConnection = (_request, done) => {
      // Any number of requests may wait for their connections.
      setMaxListeners(0, this.#opening.signal);
      connector.connect(url, { ca, pins, silenceMs, resumption, signal: this.#opening.signal }).then(
        (connection) => {
          options.onConnection?.(connection);
          done?.(null, forFirstRequest(connection.socket));
        },
        done as (error: Error) => void,
      );
      return undefined;
    };
  }

  /**
   * Does not follow redirects. Throws `unreachable` for 407, and for 3xx (except 304), 401 and 403
   * that the caller does not expect.
   */
  async request(request: HttpRequest): Promise<HttpResponse> {
    const url = new URL(request.url);
    if (url.origin !== this.#origin) {
      throw new AppError("internal", `the request goes to ${url.origin}, not to ${this.#origin}`);
    }
    const outgoing = this.#outgoing(url, request);
    try {
      return await this.#answer(outgoing, request);
    } catch (error) {
      // A server may close an idle connection just as a request is sent on it. The server has not
      // seen that request, so it is safe to send it again.
      if (!outgoing.reusedSocket || !/ECONNRESET|EPIPE/.test(errorCodeOf(error))) throw connectionError(error);
      return await this.#answer(this.#outgoing(url, request), request).catch((again: unknown) =>
        Promise.reject(connectionError(again)),
      );
    }
  }

  close(): void {
    this.#opening.abort(new AppError("unreachable", "the request was cancelled"));
    this.#opening = new AbortController();
    this.#agent.destroy();
  }

  #outgoing(url: URL, { method = "GET", headers = {}, body }: HttpRequest): http.ClientRequest {
    const { authorization, idleTimeoutMs } = this.#options;
    const common = { method, agent: this.#agent, timeout: idleTimeoutMs };
    const sent = {
      ...USER_AGENT,
      ...headers,
      ...(authorization !== undefined && { authorization }),
      ...(body !== undefined && { "content-length": String(body.length) }),
    };
    if (url.protocol === "https:") return https.request(url, { ...common, headers: sent });
    const proxy = this.#connector.proxyFor(url);
    if (proxy === null) return http.request(url, { ...common, headers: sent });
    // Naming the proxy keeps the request, with its password, off connections that lead elsewhere.
    const place = { host: proxy.hostname, port: proxy.port, path: url.href };
    return http.request({ ...common, ...place, headers: { ...sent, host: url.host, ...proxyAuthorization(proxy) } });
  }

  #answer(outgoing: http.ClientRequest, request: HttpRequest): Promise<HttpResponse> {
    const { idleTimeoutMs, minimumRate = DEFAULT_MINIMUM_RATE } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<HttpResponse>();
    let response: http.IncomingMessage | undefined;
    const fail = (message: string, subcode?: ErrorSubcode) =>
      (response ?? outgoing).destroy(new AppError("unreachable", message, { subcode }));
    let bytesBefore = 0;
    outgoing.once("socket", (socket) => {
      request.onSend?.();
      bytesBefore = socket.bytesRead;
      // Node probes a reused connection every second, and ends it after ten seconds of silence.
      socket.setKeepAlive(false);
    });
    const stopWatch = watchRate(() => (outgoing.socket?.bytesRead ?? 0) - bytesBefore, minimumRate, fail);
    outgoing.on("timeout", () => fail(`the server sends nothing for ${idleTimeoutMs / 1000} s`, "stalled"));
    outgoing.on("close", stopWatch);
    outgoing.on("error", reject);
    outgoing.on("response", (arrived) => {
      response = arrived;
      const refusal = refusalFor(arrived, request);
      if (refusal === null) return resolve(toResponse(arrived, request));
      arrived.on("error", () => {}).destroy();
      reject(refusal);
    });
    outgoing.end(request.body);
    return promise;
  }
}

export async function readBody({ body }: HttpResponse): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of body) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Creates the error for an unexpected status. `what` names the thing that was requested. */
export function statusError(status: number, what: string): AppError {
  if (status === 404 || status === 410) return new AppError("not-found", `the server has no ${what}`);
  return new AppError("unreachable", `the server answers ${status}`);
}

/** How often the rate is measured in each period. */
const SAMPLES = 6;

/** Calls `fail` if `bytesRead` grows too slowly. Returns the function that ends the watch. */
export function watchRate(
  bytesRead: () => number,
  { bytes, withinMs }: TransferRate,
  fail: (message: string) => void,
): () => void {
  /** The byte counts of the last period, oldest first. */
  let samples: number[] = [];
  const watch = setInterval(() => {
    const read = bytesRead();
    // Before the first byte, the server may still be preparing its response. The idle timeout
    // limits that wait.
    if (read > 0) samples = [...samples.slice(-SAMPLES), read];
    const [oldest = read] = samples;
    if (samples.length > SAMPLES && read - oldest < bytes) {
      fail(`the server sends less than ${bytes} bytes in ${withinMs / 1000} s`);
    }
  }, withinMs / SAMPLES);
  return () => clearInterval(watch);
}

function refusalFor(
  response: http.IncomingMessage,
  { method, expects = [], bodyIsOptional }: HttpRequest,
): AppError | null {
  const { statusCode: status = 0, headers } = response;
  const refuse = (why: string, fix: string, subcode?: ErrorSubcode) =>
    new AppError("unreachable", `the server answers ${status}: ${why}`, { fix, subcode });
  const isExpected = expects.includes(status);
  if ((status === 401 || status === 403) && !isExpected) {
    return refuse("access denied", "check the credentials and their rights", "access-denied");
  }
  if (status === 407) return refuse("the proxy needs credentials", "put user and password into the proxy's address");
  if (status >= 300 && status < 400 && status !== 304 && !isExpected) {
    return refuse("redirects are not followed", "use the address that it redirects to");
  }
  const hasKnownLength =
    headers["content-length"] !== undefined || /\bchunked\b/i.test(headers["transfer-encoding"] ?? "");
  if (hasKnownLength || bodyIsOptional || method === "HEAD" || status === 204 || status === 304) return null;
  return new AppError("malformed", "the server does not announce the length of its response, so it may be incomplete");
}

function toResponse(response: http.IncomingMessage, { maxBytes }: HttpRequest): HttpResponse {
  const { statusCode: status = 0, headers } = response;
  const { socket } = response;
  return {
    status,
    headers,
    body: readDecoded(response, headers["content-encoding"] ?? "identity", maxBytes),
    certificateEndsAt: () =>
      socket instanceof TLSSocket ? (peerChain(socket)[0]?.validToDate.getTime() ?? null) : null,
  };
}

/**
 * When a connection breaks, Node drops the bytes that a slow reader has not taken yet. They are
 * recovered here, because the site has already paid for their transfer.
 */
async function* withLastBytes(response: Readable): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch (error) {
    for (let rest = response.read(); rest !== null; rest = response.read()) yield rest;
    throw error;
  }
}

async function* readDecoded(response: Readable, encoding: string, maxBytes: number): AsyncGenerator<Uint8Array> {
  const limited = (stream: AsyncIterable<Uint8Array>) => limitBytes(stream, maxBytes);
  try {
    if (encoding === "identity") yield* limited(withLastBytes(response));
    else if (encoding === "gzip") yield* limited(pipeline(response, limited, createGunzip(), () => {}));
    else
      throw new AppError("malformed", `the server compresses its response with ${encoding}, which was not requested`);
  } catch (error) {
    throw connectionError(error);
  } finally {
    response.destroy();
  }
}

async function* limitBytes(stream: AsyncIterable<Uint8Array>, maxBytes: number): AsyncGenerator<Uint8Array> {
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > maxBytes) throw new AppError("too-large", `the server sends more than ${maxBytes} bytes`);
    yield chunk;
  }
}

function errorCodeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}

function connectionError(error: unknown): AppError {
  if (error instanceof AppError) return error;
  const code = errorCodeOf(error);
  const reason = messageOf(error);
  if (code.startsWith("Z_"))
    return new AppError("malformed", `the response cannot be unpacked: ${reason}`, { cause: error });
  return new AppError("unreachable", `no connection: ${reason}`, { cause: error });
}
