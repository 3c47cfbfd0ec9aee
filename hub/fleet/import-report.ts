import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import type { Report } from "../../shared/contract/messages/report.ts";
import { applyMessage } from "./apply-message.ts";
import { countRows } from "./daily-limit.ts";
import type { Site } from "./site.ts";

/** The verified content of a file that a person has brought back from a site. */
interface ImportedReport {
  agent: string;
  report: Report;
  events: readonly SiteEvent[];
}

/**
 * Returns the site with an imported report, and the events that are new. Returns null if the hub
 * has this report or a newer one. An imported report is history, so everything that the hub knows
 * of the site's connection stays as it is.
 */
export function importReport(
  before: Site,
  { agent, report, events }: ImportedReport,
  now: number,
): { site: Site; events: SiteEvent[] } | null {
  if (report.number <= (before.report?.body.number ?? 0)) return null;
  const news = events.filter(({ number }) => number > before.event);
  const withEvents = applyMessage(
    { ...before, agent },
    { kind: "event", body: { boot: report.boot, events: news } },
    now,
  );
  const after = applyMessage(withEvents, { kind: "report", body: report }, now);
  // Counts of crashes could pause a run.
  const items = report.items.map(({ crashes: _crashes, ...item }) => item);
  const { boot, heardAt, presence, earlierRecords, awaitsFirstReport } = before;
  const imported: Site = {
    ...after,
    boot,
    heardAt,
    presence,
    ...(earlierRecords && { earlierRecords }),
    ...(awaitsFirstReport && { awaitsFirstReport }),
    report: { body: { ...report, items }, at: now, imported: true },
  };
  const { site, allowed } = countRows(imported, "events", news.length, now);
  return { site, events: news.slice(0, allowed) };
}
