import type { Run } from "../../../hub/rollout/model/run.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { SiteAssignment } from "../../../hub/store/store.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import type { Invariant } from "./invariants.ts";
import type { OperatorRequests } from "./operator-requests.ts";

/** A stored run. */
export interface ObservedRun extends Omit<Run, "sites"> {
  sites: ReadonlyMap<string, SiteProgress>;
  /** Sites that joined with the last commit. */
  joined: ReadonlySet<string>;
}

type Labels = Readonly<Record<string, string>>;

/** What the checks know of the fleet. */
export interface Facts {
  readonly heard: ReadonlyMap<string, ObservedSite>;
  readonly runs: ReadonlyMap<string, ObservedRun>;
  readonly assignments: ReadonlyMap<string, SiteAssignment>;
  /** By run and site: the newest assignment. */
  readonly given: ReadonlyMap<string, ReadonlyMap<string, ObservedAssignment>>;
  /** By run: when it assigned something. */
  readonly starts: ReadonlyMap<string, readonly number[]>;
  /** By run: when it started. */
  readonly begun: ReadonlyMap<string, number>;
  /** `site digest`, where an event has said that the version must wait. Old agents send no more. */
  readonly waited: ReadonlySet<string>;
  /** `site digest` of what sites have reported as committed, now or before. */
  readonly committedBy: ReadonlySet<string>;
  /** By site and bundle: the seconds of its earlier healthy periods with its present revision. */
  readonly healthyBefore: ReadonlyMap<string, number>;
  /** Retired sites. */
  readonly barred: ReadonlySet<string>;
  readonly asks: OperatorRequests;
  /** `rollout commit` for each file that was committed. */
  readonly commits: ReadonlySet<string>;
  /** The rollouts whose file was deleted at some time. */
  readonly deleted: ReadonlySet<string>;
  /** Each completed run. */
  readonly completions: readonly { rollout: string; digest: string; at: number }[];
  /** By site, the labels of each record that was signed after its first one. */
  readonly laterLabels: ReadonlyMap<string, readonly Labels[]>;
  /** By site. */
  readonly zones: ReadonlyMap<string, string>;
  /** Records the violation. An exception would be caught by the code under test. */
  fail(invariant: Invariant, words: string, about: readonly string[]): void;
}

/**
 * What the hub can know of a site by the messages that it confirmed. The hub read a message at some
 * time between arrival and confirmation. Each check uses the time that is in favour of the hub.
 */
export interface ObservedSite {
  /** Of the last message that is not a presence message. */
  arrivedAt: number;
  confirmedAt: number;
  report: { body: Report; confirmedAt: number } | null;
}

/** A version that a run assigned to a site, with the set that introduced it. */
export interface ObservedAssignment {
  run: string;
  site: string;
  bundle: string;
  digest: string;
  values: string;
  record: number;
  introduced: readonly [number, number];
  at: number;
  /** The site runs this already, so nothing starts. */
  idle: boolean;
  /** When the first report arrived that acknowledges it. */
  ackedAt: number | null;
  /** The site was healthy with it once. */
  healthy: boolean;
  ended: boolean;
  /** The site may have lost its connection since, and so its slot. */
  mayHaveDropped?: true;
  /** Since when the hub knows that a healthy site is unhealthy now. */
  unwellSince: number | null;
}

export function hasAccepted(report: Report | undefined, [term, number]: readonly [number, number]): boolean {
  const taken = report?.assignment;
  return taken !== undefined && (taken[0] > term || (taken[0] === term && taken[1] >= number));
}

/** The site has committed a newer version, and does not run this one. The run may leave it out. */
export function mayBeAhead(report: Report | undefined, { target: { bundle, digest, pair } }: ObservedRun): boolean {
  const item = report?.items.find((reported) => reported.bundle === bundle);
  const isOther = item !== undefined && item.digest !== shortenDigest(digest);
  const isUpdating = item?.state !== "committed" && item?.state !== "reverted";
  return isOther && (isUpdating || compareVersionOrder(item.marks?.[0] ?? pair, pair) > 0);
}

/** A rollout has no claim to a site that it no longer selects, once the hub has read its record. */
export function mayHaveLeft({ laterLabels }: Facts, site: string, { spec }: ObservedRun): boolean {
  return laterLabels.get(site)?.some((labels) => !matchesLabels(spec.sites, labels)) === true;
}

/** The site waits for its signed delay, or for another bundle. */
export function isWaiting({ heard, waited }: Facts, site: string, { target, sites }: ObservedRun): boolean {
  // The hub keeps the version from a site that would wait. `npm run promises` checks when it
  // starts.
  const { outcome, code } = sites.get(site) ?? {};
  if (outcome === "deferred" && (code === "requires" || (code === "rushed" && target.delays))) return true;
  const { items = [], blocked = [] } = heard.get(site)?.report?.body ?? {};
  const isFirst = !items.some(({ bundle }) => bundle === target.bundle);
  if (isFirst && waited.has(`${site} ${shortenDigest(target.digest)}`)) return true;
  const texts = [
    ...blocked.filter(({ bundle }) => bundle === target.bundle).map(({ reason }) => reason),
    items.find(({ bundle }) => bundle === target.bundle)?.waitingOn ?? "",
  ];
  return texts.some((text) => /^(rushed|requires)/.test(text));
}

/** It was neither withdrawn nor replaced. */
export function isCurrent(facts: Facts, { run, site, bundle, introduced }: ObservedAssignment): boolean {
  const stored = facts.assignments.get(site)?.assigned[bundle];
  return stored?.run === run && stored.introduced[0] === introduced[0] && stored.introduced[1] === introduced[1];
}

export function updateFromReport(
  given: ObservedAssignment,
  report: Report,
  { arrivedAt, confirmedAt }: Omit<ObservedSite, "report">,
): void {
  if (!hasAccepted(report, given.introduced)) return;
  given.ackedAt ??= arrivedAt;
  const verdict = verdictOf(report, given);
  if (verdict === "healthy") given.unwellSince = null;
  else if (given.healthy) given.unwellSince ??= confirmedAt;
  given.healthy ||= verdict === "healthy";
  given.ended ||= verdict === "healthy" || verdict === "failed";
}

export function verdictOf(
  report: Report,
  { bundle, digest, values, record }: Pick<ObservedAssignment, "bundle" | "digest" | "values" | "record">,
): "healthy" | "failed" | "neither" {
  const item = report.items.find((reported) => reported.bundle === bundle);
  const name = shortenDigest(digest);
  if (report.refused?.some((refusal) => refusal.bundle === bundle && refusal.digest === name) === true) return "failed";
  if (item === undefined) return "neither";
  if (item.digest !== name || item.values !== values || item.record !== record) {
    const { failed } = item;
    const isThis = failed?.digest === name && (failed.values ?? "") === values && (failed.record ?? record) === record;
    return isThis ? "failed" : "neither";
  }
  if (item.state === "failed" || item.state === "stuck") return "failed";
  const isThere = item.state === "committed" || item.state === "reverted";
  return isThere && item.objects?.healthy === item.objects?.total ? "healthy" : "neither";
}

/** The site has given the version up as unhealthy, and its previous version is not healthy either. */
export function isRollbackUnhealthy(report: Report, { bundle, digest }: ObservedAssignment): boolean {
  const item = report.items.find((reported) => reported.bundle === bundle);
  const hasLeft =
    item !== undefined && item.failed?.code === "unhealthy" && item.failed.digest === shortenDigest(digest);
  return hasLeft && (item.state === "reverting" || item.state === "stuck");
}

/** From this wave on, a return claims that it needs neither soaks nor approvals. */
export function provenFrom({ purpose }: ObservedRun): number {
  return (purpose.kind === "return" ? purpose.provenFrom : null) ?? Number.POSITIVE_INFINITY;
}
