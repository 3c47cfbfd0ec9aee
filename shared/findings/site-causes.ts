/** These causes give a site its state. Their detectors are in `hub/views/findings`. */

import type { Crash } from "../contract/api/crashes.ts";
import type { NodeFacts } from "../contract/messages/facts.ts";
import type { ErrorCode } from "../errors.ts";
import { command, removalAdvice } from "../texts/behind-reasons.ts";
import { crashText, timesText } from "../texts/crash-text.ts";
import { nodeState } from "../texts/facts-text.ts";
import { type Release, releaseName } from "../texts/labels.ts";
import { atTime, formatTime, type ReaderNow } from "../texts/time-text.ts";
import { adviceForLags, type Lag, lagText } from "./behind-causes.ts";
import { type Found, type SiteGroup, type Step, siteRow } from "./cause.ts";

/**
 * `version` is the one that has failed, and `runs` is the one that the site has instead. `code` is
 * set if the site has refused the version, and `byPlan` if a Plan has not completed.
 */
type Failure = Release & { runs: string | null; code?: ErrorCode | undefined; byDrive?: true; byPlan?: true };

export type Crashes = { count: number; last?: Crash & { at: string } };

export function crashesText({ bundle, facts: { count, last } }: Found<Crashes>, now: ReaderNow): string {
  const latest = last ? `, ${count === 1 ? "" : "last "}${crashText(last)} ${atTime(last.at, now)}` : "";
  return `${bundle} has crashed ${timesText(count)} in the last day${latest}`;
}

/** Lists the different values of a fact, as in `1.0.0 or 1.1.0`. */
function anyOf<Facts>({ findings }: SiteGroup<Facts>, pick: (facts: Facts) => string | null): string {
  return [...new Set(findings.flatMap(({ facts }) => pick(facts) ?? []))].join(" or ");
}

export function nameOf({ bundle, facts }: Found<Release>): string {
  return releaseName({ bundle, ...facts });
}

/** For example: `pos 1.1.0 or 1.2.0`, or `the removal of pos`. */
function namesOf(group: SiteGroup<Release>): string {
  const versions = anyOf(group, ({ version, removes }) => (removes ? null : version));
  const removal = group.findings.find(({ facts }) => facts.removes);
  return [versions && `${group.first.bundle} ${versions}`, removal && nameOf(removal)].filter(Boolean).join(" or ");
}

/** A site that has returned to a removal runs no version. */
function backTo(versions: string | null): string {
  return versions ? ` to ${versions}` : "";
}

/** A command for a site is a button only if the group has no other site. */
export function releaseStep({ findings, first: { site = "" } }: SiteGroup<undefined>): Step[] {
  return findings.length === 1 ? [{ kind: "site", verb: "release", site }] : [];
}

/** These are the facts about an offline site. */
export type Silence = {
  /** The silence counts from this time, which leaves out the time when the hub was down. */
  countedFrom?: string;
  /** Is set once the silence has reached the limit `alerts.offline`. */
  isOverdue?: true;
  /** If the site had this silence yesterday or a week ago, it usually ends at this time. */
  usualEnd?: string;
  /** Is set until the silence has outlasted that end. It then counts from that end. */
  isUsual?: true;
  /** Names the bundles that were unhealthy in the site's last report. */
  unhealthy?: string[];
  unhealthySince?: string;
};

function retryAdvice({ first: { site, facts } }: SiteGroup<Failure>): string {
  const retry = facts.byDrive ? "adopt the drive again" : `run ${command(`site retry ${site}`)}`;
  if (!facts.byPlan) return `Release a fix, or repair the site and ${retry}.`;
  const restart = facts.byDrive
    ? "restart the system-upgrade-controller"
    : `run ${command(`site restart ${site} system-upgrade-controller`)}`;
  return `Release the Plan with a new version. Or repair the site, ${restart} to start the Plan's failed Job again, and ${retry}.`;
}

export function staysText(bundle = ""): string {
  return `The failed version stays until you ${removalAdvice(bundle)}.`;
}

const UNHEALTHY = { severity: "error", state: "unhealthy", alert: "stuck" } as const;
const UNKNOWN = { severity: "warning", state: "unknown" } as const;

export const SITE_CAUSES = {
  retired: siteRow({
    severity: "normal",
    state: "retired",
    label: "retired",
    what: () => "its site record retires it",
    title: ({ sites, either }) => `${sites} ${either("is", "are")} retired`,
  }),
  cloned: siteRow({
    ...UNHEALTHY,
    label: "copied disk",
    isOfAgent: true,
    what: ({ site }) =>
      `two machines connect as this site, because a disk was copied; switch the copy off, then run ${command(`site release ${site}`)}`,
    title: ({ sites, either }) =>
      `${sites} ${either("connects", "connect")} from two machines, because a disk was copied`,
    next: ({ first }) => `Switch the copy off, and then run ${command(`site release ${first.site}`)}.`,
    steps: releaseStep,
  }),
  storage: siteRow({
    ...UNHEALTHY,
    label: "cannot write to its disk",
    isOfAgent: true,
    what: () => "cannot write to its disk, and starts no update",
    title: ({ sites, either }) => `${sites} cannot write to ${either("its disk", "their disks")}`,
  }),
  cycle: siteRow({
    ...UNHEALTHY,
    label: "cannot reconcile",
    isOfAgent: true,
    what: () => "cannot reconcile",
    title: ({ sites }) => `The agent cannot reconcile at ${sites}`,
  }),
  "no-rollback": siteRow<Release>({
    severity: "error",
    state: "cannot-roll-back",
    label: "cannot roll back",
    alert: "stuck",
    what: (found) => `cannot roll back from ${nameOf(found)}`,
    title: (group) => `${group.sites} cannot roll back from ${namesOf(group)}, which was reverted`,
  }),
  failed: siteRow<Failure>({
    ...UNHEALTHY,
    label: "update failed",
    what: (found) => `${nameOf(found)} has failed, and no working version runs`,
    title: (group) =>
      `${group.findings.every(({ facts }) => facts.removes) ? `The removal of ${group.first.bundle}` : namesOf(group)} has failed at ${group.sites}, where no working version runs`,
    next: (group) =>
      group.first.facts.runs === null ? retryAdvice(group) : `${retryAdvice(group)} ${staysText(group.first.bundle)}`,
  }),
  stuck: siteRow<Failure>({
    ...UNHEALTHY,
    label: "rollback is stuck",
    what: ({ bundle }) => `the rollback of ${bundle} is stuck`,
    title: ({ sites, first }) => `The rollback of ${first.bundle} is stuck at ${sites}`,
    next: retryAdvice,
  }),
  failing: siteRow<Failure>({
    ...UNHEALTHY,
    label: "rolling back",
    what: (found) => `is rolling back from ${nameOf(found)}`,
    title: (group) => `${group.sites} ${group.either("is", "are")} rolling back from ${namesOf(group)}`,
  }),
  "rolled-back": siteRow<Failure>({
    severity: "warning",
    state: "rolled-back",
    label: "rolled back",
    alert: "stuck",
    what: (found) => `has rolled back from ${nameOf(found)}${backTo(found.facts.runs)}`,
    title: (group) =>
      `${group.sites} ${group.either("has", "have")} rolled back from ${namesOf(group)}${backTo(anyOf(group, ({ runs }) => runs))}`,
    next: retryAdvice,
  }),
  refused: siteRow<Failure>({
    severity: "warning",
    state: "refused",
    label: "refused an update",
    alert: "stuck",
    what: (found) => `has refused ${nameOf(found)}`,
    title: (group) => `${group.sites} ${group.either("has", "have")} refused ${namesOf(group)}`,
  }),
  offline: siteRow<Silence | undefined>({
    severity: "normal",
    state: "offline",
    label: "offline",
    alert: "offline",
    what: ({ since, facts: { usualEnd, isUsual, unhealthy } = {} }, now) =>
      [
        since === undefined ? "is offline" : `has been offline since ${formatTime(since, now)}`,
        usualEnd &&
          (isUsual
            ? `as it usually is until ${formatTime(usualEnd, now)}`
            : `although it was expected back ${atTime(usualEnd, now)}`),
        unhealthy && "and was last seen unhealthy",
      ]
        .filter(Boolean)
        .join(", "),
    title: ({ sites, either }) => `${sites} ${either("is", "are")} offline`,
  }),
  visited: siteRow({
    severity: "normal",
    state: "offline",
    label: "updated by USB drive",
    what: ({ since = "" }, now) => `is updated by USB drive, and was last visited ${atTime(since, now)}`,
    title: ({ sites, either }) => `${sites} ${either("is", "are")} updated by USB drive`,
  }),
  "never-connected": siteRow({
    ...UNKNOWN,
    label: "never connected",
    what: () => "has never connected",
    title: ({ sites, either }) => `${sites} ${either("has", "have")} never connected`,
  }),
  "no-report": siteRow({
    ...UNKNOWN,
    label: "sends no reports",
    alert: "stuck",
    what: () => "is connected, but sends no reports",
    title: ({ sites, either }) => `${sites} ${either("is connected, but sends", "are connected, but send")} no reports`,
  }),
  starting: siteRow({
    ...UNKNOWN,
    label: "no report since its start",
    alert: "stuck",
    what: () => "has not reported since its agent started",
    title: ({ sites, either }) => `${sites} ${either("has", "have")} not reported since the agent started`,
  }),
  "rolling-back": siteRow({
    ...UNHEALTHY,
    label: "rolling back",
    what: ({ bundle }) => `is rolling ${bundle} back`,
    title: ({ sites, either, first }) => `${sites} ${either("is", "are")} rolling ${first.bundle} back`,
  }),
  updating: siteRow({
    severity: "normal",
    state: "updating",
    label: "updating",
    alert: "stuck",
    what: ({ bundle }) => `has not finished the update of ${bundle}`,
    title: ({ sites, either, first }) => `${sites} ${either("has", "have")} not finished the update of ${first.bundle}`,
  }),
  waiting: siteRow({
    severity: "normal",
    state: "waiting",
    label: "update has not started",
    alert: "stuck",
    what: ({ bundle }) => `has not started the update of ${bundle}`,
    title: ({ sites, either, first }) => `${sites} ${either("has", "have")} not started the update of ${first.bundle}`,
  }),
  unhealthy: siteRow({
    ...UNHEALTHY,
    label: "unhealthy objects",
    what: ({ bundle }) => `${bundle} is not healthy`,
    title: ({ sites, first }) => `${first.bundle} is unhealthy at ${sites}`,
  }),
  "held-empty": siteRow({
    ...UNHEALTHY,
    label: "lacks a bundle",
    what: ({ bundle }) => `lacks the bundle ${bundle}, and gets it when its hold has ended`,
    title: ({ sites, either, first }) => `${sites} ${either("lacks", "lack")} ${first.bundle} until a hold has ended`,
  }),
  missing: siteRow<Lag>({
    ...UNHEALTHY,
    label: "lacks a bundle",
    what: lagText,
    title: ({ sites, first }) => `${first.bundle} is missing at ${sites}`,
    differsBySite: true,
    next: ({ findings }) => adviceForLags(findings),
  }),
  "first-version": siteRow<Lag>({
    severity: "notice",
    state: "waiting",
    label: "waits for its first version",
    alert: "stuck",
    what: lagText,
    title: ({ sites, either, first }) => `${sites} ${either("waits", "wait")} for a first version of ${first.bundle}`,
    differsBySite: true,
  }),
  node: siteRow<{ nodes: NodeFacts[] }>({
    severity: "error",
    state: "unhealthy",
    label: "node problem",
    alert: "node",
    what: ({ facts }, now) => facts.nodes.map((node) => `node ${node.name} is ${nodeState(node, now)}`).join(", "),
    title: ({ sites }) => `A node is not ready or under pressure at ${sites}`,
    differsBySite: true,
  }),
  delayed: siteRow({
    severity: "normal",
    state: "waiting",
    label: "signed delay",
    what: ({ bundle }) => `starts the update of ${bundle} later`,
    title: ({ sites, either, first }) => `${sites} ${either("starts", "start")} the update of ${first.bundle} later`,
  }),
  /** The site crashes with a version whose crashes have risen. */
  crashing: siteRow<Crashes>({
    severity: "error",
    state: "crashing",
    label: "crashing",
    what: crashesText,
    title: ({ sites, first }) => `${first.bundle} crashes at ${sites}`,
  }),
  /** The site refuses a version that it was not asked to run. A rollout of it would fail there. */
  "would-refuse": siteRow<Release & { code: ErrorCode }>({
    severity: "normal",
    label: "would refuse a version",
    alert: "refused",
    what: (found) => `would refuse ${nameOf(found)}`,
    title: (group) => `${group.sites} would refuse ${namesOf(group)}`,
  }),
};
