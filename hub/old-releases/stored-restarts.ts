import { stateSince } from "../fleet/outages.ts";
import type { Site, Span } from "../fleet/site.ts";

/**
 * Hubs before 0.12.0 kept no record of trouble, but held a run for repeated restarts after a site's
 * update. The record begins with these, so that the upgrade does not release such a run.
 */
export function withStoredRestarts(site: Site): Site {
  const { trouble, report, restarts = [], heardAt } = site;
  if (trouble !== undefined || report === null || restarts.length < 2) return site;
  const updatedAt = Math.max(...report.body.items.map(({ bundle }) => stateSince(site, bundle) ?? 0));
  const later = restarts.filter((at) => at > updatedAt).map((at): Span => [at, 0]);
  return later.length < 2 ? site : { ...site, trouble: { since: heardAt, ended: { restarts: later } } };
}
