import { shortenDigest } from "../../shared/documents/schema-types.ts";
import type { ReportItem } from "../../shared/messages/report.ts";
import type { Site } from "./site.ts";

/**
 * Reports name the unhealthy object or check in a field. Agents before 0.8.0 name it only in their
 * messages, and so does the first report of a connection. This file reads both.
 */

/** Matches a name such as `apps/v1 Deployment shop/till`, or the beginning of a check's message. */
const NAME = /(?:[a-z0-9.-]+\/)?\bv\d\w* [A-Z]\w* [a-z0-9./-]*[a-z0-9]|(?<=^|: )check [a-z0-9-]+/;
const AFTER_DEADLINE = "not healthy before the deadline";

export function unhealthyObjectOf({ unhealthy, waitingOn = "" }: ReportItem): string | undefined {
  return unhealthy ?? NAME.exec(waitingOn)?.[0];
}

/**
 * Says what was unhealthy when the site gave this version up, and whether that was only at its
 * deadline. Returns undefined while the site has not explained the failure.
 */
export function causeOfFailure(
  { report, refusals }: Site,
  { bundle, failed }: ReportItem,
  fullDigest: string,
): { unhealthy: string | undefined; isLate: boolean } | undefined {
  const digest = shortenDigest(fullDigest);
  if (failed?.digest === digest && failed.unhealthy !== undefined)
    return { unhealthy: failed.unhealthy, isLate: failed.isLate === true };
  // An event has the explanation first. Reports repeat it once the rollback has ended.
  const isOfVersion = (entry: { bundle: string; digest?: string | undefined }) =>
    entry.bundle === bundle && entry.digest === digest;
  const blocked = report?.body.blocked?.find((entry) => isOfVersion(entry) && entry.reason === "failed-before");
  const message = refusals?.find(isOfVersion)?.words ?? blocked?.message;
  if (message === undefined) return undefined;
  return { unhealthy: NAME.exec(message)?.[0], isLate: message.includes(AFTER_DEADLINE) };
}
