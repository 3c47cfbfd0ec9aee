import { holdOfBundle, holdReason, type SiteState } from "../facts/evidence.ts";
import type { Wait } from "../model/wait.ts";

/** Returns null unless the site is held, or the bundle is suspended there. */
export function waitForHold({ member, bundle }: SiteState): Wait | null {
  if (holdOfBundle(member.site, bundle) === null) return null;
  return { reason: holdReason(member.site) === null ? "suspended" : "held" };
}
