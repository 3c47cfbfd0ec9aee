import { type ClientRequest, Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { Socket } from "node:net";
import { finished } from "node:stream";
import { type ConnectionOptions, TLSSocket } from "node:tls";
import { AppError } from "../../shared/errors.ts";
import type { Answer } from "./classify-api-error.ts";
import { KubeError, type Validity } from "./kube.ts";
import {
  connectionError,
  type RequestLimits,
  readBody,
  readHead,
  StaleConnection,
  sendRequest,
  timeoutError,
} from "./rest-request.ts";

export interface ServerAccess {
  server: URL;
  /** This is called before each request, because tokens rotate. */
  credentials(): Promise<Credentials>;
}

export interface Credentials {
  headers: Record<string, string>;
  tls: ConnectionOptions;
}

export interface ApiRequest {
  method: "GET" | "POST" | "PATCH" | "DELETE";
  /** The path and the query, already escaped. */
  path: string;
  /** The default is plain JSON. */
  accept?: string;
  contentType?: string;
  body?: string;
}

/**
 * More parallel requests would not be faster on a small API server, and would slow down its other
 * clients.
 */
const PARALLEL_REQUESTS = 8;
/**
 * Go servers close idle connections after 90 s. A shorter time avoids sending requests on a closed
 * connection.
 */
const IDLE_MS = 30_000;
/** The limit is raised because warnings are headers of up to 4 KB each. */
const MAX_HEADER_BYTES = 64 * 1024;

/** Follows no redirects, so that credentials reach no other server. */
export class Transport {
  /**
   * The validity of the server's certificate, as of its first answer or the start of the last
   * stream.
   */
  certificate: Validity | null = null;
  private readonly access: ServerAccess;
  private readonly limits: RequestLimits;
  private readonly agent: HttpAgent;
  private readonly host: string;
  private readonly open = new Set<ClientRequest>();
  private closed = false;
  private freeSlots = PARALLEL_REQUESTS;
  private readonly waiting: (() => void)[] = [];

  constructor(access: ServerAccess, limits: RequestLimits) {
    this.access = access;
    this.limits = limits;
    this.host = access.server.host;
    const options = { keepAlive: true, timeout: IDLE_MS };
    this.agent = access.server.protocol === "https:" ? new HttpsAgent(options) : new HttpAgent(options);
  }

  /**
   * Returns a transport to another server of the cluster. That server gets the credentials only if
   * the cluster's CA has signed a certificate for its address.
   */
  to(server: URL, limits: RequestLimits): Transport {
    const credentials = async (): Promise<Credentials> => {
      const { headers, tls } = await this.access.credentials();
      const { servername: _, ...trust } = tls;
      return { headers, tls: { ...trust, rejectUnauthorized: true } };
    };
    return new Transport({ server, credentials }, limits);
  }

  /** Throws `unreachable` if there is no answer, and `server` if the answer is too long. */
  async send(request: ApiRequest): Promise<Answer & { warnings: string[] }> {
    await this.takeSlot();
    try {
      return await this.attempt(request, this.agent);
    } catch (error) {
      if (!(error instanceof StaleConnection)) throw error;
      return await this.attempt(request, false);
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.freeSlots += 1;
      else next();
    }
  }

  /**
   * Passes the chunks of an answer to `handlers`. Returns null when the server ends the answer or
   * `signal` aborts. Returns the whole answer if its status is an error. Throws `unreachable` when
   * the connection breaks.
   */
  async stream(
    path: string,
    signal: AbortSignal,
    handlers: { open(): void; chunk(chunk: Buffer): void },
  ): Promise<Answer | null> {
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(timeoutError(this.limits, this.host)), this.limits.timeoutMs);
    let hasHandlerFailed = false;
    try {
      const request = await this.request({ method: "GET", path }, false, AbortSignal.any([signal, timeout.signal]));
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on("response", resolve).on("error", reject).end();
      });
      response.socket.setKeepAlive(true, IDLE_MS);
      const answer = readHead(response);
      if (answer.status >= 300)
        return { ...answer, body: await readBody(response, this.limits.maxBodyBytes, this.host) };
      clearTimeout(timer);
      handlers.open();
      await new Promise<void>((resolve, reject) => {
        finished(response, (error) => (error ? reject(error) : resolve()));
        // Iterating over the response would take more processor time for each event of a watch.
        response.on("data", (chunk: Buffer) => {
          if (signal.aborted || hasHandlerFailed) return;
          try {
            handlers.chunk(chunk);
          } catch (error) {
            hasHandlerFailed = true;
            reject(error);
            response.destroy();
          }
        });
      });
      return null;
    } catch (error) {
      if (hasHandlerFailed) throw error;
      if (signal.aborted) return null;
      throw connectionError(timeout.signal.aborted ? timeout.signal.reason : error, this.host);
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.closed = true;
    for (const request of this.open) request.destroy();
    this.agent.destroy();
  }

  /** A request that ends passes its slot to the next waiting request. */
  private async takeSlot(): Promise<void> {
    if (this.freeSlots > 0) this.freeSlots -= 1;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
  }

  private async attempt(request: ApiRequest, agent: HttpAgent | false): Promise<Answer & { warnings: string[] }> {
    return await sendRequest(await this.request(request, agent), request.body, this.host, this.limits);
  }

  /** Creates the request without sending it. */
  private async request(
    { method, path, body, contentType, accept = "application/json" }: ApiRequest,
    agent: HttpAgent | false,
    signal?: AbortSignal,
  ): Promise<ClientRequest> {
    const { headers, tls } = await this.credentials();
    if (this.closed) throw connectionError(new Error("closed"), this.host);
    const { server } = this.access;
    const start = server.protocol === "https:" ? httpsRequest : httpRequest;
    const options = {
      ...tls,
      hostname: server.hostname.replace(/^\[|\]$/g, ""),
      port: server.port,
      path: `${server.pathname.replace(/\/$/, "")}${path}`,
      method,
      agent,
      ...(signal !== undefined && { signal }),
      maxHeaderSize: MAX_HEADER_BYTES,
      headers: {
        ...headers,
        accept,
        "user-agent": "skerry-agent",
        ...(body !== undefined && { "content-type": contentType, "content-length": Buffer.byteLength(body) }),
      },
    };
    let request: ClientRequest;
    try {
      request = start(options);
    } catch (error) {
      // For example, the token contains a character that a header cannot have.
      throw connectionError(error, this.host);
    }
    this.open.add(request);
    if (agent === false || this.certificate === null)
      request.once("response", ({ socket }) => this.readCertificate(socket));
    return request.on("close", () => this.open.delete(request));
  }

  /** A resumed TLS session has no certificate. */
  private readCertificate(socket: Socket): void {
    if (!(socket instanceof TLSSocket)) return;
    const { valid_from: from, valid_to: until } = socket.getPeerCertificate();
    if (Number.isFinite(Date.parse(until))) this.certificate = { from: Date.parse(from), until: Date.parse(until) };
  }

  private async credentials(): Promise<Credentials> {
    try {
      return await this.access.credentials();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const where = error.where ?? this.host;
      throw new KubeError("unreachable", error.message, { status: 0, reason: "Credentials", where, cause: error });
    }
  }
}
