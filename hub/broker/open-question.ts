import { randomBytes } from "node:crypto";
import type { ConnectionProofs, SiteConnection } from "./bus.ts";

const TIMEOUT_MS = 30_000;

/**
 * A challenge that a new connection must answer, because its password could be a replay. Until the
 * connection has answered, the hub sends it nothing else, and its messages wait.
 */
export class OpenQuestion {
  private readonly id = `identify-${randomBytes(16).toString("hex")}`;
  private readonly site: string;
  private readonly proofs: ConnectionProofs;
  private readonly timer: NodeJS.Timeout;
  private readonly waiting: (() => void)[] = [];

  constructor(site: string, proofs: ConnectionProofs, onTimeout: () => void) {
    this.site = site;
    this.proofs = proofs;
    this.timer = setTimeout(onTimeout, TIMEOUT_MS);
  }

  /** Send this message only after the client has subscribed, so that it can receive it. */
  message(): { topic: string; payload: Buffer; retain: false } {
    const { topic, frame } = this.proofs.question(this.site, this.id);
    return { topic, payload: Buffer.from(frame), retain: false };
  }

  readAnswer(message: { topic: string; frame: Uint8Array }): SiteConnection | null {
    return this.proofs.readAnswer(this.site, this.id, message);
  }

  /** `deliver` runs once the question is answered. */
  postpone(deliver: () => void): void {
    this.waiting.push(deliver);
  }

  answered(): void {
    this.close();
    for (const deliver of this.waiting) deliver();
  }

  close(): void {
    clearTimeout(this.timer);
  }
}
