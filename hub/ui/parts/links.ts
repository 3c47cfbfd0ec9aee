import type { SiteState } from "../../../shared/api/finding.ts";
import type { RunView } from "../../../shared/api/fleet.ts";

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

/**
 * Returns the page of a commit at its Git host, or null if the repository has no such address. The
 * link never has the user or the password of the repository's address.
 */
export function commitHref({ repo, commit }: { repo: string; commit: string }): string | null {
  const [, scheme, host, port = "", path] =
    /^(?:(https?|ssh):\/\/)?(?:[^/]*@)?([\w-]+(?:\.[\w-]+)+)(:\d+(?=\/))?[:/]([\w./~%-]+?)(?:\.git)?\/?$/.exec(repo) ??
    [];
  if (host === undefined || !/^[0-9a-f]{40,64}$/.test(commit)) return null;
  const origin = scheme?.startsWith("http") ? `${scheme}://${host}${port}` : `https://${host}`;
  return `${origin}/${path}/${host === "bitbucket.org" ? "commits" : "commit"}/${commit}`;
}
