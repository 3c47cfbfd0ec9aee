/**
 * Measures the downtime of a wave's sites since they got the version, and says whose fault it is.
 */
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { isSettled } from "../../../shared/contract/messages/report.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import { endOfMinute, type Hours, isWithin, measureDowntime, type Period, withHistory } from "../../fleet/downtime.ts";
import type { Site, Span, TroubleKind } from "../../fleet/site.ts";
import { bundleOfKind, kindOfBundle, lastsSince, troubleOf } from "../../fleet/trouble-record.ts";
import { itemOf } from "../facts/evidence.ts";
import type { MarkedSite } from "../facts/site-counts.ts";
import { type Run, soakOf, troubleCountsFrom } from "../model/run.ts";
import type { Troubled } from "./comparison.ts";
import type { GateInput } from "./gate.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/**
 * One long outage elsewhere has as much downtime as a link that comes and goes, but fewer breaks.
 */
const MANY_BREAKS = 4;
/**
 * A site without history may restart each night, so only two restarts within this time are trouble.
 */
const RESTARTS_WITHIN_MS = 12 * 3_600_000;

/** Describes a site that has the version, or that has inherited the downtime of an earlier one. */
export interface Exposed extends MarkedSite {
  state: Site;
  hours: Hours;
}

/** The site with the most downtime comes first. */
export interface Measured extends Pick<TroubledSite, "kind" | "unit"> {
  troubled: readonly TroubledSite[];
}

export interface TroubledSite extends MarkedSite, Troubled, Pick<Period, "unit"> {
  kind: TroubleKind;
  /** Says when the newest trouble ended, or is infinity. */
  endsAt: number;
  /** Is true if the site usually has at least half of this downtime in the same hours. */
  isMostlyUsual: boolean;
  /** Is true if the unfinished version of another bundle may be the cause. */
  hasOtherSuspect: boolean;
}

/** Says when a site began the version of another bundle's unfinished run, and until when it ran. */
interface OtherUpdate {
  bundle: string;
  at: number;
  until: number;
}

/** With `isInherited`, the hours of a site begin when it got the first unfinished version. */
export function exposedSites(wave: number, isInherited: boolean, input: GateInput): Exposed[] {
  const { run, counts, fleet, facts } = input;
  const soakMs = 1000 * soakOf(run, run.plan.waves[wave] as PlannedWave);
  const windowMs = Math.max(soakMs, 2 * durationMs(run.spec.site.deadline));
  const period = { unit: "ms" as const, until: endOfMinute(facts.now), windowMs, gaps: facts.hub.gaps ?? [] };
  const sites = counts.group(isInherited ? "exposed" : "updated", wave).flatMap((marked) => {
    const { updatedAt = 0, exposedAt = updatedAt } = marked.progress;
    const from = Math.max(isInherited ? exposedAt : updatedAt, troubleCountsFrom(run));
    const state = fleet.get(marked.site)?.site;
    return state === undefined ? [] : { ...marked, state, hours: withHistory({ ...period, from }, exposedAt) };
  });
  return sites.toSorted((a, b) => a.hours.from - b.hours.from);
}

/** Lists the sites with unusual downtime for each kind of trouble, and for each of its units. */
export function troubledSites(exposed: readonly Exposed[], input: GateInput): Measured[] {
  const { run, facts } = input;
  const otherRuns = [...facts.hub.runs.values()].filter(
    ({ target, stage }) => target.bundle !== run.target.bundle && stage.kind === "rolling",
  );
  const all = exposed.flatMap((each) =>
    [...recordedKinds(each)].flatMap((kind) => troublesAt(each, kind, otherRuns, run)),
  );
  return Array.from(Map.groupBy(all, ({ kind, unit }) => `${unit} ${kind}`).values(), (sites) => {
    const [{ kind, unit }] = sites as [TroubledSite];
    return { kind, unit, troubled: sites.toSorted((a, b) => b.downtime - a.downtime) };
  });
}

function recordedKinds({ state: { trouble, outages = [] } }: Exposed): Set<TroubleKind> {
  const recorded = Object.keys(trouble?.ended ?? {}) as TroubleKind[];
  return new Set(["silence", ...recorded, ...outages.map(({ bundle }) => kindOfBundle(bundle))]);
}

function troublesAt(exposed: Exposed, kind: TroubleKind, otherRuns: readonly Run[], run: Run): TroubledSite[] {
  const { site, progress, state } = exposed;
  const recorded = recordedSpans(exposed, kind);
  // Most sites have had no trouble since their update, and leaving here saves most of the work.
  if (recorded.every(([start]) => start < exposed.hours.from)) return [];

  const updates = otherUpdates(site, otherRuns);
  const { updatedAt, exposedAt = updatedAt ?? 0 } = progress;
  const isNew = (state.trouble?.since ?? 0) > exposedAt - DAY_MS;
  const windowMs = Math.max(exposed.hours.windowMs, kind === "restarts" && isNew ? RESTARTS_WITHIN_MS : 0);
  const hours = { ...exposed.hours, windowMs };
  const spans = spansOfVersion(recorded, exposed, kind, updates, run);
  const counted = spans.filter((span) => isWithin(span, hours));
  if (counted.length === 0) return [];

  const [onset, longestMs] = counted.reduce((longest, span) => (span[1] > longest[1] ? span : longest));
  const endsAt = Math.max(...counted.map(([since, ms]) => since + ms));
  const hasOtherSuspect = updates.some(({ bundle, at, until }) =>
    bundle === bundleOfKind(kind) ? onset < until : at > (updatedAt ?? exposedAt) && at <= onset,
  );
  const atLeast = (least: number, unit: Period["unit"], lasts: boolean): TroubledSite[] => {
    const { usual, unusual: downtime } = measureDowntime(state, spans, { ...hours, unit });
    const isMostlyUsual = usual >= downtime;
    return downtime < least
      ? []
      : [{ site, progress, kind, unit, downtime, onset, endsAt, lasts, isMostlyUsual, hasOtherSuspect }];
  };
  if (kind === "restarts") return atLeast(isNew ? 2 : 1, "breaks", false);
  // A silence is nothing before `offlineAfter`, and neither is shorter trouble that has ended.
  const lasts = longestMs === Number.POSITIVE_INFINITY;
  const countsAtOnce = lasts && (kind !== "silence" || progress.silentSince !== undefined);
  const leastMs = countsAtOnce ? 1 : durationMs(run.spec.site.offlineAfter) + (lasts ? MINUTE_MS : 0);
  return [
    ...atLeast(leastMs, "ms", lasts),
    ...(counted.length < MANY_BREAKS ? [] : atLeast(MANY_BREAKS, "breaks", false)),
  ];
}

function recordedSpans({ state, progress, hours }: Exposed, kind: TroubleKind): readonly Span[] {
  // The broker may not have noticed a dead link, but the run has missed the site's reports.
  const since = Math.min(
    lastsSince(state, kind) ?? Number.POSITIVE_INFINITY,
    (kind === "silence" && progress.silentSince) || Number.POSITIVE_INFINITY,
  );
  return troubleOf(state, kind, since <= hours.until ? since : undefined);
}

/** Leaves out the trouble that says nothing about this version. */
function spansOfVersion(
  spans: readonly Span[],
  { state, progress, hours }: Exposed,
  kind: TroubleKind,
  updates: readonly OtherUpdate[],
  { target }: Run,
): readonly Span[] {
  const { updatedAt, exposedAt, isExcusable, outcome } = progress;
  const bundle = bundleOfKind(kind);
  // What was unhealthy before the update is no evidence, unless an unfinished version had broken
  // it.
  if (bundle === target.bundle && isExcusable && exposedAt === undefined) return [];

  const own = itemOf(state, target.bundle);
  const hasCommitted = outcome === "succeeded" || (own !== undefined && isSettled(own) && isSameVersion(own, target));
  // The version may be the fix, so only the inherited trouble that still lasts is held against it.
  const isMended = ([start, ms]: Span): boolean =>
    hasCommitted && start >= hours.from && start < (updatedAt ?? 0) && ms !== Number.POSITIVE_INFINITY;
  const isStuck = bundle !== undefined && itemOf(state, bundle)?.state === "stuck";
  const later = isStuck
    ? []
    : updates.filter((each) => each.bundle === bundle && each.at > (updatedAt ?? exposedAt ?? 0));
  return spans.filter((span) => !isMended(span) && !later.some(({ at, until }) => span[0] >= at && span[0] < until));
}

function otherUpdates(site: string, runs: readonly Run[]): OtherUpdate[] {
  return runs.flatMap(({ sites, target: { bundle }, revert }) => {
    const { exposedAt, updatedAt: at = exposedAt } = sites.get(site) ?? {};
    return at === undefined ? [] : { bundle, at, until: revert?.finishedAt ?? Number.POSITIVE_INFINITY };
  });
}
