import { AppError } from "../../shared/errors.ts";
import type { SiteVerb, Verb } from "../../shared/run-verbs.ts";

/** These verbs hand a version out to more sites. */
const HANDS_OUT: ReadonlySet<Verb | SiteVerb> = new Set(["resume", "promote", "retry", "start", "redeploy"] as const);

/** The reasons for which all rollouts of the fleet can be stopped. */
export interface FleetStop {
  paused?: object | undefined;
  restored?: string | null;
}

/** Returns the reason why a limited role may not use this verb now, or null if it may. */
export function whyNotDuringPause(verb: Verb | SiteVerb, { paused, restored }: FleetStop): string | null {
  if (paused !== undefined && HANDS_OUT.has(verb)) return `the fleet is paused: ${verb} needs a role without limits`;
  if (restored == null || !HANDS_OUT.has(verb)) return null;
  return `the hub was restored, and starts nothing yet: ${verb} needs a role without limits`;
}

/** The error for a request that the limits of a role do not allow. */
export function forbidden(message: string): AppError {
  return new AppError("sender", message, { fix: "ask a person whose role is not limited to some sites or bundles" });
}
