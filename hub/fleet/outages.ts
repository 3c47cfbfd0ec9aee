/** This file notes when a bundle stops being healthy at a site. */
import { isHealthy, isSettled, type Report, type ReportItem } from "../../shared/messages/report.ts";
import type { Outage, Site } from "./site.ts";

/** Call this before `next` replaces the site's last report. */
export function rememberOutages(site: Site, next: Report, now: number): Site {
  const outages = next.items.flatMap((item) => (isHealthy(item) ? [] : (outageOf(item, site, next, now) ?? [])));
  if (outages.length > 0) return { ...site, outages };
  return site.outages === undefined ? site : { ...site, outages: undefined };
}

function outageOf(item: ReportItem, site: Site, { items }: Report, now: number): Outage | undefined {
  const { bundle, state } = item;
  const known = site.outages?.find((outage) => outage.bundle === bundle);
  if (known !== undefined && !known.isOwn) return known;
  const wasHealthy = site.report?.body.items.some((last) => last.bundle === bundle && isHealthy(last));
  if (known === undefined && !wasHealthy) return undefined;
  const isOwn = (!isSettled(item) && state !== "stuck") || items.some(isUnderUpdate);
  return { bundle, since: now, ...(isOwn && { isOwn }) };
}

export function isUnderUpdate({ state }: ReportItem): boolean {
  return state === "applying" || state === "verifying" || state === "reverting";
}

/** Says on the hub's clock when a bundle reached its state. The site's own clock may be wrong. */
export function stateSince({ report }: Site, bundle: string): number | undefined {
  const item = report?.body.items.find((each) => each.bundle === bundle);
  return report && item ? report.at - (Date.parse(report.body.at) - Date.parse(item.since)) : undefined;
}
