import type { IncomingMessage } from "node:http";
import { connect as connectTcp, isIP, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls, type TLSSocket } from "node:tls";
import type { WebSocket as WebSocketType } from "ws";
import { AppError } from "../../shared/errors.ts";
import { plainAnswerError } from "../../shared/http/explain-failure.ts";
import { oneLine, peerChain } from "../../shared/http/pinned-certificate.ts";
import { type ProxyEnv, proxyFor, TunnelAgent } from "../../shared/http/proxy.ts";
import { USER_AGENT } from "../../shared/http/user-agent.ts";
import { serverError } from "../../shared/http/verified-connection.ts";
import { FILES_HEADER } from "../../shared/messages/mirror-file.ts";
import { ISSUER_MAX_LENGTH, PACKET_MAX_BYTES, WEB_SOCKET_ALPN } from "../../shared/messages/protocol.ts";

/** How bytes reach the hub. */
export interface Transport {
  stream: Duplex;
  /** The TCP connection under it, which counts every byte. */
  socket: Pick<Socket, "bytesRead" | "bytesWritten">;
  /** Who issued the certificate, where it is not that of the hub. */
  proxyIssuer?: string | undefined;
  /** The hub takes `up/file` on this connection. */
  offersFiles?: boolean;
}

export interface HubEndpoint {
  /** `mqtt://host:port`, `mqtts://host:port`, `wss://host:port/mqtt`. */
  url: string;
  /** PEM. The keys of these certificates are then the only ones that are trusted. */
  ca?: string;
  /** What the root has in place of `ca`, where the site trusts a proxy that opens TLS. */
  hubCa?: string | undefined;
  proxy?: ProxyEnv;
  /** The trusted server at a `wss:` address has answered in HTTP, and knows the path of the hub. */
  onWebServer?(): void;
}

const PROXY_TIMEOUT_MS = 30_000;

/**
 * Opens a connection and checks that the hub is the one that the root means, before the caller
 * sends anything. Rejects `unreachable`; `signature` where the server is another one.
 */
export async function openTransport(endpoint: HubEndpoint, signal: AbortSignal): Promise<Transport> {
  const url = new URL(endpoint.url);
  if (url.protocol === "mqtt:") return openTcp(url, signal);
  return url.protocol === "mqtts:" ? openTls(url, endpoint, signal) : openWebSocket(url, endpoint, signal);
}

async function openTcp(url: URL, signal: AbortSignal): Promise<Transport> {
  const socket = connectTcp({ host: hostOf(url), port: Number(url.port || 1883), noDelay: true });
  await opened(socket, "connect", signal);
  return { stream: socket, socket };
}

async function openTls(url: URL, { ca = "", hubCa }: HubEndpoint, signal: AbortSignal): Promise<Transport> {
  const host = hostOf(url);
  const socket = connectTls({
    host,
    port: Number(url.port || 8883),
    servername: isIP(host) === 0 ? host : "",
    rejectUnauthorized: false,
  });
  socket.setNoDelay(true);
  await opened(socket, "secureConnect", signal);
  return { stream: socket, socket, proxyIssuer: requireHub(socket, { ca, hubCa }, host) };
}

async function openWebSocket(
  url: URL,
  { ca = "", hubCa, proxy = {}, onWebServer }: HubEndpoint,
  signal: AbortSignal,
): Promise<Transport> {
  // Loaded only where it is used: it costs a small machine memory.
  const { createWebSocketStream, WebSocket } = await import("ws");
  signal.throwIfAborted();
  const secure = { rejectUnauthorized: false, ALPNProtocols: WEB_SOCKET_ALPN };
  const through = proxyFor(new URL(url.href.replace(/^wss:/, "https:")), proxy);
  const agent = through && new TunnelAgent({ ...secure, proxy: through, silenceMs: PROXY_TIMEOUT_MS });
  const webSocket = new WebSocket(url, "mqtt", {
    ...secure,
    ...(agent && { agent }),
    headers: USER_AGENT,
    perMessageDeflate: false,
  });
  const upgraded = new Promise<IncomingMessage>((resolve) => webSocket.once("upgrade", resolve));
  const stream = createWebSocketStream(webSocket, {
    // The parts of a packet are sent in one message, and not each in its own.
    writev: (parts, done) => sendJoined(webSocket, Buffer.concat(parts.map(({ chunk }) => chunk as Buffer)), done),
  });
  // The stream only ends its readable side.
  webSocket.once("close", () => stream.destroy());
  webSocket.once("unexpected-response", (_request, { socket, statusCode }) => {
    const untrusted = serverError(socket as TLSSocket, ca, hostOf(url));
    if (untrusted === null && statusCode !== 404) onWebServer?.();
    const message = `something else than a hub answers, with status ${statusCode}`;
    // `destroy` would replace this error with one of its own.
    stream.emit(
      "error",
      untrusted === null
        ? new AppError("unreachable", message)
        : new AppError("signature", `${message}, perhaps a login page of this network; ${untrusted.message}`),
    );
    stream.destroy();
  });
  await opened(stream, "open", signal, webSocket);
  const { socket, headers } = await upgraded;
  const proxyIssuer = requireHub(socket as TLSSocket, { ca, hubCa }, hostOf(url));
  onWebServer?.();
  return { stream, socket, proxyIssuer, offersFiles: headers[FILES_HEADER] === "1" };
}

/** The hub takes no message that is much longer than a packet. */
function sendJoined(webSocket: WebSocketType, bytes: Buffer, done: (error?: Error | null) => void): void {
  let start = 0;
  for (; bytes.length - start > PACKET_MAX_BYTES; start += PACKET_MAX_BYTES)
    webSocket.send(bytes.subarray(start, start + PACKET_MAX_BYTES));
  webSocket.send(bytes.subarray(start), done);
}

/** Until `event`; an error or the signal ends it. */
function opened(stream: Duplex, event: string, signal: AbortSignal, emitter: NodeJS.EventEmitter = stream) {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = () => stream.destroy(new AppError("unreachable", "given up"));
  signal.addEventListener("abort", abort, { once: true });
  emitter.once(event, resolve);
  // Stays: an error that nothing hears would end the process.
  stream.on("error", (error) => reject(plainAnswerError(error) ?? error));
  stream.once("close", () => reject(new AppError("unreachable", "the other side closed the connection")));
  return promise.finally(() => signal.removeEventListener("abort", abort));
}

/** Returns who issued the certificate, where it is that of a proxy. */
function requireHub(
  socket: TLSSocket,
  { ca, hubCa }: { ca: string; hubCa: string | undefined },
  host: string,
): string | undefined {
  const error = serverError(socket, ca, host);
  if (error !== null) {
    socket.destroy();
    throw error;
  }
  if (hubCa === undefined || serverError(socket, hubCa, host) === null) return undefined;
  return oneLine(peerChain(socket)[0]?.issuer ?? "").slice(0, ISSUER_MAX_LENGTH);
}

function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, "");
}
