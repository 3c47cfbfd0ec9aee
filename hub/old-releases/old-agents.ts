import { type BlockedVersion, RUNNING_NOT_ON_DISK, runningProblem } from "../../shared/messages/blocked.ts";
import type { SiteEvent } from "../../shared/messages/event.ts";
import { isSettled, MAX_BLOCKED_ENTRIES, type Report, type ReportItem } from "../../shared/messages/report.ts";
import { isAtLeast } from "../../shared/semver.ts";
import { OBSTACLE_KINDS, parseBlocked } from "../fleet/blocked.ts";
import type { Site } from "../fleet/site.ts";

/**
 * This file converts the messages of old agents when they arrive, so that the rest of the hub sees
 * what a present agent would have sent.
 */

/** `site` is the state before this report. */
export function convertOldReport(report: Report, site: Site): Report {
  return withTrueHealth(withBlockCodes(report, site.report?.body), site);
}

/**
 * Agents before 0.4.0 count all objects as healthy in two cases where they are not. This function
 * corrects their report to the counts that a newer agent would send.
 */
function withTrueHealth(report: Report, site: Site): Report {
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

/**
 * Fills in `blocked` for agents that send the reason only as text. Agents before 0.4.0 always do
 * so, and newer agents do until the hub has announced its version. `last` is the previous report.
 */
export function withBlockCodes(report: Report, last?: Report): Report {
  if (report.blocked !== undefined) return report;
  const blocked = [
    ...report.items.flatMap(({ bundle, waitingOn }) => parseBlocked(bundle, waitingOn) ?? []),
    ...(last?.blocked ?? []).filter((entry) => isFirstInstallWaiting(entry, report)),
  ];
  return blocked.length === 0 ? report : { ...report, blocked };
}

/** Fills in `blocked` for a site that an older hub has stored. */
export function withStoredBlockCodes(site: Site): Site {
  const { report } = site;
  return report === null ? site : { ...site, report: { ...report, body: withBlockCodes(report.body) } };
}

/**
 * A bundle that does not run yet has no item in the report, so agents before 0.4.0 say only in an
 * event that the bundle waits. The hub keeps that reason until the bundle has an item.
 */
export function withBlocksOfOldEvents(site: Site, events: readonly SiteEvent[]): Site {
  const { report, agent } = site;
  if (report === null || isAtLeast(agent ?? "", "0.4.0")) return site;
  const found = events.flatMap(({ kind, bundle, digest, words }) => {
    const entry = kind === "refused" && bundle !== undefined ? parseBlocked(bundle, words) : null;
    if (entry === null || digest === undefined || !isFirstInstallWaiting(entry, report.body)) return [];
    return [{ ...entry, digest }];
  });
  if (found.length === 0) return site;
  const newest = new Map([...(report.body.blocked ?? []), ...found].map((entry) => [entry.bundle, entry]));
  const blocked = [...newest.values()].slice(-MAX_BLOCKED_ENTRIES);
  return { ...site, report: { ...report, body: { ...report.body, blocked } } };
}

function isFirstInstallWaiting({ bundle, reason }: BlockedVersion, { items }: Report): boolean {
  return OBSTACLE_KINDS[reason] === "waits" && !items.some((item) => item.bundle === bundle);
}
