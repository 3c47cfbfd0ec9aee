import { isHealthy, isKnownState, isSettled, type ReportItem } from "../../shared/contract/messages/report.ts";
import { NO_ROOM } from "../../shared/kubernetes/pod-room.ts";
import type { Site } from "./site.ts";

/** Whether the site has finished its update of this bundle, and the bundle is not healthy. */
export function isUnhealthy(item: ReportItem): boolean {
  return (isSettled(item) || !isKnownState(item.state)) && !isHealthy(item);
}

/**
 * A failed first version stays in the cluster. Returns its bundle if it may have taken the room
 * that the Pods of `item` lack.
 */
export function displacedBy(item: ReportItem, items: readonly ReportItem[]): string | undefined {
  if (!isUnhealthy(item) || !NO_ROOM.test(item.waitingOn ?? "")) return undefined;
  return items.find((other) => other !== item && other.state === "failed")?.bundle;
}

export function isUnderUpdate({ state }: ReportItem): boolean {
  return state === "applying" || state === "verifying" || state === "reverting";
}

/** Says on the hub's clock when a bundle reached its state. The site's own clock may be wrong. */
export function stateSince({ report }: Site, bundle: string): number | undefined {
  const item = report?.body.items.find((each) => each.bundle === bundle);
  return report && item ? report.at - (Date.parse(report.body.at) - Date.parse(item.since)) : undefined;
}
