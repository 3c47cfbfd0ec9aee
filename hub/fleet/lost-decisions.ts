import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Site } from "./site.ts";

/**
 * Returns the text for `Meta.restored`. The store is known to be complete up to the time `since`,
 * which is 0 if there is no such time.
 */
export function lostDecisions(cause: string, since: number): string {
  return `${cause}, so a pause or a revert${since > 0 ? ` since ${formatTimestamp(since)}` : ""} may have been lost`;
}

/** A store has all decisions from before the last message that it has stored. */
export function lastHeardAt(sites: readonly Pick<Site, "heardAt">[]): number {
  return sites.reduce((last, { heardAt }) => Math.max(last, heardAt), 0);
}
