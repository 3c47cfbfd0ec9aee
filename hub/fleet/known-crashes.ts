import { supports } from "../../shared/features.ts";
import type { CrashSeries } from "../../shared/messages/crashes.ts";
import type { Report } from "../../shared/messages/report.ts";
import { isSameVersion } from "./commits.ts";
import type { Site } from "./site.ts";

/**
 * The first report of a connection has no crash counts, because the site does not know yet whether
 * the hub accepts them. The last counts therefore stand in for one report. Returns the same object
 * if there is nothing to add.
 */
export function withKnownCrashes(report: Report, site: Site, now: number): Report {
  const { report: last, agent } = site;
  const hasCounts = report.items.some(({ crashes }) => crashes !== undefined);
  if (hasCounts || last === null || last.hasOldCrashes || !supports(agent, "crashes")) return report;
  const passed = Math.max(0, Math.floor((now - last.at) / 1000));
  const items = report.items.map((item) => {
    const before = last.body.items.find(({ bundle }) => bundle === item.bundle);
    if (before?.crashes === undefined || !isSameVersion(before, item)) return item;
    const { further } = before.crashes;
    const crashes = { ...aged(before.crashes, passed), ...(further && { further: aged(further, passed) }) };
    return { ...item, crashes };
  });
  return items.some(({ crashes }) => crashes !== undefined) ? { ...report, items } : report;
}

function aged<T extends CrashSeries>(counts: T, seconds: number): T {
  const { age, last } = counts;
  return { ...counts, age: age + seconds, ...(last && { last: { ...last, ago: last.ago + seconds } }) };
}
