import type { Forecast, ForecastWait } from "../contract/api/forecast.ts";
import type { Rollout } from "../contract/documents/rollout.ts";
import { formatTimestamp, type Labels } from "../contract/documents/schema-types.ts";
import { earliestStart } from "../verify/bundle.ts";
import { minCount, quorumSize } from "./percent.ts";
import type { PlannedWave, Target } from "./plan.ts";
import { afterFreezes, type FreezeTimes, openingsOf } from "./start-times.ts";
import { ZONE_LABEL } from "./time-zone.ts";

/**
 * A forecast is a lower bound, and no decision reads it. Wherever the future is open, it assumes
 * what lets a wave pass soonest.
 */

/** Describes the part of a run that is still to come. Times are in ms. */
export interface Course extends Pick<Rollout, "windows" | "pace" | "quorum" | "lane">, Pick<Target, "delays"> {
  /** The first wave is the open one, if `hasBegun`. */
  waves: readonly CourseWave[];
  hasBegun: boolean;
  /** The run can go on at this time, unless it has to wait for something whose time is unknown. */
  from: number | ForecastWait;
  freezes: readonly FreezeTimes[];
}

export interface CourseWave extends Omit<PlannedWave, "sites"> {
  /** Sites that the gate will never count are left out. */
  sites: readonly CourseSite[];
  lacksApproval: boolean;
  /** Is set if the wave's soak has begun. */
  soaksSince?: number | undefined;
  /** Returns when a gate of the hub lets the wave open, if it could otherwise open at `time`. */
  opensAt?: ((time: number) => number | ForecastWait) | undefined;
}

export interface CourseSite {
  labels: Labels;
  /** Is true if the site waits for no window, delay or slot in the pace. */
  mayStartAtOnce: boolean;
  /** Is true if the gate may not count the site, for example because it is offline. */
  mayBeAbsent: boolean;
  /** Says since when the site's soak may be counted, if the site already runs the version. */
  healthySince?: number | undefined;
}

const MINUTE_MS = 60_000;

/** `onWave` is told when the first site of a wave can start, for the waves whose time is known. */
export function forecastOf(course: Course, onWave?: (wave: CourseWave, startsAt: number) => void): Forecast {
  const { from, waves, hasBegun, freezes } = course;
  const openings: number[] = [];
  const result = (end: number | null, kind?: ForecastWait, wave?: string): Forecast => {
    const index = hasBegun ? 1 : 0;
    const name = waves[index]?.name;
    return {
      ...(name !== undefined && { nextWave: { name, at: minuteOf(openings[index] ?? null) } }),
      end: minuteOf(end),
      ...(kind && { waitsFor: { kind, ...(wave !== undefined && { wave }) } }),
    };
  };
  if (typeof from !== "number") return result(null, from);
  let time = afterFreezes(freezes, from);
  if (!Number.isFinite(time)) return result(null, "person");
  const openingAt = openingsOf(course.lane === "emergency" ? [] : course.windows, freezes);
  for (const wave of waves) {
    const opensAt = wave.opensAt?.(time) ?? time;
    if (typeof opensAt !== "number") return result(null, opensAt);
    time = opensAt;
    openings.push(time);
    onWave?.(
      wave,
      startsOf(wave, time, course, openingAt).reduce(
        (first, start) => Math.min(first, start.from),
        Number.POSITIVE_INFINITY,
      ),
    );
    time = passesAt(wave, time, course, openingAt);
    if (!Number.isFinite(time))
      return freezes.some(({ until }) => until === null) ? result(null, "person") : result(null, "window", wave.name);
    if (wave.lacksApproval) return result(null, "approval", wave.name);
  }
  return result(time);
}

type OpeningAt = ReturnType<typeof openingsOf>;

function startsOf({ sites }: CourseWave, opensAt: number, course: Course, openingAt: OpeningAt) {
  return sites.map((site) => {
    if (site.mayStartAtOnce) return { site, from: opensAt, until: Number.POSITIVE_INFINITY };
    const delay = course.delays && earliestStart(course.delays, site, opensAt);
    return { site, ...openingAt(site.labels, delay ?? opensAt) };
  });
}

/** Returns when the wave's gate can pass, or infinity if it never can. */
function passesAt(wave: CourseWave, opensAt: number, course: Course, openingAt: OpeningAt): number {
  const { sites, success, soakSeconds, soaksSince = Number.POSITIVE_INFINITY, slowSites = 0 } = wave;
  if (sites.length <= slowSites) return opensAt;
  const starts = startsOf(wave, opensAt, course, openingAt);
  const waiting = starts.filter(({ site }) => !site.mayStartAtOnce);
  const started = starts.filter(({ site }) => site.mayStartAtOnce);
  const healthy = ascending([
    ...started.map(({ site }) => site.healthySince ?? opensAt),
    ...pacedStarts(waiting, course.pace?.perMinute, openingAt),
  ]);
  const quorum = quorumSize(course.quorum, sites.length - slowSites);
  const hasQuorumAt = ascending(starts.map(({ from }) => from))[quorum - 1] as number;

  // A site counts from its start on, so each site that starts before the soak begins can delay it.
  const passWith = (counting: typeof starts): number => {
    const times = counting.filter(({ site }) => !site.mayBeAbsent).map(({ from }) => from);
    for (let time = hasQuorumAt; ;) {
      const counted = Math.max(quorum, times.filter((from) => from <= time).length);
      const needed = Math.max(1, minCount(success, counted));
      const beginsAt = healthy[needed - 1] as number;
      if (beginsAt > time) time = beginsAt;
      else return afterFreezes(course.freezes, Math.max(time, Math.min(beginsAt, soaksSince) + soakSeconds * 1000));
    }
  };
  if (course.pace === undefined) return passWith(starts);
  // A site that is still waiting for a slot no longer counts when its window closes.
  const firstClose = waiting.reduce((first, { until }) => Math.min(first, until), Number.POSITIVE_INFINITY);
  return Math.min(passWith(starts), afterFreezes(course.freezes, Math.max(passWith(started), firstClose)));
}

/** Returns the earliest time of the first start, of the second start, and so on. */
function pacedStarts(
  waiting: readonly { site: CourseSite; from: number }[],
  perMinute: number | undefined,
  openingAt: OpeningAt,
): number[] {
  const times = ascending(waiting.map(({ from }) => from));
  if (perMinute === undefined) return times;
  const zones = [...new Map(waiting.map(({ site: { labels } }) => [labels[ZONE_LABEL], labels])).values()];
  for (let index = perMinute; index < times.length; index += 1) {
    const slotAt = (times[index - perMinute] as number) + MINUTE_MS;
    if (slotAt > (times[index] as number))
      times[index] = Math.min(...zones.map((labels) => openingAt(labels, slotAt).from));
  }
  return times;
}

function ascending(times: readonly number[]): number[] {
  return [...Float64Array.from(times).toSorted()];
}

/** Whole minutes also keep an open page from getting a new forecast each second. */
function minuteOf(time: number | null): string | null {
  return time === null ? null : formatTimestamp(Math.floor(time / MINUTE_MS) * MINUTE_MS);
}
