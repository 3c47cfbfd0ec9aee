import type { Duplex } from "node:stream";

/** While more messages than this wait for the hub, new connections wait, too. */
const BUSY_MESSAGES = 100;
const PER_TURN = 10;
/** Sites give up 30 s after they began to connect, and need a moment more than this wait. */
const MAX_WAIT_MS = 25_000;

type Queue = Map<Duplex, { since: number; begin: () => void }>;

/**
 * Begins new connections in the order in which they came, at the pace of the hub. After a restart
 * of the hub, all sites return within seconds. If it began with all of them at once, each would
 * take so long that it gives up, and tries again.
 */
export class Admission {
  private readonly now: () => number;
  private readonly waiting: Queue = new Map();
  /** Their turn comes when no other connection waits. */
  private readonly handshakes: Queue = new Map();
  /** Messages that the hub has not stored yet. */
  private messages = 0;
  private isScheduled = false;

  /** In ms. */
  constructor(now = () => performance.now()) {
    this.now = now;
  }

  /** The stream is not read before `begin`. */
  admit(stream: Duplex, begin: () => void): void {
    this.add(this.waiting, stream, begin);
  }

  /** For a connection that comes to `admit` after its TLS handshake. */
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
      if (begun === PER_TURN) {
        this.isScheduled = true;
        // What the others sent is handled in between.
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
