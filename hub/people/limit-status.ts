import type { RunStatus, SiteSample } from "../../shared/contract/api/run-status.ts";
import type { SiteOutcome } from "../../shared/contract/documents/rollout.ts";
import { type Blocker, isStop } from "../rollout/facts/blockers.ts";
import { allOf, sampleOf } from "../rollout/model/reason.ts";
import type { Run } from "../rollout/model/run.ts";
import { NEVER_COUNTED, type SiteProgress, UNAVAILABLE } from "../rollout/model/site-progress.ts";
import { apiReason, apiStatus, reasonOfPause } from "../rollout/status/api-status.ts";
import type { OwnSites, OwnView } from "../rollout/status/reason-row.ts";
import { limitReason } from "../rollout/status/reasons.ts";
import type { RunOutlook } from "../rollout/status/run-status.ts";

export interface StatusLimits extends Pick<OwnView, "seesSite" | "seesBundle" | "seesRollout" | "seesWholeBundle"> {
  whole: Run;
  /** The run with only the sites that the person may see. */
  run: Run;
  /** All runs of the hub, unfiltered. */
  runs: readonly { run: Run }[];
}

/**
 * Returns the status of a run for a limited role. A status that counts only visible sites is
 * unchanged. Any other status is marked as `partial`, and counts only the visible sites.
 */
export function limitStatus(
  { status, heldBy: all, blockers = [] }: RunOutlook & { blockers?: readonly Blocker[] },
  limits: StatusLimits,
): RunOutlook {
  const excused = "excused" in status ? (status.excused ?? []) : [];
  const own = ownView(limits, excused);
  const ownExcused = excused.filter((site) => limits.run.sites.has(site));
  const more = { ...(ownExcused.length > 0 && { excused: ownExcused }) };
  const [first, ...others] = all.map((reason) => limitReason(reason, own));
  if (first === undefined) return { status: { ...limitEnd(status, blockers, own, limits.run), ...more }, heldBy: [] };
  const sites = countSites(limits.run, null);
  const finishing = "finishing" in status ? sites.of("applying", "verifying") : undefined;
  const heldBy = [first, ...others] as const;
  const held = { heldBy, ...more, ...(finishing?.count && { finishing }), ...keepingOf(status, sites) };
  return { status: apiStatus({ kind: "held", ...held }), heldBy };
}

function limitEnd(status: RunStatus, blockers: readonly Blocker[], own: OwnView, run: Run): RunStatus {
  const sites = own.part(null) && countSites(run, null);
  if (status.kind === "completed") {
    const { excused: _, ...rest } = status;
    const stop = status.stopped && blockers.find(isStop);
    const stopped = stop && { stopped: apiReason(limitReason(stop.reason, own)) };
    if (sites === null) return { ...rest, ...stopped };
    const healthy = sites.of("succeeded").count;
    const behind = sites.where(({ outcome }) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
    // The visits cover all sites, and so may count those of others.
    const counts = { healthy, of: healthy + behind.count, behind, byDrive: undefined };
    return { ...rest, ...stopped, ...counts, ...keepingOf(status, sites), partial: true };
  }
  if (sites === null || (status.kind !== "reverting" && status.kind !== "reverted")) return status;
  const hasRollback = ({ rollbackTo }: SiteProgress) => rollbackTo != null;
  const back = sites.where((progress) => hasRollback(progress) && progress.outcome === "reverted").count;
  const behind = sites.where((progress) => hasRollback(progress) && progress.outcome !== "reverted");
  const left = status.left.filter((site) => run.sites.has(site));
  const why = apiReason(limitReason(reasonOfPause(status.why), own));
  // Jobs are left out, because their counts include all sites.
  const figures = { back, of: back + behind.count + left.length, behind, left, jobs: [] };
  return { kind: status.kind, why, ...figures, ...keepingOf(status, sites), partial: true };
}

function keepingOf(status: RunStatus, sites: OwnSites): { keeping?: SiteSample } {
  return "keeping" in status ? { keeping: sites.of("succeeded") } : {};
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
    absent: { offline: of("offline"), held: of("held"), deferred: of("deferred") },
    counted: where(({ outcome }) => !NEVER_COUNTED.has(outcome) && !UNAVAILABLE.includes(outcome)).count,
  };
}
