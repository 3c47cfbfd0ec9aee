/** These types describe a row of the table of causes. */

import type { FindingView, SiteState } from "../contract/api/finding.ts";
import type { FleetView } from "../contract/api/fleet.ts";
import type { SiteVerb, Verb } from "../run-verbs.ts";
import type { ReaderNow } from "../texts/time-text.ts";

/**
 * The worst severity comes first. `critical` is for faults of the hub, which concern all sites. The
 * first three need a person. A `notice` is listed but ends by itself or does no harm. What is
 * `normal`, such as an update, is shown only with its site.
 */
export const SEVERITIES = ["critical", "error", "warning", "notice", "normal"] as const;
export type Severity = (typeof SEVERITIES)[number];

export function needsPerson({ severity }: { severity: Severity }): boolean {
  return SEVERITIES.indexOf(severity) <= SEVERITIES.indexOf("warning");
}

/** Several causes share these kinds of alerts. With `part`, the kind is the part of the hub. */
type SharedAlert =
  | "paused"
  | "suspect"
  | "crashes"
  | "restored"
  | "approval"
  | "refused"
  | "offline"
  | "stuck"
  | "backup"
  | "part"
  | "node"
  | "disk"
  | "clock"
  | "kubeCertificate";

/** The kind of such an alert is the code of its cause. It is sent after the cause has lasted. */
interface OwnAlert {
  afterMinutes: number;
}

interface Row {
  severity: Severity;
  /** Names the cause in a filter, and is a word that the search finds. */
  label: string;
  alert?: SharedAlert | OwnAlert;
}

/** The page shows a step as a button. A step is offered only if the hub would accept it. */
export type Step =
  { kind: "run"; verb: Verb; run: string } | { kind: "site"; verb: SiteVerb; site: string } | { kind: "resume-fleet" };

export type Found<Facts> = Omit<FindingView, "facts"> & { facts: Facts };

/** Holds the findings of sites that have the same cause and bundle. */
export interface SiteGroup<Facts> {
  findings: readonly Found<Facts>[];
  first: Found<Facts>;
  /** For example: `1 site` or `4 sites`. In an alert, a single site has its id here. */
  sites: string;
  /** Returns the first text for a single site, and the second for several sites. */
  either(one: string, many: string): string;
}

export interface SiteRow<Facts> extends Row {
  /** A cause without a state is a remark, which does not change the state of its site. */
  state?: SiteState;
  /** Follows the name of the site, and is followed by the finding's words. */
  what(finding: Found<Facts>, now: ReaderNow): string;
  title(group: SiteGroup<Facts>): string;
  /** Under its title, a group quotes the sites' words. With this flag, it also says `what`. */
  differsBySite?: true;
  /** The explanation of a bundle that waits for this cause already names the cause. */
  delaysBundles?: true;
  /** The agent itself has this fault, so no hold explains it, and a restart does not end it. */
  isOfAgent?: true;
  /** Says what a person can do, with the commands between backticks. */
  next?(group: SiteGroup<Facts>): string | undefined;
  steps?(group: SiteGroup<Facts>): Step[];
}

/** The texts of runs, rollouts and versions are written from these parts of the fleet's view. */
export type Overview = Pick<FleetView, "runs" | "rollouts" | "crashes"> &
  Partial<Pick<FleetView, "paused" | "freezes" | "findings">>;

export interface FleetText {
  /** This is short enough for the first line of the status. */
  title: string;
  /** Is set if the title names the rollout of a run, and says the same without it. */
  shortTitle?: string | undefined;
  /** Continues the title after a comma. */
  because?: string | undefined;
  lines?: string[];
  /** If the cards of all these sites follow, the lines are left out, and this advice is enough. */
  brief?: { sites: readonly string[]; next: string | undefined };
  next?: string | undefined;
  steps?: Step[];
}

export interface FleetRow<Facts> extends Row {
  text(finding: Found<Facts>, fleet: Overview, now: ReaderNow): FleetText;
}

/** These functions only give a row the type of its facts. */
export function siteRow<Facts = undefined>(row: SiteRow<Facts>): SiteRow<Facts> {
  return row;
}

export function fleetRow<Facts = undefined>(row: FleetRow<Facts>): FleetRow<Facts> {
  return row;
}
