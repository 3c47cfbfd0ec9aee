import { type SiteList, type SiteRow, siteList } from "../../shared/api/site.ts";
import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { parseSelector } from "../../shared/documents/parse-selector.ts";
import { AppError } from "../../shared/errors.ts";
import { matchesFilter, type SiteFilter } from "../../shared/findings/site-filter.ts";
import type { HubClient } from "../hub-client.ts";
import { withFindings } from "../old-releases/older-hub.ts";

/** A field that is left out matches every site. `bundle` selects sites that run it or should. */
export interface SiteQuery extends SiteFilter {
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
  try {
    return await listSites(hub, query);
  } catch (error) {
    const { states, causes, offlineFor, image, ...others } = query;
    if (!(error instanceof AppError)) throw error;
    const hasNewerFilter = (states ?? causes ?? offlineFor ?? image) !== undefined;
    if (error.code !== "unsupported" && !(error.code === "usage" && hasNewerFilter)) throw error;
    if (states?.includes("crashing") && (error.code === "unsupported" || (await lacksCrashes(hub))))
      throw new AppError("unsupported", "this hub is too old for --state crashing", { fix: "upgrade the hub" });
    // An older hub refuses a filter that it does not know, so the sites are filtered here.
    const sites = error.code === "usage" ? await listSites(hub, others) : await sitesOfFirstRelease(hub, others);
    if (image === undefined) return sites.filter((site) => matchesFilter(site, query, Date.now()));
    if (error.code === "usage" && (states ?? causes ?? offlineFor) !== undefined)
      return (await querySites(hub, { ...others, image })).filter((site) => matchesFilter(site, query, Date.now()));
    throw new AppError("unsupported", "this hub is too old for --image", { fix: "upgrade the hub" });
  }
}

/** A hub before 0.7.0 counts no crashes, so an empty list would wrongly say that there are none. */
function lacksCrashes(hub: HubClient): Promise<boolean> {
  return listSites(hub, { states: ["crashing"], atMost: 1 }).then(
    () => false,
    (error: unknown) => error instanceof AppError && error.code === "usage",
  );
}

type Listed = Pick<SiteList, "sites" | "usual">;

/** Asks only for what the table of `site ls` shows. Returns null for a hub before 0.10.0. */
export async function briefSites(hub: HubClient, query: SiteQuery): Promise<Listed | null> {
  try {
    return await readPages(hub, query, "true");
  } catch (error) {
    if (error instanceof AppError && (error.code === "usage" || error.code === "unsupported")) return null;
    throw error;
  }
}

async function listSites(hub: HubClient, query: SiteQuery): Promise<SiteRow[]> {
  return (await readPages(hub, query)).sites;
}

async function readPages(hub: HubClient, query: SiteQuery, brief?: "true"): Promise<Listed> {
  const { selector, states, causes, offlineFor, bundle, version, image, after } = query;
  const { atMost = Number.POSITIVE_INFINITY } = query;
  const filter = {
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
  for (let cursor = after; ; ) {
    const { sites, next, usual } = await hub.get(siteList, "/api/v1/sites", { ...filter, brief, cursor });
    rows.push(...sites.map(withFindings));
    if (next === null || rows.length >= atMost) return { sites: rows, usual };
    cursor = next;
  }
}

/** Hubs of version 0.1.0 cannot filter, and do not say why a site waits. */
async function sitesOfFirstRelease(hub: HubClient, { selector = "", bundle, version }: SiteQuery): Promise<SiteRow[]> {
  const labelSelector = parseSelector(selector);
  return (await hub.sites()).sites
    .filter(({ labels, bundles }) => {
      if (!matchesLabels(labelSelector, labels)) return false;
      const matching = bundles.filter(
        (each) => (bundle ?? each.bundle) === each.bundle && (version ?? each.version) === each.version,
      );
      return matching.length > 0 || (bundle === undefined && version === undefined);
    })
    .map((site) => withFindings({ ...site, bundles: site.bundles.map((each) => ({ ...each, why: null })) }));
}
