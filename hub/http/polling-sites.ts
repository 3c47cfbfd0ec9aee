import { randomBytes } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  CHUNK_MAX_BYTES,
  decodeHead,
  HEAD_BYTES,
  POLL_STEPS,
  type PollStep,
  STREAM_GONE,
  TOKEN_BYTES,
  UNUSED_CONNECTION_MS,
} from "../../shared/contract/messages/polled-stream.ts";
import type { Clock } from "../../shared/ports.ts";
import { remoteAddressOf } from "../tls/remote-address.ts";
import { keepConnection } from "./keep-alive.ts";
import type { SecureOptions } from "./options.ts";
import { PolledSocket, type Reply } from "./polled-socket.ts";

/**
 * Anybody can open streams, and needs no connection to keep them. Above this number, the oldest
 * stream without a login ends, so that strangers cannot keep sites out by filling the list once.
 */
const MAX_STREAMS_BEFORE_LOGIN = 2_000;

/**
 * Serves the sites whose network lets no WebSocket through, and hands their streams to the broker.
 */
export class PollingSites {
  private readonly clock: Clock;
  private readonly onSite: SecureOptions["onSite"];
  private readonly byToken = new Map<string, PolledSocket>();
  private readonly beforeLogin = new Set<PolledSocket>();

  constructor(clock: Clock, onSite: SecureOptions["onSite"]) {
    this.clock = clock;
    this.onSite = onSite;
  }

  /** Returns false if the request is for another route. */
  handle(request: IncomingMessage, response: ServerResponse): boolean {
    const step = request.method === "POST" ? POLL_STEPS.find((each) => request.url === `/mqtt/${each}`) : undefined;
    if (step === undefined) return false;
    // A slow hub would get even slower if each step of a login needed a new TLS handshake.
    keepConnection(response, 2 * UNUSED_CONNECTION_MS);
    readBody(request, response, (body) => this.serve(step, body, response));
    return true;
  }

  close(): void {
    for (const socket of this.byToken.values()) socket.abandon();
  }

  private serve(step: PollStep, body: Buffer, response: ServerResponse): void {
    if (body.length < HEAD_BYTES) return answer(response, 400);
    const head = decodeHead(body);
    // The head is copied, because a held request would keep a whole block of Node's Buffer pool.
    const reply = replyTo(response, Uint8Array.from(body.subarray(0, HEAD_BYTES)));
    if (step === "open") return reply(this.open(response.req));
    const socket = this.byToken.get(head.token);
    if (socket === undefined) return reply(null);
    if (socket.isAccepted) this.beforeLogin.delete(socket);
    // A request that breaks off ends the stream, so that the broker publishes the will at once.
    response.once("close", () => response.writableEnded || socket.abandon());
    if (step === "send") return socket.send(head, body.subarray(HEAD_BYTES), reply);
    if (step === "receive") return socket.receive(head, reply);
    socket.abandon();
    reply(Buffer.alloc(0));
  }

  /** Returns the token of a new stream. */
  private open(request: IncomingMessage): Buffer {
    const [oldest] = this.beforeLogin;
    if (this.beforeLogin.size >= MAX_STREAMS_BEFORE_LOGIN) oldest?.abandon();
    const token = randomBytes(TOKEN_BYTES).toString("hex");
    const socket: PolledSocket = new PolledSocket(this.clock, () => {
      this.byToken.delete(token);
      this.beforeLogin.delete(socket);
    });
    this.byToken.set(token, socket);
    this.beforeLogin.add(socket);
    this.onSite(socket, remoteAddressOf(request.socket));
    return Buffer.from(token, "hex");
  }
}

function readBody(request: IncomingMessage, response: ServerResponse, onBody: (body: Buffer) => void): void {
  const chunks: Buffer[] = [];
  let size = 0;
  request.on("data", (chunk: Buffer) => {
    size += chunk.length;
    if (size <= HEAD_BYTES + CHUNK_MAX_BYTES) chunks.push(chunk);
    else if (!response.writableEnded) answer(response.setHeader("connection", "close"), 413);
  });
  request.once("end", () => response.writableEnded || onBody(Buffer.concat(chunks.splice(0))));
}

function replyTo(response: ServerResponse, head: Uint8Array): Reply {
  return (bytes) =>
    bytes === null ? answer(response, STREAM_GONE) : answer(response, 200, Buffer.concat([head, bytes]));
}

/** An answer is always complete and names its length, so a proxy may buffer it. */
function answer(response: ServerResponse, status: number, body: Buffer = Buffer.alloc(0)): void {
  response.sendDate = false;
  response.writeHead(status, {
    "content-type": "application/octet-stream",
    "content-length": body.length,
    "cache-control": "no-store",
  });
  response.end(body);
}
