/** A site waits by itself before a version replaces its own values in a ConfigMap or Secret. */
import type { Run } from "./run.ts";
import type { SiteProgress } from "./site-progress.ts";

/** Returns true if the site itself has said that it waits, and `why` then has its message. */
export function guardsOwnValues(progress: SiteProgress | undefined): boolean {
  return progress?.waitsFor === "own-values";
}

/** The approval of a dry run counts too, because its diff has shown the keys that change. */
export function mayReplaceValues({ takeovers }: Run, site: string): boolean {
  return takeovers.some((approved) => Object.hasOwn(approved, site));
}

/**
 * Returns true if the author of the version may approve the takeover of this site, or of all sites
 * that wait. Only `prepare.approveTakeover` asks for somebody else.
 */
export function mayAuthorApprove({ sites }: Run, site?: string): boolean {
  if (site !== undefined) return guardsOwnValues(sites.get(site));
  for (const [, progress] of sites) if (progress.waitsFor === "takeover") return false;
  return true;
}
