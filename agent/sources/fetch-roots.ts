import type { TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { formatError } from "../../shared/errors.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { HttpClient } from "../../shared/http/http-client.ts";
import type { Log } from "../../shared/ports.ts";
import { requestRoots } from "./request-roots.ts";

export interface RootFetcherOptions {
  /** Returns the number of the site's newest root, or null if it has none. */
  newestRoot(): number | null;
  onRoots(message: TrustMessage): void;
  connector: Connector;
  log: Log;
}

/**
 * Fetches roots from a server whose certificate is not trusted. The hub's certificate may have
 * changed while the site was offline, and then the hub has a newer root that pins the new
 * certificate. The server has proved nothing, so it gets no secret, and its roots are verified like
 * those of every source.
 */
export class RootFetcher {
  private readonly options: RootFetcherOptions;
  /** The open requests, by hub. */
  private readonly clients = new Map<string, HttpClient>();
  private isStopped = false;

  constructor(options: RootFetcherOptions) {
    this.options = options;
  }

  /** `url` is the `https://host:port` of the hub. */
  fetch(url: string): void {
    if (this.clients.has(url) || this.isStopped) return;
    const { connector, log, onRoots } = this.options;
    const client = new HttpClient({ url, connector, pins: null, idleTimeoutMs: 30_000 });
    this.clients.set(url, client);
    void requestRoots(client, url, (this.options.newestRoot() ?? 0) + 1)
      .then(
        (message) => {
          if (!this.isStopped) onRoots(message);
        },
        (error: unknown) => log.debug({ url }, `fetching the roots failed: ${formatError(error)}`),
      )
      .finally(() => {
        client.close();
        this.clients.delete(url);
      });
  }

  stop(): void {
    this.isStopped = true;
    for (const client of this.clients.values()) client.close();
  }
}
