import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { PreparedRevision } from "../../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../../shared/errors.ts";

/**
 * Groups the sites at which a prepared version would make the same changes, or is not ready for the
 * same reason.
 */
export interface SiteGroup {
  /** Says why the sites are not ready, or is null if they are ready. */
  code: ErrorCode | null;
  /** This is the hash of the diff, or null if there is no diff. */
  diff: string | null;
  sites: ReadonlySet<string>;
}

export interface Revision {
  bundle: string;
  /** The digest may be full or short. */
  digest: string;
  values: string;
}

type Groups = Map<string, SiteGroup & { sites: Set<string> }>;

/**
 * Groups sites by what they have prepared, according to their newest reports. Each report updates
 * only the groups of its own site.
 */
export class SiteGroups {
  private readonly bySite = new Map<string, readonly PreparedRevision[]>();
  private readonly byRevision = new Map<string, Groups>();

  update(site: string, prepared: readonly PreparedRevision[]): void {
    const before = this.bySite.get(site) ?? [];
    if (JSON.stringify(before) === JSON.stringify(prepared)) return;
    for (const revision of before) this.removeSite(site, revision);
    for (const revision of prepared) this.addSite(site, revision);
    if (prepared.length === 0) this.bySite.delete(site);
    else this.bySite.set(site, prepared);
  }

  /** The largest group comes first. */
  groupsFor(revision: Revision): SiteGroup[] {
    const groups = [...(this.byRevision.get(revisionKey(revision))?.values() ?? [])];
    return groups.toSorted((a, b) => b.sites.size - a.sites.size || (groupKey(a) < groupKey(b) ? -1 : 1));
  }

  private addSite(site: string, revision: PreparedRevision): void {
    const groups: Groups = this.byRevision.get(revisionKey(revision)) ?? new Map();
    const { code = null, diff = null } = revision;
    const group = groups.get(groupKey(revision)) ?? { code, diff, sites: new Set<string>() };
    group.sites.add(site);
    groups.set(groupKey(revision), group);
    this.byRevision.set(revisionKey(revision), groups);
  }

  private removeSite(site: string, revision: PreparedRevision): void {
    const groups = this.byRevision.get(revisionKey(revision));
    const group = groups?.get(groupKey(revision));
    group?.sites.delete(site);
    if (group?.sites.size === 0) groups?.delete(groupKey(revision));
    if (groups?.size === 0) this.byRevision.delete(revisionKey(revision));
  }
}

function groupKey({ code, diff }: Pick<PreparedRevision, "code" | "diff"> | SiteGroup): string {
  return `${code ?? ""} ${diff ?? ""}`;
}

function revisionKey({ bundle, digest, values }: Revision): string {
  return `${bundle} ${shortenDigest(digest)} ${values}`;
}
