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

/** The byte stream to the hub. */
export interface Transport {
  stream: Duplex;
  /** The underlying TCP connection, which counts every byte. */
  socket: Pick<Socket, "bytesRead" | "bytesWritten">;
  /** The issuer of the server's certificate, if that is not the hub's own certificate. */
  proxyIssuer?: string | undefined;
  /** This is true if the hub accepts `up/file` on this connection. */
  offersFiles?: boolean;
}

export interface HubEndpoint {
  /** The URL is `mqtt://host:port`, `mqtts://host:port` or `wss://host:port/mqtt`. */
  url: string;
  /** If these PEM certificates are given, only their keys are trusted. */
  ca?: string;
  /**
   * The certificates that the root pins for the hub. They are given if `ca` replaces them, for
   * example for a proxy that inspects TLS.
   */
  hubCa?: string | undefined;
  proxy?: ProxyEnv;
  /**
   * This is called if the trusted server at a `wss:` address has answered in HTTP, and knows the
   * hub's path.
   */
  onWebServer?(): void;
}

const PROXY_TIMEOUT_MS = 30_000;

/**
 * Opens a connection, and verifies the server's certificate before the caller sends anything.
 * Rejects with `unreachable`, or with `signature` if the server is not the hub.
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
  // The module is loaded only when it is needed, to save memory on small machines.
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
    // The parts of an MQTT packet are joined into one WebSocket message.
    writev: (parts, done) => sendJoined(webSocket, Buffer.concat(parts.map(({ chunk }) => chunk as Buffer)), done),
  });
  // By itself, the stream would end only its readable side.
  webSocket.once("close", () => stream.destroy());
  webSocket.once("unexpected-response", (_request, { socket, statusCode }) => {
    const untrusted = serverError(socket as TLSSocket, ca, hostOf(url));
    if (untrusted === null && statusCode !== 404) onWebServer?.();
    const message = `something other than a hub answers, with status ${statusCode}`;
    // The error is emitted directly, because `destroy` would replace it with an error of its own.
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

/**
 * Splits long data, because the hub accepts no WebSocket message that is much longer than a packet.
 */
function sendJoined(webSocket: WebSocketType, bytes: Buffer, done: (error?: Error | null) => void): void {
  let start = 0;
  for (; bytes.length - start > PACKET_MAX_BYTES; start += PACKET_MAX_BYTES)
    webSocket.send(bytes.subarray(start, start + PACKET_MAX_BYTES));
  webSocket.send(bytes.subarray(start), done);
}

/** Waits for `event`. Rejects after an error, when the stream closes, or when the signal aborts. */
function opened(stream: Duplex, event: string, signal: AbortSignal, emitter: NodeJS.EventEmitter = stream) {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = () => stream.destroy(new AppError("unreachable", "given up"));
  signal.addEventListener("abort", abort, { once: true });
  emitter.once(event, resolve);
  // This listener is never removed, because an error without a listener would end the process.
  stream.on("error", (error) => reject(plainAnswerError(error) ?? error));
  stream.once("close", () => reject(new AppError("unreachable", "the other side closed the connection")));
  return promise.finally(() => signal.removeEventListener("abort", abort));
}

/**
 * Throws unless the server is trusted. Returns the issuer of the certificate if it belongs to a
 * proxy.
 */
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
