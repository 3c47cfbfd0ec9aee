import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { WebSocket as WebSocketType } from "ws";
import { AppError } from "../../shared/errors.ts";
import { type Connector, connectorOf } from "../../shared/http/connect.ts";
import { USER_AGENT } from "../../shared/http/user-agent.ts";
import { FILES_HEADER } from "../../shared/messages/mirror-file.ts";
import { ISSUER_MAX_LENGTH, PACKET_MAX_BYTES, WEB_SOCKET_ALPN } from "../../shared/messages/protocol.ts";

/** The byte stream to the hub. */
export interface Transport {
  stream: Duplex;
  /** The underlying TCP connection, which counts every byte. */
  socket: Pick<Socket, "bytesRead" | "bytesWritten">;
  /** The `host:port` of the proxy that carries the connection. */
  proxy?: string | undefined;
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
  /** By default, the connection is direct. */
  way?: Connector;
  /**
   * This is called if the trusted server at a `wss:` address has answered in HTTP, and knows the
   * hub's path.
   */
  onWebServer?(): void;
}

const SILENCE_MS = 30_000;

/**
 * Opens a connection, and verifies the server's certificate before the caller sends anything.
 * Rejects with `unreachable`, or with `signature` if the server is not the hub.
 */
export async function openTransport(endpoint: HubEndpoint, signal: AbortSignal): Promise<Transport> {
  const { url, ca: pins = "", way = connectorOf({}) } = endpoint;
  // The module is loaded only when it is needed, to save memory on small machines.
  const ws = url.startsWith("wss:") ? await import("ws") : null;
  const options = { pins, signal, silenceMs: SILENCE_MS, ...(ws !== null && { alpn: WEB_SOCKET_ALPN }) };
  const { socket, proxy, inspectedBy } = await way.connect(new URL(url.replace(/^wss:/, "https:")), options);
  const transport = { stream: socket, socket, proxy, proxyIssuer: inspectedBy?.slice(0, ISSUER_MAX_LENGTH) };
  return ws === null ? transport : { ...transport, ...(await openWebSocket(ws, socket, endpoint, signal)) };
}

async function openWebSocket(
  { createWebSocketStream, WebSocket }: Pick<typeof import("ws"), "createWebSocketStream" | "WebSocket">,
  socket: Socket,
  { url, onWebServer }: HubEndpoint,
  signal: AbortSignal,
): Promise<Pick<Transport, "stream" | "offersFiles">> {
  const webSocket = new WebSocket(url, "mqtt", {
    createConnection: () => socket,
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
  webSocket.once("unexpected-response", (_request, { statusCode }) => {
    if (statusCode !== 404) onWebServer?.();
    const message = `something other than a hub answers, with status ${statusCode}`;
    // The error is emitted directly, because `destroy` would replace it with an error of its own.
    stream.emit("error", new AppError("unreachable", message));
    stream.destroy();
  });
  await opened(stream, webSocket, signal);
  const { headers } = await upgraded;
  onWebServer?.();
  return { stream, offersFiles: headers[FILES_HEADER] === "1" };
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

/** Rejects after an error, when the stream closes, or when the signal aborts. */
function opened(stream: Duplex, webSocket: WebSocketType, signal: AbortSignal): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = () => stream.destroy(new AppError("unreachable", "given up"));
  signal.addEventListener("abort", abort, { once: true });
  webSocket.once("open", resolve);
  // This listener is never removed, because an error without a listener would end the process.
  stream.on("error", reject);
  stream.once("close", () => reject(new AppError("unreachable", "the other side closed the connection")));
  return promise.finally(() => signal.removeEventListener("abort", abort));
}
