import type { SiteState } from "../contract/finding.ts";
import type { RunView } from "../contract/fleet.ts";

/** These functions return paths in the web UI. Names are DNS labels, so they need no encoding. */

export const siteHref = (site: string) => `/sites/${site}`;
export const bundleHref = (bundle: string) => `/bundles/${bundle}`;
export const rolloutHref = (rollout: string) => `/rollouts/${rollout}`;
export const runHref = ({ rollout, id }: Pick<RunView, "rollout" | "id">) => `/rollouts/${rollout}/${id}`;

interface SiteQuery {
  is?: SiteState;
  /** Selects the sites that have this cause, in `bundle` if one is given. */
  cause?: string;
  bundle?: string | undefined;
  /** This is the text of a search. */
  find?: string | undefined;
  area?: string;
}

export function sitesHref(query: SiteQuery): string {
  return `/sites?${new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined))}`;
}
