import { NO_ROOM } from "../../shared/kubernetes/pod-room.ts";
import { isHealthy, isKnownState, isSettled, type Report, type ReportItem } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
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

/**
 * Says for each unhealthy bundle of a new report when the hub first heard of that, or returns null
 * if none is unhealthy. Hubs before 0.8.0 stored no such time, so it can be missing.
 */
export function unhealthySince({ items }: Report, last: Site["report"], now: number): Record<string, number> | null {
  const times = items.filter(isUnhealthy).flatMap(({ bundle }) => {
    const wasUnhealthy = last?.body.items.some((item) => item.bundle === bundle && isUnhealthy(item));
    const since = wasUnhealthy ? ownValue(last?.unhealthySince, bundle) : now;
    return since === undefined ? [] : [[bundle, Math.min(since, now)] as const];
  });
  return times.length === 0 ? null : Object.fromEntries(times);
}
