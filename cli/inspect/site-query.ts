import { type SiteList, type SiteRow, siteList } from "../../shared/contract/api/site.ts";
import { type SiteFilter } from "../../shared/findings/site-filter.ts";
import type { HubClient } from "../hub-client.ts";

/** A field that is left out matches every site. `bundle` selects sites that run it or should. */
export interface SiteQuery extends SiteFilter {
  /** These are the words of a search, as in the web UI. */
  find?: string | undefined;
  /** The syntax is that of `kubectl get -l`. */
  selector?: string | undefined;
  /** Selects the sites that run this version. */
  version?: string | undefined;
  /** Selects the sites that run a version with this image. */
  image?: string | undefined;
  /** Selects the sites whose ids sort after this id. */
  after?: string | undefined;
  atMost?: number;
}

const PER_PAGE = 1000;

/** Returns the sites sorted by id. */
export async function querySites(hub: HubClient, query: SiteQuery): Promise<SiteRow[]> {
  return (await readPages(hub, query)).sites;
}

type Listed = Pick<SiteList, "sites" | "usual">;

/** Asks only for what the table of `site ls` shows. */
export function briefSites(hub: HubClient, query: SiteQuery): Promise<Listed> {
  return readPages(hub, query, "true");
}

async function readPages(hub: HubClient, query: SiteQuery, brief?: "true"): Promise<Listed> {
  const { find, selector, states, causes, offlineFor, bundle, version, image, after } = query;
  const { atMost = Number.POSITIVE_INFINITY } = query;
  const filter = {
    find,
    selector,
    state: states?.join(","),
    cause: causes?.join(","),
    offlineFor: offlineFor === undefined ? undefined : `${offlineFor}s`,
    bundle,
    version,
    image,
    limit: String(Math.min(atMost, PER_PAGE)),
  };
  const rows: SiteRow[] = [];
  for (let cursor = after; ;) {
    const { sites, next, usual } = await hub.get(siteList, "/api/v1/sites", { ...filter, brief, cursor });
    rows.push(...sites);
    if (next === null || rows.length >= atMost) return { sites: rows, usual };
    cursor = next;
  }
}
