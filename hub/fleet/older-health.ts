import { RUNNING_NOT_ON_DISK, runningProblem } from "../../shared/messages/blocked.ts";
import { isSettled, type Report, type ReportItem } from "../../shared/messages/report.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { Site } from "./site.ts";

/**
 * Agents before 0.4.0 count all objects as healthy in two cases where they are not. This function
 * corrects their report to the counts that a newer agent would send. `site` is the state before
 * this report.
 */
export function withTrueHealth(report: Report, site: Site): Report {
  if (isAtLeast(site.agent ?? "", "0.4.0")) return report;
  const items = report.items.map((item) => {
    const isOfBundle = ({ bundle }: { bundle: string }) => bundle === item.bundle;
    if (hasLostContent(item, site.report?.body.items.find(isOfBundle))) {
      const { objects: _, ...rest } = item;
      return { ...rest, healthyFor: 0, waitingOn: RUNNING_NOT_ON_DISK };
    }
    const { objects, healthyFor } = item;
    if (objects === undefined || objects.drifted === 0 || !isSettled(item)) return item;
    // `healthyFor` stays at 0 while the agent cannot undo the drift of an object.
    if (healthyFor > 0 || runningProblem({ ...item, blocked: report.blocked?.find(isOfBundle) }) === null) return item;
    const healthy = Math.min(objects.healthy, Math.max(0, objects.total - objects.drifted));
    return { ...item, objects: { ...objects, healthy } };
  });
  return items.every((item, index) => item === report.items[index]) ? report : { ...report, items };
}

/**
 * A revision always has the same objects, so a change to "0 of 0" means that the agent cannot read
 * the revision.
 */
function hasLostContent({ objects, digest, values, record }: ReportItem, before: ReportItem | undefined): boolean {
  if (objects?.total !== 0 || before === undefined) return false;
  if (before.digest !== digest || before.values !== values || before.record !== record) return false;
  return (before.objects?.total ?? 0) > 0 || before.waitingOn === RUNNING_NOT_ON_DISK;
}
