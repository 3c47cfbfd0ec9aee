import { randomBytes } from "node:crypto";
import { Duplex } from "node:stream";
import { CHUNK_MAX_BYTES, TOKEN_BYTES } from "../../shared/contract/messages/polled-stream.ts";
import type { OpenConnection } from "../../shared/http/connect.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { Keepalive } from "./keepalive.ts";
import { type PolledEndpoint, PollRequests } from "./poll-requests.ts";

/** The hub delays its answer to a `send` while it stores earlier messages. */
const SILENCE_MS = 120_000;

/**
 * A login needs one connection for each direction. They are opened together, because at a busy hub
 * the login would time out while the second one waits behind all other sites.
 */
export async function connectTwice(connect: () => Promise<OpenConnection>): Promise<[OpenConnection, OpenConnection]> {
  const attempts = [connect(), connect()] as const;
  try {
    return await Promise.all(attempts);
  } catch (error) {
    for (const attempt of attempts) attempt.then(({ socket }) => socket.destroy()).catch(() => {});
    throw error;
  }
}

/** Opens a byte stream that plain HTTPS requests carry. Resolves only if a hub has answered. */
export async function openPolledStream(
  { keepalive = new Keepalive({}, systemClock), ...endpoint }: PolledEndpoint & { keepalive?: Keepalive },
  signal: AbortSignal,
): Promise<{ stream: Duplex; socket: PollRequests }> {
  const requests = new PollRequests(endpoint, keepalive);
  const abort = (): void => requests.destroy();
  signal.addEventListener("abort", abort);
  try {
    signal.throwIfAborted();
    // The random head keeps a cache from handing out the token of another site.
    const head = { token: randomBytes(TOKEN_BYTES).toString("hex"), offset: 0, waitSeconds: 0 };
    const token = await requests.post({ ...head, step: "open", silenceMs: SILENCE_MS });
    return { stream: new PolledStream(requests, token.toString("hex"), keepalive), socket: requests };
  } catch (error) {
    abort();
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

/**
 * One request always waits at the hub, for one keep-alive interval at most, and replaces the pings
 * of MQTT. A failed request ends the stream, and the next connection sends everything again.
 */
class PolledStream extends Duplex {
  readonly #requests: PollRequests;
  readonly #token: string;
  readonly #keepalive: Keepalive;
  #sentBytes = 0;
  #receivedBytes = 0;

  constructor(requests: PollRequests, token: string, keepalive: Keepalive) {
    super({ allowHalfOpen: false });
    this.#requests = requests;
    this.#token = token;
    this.#keepalive = keepalive;
  }

  override _read(): void {
    this.#receive().then(
      (bytes) => this.push(bytes),
      (error: Error) => this.destroy(error),
    );
  }

  override _writev(chunks: { chunk: Buffer }[], done: (error?: Error) => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk))).then(() => done(), done);
  }

  /** A proxy may keep its own connection to the hub open, so the hub is told of the end. */
  override _final(done: (error?: Error) => void): void {
    this.#post("close", Buffer.alloc(0)).then(() => done(), done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#requests.destroy();
    done(error);
  }

  async #receive(): Promise<Buffer> {
    const head = { token: this.#token, offset: this.#receivedBytes };
    for (;;) {
      const waitSeconds = this.#keepalive.beginIdle();
      const silenceMs = waitSeconds * 1000 + this.#keepalive.answerMs;
      const bytes = await this.#requests.post({ ...head, step: "receive", waitSeconds, silenceMs });
      this.#receivedBytes += bytes.length;
      if (bytes.length > 0) return bytes;
      this.#keepalive.onSurvived();
    }
  }

  async #send(bytes: Buffer): Promise<void> {
    for (let start = 0; start < bytes.length; start += CHUNK_MAX_BYTES)
      await this.#post("send", bytes.subarray(start, start + CHUNK_MAX_BYTES));
  }

  async #post(step: "send" | "close", bytes: Buffer): Promise<void> {
    const head = { token: this.#token, offset: this.#sentBytes, waitSeconds: 0 };
    await this.#requests.post({ ...head, step, bytes, silenceMs: SILENCE_MS });
    this.#sentBytes += bytes.length;
  }
}
