import { existsSync, mkdirSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { isIP } from "node:net";
import { dirname } from "node:path";
import { duration, durationMs } from "../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { PROMETHEUS_TYPE } from "../../shared/prometheus-text.ts";
import { pagePolicy, renderPage } from "./page.ts";
import type { ApprovalAnswer, ApprovalRequest, Status, VisitAnswer } from "./status.ts";

export interface StatusServerDeps {
  status(): Status;
  /** Without this function, the agent is always ready. */
  isReady?(): boolean;
  metrics(): string;
  hold(request: { reason: string; forMs: number | null }): void;
  release(): void;
  /** Checks the sources now. */
  pull(): void;
  /** With `isLate`, the agent reports even if an update is still under way. */
  visit(request: { isLate: boolean }): VisitAnswer;
  /** Only a site can approve versions. */
  approve?(request: ApprovalRequest): ApprovalAnswer;
  /** Answers a newer agent that is on trial. Only the acting agent can do that. */
  trial?(request: unknown): Promise<object>;
  clock: Clock;
  log: Log;
}

const RETRY_MS = 30_000;
const MAX_BODY_LENGTH = 4096;

/**
 * Serves the site page at `listen` (`host:port`), and the status for commands at a socket in the
 * data folder. If it cannot listen, it keeps trying while the agent runs on. Returns a function
 * that stops the servers.
 */
export function serveStatus(deps: StatusServerDeps, at: { listen: string | null; socket: string }): () => void {
  const listener =
    (door: Door): RequestListener =>
    async (request, response) => {
      const { status, body, headers } = await answerTo(request, deps, door).catch((error: unknown) => {
        deps.log.error({ words: formatError(error) }, "status request failed");
        return text(500, formatError(error));
      });
      response.writeHead(status, { ...HEADERS, ...headers }).end(body);
    };
  const stops = [listenAt(deps, at.socket, listener("socket"))];
  if (at.listen !== null) stops.push(listenAt(deps, at.listen, listener("port")));
  return () => {
    for (const stop of stops) stop();
  };
}

function listenAt({ clock, log }: StatusServerDeps, where: string, listener: RequestListener): () => void {
  let server: Server | null = null;
  let cancelRetry = () => {};
  const retry = (error: unknown): void => {
    log.warn({ where, words: formatError(error) }, "cannot listen; trying again");
    cancelRetry = clock.after(RETRY_MS, start);
  };
  const start = (): void => {
    try {
      listen();
    } catch (error) {
      retry(error);
    }
  };
  const listen = (): void => {
    const next = createServer({ requestTimeout: 10_000, headersTimeout: 10_000, keepAliveTimeout: 5_000 }, listener);
    // This limits the memory that many open pages can use.
    next.maxConnections = 64;
    next.on("listening", () => log.info({ at: next.address() }, "serving the site status"));
    next.on("error", retry);
    server = next;
    if (where.startsWith("/")) {
      // A killed agent leaves its socket behind. Only this user may open the folder, and so the
      // socket.
      if (existsSync(where)) rmSync(where);
      mkdirSync(dirname(where), { recursive: true, mode: 0o700 });
      next.listen(where);
    } else {
      next.listen(hostAndPort(where));
    }
  };
  start();
  return () => {
    cancelRetry();
    server?.close();
    server?.closeAllConnections();
  };
}

/**
 * Parses `host:port` or `[address]:port`. A Pod may get its probes over IPv6, so `0.0.0.0` gives no
 * host there. Node then listens on IPv4 and, if the Pod has it, on IPv6.
 */
export function hostAndPort(address: string): { host?: string; port: number } {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  const isEverywhere = host === "0.0.0.0" && isInPod();
  return { ...(!isEverywhere && { host }), port: Number(address.slice(colon + 1)) };
}

function isInPod(): boolean {
  return process.env["KUBERNETES_SERVICE_HOST"] !== undefined;
}

/**
 * A hold delays even a rollback, so the site's other Pods must not be able to ask for one. Only
 * `kubectl port-forward` and `kubectl exec`, which RBAC guards, reach the Pod's loopback address.
 */
function isLoopback(address = ""): boolean {
  return /^(?:::1|(?:::ffff:)?127\.0\.0\.1)$/.test(address);
}

interface Answer {
  status: number;
  body: string;
  headers: Record<string, string>;
}

const HEADERS = {
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
  // With `no-referrer`, a browser would not say from which page a form comes.
  "referrer-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "x-frame-options": "DENY",
};

function text(status: number, message: string): Answer {
  return { status, body: `${message}\n`, headers: { "content-type": "text/plain; charset=utf-8" } };
}

function json(value: object): Answer {
  return { status: 200, body: JSON.stringify(value), headers: { "content-type": "application/json; charset=utf-8" } };
}

const NOT_FOUND = text(404, "not found");

/** Browsers use the port, and only commands use the socket. */
type Door = "port" | "socket";

async function answerTo(request: IncomingMessage, deps: StatusServerDeps, door: Door): Promise<Answer> {
  const { method, url = "", headers } = request;
  if (door === "port" && !isLocalHost(headers.host))
    return text(421, "this host name is not allowed: use an IP address or a local name");
  const path = url.split("?")[0] ?? "";
  if (method === "GET" || method === "HEAD") return read(path, deps, door);
  if (method !== "POST") return NOT_FOUND;
  if (door === "port") return await submitForm(path, request, deps);
  const body = async () => JSON.parse((await readBody(request)) ?? "");
  if (path === "/trial" && deps.trial !== undefined) return json(await deps.trial(await body()));
  if (path === "/approve" && deps.approve !== undefined) return json(deps.approve(await body()));
  if (path === "/visit") return json(deps.visit(await body()));
  if (path !== "/pull") return NOT_FOUND;
  deps.pull();
  return { status: 204, body: "", headers: {} };
}

function read(path: string, { status, metrics, isReady }: StatusServerDeps, door: Door): Answer {
  if (path === "/readyz" && isReady?.() === false) return text(503, "starting");
  if (path === "/livez" || path === "/readyz") return text(200, "ok");
  if (path === "/metrics") {
    const headers = { "content-type": PROMETHEUS_TYPE };
    return { status: 200, body: metrics(), headers };
  }
  if (path === "/status.json") return json(status());
  return path === "/" && door === "port" ? html(200, renderPage(status())) : NOT_FOUND;
}

function html(status: number, body: string): Answer {
  const headers = { "content-type": "text/html; charset=utf-8", "content-security-policy": pagePolicy() };
  return { status, body, headers };
}

async function submitForm(path: string, request: IncomingMessage, deps: StatusServerDeps): Promise<Answer> {
  if (path !== "/hold" && path !== "/release") return NOT_FOUND;
  if (isInPod() && !isLoopback(request.socket.remoteAddress))
    return text(403, "only people with access to the cluster may do this: open the page with `kubectl port-forward`");
  const body = await readBody(request);
  if (body === null) return text(413, "the form is too long");
  if (!isFromOurPage(request)) return text(403, "only the site page itself may send this form");
  const form = new URLSearchParams(body);
  const time = form.get("for") ?? "";
  const forMs = duration.safeParse(time).success ? durationMs(time) : 0;
  try {
    if (path === "/release") deps.release();
    else deps.hold({ reason: form.get("reason") ?? "", forMs: forMs > 0 ? forMs : null });
  } catch (error) {
    return html(500, renderPage(deps.status(), formatError(error)));
  }
  return { status: 303, body: "", headers: { location: "/" } };
}

/**
 * Refuses forms of other web sites, as `CrossOriginProtection` of Go's `net/http` does. Unlike a
 * token, this survives a restart of the agent. Over plain HTTP, browsers send only `Origin`.
 */
function isFromOurPage({ headers }: IncomingMessage): boolean {
  const site = headers["sec-fetch-site"];
  if (site !== undefined) return site === "same-origin";
  return headers.origin !== undefined && URL.parse(headers.origin)?.host === headers.host;
}

/** Returns null if the body is too long or incomplete. */
async function readBody(request: IncomingMessage): Promise<string | null> {
  let body = "";
  try {
    for await (const chunk of request) {
      body += String(chunk);
      if (body.length > MAX_BODY_LENGTH) return null;
    }
  } catch {
    return null;
  }
  return body;
}

/** Top-level names that cannot be registered in public DNS. */
const LOCAL = /(?:^|\.)(?:localhost|local|lan|internal|home\.arpa|svc|cluster\.local)$/;

/**
 * Prevents DNS rebinding. A foreign web site that points its own name at this address still sends
 * that name as `Host`. IP addresses, local names and names without a dot cannot belong to such a
 * site.
 */
export function isLocalHost(header: string | undefined): boolean {
  const host = (header ?? "").toLowerCase().replace(/:\d+$/, "");
  if (host === "") return false;
  return isIP(host.replace(/^\[|\]$/g, "")) !== 0 || !host.includes(".") || LOCAL.test(host);
}
