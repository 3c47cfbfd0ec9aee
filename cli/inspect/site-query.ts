import type { ListedState, SiteView } from "../../hub/common/contract/fleet.ts";
import { type SiteRow, siteList } from "../../hub/common/contract/site.ts";
import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { parseSelector } from "../../shared/documents/parse-selector.ts";
import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";

/** A field that is left out matches every site. */
export interface SiteQuery {
  /** The syntax is that of `kubectl get -l`. */
  selector?: string | undefined;
  conditions?: readonly ListedState[] | undefined;
  /** Selects the sites that run this bundle or should run it. */
  bundle?: string | undefined;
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
  const { selector, conditions, bundle, version, image, after, atMost = Number.POSITIVE_INFINITY } = query;
  const limit = String(Math.min(atMost, PER_PAGE));
  const filter = { selector, state: conditions?.join(","), bundle, version, image, limit };
  const rows: SiteRow[] = [];
  try {
    for (let cursor = after; ; ) {
      const { sites, next } = await hub.get(siteList, "/api/v1/sites", { ...filter, cursor });
      rows.push(...sites);
      if (next === null || rows.length >= atMost) return rows;
      cursor = next;
    }
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // Older hubs refuse the parameter `image`, and list the parameters that they know in the fix.
    const isImageUnknown = error.code === "unsupported" || /^use selector,(?!.*image)/.test(error.fix ?? "");
    if (image !== undefined && isImageUnknown)
      throw new AppError("unsupported", "this hub is too old for --image", { fix: "upgrade the hub" });
    if (conditions?.includes("crashing") && (error.code === "unsupported" || /\bstate\b/.test(error.message)))
      throw new AppError("unsupported", "this hub is too old for --state crashing", { fix: "upgrade the hub" });
    if (error.code !== "unsupported") throw error;
    return filterSites((await hub.sites()).sites, query);
  }
}

/**
 * Filters locally for hubs of version 0.1.0, which cannot filter and do not say why a site waits.
 */
function filterSites(
  sites: readonly SiteView[],
  { selector = "", conditions = [], bundle, version }: SiteQuery,
): SiteRow[] {
  const labelSelector = parseSelector(selector);
  return sites
    .filter(({ labels, condition, bundles }) => {
      if (!matchesLabels(labelSelector, labels)) return false;
      if (conditions.length > 0 && !conditions.includes(condition)) return false;
      const matching = bundles.filter(
        (each) => (bundle ?? each.bundle) === each.bundle && (version ?? each.version) === each.version,
      );
      return matching.length > 0 || (bundle === undefined && version === undefined);
    })
    .map((site) => ({ ...site, bundles: site.bundles.map((each) => ({ ...each, why: null })) }));
}
