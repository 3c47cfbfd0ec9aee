import type { SiteView } from "../contract/api/fleet.ts";
import type { BehindView } from "../contract/api/standing.ts";

/** If `next` names a site, it is the first of `sites`. */
export interface BehindGroup extends BehindView {
  sites: string[];
}

/** Sites with the same rollout and message share a group. The largest group comes first. */
export function behindGroups(sites: readonly Pick<SiteView, "id" | "behind">[]): BehindGroup[] {
  const groups = new Map<string, BehindGroup>();
  for (const { id, behind = [] } of sites) {
    for (const entry of behind) {
      const key = `${entry.rollout} ${entry.message}`;
      const group = groups.get(key) ?? { ...entry, sites: [] };
      groups.set(key, group);
      group.sites.push(id);
    }
  }
  return [...groups.values()].toSorted((a, b) => b.sites.length - a.sites.length);
}
