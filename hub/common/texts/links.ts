import type { RunView } from "../contract/fleet.ts";
import type { SiteState } from "./labels.ts";

/** These functions return paths in the web UI. Names are DNS labels, so they need no encoding. */

export const siteHref = (site: string) => `/sites/${site}`;
export const bundleHref = (bundle: string) => `/bundles/${bundle}`;
export const rolloutHref = (rollout: string) => `/rollouts/${rollout}`;
export const runHref = ({ rollout, id }: Pick<RunView, "rollout" | "id">) => `/rollouts/${rollout}/${id}`;

/** Links to the sites that have the state `is`, and `find` in their id, labels or versions. */
export function sitesHref({ is, find }: { is?: SiteState; find?: string }): string {
  const query = new URLSearchParams({ ...(find !== undefined && { find }), ...(is !== undefined && { is }) });
  return `/?${query}#sites`;
}
