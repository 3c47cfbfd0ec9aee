import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { WebSocket as WebSocketType } from "ws";
import { FILES_HEADER } from "../../shared/contract/messages/mirror-file.ts";
import { ISSUER_MAX_LENGTH, PACKET_MAX_BYTES, WEB_SOCKET_ALPN } from "../../shared/contract/messages/protocol.ts";
import { AppError } from "../../shared/errors.ts";
import { type Connector, connectorOf } from "../../shared/http/connect.ts";
import { forFirstRequest } from "../../shared/http/for-first-request.ts";
import { USER_AGENT } from "../../shared/http/user-agent.ts";
import type { Keepalive } from "./keepalive.ts";

/** The byte stream to the hub. */
export interface Transport {
  stream: Duplex;
  /** The underlying TCP connection, which counts every byte. */
  socket: Pick<Socket, "bytesRead" | "bytesWritten">;
  /** The `host:port` of the proxy that carries the connection. */
  proxy?: string | undefined;
  /** The same for a proxy that is set, but was left out because it failed. */
  failedProxy?: string | undefined;
  /** Says why that proxy failed. */
  proxyProblem?: string | undefined;
  /** The issuer of the server's certificate, if that is not the hub's own certificate. */
  proxyIssuer?: string | undefined;
  /** This is true if the hub accepts `up/file` on this connection. */
  offersFiles?: boolean;
  /** Resolves when the other end of a WebSocket has answered a ping frame. */
  ping?: () => Promise<void>;
}

export interface HubEndpoint {
  /** The URL is `mqtt://host:port`, `mqtts://host:port`, or `/mqtt` at `wss:` or `https:`. */
  url: string;
  /** If these PEM certificates are given, only their keys are trusted. */
  ca?: string;
  /** By default, the connection is direct. */
  connector?: Connector;
  /** Says how long the hub may hold an HTTPS request. */
  keepalive?: Keepalive;
  /** This is called when the server is connected and trusted. */
  onConnected?(): void;
  /** This is called with the status of the answer to the request for a WebSocket. */
  onStatus?(status: number): void;
}

const SILENCE_MS = 30_000;

/**
 * Opens a connection, and verifies the server's certificate before the caller sends anything.
 * Rejects with `unreachable`, or with `signature` if the server is not the hub.
 */
export async function openTransport(endpoint: HubEndpoint, signal: AbortSignal): Promise<Transport> {
  const { url, ca: pins = "", connector = connectorOf({}) } = endpoint;
  // These modules are loaded only when they are needed, to save memory on small machines.
  const ws = url.startsWith("wss:") ? await import("ws") : null;
  const polled = url.startsWith("https:") ? await import("./polled-transport.ts") : null;
  const server = new URL(url.replace(/^wss:/, "https:"));
  const options = { pins, silenceMs: SILENCE_MS, ...(server.protocol === "https:" && { alpn: WEB_SOCKET_ALPN }) };
  const connect = () => connector.connect(server, { ...options, signal });
  const opened = polled === null ? ([await connect()] as const) : await polled.connectTwice(connect);
  const [{ socket, inspectedBy, ...proxies }] = opened;
  endpoint.onConnected?.();
  const transport = { stream: socket, socket, ...proxies, proxyIssuer: inspectedBy?.slice(0, ISSUER_MAX_LENGTH) };
  if (ws !== null) return { ...transport, ...(await openWebSocket(ws, socket, endpoint, signal)) };
  if (polled === null) return transport;
  // Later connections offer no ALPN, because a site that is logged in must not queue at a busy hub.
  const connectAgain = (closing: AbortSignal) =>
    connector.connect(server, { pins, silenceMs: SILENCE_MS, signal: closing });
  const carried = await polled.openPolledStream({ ...endpoint, opened, connectAgain }, signal);
  return { ...transport, ...carried, offersFiles: true };
}

async function openWebSocket(
  { createWebSocketStream, WebSocket }: Pick<typeof import("ws"), "createWebSocketStream" | "WebSocket">,
  socket: Socket,
  { url, onStatus }: HubEndpoint,
  signal: AbortSignal,
): Promise<Pick<Transport, "stream" | "offersFiles" | "ping">> {
  const webSocket = new WebSocket(url, "mqtt", {
    createConnection: () => forFirstRequest(socket),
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
  webSocket.once("unexpected-response", (_request, { statusCode = 0 }) => {
    onStatus?.(statusCode);
    const message = `the request for a WebSocket is answered with status ${statusCode}`;
    // The error is emitted directly, because `destroy` would replace it with an error of its own.
    stream.emit("error", new AppError("unreachable", message));
    stream.destroy();
  });
  await nextEvent("open", stream, webSocket, signal);
  const { headers } = await upgraded;
  onStatus?.(101);
  const ping = (): Promise<void> => {
    webSocket.ping();
    return nextEvent("pong", stream, webSocket, signal);
  };
  return { stream, ping, offersFiles: headers[FILES_HEADER] === "1" };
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
function nextEvent(
  event: "open" | "pong",
  stream: Duplex,
  webSocket: WebSocketType,
  signal: AbortSignal,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const abort = () => stream.destroy(new AppError("unreachable", "given up"));
  signal.addEventListener("abort", abort, { once: true });
  webSocket.once(event, () => resolve());
  // This listener is never removed, because an error without a listener would end the process.
  stream.on("error", reject);
  stream.once("close", () => reject(new AppError("unreachable", "the other side closed the connection")));
  return promise.finally(() => signal.removeEventListener("abort", abort));
}
