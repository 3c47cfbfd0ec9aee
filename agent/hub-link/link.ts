import type { FileAnswer, FileRequest } from "../../shared/contract/messages/mirror-file.ts";
import type { TopicKind } from "../../shared/contract/messages/protocol.ts";
import type { SiteNetwork } from "../../shared/contract/messages/site-network.ts";

/**
 * A connection to the broker that reconnects until `close` is called. `test/contract/bus` tests its
 * contract.
 */
export interface Link {
  /**
   * Resolves when the broker has the message. Rejects with `unreachable` when the connection ends.
   */
  publish(kind: TopicKind, frame: Uint8Array, options?: { retain?: boolean }): Promise<void>;
  /** Requests a file of the hub's mirror. Never rejects. */
  askForFile?(request: FileRequest): Promise<FileAnswer>;
  /** Ends the connection and tries the next address, if the site has more than one. */
  moveOn?(): void;
  /** Replaces the connection at once, and retries often for `forMs`. */
  renew?(forMs: number): void;
  readonly connected: boolean;
  /** Is true if the current connection is known to end at the hub, and not at another broker. */
  readonly isDirect?: boolean;
  /** The bytes sent and received over all connections of this link. */
  readonly bytes: { up: number; down: number };
  /** If a proxy inspects TLS on the way to the hub, this is the issuer of its certificate. */
  readonly proxyIssuer?: string | undefined;
  /** Says how the current connection reaches the hub. */
  readonly network?: SiteNetwork | undefined;
  close(): Promise<void>;
}

export interface LinkEvents {
  /** This is called when the site is connected and has subscribed. */
  onConnect(): void;
  onDisconnect(reason: string): void;
  onMessage(kind: TopicKind, frame: Uint8Array, topic: string): void;
}
