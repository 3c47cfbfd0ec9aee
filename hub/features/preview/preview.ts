import { MAX_DIFFS } from "./diff-requests.ts";
import type { SiteGroup } from "./site-groups.ts";

const SHOWN_SITES = 5;

/** A row holds the sites of a run that have the same diff, or are not ready for the same reason. */
export interface PreviewRow extends Pick<SiteGroup, "code" | "diff"> {
  sites: number;
  /** Lists the first few of the sites, sorted by name. */
  first: readonly string[];
}

/** Describes what a run would change at its sites. */
export interface Preview {
  /** Rows of sites that are not ready come first, followed by the largest rows. */
  rows: readonly PreviewRow[];
  /** Counts the rows that are left out. */
  more: number;
  /** Counts the sites that have prepared the version. */
  sites: number;
}

/** Returns null if no site of the run has prepared the version. */
export function previewOf(groups: readonly SiteGroup[], isInRun: (site: string) => boolean): Preview | null {
  const rows = groups.flatMap(({ code, diff, sites }): PreviewRow[] => {
    const ofRun = [...sites].filter(isInRun).toSorted();
    return ofRun.length === 0 ? [] : [{ code, diff, sites: ofRun.length, first: ofRun.slice(0, SHOWN_SITES) }];
  });
  if (rows.length === 0) return null;
  const ordered = rows.toSorted((a, b) => Number(a.code === null) - Number(b.code === null) || b.sites - a.sites);
  return {
    rows: ordered.slice(0, MAX_DIFFS),
    more: Math.max(0, ordered.length - MAX_DIFFS),
    sites: rows.reduce((sum, row) => sum + row.sites, 0),
  };
}
