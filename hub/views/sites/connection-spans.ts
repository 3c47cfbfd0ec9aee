import type { Connection } from "../../../shared/contract/api/fleet.ts";
import type { SiteDetails } from "../../../shared/contract/api/site.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { ConnectionChange } from "../../store/store.ts";

type Span = SiteDetails["connections"][number];

const SHOWN_MS = 30 * 86_400_000;

/**
 * Returns the periods in which a site was online or offline during the last 30 days. Both `changes`
 * and the result are oldest first. A hub misses changes while it is stopped, so if the last change
 * contradicts the current state, the site's last message (`heardAt`) is taken as the time of the
 * missed change.
 */
export function connectionSpans(
  changes: readonly ConnectionChange[],
  { connection, heardAt, now }: { connection: Connection; heardAt: number; now: number },
): Span[] {
  const last = changes.at(-1);
  const isOnline = connection === "unknown" ? last?.isOnline : connection === "online";
  const isOutdated = last !== undefined && isOnline !== undefined && last.isOnline !== isOnline;
  const all = isOutdated ? [...changes, { at: Math.max(last.at, heardAt), isOnline }] : changes;
  const distinct = all.filter((change, index) => change.isOnline !== all[index - 1]?.isOnline);
  const start = now - SHOWN_MS;
  return distinct.flatMap((change, index): Span[] => {
    const until = distinct[index + 1]?.at ?? null;
    if (until !== null && until <= start) return [];
    return [
      {
        state: change.isOnline ? "online" : "offline",
        from: formatTimestamp(Math.max(change.at, start)),
        until: until === null ? null : formatTimestamp(until),
      },
    ];
  });
}
