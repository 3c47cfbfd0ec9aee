import type { PageUpdate, PageUpdates } from "../../../../shared/contract/api/page-patch.ts";

const STREAM = "/api/ui/changes";
const RETRY_MS = 2_000;

/** A tab sends this to follow a page, or null to follow none. */
export interface Subscription {
  /** Each message for this subscription has the same number. */
  number: number;
  query: string;
  /** Makes the hub look at the fleet again now, because the person has just changed it. */
  isFresh: boolean;
}

export type StreamMessage =
  | { kind: "update"; now: string; update: PageUpdate }
  /** The hub works, and has no news. */
  | { kind: "pulse" }
  | { kind: "lost" }
  /** The hub has responded with this HTTP status instead of the stream. */
  | { kind: "refused"; status: number };

/**
 * Follows the pages of several tabs over one connection. With a stream each, six tabs would use up
 * all connections that a browser opens to one HTTP/1.1 server, and no command could be sent.
 */
export class SharedStream {
  readonly #tabs = new Map<MessagePort, Subscription>();
  #newest: EventSource | null = null;
  /** This stream stays open until the newest one works, so that the hub keeps its view. */
  #working: EventSource | null = null;
  #needsFresh = false;
  #retry: ReturnType<typeof setTimeout> | undefined;

  serve(port: MessagePort): void {
    port.addEventListener("message", ({ data }: MessageEvent<Subscription | null>) => {
      if (data === null) this.#tabs.delete(port);
      else this.#tabs.set(port, data);
      if (data?.isFresh) this.#needsFresh = true;
      this.#open();
    });
    port.start();
  }

  /** A stream cannot change its pages, so each change of the tabs opens a new one. */
  #open(): void {
    clearTimeout(this.#retry);
    if (this.#tabs.size === 0) return this.#close();
    if (this.#newest !== this.#working) this.#newest?.close();
    const tabs = [...this.#tabs];
    const pages = [...new Set(tabs.map(([, { query }]) => query))];
    const parameters = new URLSearchParams(pages.map((query) => ["page", query]));
    if (this.#needsFresh) parameters.set("fresh", "true");
    const stream = new EventSource(`${STREAM}?${parameters}`);
    this.#newest = stream;
    stream.addEventListener("pages", ({ data }: MessageEvent<string>) => {
      if (stream === this.#newest) this.#adopt(stream);
      const { now, updates } = JSON.parse(data) as PageUpdates;
      for (const [port, { number, query }] of tabs) {
        const update = updates[pages.indexOf(query)];
        tell(port, number, update ? { kind: "update", now, update } : { kind: "lost" });
      }
    });
    stream.addEventListener("pulse", () => {
      for (const [port, { number }] of tabs) tell(port, number, { kind: "pulse" });
    });
    stream.addEventListener("error", () => this.#onError(stream));
  }

  #adopt(stream: EventSource): void {
    if (this.#working !== stream) this.#working?.close();
    this.#working = stream;
    this.#needsFresh = false;
  }

  #onError(stream: EventSource): void {
    // The browser gives up by itself only after a response that is not a stream.
    const hasResponse = stream.readyState === EventSource.CLOSED;
    stream.close();
    if (stream !== this.#newest) return;
    this.#close();
    this.#tellAll({ kind: "lost" });
    this.#retry = setTimeout(() => this.#open(), RETRY_MS * (0.5 + Math.random()));
    if (hasResponse) void this.#findRefusal();
  }

  /** An `EventSource` does not say why it failed, so a separate request finds out the status. */
  async #findRefusal(): Promise<void> {
    const response = await fetch(STREAM, { method: "HEAD" }).catch(() => null);
    // A 5xx status usually comes from a proxy in front of a hub that is down.
    if (response === null || response.ok || response.status >= 500 || this.#working !== null) return;
    this.#tellAll({ kind: "refused", status: response.status });
  }

  #tellAll(message: StreamMessage): void {
    for (const [port, { number }] of this.#tabs) tell(port, number, message);
  }

  #close(): void {
    this.#newest?.close();
    this.#working?.close();
    this.#newest = null;
    this.#working = null;
  }
}

function tell(port: MessagePort, number: number, message: StreamMessage): void {
  port.postMessage({ ...message, number });
}
