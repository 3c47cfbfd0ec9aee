import type { SiteState } from "../../contract/api/finding.ts";
import type { RunView } from "../../contract/api/fleet.ts";
import type { Statement } from "../../contract/api/status.ts";
import { SEARCHED_KEYS } from "./silence.ts";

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

const HUB_SECTION = "/?open=hub#hub";
/** The fleet's page has a section with the details of these causes. */
const SECTIONS: ReadonlyMap<string, string> = new Map([
  ["hub-failure", HUB_SECTION],
  ["hub-warning", HUB_SECTION],
  ["joining", "/#waiting"],
  ["join-conflict", "/#waiting"],
]);

/** Leads to the page that says more about the entry's subject. */
export function entryHref(card: Statement): string | undefined {
  const { cause, sites, run, rollout, bundle } = card;
  if (sites.count === 1) return siteHref(sites.first.join());
  if (sites.count > 1) return listHref(card);
  if (rollout !== undefined) return run === undefined ? rolloutHref(rollout) : runHref({ rollout, id: run });
  return bundle === undefined ? SECTIONS.get(cause) : bundleHref(bundle);
}

export function listHref({ key, cause, bundle, label }: Statement): string {
  return sitesHref({ cause, bundle, find: SEARCHED_KEYS.has(key) ? key : label });
}
