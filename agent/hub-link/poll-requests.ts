import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  CHUNK_MAX_BYTES,
  encodeHead,
  HEAD_BYTES,
  type PollHead,
  type PollStep,
  STREAM_GONE,
  UNUSED_CONNECTION_MS,
} from "../../shared/contract/messages/polled-stream.ts";
import { AppError } from "../../shared/errors.ts";
import type { OpenConnection } from "../../shared/http/connect.ts";
import { forFirstRequest } from "../../shared/http/for-first-request.ts";
import { USER_AGENT } from "../../shared/http/user-agent.ts";
import type { Keepalive } from "./keepalive.ts";

export interface PolledEndpoint {
  url: string;
  /** These verified connections to the hub are used first. */
  opened: readonly OpenConnection[];
  connectAgain: (signal: AbortSignal) => Promise<OpenConnection>;
}

interface PollRequest extends PollHead {
  step: PollStep;
  bytes?: Buffer;
  /** The request fails after this time without traffic. */
  silenceMs: number;
}

/** Sends the requests of one stream, and reuses their connections. */
export class PollRequests extends Agent {
  readonly #url: URL;
  readonly #connect: PolledEndpoint["connectAgain"];
  readonly #keepalive: Keepalive;
  readonly #closing = new AbortController();
  readonly #open = new Set<Socket>();
  readonly #closed = { bytesRead: 0, bytesWritten: 0 };
  readonly #neverUsed: Socket[];

  constructor({ url, opened, connectAgain }: PolledEndpoint, keepalive: Keepalive) {
    super({ keepAlive: true });
    this.#url = new URL(url);
    this.#neverUsed = opened.map(({ socket }) => this.#track(socket));
    this.#connect = connectAgain;
    this.#keepalive = keepalive;
  }

  get bytesRead(): number {
    return [...this.#open].reduce((sum, socket) => sum + socket.bytesRead, this.#closed.bytesRead);
  }

  get bytesWritten(): number {
    return [...this.#open].reduce((sum, socket) => sum + socket.bytesWritten, this.#closed.bytesWritten);
  }

  /** Returns the bytes that follow the head of the hub's answer. */
  async post(poll: PollRequest): Promise<Buffer> {
    const outgoing = this.#start(poll);
    try {
      return await readAnswer(outgoing, poll);
    } catch (error) {
      // A server may close a connection just as it is reused, and the hub ignores a repetition.
      if (!outgoing.reusedSocket || error instanceof AppError) throw error;
      return await readAnswer(this.#start(poll), poll);
    }
  }

  override createConnection(_options: unknown, connected?: (error: Error | null, socket: Duplex) => void) {
    const ready = this.#neverUsed.shift();
    if (ready?.destroyed === false) return forFirstRequest(ready);
    const done = connected as (error: Error | null, socket?: Duplex) => void;
    this.#connect(this.#closing.signal).then(({ socket }) => done(null, forFirstRequest(this.#track(socket))), done);
    return undefined;
  }

  /** Node would also turn on TCP keep-alive, with a probe every second of each held request. */
  override keepSocketAlive(socket: Socket): boolean {
    // An unused connection is closed before a NAT can forget it.
    socket.setTimeout(Math.min(UNUSED_CONNECTION_MS, this.#keepalive.describe().seconds * 1000));
    return true;
  }

  override destroy(): void {
    this.#closing.abort();
    for (const socket of this.#open) socket.destroy();
  }

  #track(socket: Socket): Socket {
    this.#open.add(socket);
    if (this.#closing.signal.aborted) socket.destroy();
    return socket.once("close", () => {
      this.#open.delete(socket);
      this.#closed.bytesRead += socket.bytesRead;
      this.#closed.bytesWritten += socket.bytesWritten;
    });
  }

  #start({ step, bytes = Buffer.alloc(0), silenceMs, ...head }: PollRequest): ClientRequest {
    this.#closing.signal.throwIfAborted();
    const { host, pathname } = this.#url;
    const headers = { host, ...USER_AGENT, "content-type": "application/octet-stream" };
    const outgoing = request({ agent: this, method: "POST", path: `${pathname}/${step}`, headers });
    outgoing.setTimeout(silenceMs, () =>
      outgoing.destroy(new AppError("unreachable", `no answer to an HTTPS request within ${silenceMs / 1000} s`)),
    );
    return outgoing.end(Buffer.concat([encodeHead(head), bytes]));
  }
}

async function readAnswer(outgoing: ClientRequest, poll: PollRequest): Promise<Buffer> {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    outgoing.on("error", reject).once("response", resolve),
  );
  if (response.statusCode !== 200) throw new AppError("unreachable", statusText(response.statusCode));
  let body = Buffer.alloc(0);
  for await (const chunk of response) {
    body = Buffer.concat([body, chunk]);
    if (body.length > HEAD_BYTES + CHUNK_MAX_BYTES) throw foreignAnswer();
  }
  if (!encodeHead(poll).equals(body.subarray(0, HEAD_BYTES))) throw foreignAnswer();
  return body.subarray(HEAD_BYTES);
}

function statusText(status: number | undefined): string {
  if (status === STREAM_GONE) return "the hub closed the connection";
  return `a plain HTTPS request to the hub is answered with status ${status}`;
}

function foreignAnswer(): AppError {
  return new AppError("unreachable", "something other than the hub answers, perhaps a cache or a page of a proxy");
}
