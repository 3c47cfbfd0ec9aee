/**
 * Builds what a gate sees at one moment, for rules that the tables cannot express: those about runs
 * of other bundles, about large fleets, and about exact times.
 */
import type { FleetMember, Site, Span, TroubleKind } from "../../../hub/fleet/site.ts";
import { bundleOfKind } from "../../../hub/fleet/trouble-record.ts";
import { factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import { SiteCounts } from "../../../hub/rollout/facts/site-counts.ts";
import type { GateInput } from "../../../hub/rollout/gates/gate.ts";
import { ProgressMap } from "../../../hub/rollout/model/progress-map.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportedState } from "../../../shared/contract/messages/report.ts";
import { digestOf, memberOf, NO_FACTS, reportOf, runOf, targetOf } from "./samples.ts";

export const MINUTE = 60_000;
export const NOW = Date.parse("2026-02-01T12:00:00Z");
/** The tests give times in minutes before `NOW`. */
export const [HOUR, DAY] = [60, 24 * 60];
/** The run brings this version of the bundle `pos`. */
export const VERSION = 4;

export function ago(minutes: number): number {
  return NOW - minutes * MINUTE;
}

/** Trouble without an end still lasts. */
export type Trouble = readonly [kind: TroubleKind, began: number, ended?: number];

export interface SiteFacts {
  /** Without this, the site is not in the run. */
  progress?: Partial<SiteProgress>;
  /** The oldest trouble comes first. */
  trouble?: readonly Trouble[];
  /** This is the version of `pos` that the site reports. */
  runs?: number;
  /** By default, a site has committed `pos` and `base`. */
  bundles?: Readonly<Record<string, ReportedState>>;
  /** The hub has watched the site for so many minutes. The default is two weeks. */
  watched?: number;
  isRetired?: true;
  report?: "none" | "imported";
}

export type Sites = Readonly<Record<string, SiteFacts>>;

/** The site began the version three hours ago, unless `progress` says otherwise. */
export function updated(trouble: readonly Trouble[] = [], progress: Partial<SiteProgress> = {}): SiteFacts {
  return { trouble, runs: VERSION, progress: { outcome: "succeeded", updatedAt: ago(3 * HOUR), ...progress } };
}

/** Returns sites with the same facts, whose names are the prefix and a number. */
export function many(count: number, prefix: string, facts: SiteFacts = {}): Sites {
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}${index + 1}`, facts]));
}

export interface Circumstances {
  open?: number;
  now?: number;
  run?: Partial<Run>;
  otherRuns?: readonly Run[];
}

const PLAIN_RUN = runOf([memberOf("a")], { id: "pos-9", target: targetOf(VERSION) }, ago(DAY));

/** Returns a run whose first wave is open. Each wave soaks for four hours, and needs all sites. */
export function rollingRun(sites: Sites, more: Partial<Run> = {}): Run {
  const entries = Object.entries(sites).flatMap(([id, { progress }]) =>
    progress === undefined ? [] : [[id, { ...pendingProgress(0, NOW), ...progress }] as const],
  );
  const waves = ["lab", "early", "rest"].map((name, index) => ({
    name,
    sites: entries.filter(([, { wave }]) => wave === index).map(([id]) => id),
    soakSeconds: 4 * 3_600,
    success: "100%",
  }));
  return {
    ...PLAIN_RUN,
    plan: { ...PLAIN_RUN.plan, waves },
    sites: ProgressMap.of(entries.toSorted(([, a], [, b]) => a.wave - b.wave)),
    stage: { kind: "rolling", wave: 0 },
    ...more,
  };
}

export function gateInput(sites: Sites, circumstances: Circumstances = {}): GateInput {
  const { open = 0, now = NOW, otherRuns = [] } = circumstances;
  const run = rollingRun(sites, { stage: { kind: "rolling", wave: open }, ...circumstances.run });
  const fleet = new Map(Object.entries(sites).map(([id, facts]) => [id, memberWith(id, facts)]));
  const counts = new SiteCounts(run, ({ soakSeconds }) => soakSeconds);
  for (const [index, [id, progress]] of [...run.sites].entries()) counts.update(index, progress, fleet.get(id), "pos");
  const runs = new Map([...otherRuns, run].map((each) => [each.id, each]));
  const facts = factsOfBundle("pos", { ...NO_FACTS, members: fleet, runs }, now);
  return { run, open, counts, facts, fleet, isBlocked: false, found: [] };
}

const [REPORTED_AT, COMMITTED_AT] = [formatTimestamp(NOW), formatTimestamp(ago(20 * DAY))];
const DIGESTS = Array.from({ length: VERSION + 1 }, (_, version) => shortenDigest(digestOf(version)));

function memberWith(id: string, facts: SiteFacts): FleetMember {
  const { runs = 1, bundles = { pos: "committed", base: "committed" } } = facts;
  const items = Object.entries(bundles).flatMap(
    ([bundle, state]) => reportOf({ bundle, state, digest: DIGESTS[runs] ?? "", since: COMMITTED_AT }, undefined).items,
  );
  const body = { ...reportOf({}, undefined), at: REPORTED_AT, items };
  const report = { body, at: NOW, ...(facts.report === "imported" && { imported: true as const }) };
  const member = memberOf(id, {}, facts.isRetired && { retired: true });
  return { ...member, site: { ...member.site, ...recordOf(facts), report: facts.report === "none" ? null : report } };
}

function recordOf({ trouble = [], watched = 14 * DAY }: SiteFacts): Partial<Site> {
  const ended: Partial<Record<TroubleKind, Span[]>> = {};
  const site: Partial<Site> = { presence: "online", trouble: { since: ago(watched), ended } };
  for (const [kind, began, end] of trouble) {
    const bundle = bundleOfKind(kind);
    if (end !== undefined) (ended[kind] ??= []).push([ago(began), (began - end) * MINUTE]);
    else if (bundle !== undefined) site.outages = [...(site.outages ?? []), { bundle, since: ago(began) }];
    else [site.presence, site.offlineAt] = ["offline", ago(began)];
  }
  return site;
}
