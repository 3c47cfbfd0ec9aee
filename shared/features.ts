import { isAtLeast } from "./semver.ts";

/**
 * This table names the first release that has each feature. Released programs refuse a field that
 * they do not know, so code asks for a feature here before it uses that feature with a peer.
 * `test/docs/releases.ts` describes each feature for the manual.
 */
export const SINCE = {
  // Agents know these parts of a bundle or of a site record.
  variablesInKeys: "0.2.0",
  namespaceAfterEncryption: "0.2.0",
  checks: "0.3.0",
  logs: "0.3.0",
  removingPatches: "0.3.0",
  repair: "0.4.0",
  secretVariables: "0.4.0",
  earlyDefaultPhase: "0.4.0",
  restartOnChange: "0.4.0",
  rerunOnSecretChange: "0.5.0",
  encodings: "0.5.0",
  actions: "0.6.0",
  ignoredDigests: "0.6.0",
  networkSettings: "0.6.0",
  movedObjects: "0.7.0",
  /** The agent keeps Helm releases, and undoes takeovers and `recreate`. */
  restoredObjects: "0.9.0",
  /** The agent refuses a change for which Flux would uninstall a release with data. */
  guardedReinstalls: "0.10.0",
  /** Older hubs cannot read a version with this check either. */
  hubCheck: "0.10.0",
  /** The agent keeps k3s from reinstalling a chart with data, and checks the Services of charts. */
  guardedCharts: "0.12.0",

  // Hubs know these settings of a rollout file.
  pauseForCrashes: "0.7.0",
  exclusiveRollouts: "0.7.0",

  // Agents and hubs know these parts of their protocol.
  objectLists: "0.2.0",
  /** The hub announces its version, and uses the topic `down/news`. */
  news: "0.3.0",
  emergencyLane: "0.3.0",
  machineFacts: "0.4.0",
  endOfWindow: "0.5.0",
  repeatedDryRuns: "0.5.0",
  crashes: "0.7.0",
  furtherCrashes: "0.8.0",
  revertedVersions: "0.10.0",
  nodeLoad: "0.11.0",
  losses: "0.11.0",
  /** The agent keeps its earlier versions with their site records, and reports `earlier`. */
  pastVersions: "0.12.0",

  // `skerry` knows these values in the answers of the API.
  auditorRole: "0.11.0",

  // `skerry-agent adopt` can read these sources.
  folderFromStdin: "0.3.0",
  drives: "0.8.0",
  earlierRecords: "0.9.0",
} as const;

/** A hub serves agents from this release on. It asks people to upgrade an older one. */
export const OLDEST_AGENT = "0.12.0";

/** An agent that has not said its version yet is not too old. */
export function isAgentTooOld(agent: string | null): boolean {
  return agent !== null && !isAtLeast(agent, OLDEST_AGENT);
}

export type Feature = keyof typeof SINCE;

/** A program of unknown version has none of the features. */
export function supports(version: string | null, feature: Feature): boolean {
  return isAtLeast(version ?? "", SINCE[feature]);
}
