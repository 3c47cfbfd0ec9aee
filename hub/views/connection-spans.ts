import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import type { Connection } from "../common/contract/fleet.ts";
import type { SiteDetails } from "../common/contract/site.ts";
import type { ConnectionChange } from "../store/store.ts";

type Span = SiteDetails["connections"][number];

const SHOWN_MS = 30 * 86_400_000;

/**
 * When a site was connected in the last 30 days, oldest first. `changes` come in the same order. A
 * hub that was stopped noticed no change, so where the last one contradicts the present, the last
 * message of the site (`heardAt`) separates them.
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
