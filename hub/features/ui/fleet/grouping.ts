import type { PlacedSite } from "../../../../shared/contract/api/pages.ts";
import { ownValue } from "../../../../shared/own-value.ts";

const MAX_GROUPS = 12;

export function labelKeys(sites: readonly PlacedSite[]): string[] {
  const keys = new Set<string>();
  for (const { labels } of sites) for (const key of Object.keys(labels)) keys.add(key);
  return [...keys].toSorted();
}

/**
 * Returns the label that gives the most groups, up to `MAX_GROUPS`, or "" if no label is suitable.
 */
export function defaultGrouping(sites: readonly PlacedSite[], keys: readonly string[]): string {
  let best = { key: "", groups: 1 };
  for (const key of keys) {
    const groups = new Set(sites.map(({ labels }) => ownValue(labels, key))).size;
    if (groups > best.groups && groups <= Math.min(MAX_GROUPS, sites.length / 2)) best = { key, groups };
  }
  return best.key;
}

/**
 * The groups are sorted by value. Sites without the label form the last group, whose value is "".
 */
export function groupSites(sites: readonly PlacedSite[], key: string): [value: string, sites: PlacedSite[]][] {
  const groups = new Map<string, PlacedSite[]>();
  for (const site of sites) {
    const value = ownValue(site.labels, key) ?? "";
    const group = groups.get(value);
    if (group === undefined) groups.set(value, [site]);
    else group.push(site);
  }
  return [...groups].toSorted(([a], [b]) => (a === "" ? 1 : b === "" ? -1 : a < b ? -1 : 1));
}
