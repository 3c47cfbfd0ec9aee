import { isAtLeast } from "./semver.ts";

/**
 * Names the first agent that can run a bundle with each feature. The build computes `minAgent` from
 * this table, which protects a site without trusting the hub.
 */
export const SINCE = {
  variablesInKeys: "0.2.0",
  namespaceAfterEncryption: "0.2.0",
  checks: "0.3.0",
  logs: "0.3.0",
  removingPatches: "0.3.0",
  repair: "0.4.0",
  secretVariables: "0.4.0",
  earlyDefaultPhase: "0.4.0",
  encodings: "0.5.0",
  actions: "0.6.0",
  ignoredDigests: "0.6.0",
  hubCheck: "0.10.0",
} as const;

/** From this release on, an agent keeps the keys and a copy of each object that it takes over. */
export const SAFE_TAKEOVER = "0.13.0";

/** A hub serves agents from this release on. It asks people to upgrade an older one. */
export const OLDEST_AGENT = "0.12.0";

/** An agent that has not said its version yet is not too old. */
export function isAgentTooOld(agent: string | null): boolean {
  return agent !== null && !isAtLeast(agent, OLDEST_AGENT);
}
