import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import { compareVersionOrder, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { descriptionOf, withDescription } from "../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { NO_SECRETS, withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import type { SiteDraft } from "../sign/write-site-records.ts";
import type { AcceptedBox } from "./accept-plan.ts";
import type { ListedSite } from "./site-list.ts";
import { withSiteValues } from "./value-cells.ts";

/** Returns the draft that produces this record again. A draft has no secret values. */
export function draftOf({ id, labels, bundles, reportKeys, box, groups, floors, ...record }: SiteRecord): SiteDraft {
  const { displayName, address } = descriptionOf(record.values);
  const values = withDescription(withSecrets(record.values, NO_SECRETS), {
    displayName: undefined,
    address: undefined,
  });
  return {
    id,
    ...(displayName && { displayName }),
    ...(address && { address }),
    labels,
    bundles,
    reportKeys,
    ...(box !== undefined && { box }),
    ...(Object.keys(groups).length > 0 && { groups: Object.keys(groups) }),
    ...(Object.keys(values).length > 0 && { values }),
    ...(Object.keys(floors).length > 0 && { floors }),
  };
}

/** Converts a site record to a row of a list. */
export function rowOf({ id: site, labels, bundles, groups }: SiteRecord): ListedSite {
  return { site, labels, bundles, groups: Object.keys(groups) };
}

/** An existing record keeps the settings that the list does not give. */
export function draftFor({ row, box }: AcceptedBox, present: SiteRecord | undefined): SiteDraft {
  const { site: id, labels, bundles, groups } = row;
  const { reportKey, box: boxKey, hostname, serial } = box.statement;
  const before: Partial<SiteDraft> = present === undefined ? {} : draftOf(present);
  const { displayName = before.displayName, address = before.address } = row;
  const { values = {}, floors } = before;
  return {
    id,
    ...(displayName && { displayName }),
    ...(address && { address }),
    labels,
    bundles,
    reportKeys: [reportKey],
    box: boxKey,
    ...(groups.length > 0 && { groups }),
    values: withDescription(withSiteValues(values, row.values), { hostname, serial }),
    ...(floors !== undefined && { floors }),
  };
}

/**
 * Returns the floors that the old machine had reached, for the empty disk of a new machine. The
 * floors never go down, and never exceed the version that the site runs, which may have been rolled
 * back.
 */
export function reachedFloors({ id, floors }: SiteRecord, { sites, versions }: FleetExport): SiteRecord["floors"] {
  const reached = new Map(Object.entries(floors));
  for (const { bundle, digest, marks } of sites.find((site) => site.id === id)?.runs ?? []) {
    if (marks === undefined) continue;
    const running = versions.find((version) => version.bundle === bundle && version.digest.startsWith(digest))?.pair;
    const floor = running === undefined ? marks[1] : lower(marks[1], running);
    const before = reached.get(bundle);
    if (before === undefined || compareVersionOrder(before, floor) < 0) reached.set(bundle, floor);
  }
  return Object.fromEntries(reached);
}

function lower(a: VersionOrder, b: VersionOrder): VersionOrder {
  return compareVersionOrder(a, b) < 0 ? a : b;
}
