import type { Owner } from "../identity/backup-secret.ts";

/**
 * Returns a message if a machine that is a site was given the join file or the options of another
 * site, and otherwise null. The join file of a batch names no site.
 */
export function otherSiteMessage(
  own: Owner,
  { fleet = own.fleet, site }: { fleet?: string | undefined; site?: string | undefined },
): string | null {
  if (fleet !== own.fleet)
    return `this machine is the site ${own.site} of fleet ${own.fleet}, and cannot also join fleet ${fleet}`;
  if (site === undefined || site === own.site) return null;
  return `this machine is the site ${own.site}, and cannot also join as ${site}`;
}

export const OTHER_SITE_FIX =
  "use the join file of this site; or erase the machine first, as docs/sites/move-a-box.md describes";
