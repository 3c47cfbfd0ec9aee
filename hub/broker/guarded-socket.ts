import { Duplex } from "node:stream";
import { packetSizeLimit } from "../../shared/contract/messages/packet-size-limit.ts";
import { UNAUTHENTICATED_PACKET_MAX_BYTES } from "../../shared/contract/messages/protocol.ts";

/**
 * A socket that limits the size of packets, because aedes buffers a packet of any length until it
 * is complete. It can also pause, because aedes continues to read while the hub stores messages.
 */
export class GuardedSocket extends Duplex {
  /** The broker raises this limit after the authentication. */
  maxPacketBytes = UNAUTHENTICATED_PACKET_MAX_BYTES;
  readonly remote: string;
  readonly #socket: Duplex;
  #isPaused = false;
  #isFull = false;

  /** `remote` is the client's address, which is used in messages. */
  constructor(socket: Duplex, remote: string, onViolation: (violation: string) => void) {
    super({ allowHalfOpen: false });
    this.#socket = socket;
    this.remote = remote;
    const checkSize = packetSizeLimit();
    socket.on("data", (chunk: Buffer) => {
      if (this.destroyed) return;
      const violation = checkSize(chunk, this.maxPacketBytes);
      if (violation !== undefined) {
        this.destroy();
        onViolation(violation);
        return;
      }
      this.#isFull = !this.push(chunk);
      if (this.#isFull) socket.pause();
    });
    socket.on("end", () => this.push(null));
    socket.on("error", (error) => this.destroy(error));
    socket.on("close", () => this.destroy());
  }

  pauseReading(): void {
    this.#isPaused = true;
    this.#socket.pause();
  }

  resumeReading(): void {
    this.#isPaused = false;
    if (!this.#isFull) this.#socket.resume();
  }

  override _read(): void {
    this.#isFull = false;
    if (!this.#isPaused) this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#socket.write(chunk, done);
  }

  override _writev(chunks: { chunk: Buffer }[], done: (error?: Error | null) => void): void {
    this.#socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _final(done: () => void): void {
    this.#socket.end(done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }
}
