import {
  encodeFileRequest,
  type FileAnswer,
  type FileRequest,
  readFileAnswer,
  USE_HTTPS,
} from "../../shared/contract/messages/mirror-file.ts";
import type { Clock } from "../../shared/ports.ts";

/** A site waits just as long for a web server. */
const TIMEOUT_MS = 30_000;

/** Requests files of the hub's mirror over one MQTT connection, one at a time. */
export class FileRequests {
  private readonly clock: Clock;
  private readonly publish: (frame: Uint8Array) => Promise<void>;
  private readonly proved = Promise.withResolvers<void>();
  /**
   * This stays set after a timeout, so that a late answer is not mistaken for the answer to the
   * next request.
   */
  private settle: ((answer: FileAnswer) => void) | null = null;

  constructor(clock: Clock, publish: (frame: Uint8Array) => Promise<void>) {
    this.clock = clock;
    this.publish = publish;
  }

  /** Never rejects. */
  ask(request: FileRequest): Promise<FileAnswer> {
    if (this.settle !== null) return Promise.resolve(USE_HTTPS);
    const { promise, resolve } = Promise.withResolvers<FileAnswer>();
    this.settle = resolve;
    this.proved.promise.then(() => this.publish(encodeFileRequest(request))).catch(() => resolve(USE_HTTPS));
    return promise.finally(this.clock.after(TIMEOUT_MS, () => resolve(USE_HTTPS)));
  }

  /**
   * Requests may be sent from here on, because the hub acknowledges nothing before the site has
   * proved its identity.
   */
  onAcknowledged(): void {
    this.proved.resolve();
  }

  onAnswer(frame: Uint8Array): void {
    this.settle?.(readFileAnswer(frame));
    this.settle = null;
  }

  end(): void {
    this.settle?.(USE_HTTPS);
  }
}
