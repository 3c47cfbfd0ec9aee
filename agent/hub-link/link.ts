import type { FileAnswer, FileRequest } from "../../shared/messages/mirror-file.ts";
import type { TopicKind } from "../../shared/messages/protocol.ts";

/** A connection to the broker that is opened again until `close`. See `test/contract/bus`. */
export interface Link {
  /**
   * Resolves when the broker has the message. Rejects with `unreachable` when the connection ends.
   */
  publish(kind: TopicKind, frame: Uint8Array, options?: { retain?: boolean }): Promise<void>;
  /** For a file of the hub's mirror. Never rejects. */
  askForFile?(request: FileRequest): Promise<FileAnswer>;
  readonly connected: boolean;
  /** Bytes on the socket since the start. */
  readonly bytes: { up: number; down: number };
  /** Issuer of the certificate with which a proxy opens TLS on the way to the hub. */
  readonly proxyIssuer?: string | undefined;
  close(): Promise<void>;
}

export interface LinkEvents {
  /** The site is connected and subscribed. */
  onConnect(): void;
  onDisconnect(reason: string): void;
  onMessage(kind: TopicKind, frame: Uint8Array, topic: string): void;
}
