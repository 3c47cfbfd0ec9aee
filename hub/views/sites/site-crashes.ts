import type { CrashRate, SiteCrashes } from "../../../shared/contract/api/crashes.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { allCrashes } from "../../../shared/contract/messages/crashes.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import type { HiddenFailures } from "../../../shared/findings/remark-causes.ts";
import { presentCrashes } from "../../features/crashes/counting-sites.ts";
import { DAY } from "../../features/crashes/rules.ts";
import { versionKey } from "../../fleet/commits.ts";
import { earlierCrashesOf } from "../../fleet/earlier-crashes.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";

/** `versions` maps short digests to names. Returns null if the site does not count crashes. */
export function siteCrashesView(
  site: Site,
  item: ReportItem,
  { now, versions }: { now: number; versions: ReadonlyMap<string, string> },
): SiteCrashes | null {
  const all = item.crashes && allCrashes(item.crashes);
  const present = presentCrashes(site, all, now);
  if (present === null) return null;
  const { total, recent, lastAt } = present;
  const counts = { total, lastDay: recent.crashes, ...(!item.crashes?.further && { containersOnly: true as const }) };
  if (all?.last === undefined || lastAt === null) return counts;
  const { ago: _, digest, ...crash } = all.last;
  const version = digest && (versions.get(digest) ?? digest.slice(0, 12));
  // A site can report any number of seconds.
  const at = formatTimestamp(Math.max(0, lastAt));
  return { ...counts, last: { ...crash, at, ...(version && { version }) } };
}

/**
 * Describes the failed Jobs, evictions and crashes of an operator's Pods in the last day, or
 * returns null. `isNew` is true if the site counted none of them before its version.
 */
export function furtherFailures(site: Site, { crashes }: ReportItem, now: number): HiddenFailures | null {
  const { recent, past, last, lastAt } = presentCrashes(site, crashes?.further, now) ?? {};
  if (!recent?.crashes || !past || !last || !lastAt) return null;
  const { ago: _, digest: _digest, ...crash } = last;
  const isNew = past.watched > 0 && past.crashes === 0;
  return { count: recent.crashes, last: { ...crash, at: formatTimestamp(lastAt) }, isNew };
}

/** Adds up, by short digest, the crashes of the last versions that each site has run. */
export function crashRates(bundle: string, members: readonly FleetMember[], now: number): Map<string, CrashRate> {
  const rates = new Map<string, CrashRate>();
  for (const { site } of members) {
    const counts = new Map(earlierCrashesOf(site, bundle).map(({ version, whole }) => [version, whole]));
    const item = itemOf(site, bundle);
    const running = item?.crashes && presentCrashes(site, allCrashes(item.crashes), now);
    // After a rollback, the site's counts include the earlier time with that version.
    if (item && running) counts.set(versionKey(item), { crashes: running.total, watched: running.watched });
    const counted = new Set<string>();
    for (const [version, { crashes, watched }] of counts) {
      const [digest = ""] = version.split(" ");
      const rate = rates.get(digest) ?? { crashes: 0, sites: 0, siteDays: 0 };
      const sites = rate.sites + (counted.has(digest) ? 0 : 1);
      rates.set(digest, { crashes: rate.crashes + crashes, sites, siteDays: rate.siteDays + watched / DAY });
      counted.add(digest);
    }
  }
  return rates;
}
