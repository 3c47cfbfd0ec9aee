import type { Report } from "../../../shared/contract/messages/report.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { type SiteState, siteState } from "../facts/evidence.ts";
import { type Desired, desiredVersion } from "./desired-version.ts";

export const NO_REPORT: Report = { number: 1, boot: "", root: 1, record: 1, at: "", synced: false, items: [] };

/**
 * Says what a site would get if only the rollout mattered. At some sites, a person chooses the
 * moment: the owner who approves, or the visitor with a USB drive. Waves, pauses and the hub's
 * holds apply to an offer. Windows, the pace and everything that the site checks itself do not.
 */
export function offeredVersion(
  member: FleetMember,
  facts: BundleFacts,
  to: NonNullable<SiteState["asOffer"]>,
): Desired {
  // A site that has never reported counts as an empty machine.
  const { held: _, suspended: _suspended, ...body } = member.site.report?.body ?? NO_REPORT;
  const site = { ...member.site, report: { at: 0, ...member.site.report, body } };
  return desiredVersion({ ...siteState({ ...member, site }, facts.bundle), asOffer: to }, facts, () => true);
}

/** Returns true if the site should leave what it runs for `desired.revision`. */
export function isChange({ reason }: Desired): boolean {
  return reason !== "staying" && reason !== "finishing";
}
