/**
 * This file plans the waves of a file with `waves: auto`. The sizes and soaks are those that did
 * best in `npm run sim`. Such a plan is never refused, and has no empty wave.
 */

import { isEmergency, laneOf, PLANNED_FAILURE, type Rollout } from "../contract/documents/rollout.ts";
import { ownValue } from "../own-value.ts";
import { chooseSites } from "./choose-sites.ts";
import { minCount } from "./percent.ts";
import type { Plan, PlannedWave, PlanSite } from "./plan.ts";

/** Says what a run brings to its sites. */
export type Cargo = "version" | "records";

export const FIRST_WAVE = "first";

const HOUR = 3600;
const DAY = 24 * HOUR;
/** The fast lane has the same waves and gates, with this soak. */
const FAST_SOAK = HOUR / 4;

/** In a smaller fleet, a day's wait would protect only a few sites. */
const LARGE_FLEET = 10;
/** Fewer sites show a fault too seldom, if it hits only some of the fleet. */
const USEFUL_CANARY = 13;
/**
 * A site that will fail keeps its slot until its deadline, so this many sites can break before the
 * first failure shows.
 */
const MIN_CONCURRENT = 10;

/** Describes a wave that tests the version for the later ones. */
interface Trial {
  name: string;
  /** This many sites have the version after the wave, given how many had it before. */
  upTo(before: number): number;
  soakSeconds: number;
  successPercent: number;
}

/** `eligible` is in the order of the plan's seed. The `avoided` sites are unhealthy or silent. */
export function autoWaves(
  spec: Rollout,
  eligible: readonly PlanSite[],
  avoided: ReadonlySet<PlanSite>,
  cargo: Cargo,
): PlannedWave[] {
  const testers = testersAmong(eligible, cargo);
  const waves: PlannedWave[] = [];
  const taken = new Set<PlanSite>();
  for (const trial of isEmergency(spec) ? [] : trialsFor(testers.length, eligible.length, cargo)) {
    const free = testers.filter((member) => !taken.has(member));
    const count = trial.upTo(taken.size) - taken.size;
    const isFirst = waves.length === 0;
    const members = isFirst ? firstSites(count, free, avoided) : chooseSites(count, free, ["region"], avoided);
    // A wave that takes all remaining sites protects none, so they form the last wave instead.
    if (taken.size + members.length === eligible.length) break;
    if (members.length === 0) continue;
    waves.push(plannedWave(spec, trial, members, isFirst));
    for (const member of members) taken.add(member);
  }
  const rest = eligible.filter((member) => !taken.has(member));
  const last = plannedWave(spec, { name: "rest", soakSeconds: 0, successPercent: 95 }, rest, waves.length === 0);
  const slowSites = rest.filter(({ isSlow, isVisited }) => isSlow && !isVisited).length;
  if (slowSites > 0 && eligible.some(answersSoon)) last.slowSites = slowSites;
  return [...waves, last];
}

/** Returns the settings with the pace of planned waves, unless the file has its own pace. */
export function withPlannedPace(spec: Rollout, { waves }: Pick<Plan, "waves">): Rollout {
  if (spec.waves !== "auto" || isEmergency(spec)) return spec;
  const sites = waves.reduce((sum, wave) => sum + wave.sites.length, 0);
  const concurrent = spec.pace?.concurrent ?? Math.max(MIN_CONCURRENT, minCount("2%", sites));
  return { ...spec, pace: { ...spec.pace, concurrent } };
}

/** Returns the soaks in seconds of the waves before the last one, if all sites can answer soon. */
export function plannedSoaks(sites: number): number[] {
  return sites < 2 ? [] : trialsFor(sites, sites, "version").map(({ soakSeconds }) => soakSeconds);
}

export function isLab({ labels }: Pick<PlanSite, "labels">): boolean {
  return ownValue(labels, "ring") === "lab";
}

function answersSoon({ isSlow, isVisited }: PlanSite): boolean {
  return !isSlow && !isVisited;
}

/**
 * Returns the sites that can test the change. If no site can answer soon, the run waits for a few
 * slow ones, because all sites would otherwise get an untested version.
 */
function testersAmong(eligible: readonly PlanSite[], cargo: Cargo): readonly PlanSite[] {
  const connected = eligible.filter(({ isVisited }) => !isVisited);
  const testers = preferring(connected, answersSoon);
  return cargo === "records" ? preferring(testers, ({ lacksRecord }) => lacksRecord === true) : testers;
}

/** Returns the sites that meet the condition, or all of them if none does. */
function preferring(sites: readonly PlanSite[], condition: (member: PlanSite) => boolean): readonly PlanSite[] {
  return sites.some(condition) ? sites.filter(condition) : sites;
}

function trialsFor(testers: number, all: number, cargo: Cargo): Trial[] {
  if (cargo === "records") {
    const size = testers < LARGE_FLEET ? 1 : canarySize(testers, 0);
    return [{ name: "canary", upTo: () => size, soakSeconds: HOUR, successPercent: 80 }];
  }
  // A large fleet must not be planned as a small one because most of its sites are away.
  const size = 2 * testers < all ? all : testers;
  if (size < LARGE_FLEET) return [{ name: FIRST_WAVE, upTo: () => 1, soakSeconds: HOUR, successPercent: 60 }];
  return [
    { name: FIRST_WAVE, upTo: () => (size < 20 ? 2 : 3), soakSeconds: 2 * HOUR, successPercent: 60 },
    { name: "canary", upTo: (before) => canarySize(size, before), soakSeconds: DAY, successPercent: 80 },
    { name: "early", upTo: (before) => earlySize(size, before), soakSeconds: DAY, successPercent: 90 },
  ];
}

function canarySize(sites: number, before: number): number {
  return Math.max(before + minCount("4%", sites), Math.min(USEFUL_CANARY, minCount("25%", sites) + 1));
}

function earlySize(sites: number, before: number): number {
  return Math.max(minCount("25%", sites), Math.min(minCount("50%", sites), 3 * before));
}

/** The first wave is small, so a site that is offline at the moment would hold it up. */
function firstSites(count: number, testers: readonly PlanSite[], avoided: ReadonlySet<PlanSite>): readonly PlanSite[] {
  const lab = testers.filter(isLab);
  if (lab.some((member) => !avoided.has(member))) return lab;
  const online = testers.filter(({ isAbsent }) => !isAbsent);
  return chooseSites(count, online.length < count ? testers : online, ["region"], avoided);
}

function plannedWave(
  spec: Rollout,
  { name, soakSeconds: usualSoak, successPercent }: Omit<Trial, "upTo">,
  members: readonly PlanSite[],
  isFirst: boolean,
): PlannedWave {
  const sites = members.map(({ id }) => id);
  const soakSeconds = laneOf(spec) === "fast" ? Math.min(usualSoak, FAST_SOAK) : usualSoak;
  if (isFirst) return { name, sites, soakSeconds, success: `${successPercent}%` };
  // One site may be broken, even while almost half of the wave is offline.
  const counted = Math.max(2, Math.floor(members.filter(answersSoon).length / 2) + 1);
  const percent = Math.min(successPercent, Math.floor((100 * (counted - 1)) / counted));
  const wave: PlannedWave = { name, sites, soakSeconds, success: `${percent}%` };
  const isStricter = Number.parseFloat(spec.failure.over) < Number.parseFloat(PLANNED_FAILURE.over);
  if (!isStricter) wave.toleratedFailures = Math.max(1, Math.floor(sites.length / 20));
  return wave;
}
