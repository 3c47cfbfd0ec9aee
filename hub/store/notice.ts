import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { EventKind } from "../../shared/contract/messages/event.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { Notice } from "./store.ts";

const MAX_MESSAGE_LENGTH = 300;

/**
 * Creates an event of the hub itself. The store assigns its number. `who` is the person who caused
 * the event.
 */
export function notice(
  at: number,
  kind: EventKind,
  message: string,
  { code = null, who }: { code?: ErrorCode | null; who?: string | undefined } = {},
): Notice {
  const truncated = message.length > MAX_MESSAGE_LENGTH ? `${message.slice(0, MAX_MESSAGE_LENGTH - 1)}…` : message;
  return {
    at,
    event: {
      number: 1,
      at: formatTimestamp(at),
      kind,
      words: truncated,
      ...(code !== null && { code }),
      ...(who !== undefined && { who }),
    },
  };
}
