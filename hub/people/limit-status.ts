import type { SiteSample } from "../../shared/contract/api/run-status.ts";
import type { SiteOutcome } from "../../shared/contract/documents/rollout.ts";
import type { Completion, Rollback, RunOutlook, SiteSummary } from "../rollout/model/outlook.ts";
import { allOf, sampleOf, withWaits } from "../rollout/model/reason.ts";
import type { Run } from "../rollout/model/run.ts";
import { NEVER_COUNTED, type SiteProgress, UNAVAILABLE } from "../rollout/model/site-progress.ts";
import type { OwnSites, OwnView } from "../rollout/status/reason-row.ts";
import { limitReason } from "../rollout/status/reasons.ts";

export interface StatusLimits extends Pick<OwnView, "seesSite" | "seesBundle" | "seesRollout" | "seesWholeBundle"> {
  whole: Run;
  /** The run with only the sites that the person may see. */
  run: Run;
  /** All runs of the hub, unfiltered. */
  runs: readonly { run: Run }[];
}

/**
 * Returns the outlook of a run for a limited role. Whatever counts only visible sites is unchanged.
 * Anything else is marked as `partial`, and counts only the visible sites.
 */
export function limitStatus({ heldBy, siteSummary }: RunOutlook, limits: StatusLimits): RunOutlook {
  const own = ownView(limits, siteSummary.excused ?? []);
  return {
    heldBy: heldBy.map((reason) => limitReason(reason, own)),
    siteSummary: limitSummary(siteSummary, own, limits.run),
  };
}

/** Each field must be named here, so a new one stays hidden until somebody decides otherwise. */
function limitSummary(whole: SiteSummary, own: OwnView, run: Run): SiteSummary {
  const summary: SiteSummary = {};
  const excused = whole.excused?.filter((site) => run.sites.has(site)) ?? [];
  if (excused.length > 0) summary.excused = excused;
  const finishing = whole.finishing && countSites(run, null).of("applying", "verifying");
  if (finishing?.count) summary.finishing = finishing;
  const isAtRest = whole.completion !== undefined || whole.rollback !== undefined;
  const seesAll = isAtRest && own.part(null) === null;
  if (whole.keeping) summary.keeping = seesAll ? whole.keeping : countSites(run, null).of("succeeded");
  if (whole.completion) summary.completion = limitCompletion(whole.completion, own, seesAll ? null : run);
  if (whole.rollback) summary.rollback = seesAll ? whole.rollback : limitRollback(whole.rollback, own, run);
  return summary;
}

/** `part` is the run with only the visible sites, or null if all sites are visible. */
function limitCompletion(whole: Completion, own: OwnView, part: Run | null): Completion {
  const stopped = whole.stopped && { stopped: limitReason(whole.stopped, own) };
  if (part === null) return { ...whole, ...stopped };
  const sites = countSites(part, null);
  const healthy = sites.of("succeeded").count;
  const behind = sites.where(({ outcome }) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
  const paused = whole.fleetPaused && { fleetPaused: whole.fleetPaused };
  // The visits by drive are left out, because they cover all sites.
  return { healthy, of: healthy + behind.count, behind, ...paused, ...stopped, partial: true };
}

function limitRollback(whole: Rollback, own: OwnView, run: Run): Rollback {
  const sites = countSites(run, null);
  const hasRollback = ({ rollbackTo }: SiteProgress) => rollbackTo != null;
  const back = sites.where((progress) => hasRollback(progress) && progress.outcome === "reverted").count;
  const behind = sites.where((progress) => hasRollback(progress) && progress.outcome !== "reverted");
  const left = whole.left.filter((site) => run.sites.has(site));
  const because = limitReason(whole.because, own);
  // Jobs are left out, because their counts include all sites.
  return { because, back, of: back + behind.count + left.length, behind, left, jobs: [], partial: true };
}

function ownView({ whole, run, runs, ...sees }: StatusLimits, excused: readonly string[]): OwnView {
  const sites = (wave: string | null) => countSites(run, wave, excused);
  return {
    ...sees,
    sites,
    part: (wave) => (run === whole || sitesOf(run, wave).length === sitesOf(whole, wave).length ? null : sites(wave)),
    sharedWith: (id) => {
      const other = runs.find((each) => each.run.id === id)?.run;
      return [...run.sites].flatMap(([site]) => (other?.sites.has(site) ? site : []));
    },
  };
}

function sitesOf(run: Run, wave: string | null): (readonly [string, SiteProgress])[] {
  const index = run.plan.waves.findIndex(({ name }) => name === wave);
  return [...run.sites].filter(([, progress]) => wave === null || progress.wave === index);
}

function countSites(run: Run, wave: string | null, excused: readonly string[] = []): OwnSites {
  const inWave = sitesOf(run, wave).filter(([site]) => !excused.includes(site));
  const where = (matches: (progress: SiteProgress) => boolean): SiteSample =>
    sampleOf(
      inWave.filter(([, progress]) => matches(progress)).map(([site, { outcome, code }]) => ({ site, outcome, code })),
    );
  const of = (...outcomes: SiteOutcome[]) => where(({ outcome }) => outcomes.includes(outcome));
  return {
    where,
    of,
    among: ({ first }) => allOf(first.filter(({ site }) => run.sites.has(site))),
    absent: { offline: of("offline"), held: of("held"), deferred: withWaits(of("deferred"), run.sites) },
    counted: where(({ outcome }) => !NEVER_COUNTED.has(outcome) && !UNAVAILABLE.includes(outcome)).count,
  };
}
