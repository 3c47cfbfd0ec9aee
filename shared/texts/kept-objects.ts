import type { SiteView } from "../contract/api/fleet.ts";

/** An object that its bundle no longer has, with the sites that keep it for the same reason. */
export interface KeptGroup {
  bundle: string;
  object: string;
  message: string;
  sites: string[];
}

export function keptGroups(sites: readonly SiteView[]): KeptGroup[] {
  const groups = new Map<string, KeptGroup>();
  for (const { id, kept = [] } of sites.filter(({ state }) => state !== "retired")) {
    for (const entry of kept) {
      const key = [entry.bundle, entry.object, entry.message].join("\n");
      const group = groups.get(key) ?? { ...entry, sites: [] };
      group.sites.push(id);
      groups.set(key, group);
    }
  }
  return [...groups].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => group);
}
