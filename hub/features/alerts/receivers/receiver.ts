import { followFiles } from "../../../../shared/files/follow-files.ts";
import type { Notification } from "../notification.ts";

/** A receiver is a destination for alerts, such as a chat channel or a mail server. */
export interface Receiver {
  /** The name is the receiver's key in the configuration. */
  name: string;
  /** Returns the server's response, or throws if the server does not accept the notification. */
  send(notification: Notification): Promise<string>;
  /**
   * An open alert is sent again after this time, because the receiver would otherwise forget it.
   */
  repeatMs?: number;
  close(): void;
}

/**
 * Returns a receiver that is reopened whenever a file named in its settings changes. Returns an
 * empty list if the receiver is not configured.
 */
export function openReceiver<T extends object>(settings: T | undefined, open: (settings: T) => Receiver): Receiver[] {
  if (settings === undefined) return [];
  const current = followFiles(
    settings,
    () => open(settings),
    (old) => old.close(),
  );
  return [{ ...current(), send: (notification) => current().send(notification), close: () => current().close() }];
}
