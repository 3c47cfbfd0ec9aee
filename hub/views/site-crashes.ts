import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import type { ReportItem } from "../../shared/messages/report.ts";
import type { CrashRate, SiteCrashes } from "../common/contract/crashes.ts";
import { presentCrashes } from "../crashes/counting-sites.ts";
import { DAY } from "../crashes/rules.ts";
import { versionKey } from "../fleet/commits.ts";
import { earlierCrashesOf } from "../fleet/earlier-crashes.ts";
import type { FleetMember, Site } from "../fleet/site.ts";
import { itemOf } from "../rollout/facts/evidence.ts";

/** `versions` maps short digests to names. Returns null if the site does not count crashes. */
export function siteCrashesView(
  site: Site,
  item: ReportItem,
  { now, versions }: { now: number; versions: ReadonlyMap<string, string> },
): SiteCrashes | null {
  const counts = presentCrashes(site, item, now);
  if (counts === null) return null;
  const { total, recent, lastAt } = counts;
  if (item.crashes?.last === undefined || lastAt === null) return { total, lastDay: recent.crashes };
  const { ago: _, digest, ...crash } = item.crashes.last;
  const version = digest && (versions.get(digest) ?? digest.slice(0, 12));
  // A site can report any number of seconds.
  const at = formatTimestamp(Math.max(0, lastAt));
  return { total, lastDay: recent.crashes, last: { ...crash, at, ...(version && { version }) } };
}

/** Adds up, by short digest, the crashes of the last versions that each site has run. */
export function crashRates(bundle: string, members: readonly FleetMember[], now: number): Map<string, CrashRate> {
  const rates = new Map<string, CrashRate>();
  for (const { site } of members) {
    const counts = new Map(earlierCrashesOf(site, bundle).map(({ version, whole }) => [version, whole]));
    const item = itemOf(site, bundle);
    const running = item && presentCrashes(site, item, now);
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
