import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";

type Refused = NonNullable<Report["refused"]>[number];

/**
 * A site checks all new versions of the bundles that its record allows, and reports those that it
 * refuses. Returns only the refusals that matter, which are those of a version that the site runs,
 * is assigned, or is asked to prepare.
 */
export function wantedRefusals(member: FleetMember): Refused[] {
  return (member.site.report?.body.refused ?? []).filter((refused) => {
    const { bundle, digest } = refused;
    if (isForOtherSites(member, refused)) return false;
    if (isAssigned(member, refused) || itemOf(member.site, bundle)?.digest === digest) return true;
    return shortenDigest(ownValue(member.prepares, bundle)?.digest ?? "") === digest;
  });
}

/**
 * Whether the site refused the version only because it is out of scope and not assigned there. Such
 * a refusal is not a problem.
 */
export function isForOtherSites(member: FleetMember, refused: Refused): boolean {
  return refused.code === "scope" && !isAssigned(member, refused);
}

function isAssigned({ assigned }: FleetMember, { bundle, digest }: Refused): boolean {
  return shortenDigest(ownValue(assigned, bundle)?.digest ?? "") === digest;
}
