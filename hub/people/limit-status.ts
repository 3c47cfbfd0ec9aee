import type { Harm } from "../../shared/api/run-status.ts";
import {
  type Failure,
  type NotCounted,
  namesExcusedSites,
  type PauseReason,
  type RunStatus,
  type SiteSample,
} from "../../shared/api/run-status.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import { type Blocker, isPausing, isStop } from "../rollout/facts/blockers.ts";
import type { Run } from "../rollout/model/run.ts";
import { FAILURES, NEVER_COUNTED, type SiteProgress, UNAVAILABLE } from "../rollout/model/site-progress.ts";
import { apiReason } from "../rollout/status/api-status.ts";

const SAMPLE_SIZE = 10;
/** Replaces the name of a rollout, run or site that the person may not see. */
const ANOTHER = "another";
const PARTIAL = { partial: true } as const;

interface StatusLimits {
  whole: Run;
  /** The run with only the sites that the person may see. */
  run: Run;
  /** All runs of the hub, unfiltered. */
  runs: readonly { run: Run }[];
  isVisibleRollout(name: string): boolean;
  /** An empty name stands for all sites. */
  isVisibleSite(site: string): boolean;
  isVisibleBundle(bundle: string, site: string): boolean;
}

type Status<Kind extends RunStatus["kind"]> = Extract<RunStatus, { kind: Kind }>;

/**
 * Returns the status of a run for a limited role. A status that counts only visible sites is
 * unchanged. Any other status is marked as `partial`, and counts only the visible sites.
 */
export function limitStatus(status: RunStatus, limits: StatusLimits): RunStatus {
  const limited = limitCounts(status, limits);
  if (!("excused" in status) || !namesExcusedSites(limited)) return limited;
  const { excused: _, ...rest } = limited;
  const excused = status.excused?.filter((site) => limits.run.sites.has(site)) ?? [];
  return excused.length === 0 ? rest : { ...rest, excused };
}

function limitCounts(status: RunStatus, limits: StatusLimits): RunStatus {
  const { run, isVisibleRollout } = limits;
  if (status.kind === "after") return isVisibleRollout(status.rollout) ? status : { ...status, rollout: ANOTHER };
  if (status.kind === "queued") return limitQueued(status, limits);
  if (status.kind === "quorum" && status.returning) return limitReturning(status, limits);
  if (status.kind === "moving" && status.harm) {
    const seen = limitHarm(status.harm, status.waitingFor.first, limits);
    if (seen === null) return status;
    const counts = { healthy: 0, of: seen.sites.length, needed: 0, ...countSites(run, null).notCounted };
    return {
      ...status,
      ...counts,
      harm: seen.harm,
      waitingFor: { count: seen.sites.length, first: seen.sites },
      ...PARTIAL,
    };
  }
  // These figures cover all waves, and so may count sites of others.
  if ("byDrive" in status && status.byDrive && !seesAll(limits, null))
    return { ...status, byDrive: undefined, ...PARTIAL };
  const isForHarm = status.kind === "paused" && [status.why, ...(status.also ?? [])].some((why) => "harm" in why);
  if (!isForHarm && seesAll(limits, "wave" in status ? status.wave : null)) return status;
  switch (status.kind) {
    case "preparing": {
      const sites = countSites(run, null);
      const ready = sites.of("ready").count;
      const notReady = sites.where((progress) => progress.notReady === true);
      const waitingFor = sites.of("pending", "preparing");
      const of = ready + notReady.count + waitingFor.count;
      const needed = leastNeeded(status, of);
      return { kind: "preparing", ready, of, needed, waitingFor, notReady, ...sites.notCounted, ...PARTIAL };
    }
    case "moving":
    case "soaking": {
      const sites = countSites(run, status.wave, status.excused);
      const counts = {
        healthy: sites.of("succeeded").count,
        of: sites.counted,
        needed: leastNeeded(status, sites.counted),
      };
      const waitingFor =
        "broken" in status
          ? sites.where(({ isBroken, isWaived }) => isBroken === true && !isWaived)
          : sites.of("pending", "preparing", "ready", "notified", "applying", "verifying");
      return { ...status, ...counts, waitingFor, ...sites.notCounted, ...PARTIAL };
    }
    case "quorum": {
      if (status.silent) return withVisibleOffline(status, (site) => run.sites.has(site));
      const sites = countSites(run, status.wave);
      const of = sites.counted + sites.of(...UNAVAILABLE).count;
      return {
        ...status,
        counted: sites.counted,
        of,
        needed: leastNeeded(status, of),
        ...sites.notCounted,
        ...PARTIAL,
      };
    }
    case "paused": {
      const why = limitReason(status.why, limits);
      const finishing = countSites(run, null).of("applying", "verifying");
      const isFinishing = status.finishing !== undefined && finishing.count > 0;
      const also = status.also?.map((reason) => limitReason(reason, limits));
      const isPartial = why !== status.why || also?.some((reason) => !status.also?.includes(reason)) === true;
      const more = { ...(also && { also }), ...(isFinishing && { finishing }), ...keepingOf(status, run) };
      return { kind: "paused", why, ...more, ...(isPartial && PARTIAL) };
    }
    case "completed": {
      const sites = countSites(run, null);
      const healthy = sites.of("succeeded").count;
      const behind = sites.where(({ outcome }) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
      return { ...status, healthy, of: healthy + behind.count, behind, ...keepingOf(status, run), ...PARTIAL };
    }
    case "reverting":
    case "reverted": {
      const sites = countSites(run, null);
      const hasRollback = ({ rollbackTo }: SiteProgress) => rollbackTo != null;
      const back = sites.where((progress) => hasRollback(progress) && progress.outcome === "reverted").count;
      const behind = sites.where((progress) => hasRollback(progress) && progress.outcome !== "reverted");
      const left = status.left.filter((site) => run.sites.has(site));
      const of = back + behind.count + left.length;
      // Jobs are left out, because their counts include all sites.
      return {
        kind: status.kind,
        why: limitReason(status.why, limits),
        back,
        of,
        behind,
        left,
        jobs: [],
        ...keepingOf(status, run),
        ...PARTIAL,
      };
    }
    case "approval":
    case "aborted":
    case "superseded":
      return status;
  }
}

/**
 * If another rollout has stopped this version, the reason names that rollout and may name its
 * failed sites. Both are hidden from a person who may not see the bundle at all sites.
 */
export function withoutOtherRollouts(status: RunStatus, blockers: readonly Blocker[]): RunStatus {
  const stops = blockers.filter(isPausing).filter(isStop).map(apiReason);
  const limit = (why: PauseReason): PauseReason =>
    stops.some((stop) => equalJson(stop, why))
      ? { kind: "person", who: "another run", reason: "it has stopped this version" }
      : why;
  if (status.kind === "completed" && status.stopped) return { ...status, stopped: limit(status.stopped) };
  return status.kind === "paused"
    ? { ...status, why: limit(status.why), ...(status.also && { also: status.also.map(limit) }) }
    : status;
}

function keepingOf({ keeping }: { keeping?: SiteSample }, run: Run): { keeping?: SiteSample } {
  return keeping === undefined ? {} : { keeping: countSites(run, null).of("succeeded") };
}

/** Whether the person sees all sites of a wave, or of the whole run if `wave` is null. */
function seesAll({ whole, run }: StatusLimits, wave: string | null): boolean {
  return run === whole || sitesOf(run, wave).length === sitesOf(whole, wave).length;
}

/** Returns how many of the `visible` sites are needed even if all other sites succeed. */
function leastNeeded({ needed, of }: { needed: number; of: number }, visible: number): number {
  return Math.max(0, needed - Math.max(0, of - visible));
}

function limitQueued(status: Status<"queued">, limits: StatusLimits): RunStatus {
  const { run, runs, isVisibleRollout } = limits;
  const isVisible = isVisibleRollout(status.rollout);
  if (isVisible && seesAll(limits, null)) return status;
  const first = runs.find((other) => other.run.id === status.run)?.run;
  const shared = [...run.sites].filter(([site]) => first?.sites.has(site) === true);
  const names = isVisible ? {} : { run: ANOTHER, rollout: ANOTHER };
  return { ...status, ...names, site: shared[0]?.[0] ?? ANOTHER, sites: shared.length, ...PARTIAL };
}

/**
 * This status counts the sites of the whole fleet, and names a few sites that are still offline.
 */
function limitReturning(status: Status<"quorum">, { isVisibleSite }: StatusLimits): RunStatus {
  return isVisibleSite("") ? status : withVisibleOffline(status, isVisibleSite);
}

function withVisibleOffline(status: Status<"quorum">, isVisible: (site: string) => boolean): RunStatus {
  const first = status.offline.first.filter(({ site }) => isVisible(site));
  const count = first.length;
  return { ...status, counted: 0, of: count, needed: count, offline: { count, first }, ...PARTIAL };
}

/** Harm is about another bundle, in the whole fleet. Returns null if the person sees all of it. */
function limitHarm(
  { bundle = "" }: Harm,
  harmed: readonly Failure[],
  limits: StatusLimits,
): { harm: Harm; sites: Failure[] } | null {
  const { run, isVisibleBundle } = limits;
  if (isVisibleBundle(bundle, "") && seesAll(limits, null)) return null;
  const sites = harmed.filter(({ site }) => run.sites.has(site) && isVisibleBundle(bundle, site));
  return { harm: sites.length === 0 ? {} : { bundle }, sites };
}

/** Returns the same object if the reason concerns only visible sites. */
function limitReason(why: PauseReason, limits: StatusLimits): PauseReason {
  if (why.kind === "person" || why.kind === "file") return why;
  if (why.kind === "cannotPass" && why.harm) {
    const seen = limitHarm(why.harm, why.failed, limits);
    return seen === null ? why : { ...why, harm: seen.harm, failed: seen.sites, counted: seen.sites.length, needed: 0 };
  }
  const wave = "wave" in why ? why.wave : null;
  if (seesAll(limits, wave)) return why;
  const { run } = limits;
  const sites = countSites(run, wave);
  const visible = (failed: readonly Failure[]) => failed.filter(({ site }) => run.sites.has(site));
  switch (why.kind) {
    case "failures":
      return { ...why, failed: visible(why.failed), ended: sites.of("succeeded", ...FAILURES).count };
    case "cannotPass":
    case "notReady": {
      const counted = sites.counted + (why.kind === "notReady" ? visible(why.failed).length : 0);
      return {
        ...why,
        failed: visible(why.failed),
        counted,
        needed: leastNeeded({ ...why, of: why.counted }, counted),
      };
    }
    case "nobody": {
      if (why.lostClaims) return { ...why, lostClaims: why.lostClaims.filter((site) => run.sites.has(site)) };
      const unhealthyBefore = why.unhealthyBefore?.filter((site) => run.sites.has(site));
      return { ...why, sites: sites.of(...NEVER_COUNTED).count, ...(unhealthyBefore && { unhealthyBefore }) };
    }
    case "silent":
      return {
        ...why,
        sites: why.sites.filter((site) => run.sites.has(site)),
        of: run.sites.size - sites.of("ineligible").count,
      };
  }
}

function sitesOf(run: Run, wave: string | null): (readonly [string, SiteProgress])[] {
  const index = run.plan.waves.findIndex(({ name }) => name === wave);
  return [...run.sites].filter(([, progress]) => wave === null || progress.wave === index);
}

function countSites(run: Run, wave: string | null, excused: readonly string[] = []) {
  const inWave = sitesOf(run, wave).filter(([site]) => !excused.includes(site));
  const where = (matches: (progress: SiteProgress) => boolean): SiteSample => {
    const found = inWave.filter(([, progress]) => matches(progress));
    const first = found.slice(0, SAMPLE_SIZE).map(([site, { outcome, code }]) => ({ site, outcome, code }));
    return { count: found.length, first };
  };
  const of = (...outcomes: SiteOutcome[]) => where(({ outcome }) => outcomes.includes(outcome));
  const notCounted: NotCounted = { offline: of("offline"), held: of("held"), deferred: of("deferred") };
  const counted = where(({ outcome }) => !NEVER_COUNTED.has(outcome) && !UNAVAILABLE.includes(outcome)).count;
  return { where, of, notCounted, counted };
}
