import type { SiteVerb, Verb } from "../../shared/run-verbs.ts";

/** These verbs give a version to further sites. */
const HANDS_OUT: ReadonlySet<Verb | SiteVerb> = new Set(["resume", "promote", "retry", "start", "redeploy"] as const);

/** Why the whole fleet stands still. */
export interface FleetStop {
  paused?: object | undefined;
  restored?: string | null;
}

/** Why a role with limits may not use this verb now; null where it may. */
export function whyNotDuringPause(verb: Verb | SiteVerb, { paused, restored }: FleetStop): string | null {
  if (paused !== undefined && HANDS_OUT.has(verb)) return `the fleet is paused: ${verb} needs a role without limits`;
  if (restored == null || !HANDS_OUT.has(verb)) return null;
  return `the hub was restored, and starts nothing yet: ${verb} needs a role without limits`;
}
