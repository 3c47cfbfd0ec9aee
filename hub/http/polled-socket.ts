import { Duplex } from "node:stream";
import { CHUNK_MAX_BYTES, type PollHead } from "../../shared/contract/messages/polled-stream.ts";
import { UNAUTHENTICATED_PACKET_MAX_BYTES } from "../../shared/contract/messages/protocol.ts";
import type { Clock } from "../../shared/ports.ts";

/** Answers a request with bytes of the stream, or with null if the stream cannot serve it. */
export type Reply = (bytes: Buffer | null) => void;

/** A site asks again as soon as it has an answer, so it is gone if it takes longer than this. */
const SILENCE_MS = 60_000;
/** This leaves space for the largest CONNECT with its header. */
const BEFORE_ANSWER_MAX_BYTES = UNAUTHENTICATED_PACKET_MAX_BYTES + 5;
const NOTHING: Buffer = Buffer.alloc(0);

/**
 * The hub's end of a byte stream that HTTPS requests carry. The broker uses it like a socket. Each
 * request names its position in the stream, so a request that a proxy repeats changes nothing.
 */
export class PolledSocket extends Duplex {
  readonly #clock: Clock;
  readonly #onGone: () => void;
  #receivedBytes = 0;
  #confirmedBytes = 0;
  /** These bytes are kept until the site asks for later ones. */
  #unconfirmed = NOTHING;
  #waitingReceive: Reply | null = null;
  /** The answer to a `send` waits while the broker does not read, which slows the site down. */
  #waitingSend: Reply | null = null;
  #waitingWrite: (() => void) | null = null;
  #cancelTimer: () => void;

  /** `onGone` is called when no further request can get anything from this stream. */
  constructor(clock: Clock, onGone: () => void) {
    super({ allowHalfOpen: false, highWaterMark: CHUNK_MAX_BYTES });
    this.#clock = clock;
    this.#onGone = onGone;
    this.#cancelTimer = clock.after(SILENCE_MS, () => this.abandon());
  }

  /** The broker writes nothing before its CONNACK, and ends the stream at once after a refusal. */
  get isAccepted(): boolean {
    return this.#confirmedBytes > 0 && !this.destroyed;
  }

  /** Takes bytes from the site. */
  send({ offset }: PollHead, bytes: Buffer, reply: Reply): void {
    const end = offset + bytes.length;
    if (this.destroyed) return reply(null);
    if (end <= this.#receivedBytes && this.#waitingSend === null) return reply(NOTHING);
    const hasAnswered = this.#confirmedBytes + this.#unconfirmed.length > 0;
    const isAllowed = this.#waitingSend === null && (hasAnswered || end <= BEFORE_ANSWER_MAX_BYTES);
    if (offset !== this.#receivedBytes || !isAllowed) return reply(null);
    this.#receivedBytes = end;
    if (this.push(bytes) || this.destroyed) reply(NOTHING);
    else this.#waitingSend = reply;
  }

  /** Gives the site the bytes from `offset` on, as soon as there are any. */
  receive({ offset, waitSeconds }: PollHead, reply: Reply): void {
    const confirmed = offset - this.#confirmedBytes;
    if (confirmed < 0 || confirmed > this.#unconfirmed.length) return reply(null);
    this.#answerReceive();
    this.#confirmedBytes = offset;
    // An empty view would keep the whole buffer in memory for as long as the site is idle.
    this.#unconfirmed = confirmed === this.#unconfirmed.length ? NOTHING : this.#unconfirmed.subarray(confirmed);
    this.#waitingReceive = reply;
    this.#setTimer(waitSeconds * 1000, () => this.#answerReceive());
    this.#resumeWriting();
    if (this.#unconfirmed.length > 0) this.#answerReceive();
    else if (this.destroyed) this.abandon();
  }

  /** Ends the stream, and drops what the site has not fetched. */
  abandon(): void {
    this.#unconfirmed = NOTHING;
    this.#cancelTimer();
    this.#waitingReceive?.(null);
    this.#waitingReceive = null;
    this.destroy();
    this.#onGone();
  }

  override _read(): void {
    this.#waitingSend?.(NOTHING);
    this.#waitingSend = null;
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // The packets of one iteration of the event loop share an answer.
    if (this.#unconfirmed.length === 0) setImmediate(() => this.#unconfirmed.length > 0 && this.#answerReceive());
    this.#unconfirmed = Buffer.concat([this.#unconfirmed, chunk]);
    this.#waitingWrite = done;
    this.#resumeWriting();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#waitingSend?.(null);
    this.#waitingSend = null;
    // The site can still fetch the last bytes, which may be the CONNACK that says why it is
    // refused.
    if (this.#unconfirmed.length === 0) this.abandon();
    done(error);
  }

  #answerReceive(): void {
    const reply = this.#waitingReceive;
    if (reply === null) return;
    this.#waitingReceive = null;
    this.#setTimer(SILENCE_MS, () => this.abandon());
    reply(this.#unconfirmed.subarray(0, CHUNK_MAX_BYTES));
  }

  #resumeWriting(): void {
    const done = this.#waitingWrite;
    if (done === null || this.#unconfirmed.length > CHUNK_MAX_BYTES) return;
    this.#waitingWrite = null;
    done();
  }

  #setTimer(ms: number, run: () => void): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#clock.after(ms, run);
  }
}
