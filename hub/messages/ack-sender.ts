import type { Ack } from "../../shared/contract/messages/protocol.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import type { Bus } from "../broker/bus.ts";
import { type Signer, signFrame } from "./sign-frame.ts";

export interface AckOptions {
  bus: Bus;
  signer: Signer;
  clock: Pick<Clock, "monotonic" | "after">;
  journal: Journal;
  log: Log;
}

/**
 * After each round of acknowledgements, the sender pauses for this multiple of the time it took, so
 * while many sites reconnect, one signature covers the hello and the reports of each. The pause is
 * capped, because sites repeat their messages after 15 s.
 */
const REST = 50;
const MAX_REST_MS = 2_000;
/** After this many acknowledgements, the sender yields to other work. */
const SENT_PER_BATCH = 50;

/**
 * Acknowledges stored messages. An acknowledgement covers all earlier messages, so a busy hub sends
 * one for several messages. Acknowledgements are never repeated, because a site that misses one
 * sends its messages again.
 */
export class AckSender {
  private readonly options: AckOptions;
  private readonly waiting = new Map<string, Ack>();
  private nextAt = Number.NEGATIVE_INFINITY;
  private cancelTimer: (() => void) | null = null;

  constructor(options: AckOptions) {
    this.options = options;
  }

  /**
   * Queues the acknowledgements. A newer acknowledgement replaces a waiting one for the same site.
   */
  send(acks: Iterable<readonly [site: string, ack: Ack]>): void {
    for (const [site, ack] of acks) {
      const before = this.waiting.get(site);
      const isFull = before?.boot === ack.boot && before.full === true;
      this.waiting.set(site, isFull ? { ...ack, full: true } : ack);
    }
    if (this.cancelTimer === null) this.sendSoon();
  }

  stop(): void {
    this.cancelTimer?.();
  }

  private sendSoon(): void {
    if (this.waiting.size === 0) return;
    const restMs = this.nextAt - this.options.clock.monotonic();
    if (restMs <= 0) this.sendWaiting();
    else this.cancelTimer = this.options.clock.after(restMs, () => this.sendWaiting());
  }

  private sendWaiting(): void {
    const acks = [...this.waiting];
    this.waiting.clear();
    this.sendInBatches(acks, 0);
  }

  /** `spentMs` is the time that the earlier batches of this round took. */
  private sendInBatches(acks: [string, Ack][], spentMs: number): void {
    const { clock } = this.options;
    const startedAt = clock.monotonic();
    for (const [site, ack] of acks.splice(0, SENT_PER_BATCH)) this.sendNow(site, ack);
    const now = clock.monotonic();
    const totalMs = spentMs + now - startedAt;
    if (acks.length > 0) {
      this.cancelTimer = clock.after(0, () => this.sendInBatches(acks, totalMs));
      return;
    }
    this.cancelTimer = null;
    this.nextAt = now + Math.min(MAX_REST_MS, REST * totalMs);
    this.sendSoon();
  }

  private sendNow(site: string, ack: Ack): void {
    const { bus, signer, journal, log } = this.options;
    const { topic, frame } = signFrame(signer, site, "down/ack", ack);
    journal("bus.ack", "before");
    bus.publish(topic, frame, { retain: false }).then(
      () => journal("bus.ack", "after"),
      (error) => log.debug({ site }, `sending an acknowledgement failed: ${formatError(error)}`),
    );
  }
}
