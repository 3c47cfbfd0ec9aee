/** This file says which sites and rollouts a version concerns. */

import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { Selection } from "./check-facts.ts";
import type { CheckedRollout, VersionToCheck } from "./version-to-check.ts";

const NAMED_SITES = 10;

type Site = Pick<SiteRecord, "labels" | "bundles"> & { retired?: boolean | undefined };

/** Returns true if the site may run the bundle, and each of the selections includes it. */
export function gets(site: Site, bundle: string, ...selections: readonly Selection[]): boolean {
  const isAllowed = site.retired !== true && matchesAnyPattern(site.bundles, bundle);
  return isAllowed && selections.every((each) => each.some(({ sites }) => matchesLabels(sites, site.labels)));
}

export function selectedSites(
  { after, records }: Pick<VersionToCheck, "after" | "records">,
  rollouts: readonly CheckedRollout[],
): SiteRecord[] {
  const { name, scope } = after.manifest;
  const selection = rollouts.map(({ spec }) => spec);
  return records.filter((record) => gets(record, name, scope, selection));
}

/** Returns the rollouts that name the version once the change is made, or are to get it later. */
export function rolloutsWithVersion({ after, rollouts, otherRollouts }: VersionToCheck): CheckedRollout[] {
  return [...rollouts, ...otherRollouts.filter(({ spec }) => spec.version === after.manifest.version)];
}

/** Is false if the rollout files have the version already, and only their settings change. */
export function isNewToRollouts({ after, isPublished, rollouts }: VersionToCheck): boolean {
  return !isPublished || rollouts.some(({ before }) => before?.version !== after.manifest.version);
}

export function listSites(sites: readonly (string | { id: string })[]): string {
  const ids = sites.map((site) => (typeof site === "string" ? site : site.id));
  return listFirst(ids, NAMED_SITES);
}
