import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { EventKind } from "../../shared/messages/event.ts";
import type { Notice } from "./store.ts";

const MAX_WORDS = 300;

/**
 * Creates an event of the hub itself. The store assigns its number. `who` is the person who caused
 * the event.
 */
export function notice(
  at: number,
  kind: EventKind,
  words: string,
  { code = null, who }: { code?: ErrorCode | null; who?: string | undefined } = {},
): Notice {
  const truncated = words.length > MAX_WORDS ? `${words.slice(0, MAX_WORDS - 1)}…` : words;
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
