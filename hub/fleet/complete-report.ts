/**
 * A report may leave out what the hub already knows. This file fills in the last values, so that
 * the rest of the hub sees a whole report.
 */
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { CrashSeries, ReportedCrashes } from "../../shared/contract/messages/crashes.ts";
import { isHealthy, isReportOf, type Report, type ReportItem } from "../../shared/contract/messages/report.ts";
import { isSameVersion } from "./commits.ts";
import type { Site } from "./site.ts";

/**
 * A site describes its network once on each connection. A first report without that description is
 * short, and the site follows it with a whole one.
 */
export function isShortReport(report: Report, site: Site): boolean {
  return site.awaitsFirstReport === true && report.network === undefined;
}

/** `site` is the state before this report. */
export function completeReport(report: Report, site: Site, now: number): Report {
  const last = site.report;
  if (last === null) return report;
  // A site sends these only when they change.
  const known = withLastValues(report, last.body, ["facts", "network"]);
  if (!isShortReport(report, site)) return known;
  const passedSeconds = Math.max(0, Math.floor((now - last.at) / 1000));
  const complete = withLastValues(known, last.body, ["problem", "suspended", "owner", "kept", "images"]);
  return {
    ...withLastBlocks(withLastDryRuns(complete, last.body), last.body),
    items: report.items.map((item) => completeItem(item, itemOf(last.body, item.bundle), passedSeconds)),
  };
}

/** What the hub knows of one revision says nothing about another. */
function completeItem(item: ReportItem, before: ReportItem | undefined, passedSeconds: number): ReportItem {
  if (before === undefined) return item;
  let known = item;
  if (item.failed !== undefined && equalJson(item.failed, before.failed, ["unhealthy", "isLate"]))
    known = { ...known, failed: withLastValues(item.failed, before.failed ?? item.failed, ["unhealthy", "isLate"]) };
  if (item.crashes === undefined && before.crashes !== undefined && isSameVersion(before, item))
    known = { ...known, crashes: agedCrashes(before.crashes, passedSeconds) };
  if (!isReportOf(item, before)) return known;
  known = withLastValues(known, before, ["earlier", "scaled", "lostClaim", "losses"]);
  return isHealthy(item) ? known : withLastValues(known, before, ["unhealthy", "awaitedNode"]);
}

/** A block has ended if the site has got another assignment, or has begun an update. */
function withLastBlocks(report: Report, last: Report): Report {
  if (report.blocked !== undefined || !equalJson(report.assignment, last.assignment)) return report;
  const hasStayed = ({ bundle }: { bundle: string }): boolean => {
    const [item, before] = [itemOf(report, bundle), itemOf(last, bundle)];
    return item === undefined || before === undefined ? item === before : isReportOf(item, before);
  };
  const blocked = last.blocked?.filter(hasStayed) ?? [];
  return blocked.length === 0 ? report : { ...report, blocked };
}

function withLastDryRuns(report: Report, last: Report): Report {
  if (report.prepared === undefined) return report;
  const prepared = report.prepared.map((dryRun) => {
    const before = last.prepared?.find((each) => equalJson(each, dryRun, ["harmless"]));
    return withLastValues(dryRun, before ?? dryRun, ["harmless"]);
  });
  return { ...report, prepared };
}

/** Returns `next` itself if there is nothing to add. */
function withLastValues<T extends object>(next: T, last: T, fields: readonly (keyof T)[]): T {
  const missing = fields.filter((field) => next[field] === undefined && last[field] !== undefined);
  if (missing.length === 0) return next;
  return { ...next, ...Object.fromEntries(missing.map((field) => [field, last[field]])) };
}

function itemOf({ items }: Report, bundle: string): ReportItem | undefined {
  return items.find((item) => item.bundle === bundle);
}

function agedCrashes(crashes: ReportedCrashes, seconds: number): ReportedCrashes {
  const own = aged(crashes, seconds);
  return crashes.further === undefined ? own : { ...own, further: aged(crashes.further, seconds) };
}

function aged<T extends CrashSeries>(counts: T, seconds: number): T {
  const { age, last } = counts;
  const older = { ...counts, age: age + seconds };
  return last === undefined ? older : { ...older, last: { ...last, ago: last.ago + seconds } };
}
