import { suspensionsOf } from "../../../shared/contract/messages/suspension.ts";
import type { Site } from "../../fleet/site.ts";
import { holdOfBundle, holdReason, type SiteState } from "../facts/evidence.ts";
import type { Wait } from "../model/wait.ts";

/** Returns null unless the site is held, or the bundle is suspended there. */
export function waitForHold({ member, bundle }: SiteState): Wait | null {
  if (holdOfBundle(member.site, bundle) === null) return null;
  return { reason: holdReason(member.site) === null ? "suspended" : "held" };
}

/** A revert or an emergency does not wait for a trial, because the site then ends the trial. */
export function holdOfUrgentChange(site: Site, bundle: string): string | null {
  const hasOnlyTrials = suspensionsOf(site.report?.body, bundle).every(({ by }) => by === "trial");
  return hasOnlyTrials ? holdReason(site) : holdOfBundle(site, bundle);
}

export function urgentWaitForHold(site: SiteState): Wait | null {
  return holdOfUrgentChange(site.member.site, site.bundle) === null ? null : waitForHold(site);
}
