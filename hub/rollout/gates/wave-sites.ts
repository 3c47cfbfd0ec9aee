import type { Failure, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { SITE_OUTCOMES, type SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { tolerableUnhealthy } from "../../../shared/waves/percent.ts";
import type { MarkedSite, SiteCounts } from "../facts/site-counts.ts";
import { SAMPLE_SIZE } from "../model/reason.ts";
import { awaitsRetry, NEVER_COUNTED } from "../model/site-progress.ts";

/** Answers questions about the sites of one wave, without the excused and the waived sites. */
export interface WaveSites {
  /** These three also leave out the broken sites, whatever their outcome is. */
  count(outcomes: Iterable<SiteOutcome>): number;
  list(outcomes: Iterable<SiteOutcome>): Failure[];
  sample(outcomes: readonly SiteOutcome[]): SiteSample;
  broken: readonly MarkedSite[];
  /** These updated sites have fallen silent, and were not broken before that. */
  silent: readonly MarkedSite[];
  /** These sites are not counted, because what fails there was unhealthy before the update. */
  excused: readonly MarkedSite[];
  /** Counts the deferred sites that have failed, and will try again in their window. */
  awaitingRetry: number;
  /** Counts the deferred sites that refuse the version, because another bundle has its objects. */
  conflicts: number;
}

const MAY_COUNT = SITE_OUTCOMES.filter((outcome) => !NEVER_COUNTED.has(outcome));

export function waveSites(wave: number, counts: SiteCounts): WaveSites {
  const marked = counts.group("marked", wave);
  const isWaived = ({ progress }: MarkedSite) => progress.isWaived === true && progress.outcome !== "succeeded";
  const excusable = marked.filter((each) => each.progress.isExcusable && !isWaived(each));
  const excused = excusable.length === 0 ? [] : excusable.slice(0, tolerableUnhealthy(counts.count(wave, MAY_COUNT)));
  const leftOut = new Map([...excused, ...marked.filter(isWaived)].map(({ site, progress }) => [site, progress]));
  const isCounted = ({ site }: { site: string }) => !leftOut.has(site);
  const unexcused = excusable.filter(({ progress }) => !progress.isBroken);
  const broken = [...counts.group("broken", wave), ...unexcused].filter(isCounted);
  for (const { site, progress } of broken) leftOut.set(site, progress);
  const count = (outcomes: Iterable<SiteOutcome>) => {
    const wanted = [...outcomes];
    return counts.count(wave, wanted) - [...leftOut.values()].filter(({ outcome }) => wanted.includes(outcome)).length;
  };
  const list = (outcomes: Iterable<SiteOutcome>) => counts.list(wave, outcomes).filter(isCounted);
  const firstOf = (outcomes: readonly SiteOutcome[]) =>
    leftOut.size === 0 ? counts.sample(wave, outcomes).first : list(outcomes).slice(0, SAMPLE_SIZE);
  return {
    count,
    list,
    sample: (outcomes) => ({ count: count(outcomes), first: firstOf(outcomes) }),
    broken,
    silent: counts.group("silent", wave).filter((each) => isCounted(each) && !each.progress.isWaived),
    excused,
    awaitingRetry: marked.filter((each) => isCounted(each) && awaitsRetry(each.progress)).length,
    conflicts: marked.filter(({ progress }) => progress.waitsFor === "conflict").length,
  };
}

export function failuresOf(sites: readonly MarkedSite[]): Failure[] {
  return sites.map(({ site, progress: { outcome, code } }) => ({ site, outcome, code }));
}
