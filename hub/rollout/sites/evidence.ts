import { compareVersionOrder, shortenDigest, type VersionOrder } from "../../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { ReportItem } from "../../../shared/messages/report.ts";
import { describeSuspensions, suspensionsOf } from "../../../shared/messages/suspension.ts";
import { cloneProblem } from "../../fleet/clones.ts";
import type { Assigned, Site } from "../../fleet/site.ts";

/** What the signed reports of a site prove. */

export function itemOf(site: Site, bundle: string): ReportItem | undefined {
  return site.report?.body.items.find((item) => item.bundle === bundle);
}

export function highestVersionOrder(site: Site, bundle: string): VersionOrder | undefined {
  return itemOf(site, bundle)?.marks?.[0];
}

/** Why the site is held: by people, from the hub or there, or as a clone. Null where it is not. */
export function holdReason(site: Site): string | null {
  const { hold, report } = site;
  const held = cloneProblem(site) ?? report?.body.held;
  if (hold === undefined) return held ?? null;
  return `${hold.reason} (${hold.who}, at the hub)${held === undefined ? "" : `; ${held}`}`;
}

/** Why the site gets no other version of this bundle now: a hold, or a suspension of the bundle. */
export function holdOfBundle(site: Site, bundle: string): string | null {
  return holdReason(site) ?? describeSuspensions(suspensionsOf(site.report?.body, bundle));
}

/** The site waits for the images of this version. `digest`: in full. */
export function isDownloading({ report }: Site, digest: string): boolean {
  return (
    report?.body.images?.some((entry) => entry.state === "downloading" && entry.digest === shortenDigest(digest)) ??
    false
  );
}

/**
 * The site has the set that introduced this assignment, or a later one. That does not count while
 * it downloads images: it has changed nothing, so a pause or the end of a window still stops it.
 */
export function hasAcknowledged(site: Site, assigned: Assigned): boolean {
  if (isDownloading(site, assigned.digest)) return false;
  const acknowledged = site.report?.body.assignment;
  return acknowledged !== undefined && compareVersionOrder(acknowledged, assigned.introduced) >= 0;
}

export function isFresh(site: Site, reportEveryMs: number, now: number): boolean {
  return now <= freshUntil(site, reportEveryMs);
}

/** Two reports may be lost before the last one is too old. */
export function freshUntil({ report }: Site, reportEveryMs: number): number {
  return report === null ? Number.NEGATIVE_INFINITY : report.at + 3 * reportEveryMs;
}

/** Why the site refuses this content of a bundle; undefined if it does not. `digest`: in full. */
export function refusalCode({ report }: Site, bundle: string, digest: string): ErrorCode | undefined {
  const short = shortenDigest(digest);
  return report?.body.refused?.find((refusal) => refusal.bundle === bundle && refusal.digest === short)?.code;
}

/** Why the site gave up the assigned version; null if it did not. */
export function failureOf(
  item: ReportItem | undefined,
  { digest, values, record }: Pick<Assigned, "digest" | "values" | "record">,
): ErrorCode | null {
  const failed = item?.failed;
  if (failed === undefined || failed.digest !== shortenDigest(digest)) return null;
  const isSame = (failed.values ?? "") === values && (failed.record ?? record) === record;
  return isSame ? failed.code : null;
}
