import * as z from "zod/mini";
import {
  compareVersionOrder,
  labelSelector,
  shortenDigest,
  versionOrder,
} from "../../../shared/contract/documents/schema-types.ts";
import { ALL_REASONS, type CrashPeriod, type CrashSeries } from "../../../shared/contract/messages/crashes.ts";
import type { BundleState, Revision } from "../../store/store.ts";

/**
 * The crashes of one bundle, by version. All times are in seconds on the site's own time scale,
 * which follows the monotonic clock and continues over all starts of the agent. So a wall clock
 * that is wrong or jumps changes no count.
 */

const HOUR = 3_600;
const DAY = 24 * HOUR;
const WEEK = 7 * DAY;
const MAX_VERSIONS = 24;
/** Each start of the agent adds a span, so their number needs a limit. */
const MAX_SPANS = 200;

const versionCounts = z.object({
  digest: z.string(),
  values: z.string(),
  pair: versionOrder,
  startedAt: z.int(),
  ranBefore: z.boolean(),
  total: z.int(),
  watched: z.int(),
  before: z.object({ crashes: z.int(), hours: z.int(), watched: z.int() }),
  /**
   * The last spans of time in which the version ran and the agent counted. They add up to a week.
   */
  spans: z.array(z.object({ from: z.int(), to: z.int() })),
  /** Has an entry for each hour of these spans with a crash. `at` is the last crash of the hour. */
  hours: z.array(z.object({ at: z.int(), crashes: z.int() })),
});
type VersionCounts = z.infer<typeof versionCounts>;

const crash = z.object({
  digest: z.string(),
  values: z.string(),
  at: z.int(),
  workload: z.string(),
  container: z.string(),
  reason: z.enum(ALL_REASONS),
  exitCode: z.int(),
  detail: z.optional(z.string()),
});
export type Crash = z.infer<typeof crash>;

const texts = z.array(z.string());
const crashLog = z.object({
  digest: z.string(),
  version: z.string(),
  /**
   * The sites from which the crashed version allows logs, or null if it allows none. The log can
   * outlive that version on the disk, so this is copied from its verified manifest.
   */
  allowedSites: z.nullable(labelSelector),
  cause: z.object({
    workload: z.string(),
    at: z.string(),
    pod: z.nullable(z.string()),
    container: z.nullable(z.string()),
    warnings: texts,
    log: texts,
    missing: texts,
  }),
});
export type CrashLog = z.infer<typeof crashLog>;

export const crashHistory = z.object({
  /** The running version comes last. A version that is rolled back or reverted leaves the list. */
  versions: z.array(versionCounts),
  last: z.optional(crash),
  log: z.optional(crashLog),
});
export type CrashHistory = z.infer<typeof crashHistory>;

export const NO_CRASHES: CrashHistory = { versions: [] };

type Version = Pick<Revision, "digest" | "values">;

/** Records that the agent has counted the crashes of the running version from `from` to `to`. */
export function withWatchedTime(history: CrashHistory, from: number, to: number): CrashHistory {
  const running = history.versions.at(-1);
  if (running === undefined || to <= from) return history;
  const last = running.spans.at(-1);
  const all = last?.to === from ? [...running.spans.slice(0, -1), { ...last, to }] : [...running.spans, { from, to }];
  const spans = lastWeekOf(all.slice(-MAX_SPANS));
  const hours = running.hours.filter(({ at }) => at >= (spans[0]?.from ?? 0));
  const watched = running.watched + to - from;
  return { ...history, versions: [...history.versions.slice(0, -1), { ...running, watched, spans, hours }] };
}

/**
 * Returns `history` itself if the running version is still the same. `isAgentNew` is true when the
 * agent has just started, so that an older agent may have changed the version long ago.
 */
export function withRunningVersion(
  history: CrashHistory,
  { running, state, up }: Pick<BundleState, "running" | "state" | "up">,
  { now, isAgentNew }: { now: number; isAgentNew: boolean },
): CrashHistory {
  const known = history.versions.findIndex((each) => isSameVersion(each, running));
  if (known >= 0)
    return known === history.versions.length - 1
      ? history
      : { ...history, versions: history.versions.slice(0, known + 1) };
  const { digest, values, pair } = running;
  // A revert can also lead to a version that is not in the list.
  const earlier = history.versions.filter((each) => up === true || compareVersionOrder(each.pair, pair) <= 0);
  const isRollback = earlier.length < history.versions.length || state === "reverting" || state === "reverted";
  const wasStartMissed = isAgentNew && state !== "applying" && state !== "verifying";
  // After the loss of its disk, a site starts the version again that it has been running.
  const isRestored = history.versions.length === 0 && up !== true;
  const ranBefore = isRollback || wasStartMissed || isRestored;
  const past = ranBefore ? [] : earlier;
  const before = periodSince(past, lastWeekOf(past.flatMap(({ spans }) => spans))[0]?.from ?? now);
  const started = { digest, values, pair, startedAt: now, ranBefore, total: 0, watched: 0, before };
  return { ...history, versions: [...earlier, { ...started, spans: [], hours: [] }].slice(-MAX_VERSIONS) };
}

/**
 * `times` is the number of crashes that `crashed` stands for. `isFirstOfHour` is true for the first
 * crash of each hour that the version has run.
 */
export function withCrash(
  history: CrashHistory,
  crashed: Crash,
  times: number,
): { history: CrashHistory; isFirstOfHour: boolean } {
  const index = history.versions.findIndex((each) => isSameVersion(each, crashed));
  const version = history.versions[index];
  // The version was rolled back in the meantime, so only its last crash is still of interest.
  if (version === undefined) return { history: { ...history, last: crashed }, isFirstOfHour: false };
  const at = Math.max(crashed.at, version.startedAt);
  const hourOf = (time: number): number => Math.floor((time - version.startedAt) / HOUR);
  const latest = version.hours.at(-1);
  const isFirstOfHour = latest === undefined || hourOf(latest.at) !== hourOf(at);
  const hours = isFirstOfHour
    ? [...version.hours, { at, crashes: times }]
    : [...version.hours.slice(0, -1), { at, crashes: latest.crashes + times }];
  const versions = history.versions.with(index, { ...version, total: version.total + times, hours });
  return { history: { ...history, versions, last: { ...crashed, at } }, isFirstOfHour };
}

/** A Pod can be gone before its log is read. An earlier log of the same workload then stays. */
export function withLog(history: CrashHistory, log: CrashLog): CrashHistory {
  const kept = history.log;
  const isSame = kept?.digest === log.digest && kept.cause.workload === log.cause.workload;
  const isWorse = isSame && log.cause.log.length === 0 && kept.cause.log.length > 0;
  return isWorse ? history : { ...history, log };
}

/** Returns undefined if no version has run yet. */
export function reportedCrashesOf({ versions, last }: CrashHistory, now: number): CrashSeries | undefined {
  const running = versions.at(-1);
  if (running === undefined) return undefined;
  const { startedAt, ranBefore, total, watched, before } = running;
  const counts = { age: now - startedAt, ...(ranBefore && { ranBefore }), total, watched, before };
  const reported = { ...counts, day: periodSince([running], now - DAY) };
  if (last === undefined) return reported;
  const { workload, container, reason, exitCode, detail, at } = last;
  const isOwn = isSameVersion(last, running) && total > 0;
  if (!isOwn && now - at > WEEK) return reported;
  const details = {
    workload: workload.slice(0, 400),
    container,
    reason,
    exitCode,
    ...(detail && { detail }),
    ago: now - at,
  };
  return { ...reported, last: isOwn ? details : { ...details, digest: shortenDigest(last.digest) } };
}

function isSameVersion(a: Version, b: Version): boolean {
  return a.digest === b.digest && a.values === b.values;
}

function periodSince(versions: readonly VersionCounts[], start: number): CrashPeriod {
  const hours = versions.flatMap((version) => version.hours).filter(({ at }) => at >= start);
  const spans = versions.flatMap((version) => version.spans);
  return {
    crashes: hours.reduce((sum, { crashes }) => sum + crashes, 0),
    hours: hours.length,
    watched: spans.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, start)), 0),
  };
}

/** The week is one of watched time, so that a site keeps its past while it is switched off. */
function lastWeekOf(spans: VersionCounts["spans"]): VersionCounts["spans"] {
  const kept: VersionCounts["spans"] = [];
  let left = WEEK;
  for (const { from, to } of spans.toReversed()) {
    if (left <= 0) break;
    kept.unshift({ from: Math.max(from, to - left), to });
    left -= to - from;
  }
  return kept;
}
