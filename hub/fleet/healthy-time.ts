import { isSettled, type Report, type ReportItem } from "../../shared/contract/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Site } from "./site.ts";

/**
 * A report says only how long a bundle has been healthy without a break, and an agent that restarts
 * counts from zero. The hub adds up the earlier periods, so that a reboot does not undo a soak.
 */

/** Call this before `next` replaces the site's last report. */
export function rememberHealthyTime(site: Site, next: Report): Site {
  const last = site.report?.body;
  const times = next.items.flatMap((item) => {
    const before = last?.items.find(({ bundle }) => bundle === item.bundle);
    if (before === undefined || !isSettled(before) || !isSameRevision(before, item)) return [];
    const hasEnded = next.boot !== last?.boot || item.healthyFor < before.healthyFor;
    const seconds = (ownValue(site.healthyBefore, item.bundle) ?? 0) + (hasEnded ? before.healthyFor : 0);
    return seconds === 0 ? [] : [[item.bundle, seconds] as const];
  });
  if (times.length > 0) return { ...site, healthyBefore: Object.fromEntries(times) };
  return site.healthyBefore === undefined ? site : { ...site, healthyBefore: undefined };
}

function isSameRevision(a: ReportItem, b: ReportItem): boolean {
  return a.digest === b.digest && a.values === b.values && a.record === b.record;
}

/** Returns how many seconds the site has been healthy with the bundle's present version in all. */
export function healthySeconds({ report, healthyBefore }: Site, bundle: string): number {
  const item = report?.body.items.find((each) => each.bundle === bundle);
  return (item?.healthyFor ?? 0) + (ownValue(healthyBefore, bundle) ?? 0);
}
