import type { Duplex } from "node:stream";

/** While more than this many messages are waiting to be stored, new connections wait too. */
const BUSY_MESSAGES = 100;
const ADMITTED_PER_BATCH = 10;
/** Sites give up 30 s after they began to connect, and they need a few seconds after this wait. */
const MAX_WAIT_MS = 25_000;

type Queue = Map<Duplex, { since: number; begin: () => void }>;

/**
 * Admits new connections in the order of their arrival, as fast as the hub can handle them. After
 * the hub restarts, all sites reconnect within seconds. If the hub served them all at once, each
 * would take so long that it would give up and try again.
 */
export class Admission {
  private readonly now: () => number;
  private readonly waiting: Queue = new Map();
  /** TLS handshakes start only when no other connection is waiting. */
  private readonly handshakes: Queue = new Map();
  /** The number of messages that the hub has not stored yet. */
  private messages = 0;
  private isScheduled = false;

  /** `now` returns milliseconds. */
  constructor(now = () => performance.now()) {
    this.now = now;
  }

  /** The stream is not read until `begin` is called. */
  admit(stream: Duplex, begin: () => void): void {
    this.add(this.waiting, stream, begin);
  }

  /** Queues a TLS handshake. After the handshake, the connection goes through `admit`. */
  admitHandshake(stream: Duplex, begin: () => void): void {
    this.add(this.handshakes, stream, begin);
  }

  messageCame(): void {
    this.messages += 1;
  }

  messageStored(): void {
    this.messages -= 1;
    if (!this.isScheduled) this.next();
  }

  close(): void {
    for (const queue of [this.waiting, this.handshakes]) {
      for (const stream of queue.keys()) stream.destroy();
      queue.clear();
    }
  }

  private add(queue: Queue, stream: Duplex, begin: () => void): void {
    // Without a listener, an error would end the process.
    stream.on("error", () => queue.delete(stream));
    queue.set(stream, { since: this.now(), begin });
    if (!this.isScheduled) this.next();
  }

  private next(): void {
    this.beginSome(this.waiting);
    if (this.waiting.size === 0 && !this.isScheduled) this.beginSome(this.handshakes);
  }

  private beginSome(queue: Queue): void {
    let begun = 0;
    for (const [stream, { since, begin }] of queue) {
      if (this.messages > BUSY_MESSAGES) return;
      if (begun === ADMITTED_PER_BATCH) {
        this.isScheduled = true;
        // This yields to the event loop, so that data from admitted connections is handled in
        // between.
        setImmediate(() => {
          this.isScheduled = false;
          this.next();
        });
        return;
      }
      queue.delete(stream);
      if (this.now() - since > MAX_WAIT_MS) stream.destroy();
      if (stream.destroyed) continue;
      begun += 1;
      begin();
    }
  }
}
