import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { Report, ReportedState, ReportItem } from "../../shared/contract/messages/report.ts";

/**
 * People repeat a request when its answer was lost. The repetition must not end another pause or
 * retry a version once more. So a run and the fleet keep each person's last request, and a site
 * keeps its last request until something new happens there.
 */

export interface PastRequest {
  who: string;
  /**
   * Contains the verb, the reason and everything else that distinguishes one request from another.
   */
  what: string;
  at: number;
}

/** A later request is new, because a script may send the same reason each time that it runs. */
const REPEAT_MS = 600_000;
const MAX_PEOPLE = 10;
const AFTER_FAILURE: ReadonlySet<ReportedState> = new Set(["reverting", "reverted", "failed", "stuck"]);

/** Returns true if a request from the time `at` can still be repeated. The clock may go back. */
export function isRecent(at: number, now: number): boolean {
  return Math.abs(now - at) < REPEAT_MS;
}

export function isRepeated(past: readonly PastRequest[] | undefined, { who, what, at }: PastRequest): boolean {
  const last = past?.find((request) => request.who === who);
  return last?.what === what && isRecent(last.at, at);
}

export function withRequest(past: readonly PastRequest[] | undefined, request: PastRequest): PastRequest[] {
  return [...(past ?? []).filter(({ who }) => who !== request.who), request].slice(-MAX_PEOPLE);
}

/** Returns true if the report shows a failure or a refusal that `before` did not show. */
export function hasNewFailure({ items, refused = [] }: Report, before: Report | undefined): boolean {
  return (
    items.some((item) => AFTER_FAILURE.has(item.state) && !before?.items.some((was) => isSameFailure(was, item))) ||
    refused.some((refusal) => !before?.refused?.some((was) => equalJson(was, refusal)))
  );
}

/** If a version fails again, only `since` changes. The end of a rollback changes it, too. */
function isSameFailure(before: ReportItem, item: ReportItem): boolean {
  if (before.bundle !== item.bundle || !equalJson(before.failed ?? null, item.failed ?? null)) return false;
  if (before.state === "reverting" && item.state === "reverted") return true;
  return before.state === item.state && before.since === item.since;
}
