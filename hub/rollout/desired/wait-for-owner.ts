import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { OwnerWait } from "../../../shared/contract/messages/owner.ts";
import { isReportOf } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { SiteState } from "../facts/evidence.ts";
import type { Revision } from "../model/revision.ts";
import type { Wait } from "../model/wait.ts";
import { waitForHold } from "./wait-for-hold.ts";

const WHY: Readonly<Record<OwnerWait, string>> = {
  hold: "its owner holds it",
  approval: "it waits for its owner's approval",
  window: "it waits for its owner's window",
};

/**
 * A site with `owner` first gets a revision only to prepare. The hub assigns it when the site
 * reports that the owner lets it start. Until then the site is held, so it has no deadline and
 * takes no slot of the pace. With `needsDryRun`, the site's dry run must have passed too.
 */
export function waitForOwner({ target, record }: Revision, site: SiteState, needsDryRun = false): Wait | null {
  const { member, bundle, item } = site;
  const { owner, prepared = [] } = member.site.report?.body ?? {};
  if (owner === undefined || site.asOffer !== undefined) return null;
  if (item !== undefined && isReportOf(item, { ...target, record })) return null;
  const isOfRevision = (entry: { bundle: string; digest: string; values: string; record: number }) =>
    entry.bundle === bundle &&
    entry.digest === shortenDigest(target.digest) &&
    entry.values === target.values &&
    entry.record === record;
  // The site was offered the version at the end, and the owner's decision covers the steps to it.
  const offer = owner.offers.find((entry) => (site.asStep ? entry.bundle === bundle : isOfRevision(entry)));
  // A hold outlasts the owner's decision, so a person must know of it.
  const reason = waitForHold(site)?.reason ?? "owner";
  if (offer === undefined) return { reason, why: "its owner decides, once the site has the version" };
  if (offer.waitsFor !== undefined)
    return { reason, why: ownValue(WHY, offer.waitsFor) ?? `it waits for its owner (${offer.waitsFor})` };
  const hasPassed = prepared.some((entry) => isOfRevision(entry) && entry.code === undefined);
  return needsDryRun && !hasPassed && !site.asStep ? { reason: "not-ready" } : null;
}
