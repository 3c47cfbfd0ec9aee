/** Compares each kind of trouble in each wave that has opened. */

import { ownValue } from "../../../shared/own-value.ts";
import { versionKey } from "../../fleet/commits.ts";
import { endOfMinute } from "../../fleet/downtime.ts";
import { bundleOfKind } from "../../fleet/trouble-record.ts";
import { itemOf } from "../facts/evidence.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { baselineOf } from "./baseline.ts";
import {
  type Evidence,
  evidenceOf,
  hasHistory,
  mayBeSuspect,
  sparesOthers,
  strongestEvidence,
  withoutHistory,
} from "./comparison.ts";
import type { GateInput } from "./gate.ts";
import { type Exposed, exposedSites, type TroubledSite, troubledSites } from "./wave-downtime.ts";
import { quorumOf } from "./wave-gate.ts";
import { waveSites } from "./wave-sites.ts";

/** A run can pause only if the chance stays below this. */
const CERTAIN_BELOW = 1 / 10_000;
/** Chance often makes a version suspect for some minutes, but seldom for this long. */
const LASTING_SUSPICION_MS = 3_600_000;
/** A pause needs this share of the fleet without the version, to compare with. */
const MIN_OTHERS = 1 / 4;
/**
 * From this size on, a fleet is compared only once a minute. The counts of a run are built anew
 * when a wave opens or a person acts, so no wave gets the version after an older comparison.
 */
const LARGE_FLEET = 200;
/**
 * In such a fleet, trouble that was usual is left alone for so long, unless it lasts at more sites.
 */
const USUAL_FOR_MS = 20 * 60_000;

interface Memory {
  minute: number;
  suspects: readonly Suspect[];
  /**
   * Says when the trouble of each wave was last found to be usual, and at how many sites it lasted.
   */
  usual: Map<string, { minute: number; lasting: number }>;
}

const MEMORIES = new WeakMap<SiteCounts, Memory>();

export interface Suspect extends Evidence, Pick<TroubledSite, "kind" | "unit"> {
  wave: number;
  /** These sites have had the downtime, of so many that have the version. */
  sites: readonly TroubledSite[];
  of: number;
  /** Is true if the downtime counts from an earlier version that has not completed. */
  isInherited: boolean;
  isCertain: boolean;
  hasHistory: boolean;
}

export function suspectsOf(input: GateInput): readonly Suspect[] {
  const [{ run, counts, fleet }, minute] = [input, endOfMinute(input.facts.now)];
  const last = fleet.size < LARGE_FLEET ? undefined : MEMORIES.get(counts);
  if (last?.minute === minute) return last.suspects;
  const usual = new Map([...(last?.usual ?? [])].filter(([, each]) => Math.abs(minute - each.minute) < USUAL_FOR_MS));
  const suspects = (hasSafeguard(run, "comparison") ? comparedWaves(input) : []).flatMap(({ wave, isInherited }) => {
    const exposed = exposedSites(wave, isInherited, input);
    return troubledSites(exposed, input).flatMap(({ kind, unit, troubled }) => {
      const [key, lasting] = [`${wave} ${isInherited} ${unit} ${kind}`, troubled.filter(({ lasts }) => lasts).length];
      if (!mayBeSuspect(troubled.length, exposed.length) || lasting <= (usual.get(key)?.lasting ?? -1)) return [];
      const suspect = compareKind({ kind, unit, wave, isInherited }, troubled, exposed, input);
      if (suspect === null) usual.set(key, { minute, lasting });
      else usual.delete(key);
      return suspect === null || (isInherited && mayAffectLaterWaves(suspect, input)) ? [] : suspect;
    });
  });
  MEMORIES.set(counts, { minute, suspects, usual });
  return suspects;
}

/** A run's `suspicion` has its times under this key. */
export function keyOf({ kind, wave }: Pick<Suspect, "kind" | "wave">): string {
  return `${wave} ${kind}`;
}

function hasLasted(subject: Pick<Suspect, "kind" | "wave" | "isInherited">, { run, facts }: GateInput): boolean {
  const since = ownValue(run.suspicion?.causes, keyOf(subject));
  return !subject.isInherited && since !== undefined && endOfMinute(facts.now) - since > LASTING_SUSPICION_MS;
}

function comparedWaves({ open, counts }: GateInput): Pick<Suspect, "wave" | "isInherited">[] {
  const waves = Array.from({ length: open + 1 }, (_, wave) => wave);
  return [
    ...waves.map((wave) => ({ wave, isInherited: false })),
    ...waves.filter((wave) => counts.sizeOf("inherits", wave) > 0).map((wave) => ({ wave, isInherited: true })),
  ];
}

/**
 * The version may be the fix, so it must get as far as the cause of the inherited downtime has
 * come. Later waves lack that cause if the trouble began only after a version that never reached
 * them.
 */
function mayAffectLaterWaves({ sites }: Suspect, { run, open, counts, fleet, facts }: GateInput): boolean {
  const later = run.plan.waves.flatMap((_, wave) => (wave > open ? counts.group("inherits", wave) : []));
  if (later.length === 0) return false;
  const namedAt = facts.history.rollouts.get(run.rollout)?.namedAt;
  const newestAt = later.reduce((last, { site }) => {
    const member = fleet.get(site);
    const item = member && itemOf(member.site, facts.bundle);
    return Math.max(last, (item && namedAt?.get(versionKey(item))) ?? 0);
  }, 0);
  const missed = [...(namedAt ?? [])].flatMap(([version, at]) =>
    version !== versionKey(run.target) && at > newestAt ? at : [],
  );
  const missedAt = Math.min(...missed);
  return 2 * sites.filter(({ onset }) => onset < missedAt).length >= sites.length;
}

function compareKind(
  subject: Pick<Suspect, "kind" | "unit" | "wave" | "isInherited">,
  troubled: readonly TroubledSite[],
  exposed: readonly Exposed[],
  input: GateInput,
): Suspect | null {
  const [{ kind, unit, wave, isInherited }, { run, counts, fleet }] = [subject, input];
  const { length: of } = exposed;
  const hours = exposed.map((each) => ({ ...each.hours, unit }));
  const baseline = baselineOf(subject, hours, run, fleet);
  const size = { sites: of, isAlone: of === 1 && quorumOf(waveSites(wave, counts), run).reachable <= 1 };
  const lasting = troubled.filter(({ lasts, isMostlyUsual }) => lasts && !isMostlyUsual);
  // A small fleet and a new hub have too little to compare with, so the first wave decides there.
  const hitsFirstWave = wave === 0 && coversFirstWave(lasting.length, of, input) && sparesOthers(lasting, baseline);
  const evidence = hitsFirstWave
    ? evidenceOf(lasting, of, baseline)
    : strongestEvidence(troubled, { ...size, hasLasted: hasLasted(subject, input) }, baseline);
  if (evidence === undefined) {
    // Less than a week of history is too little to excuse lasting trouble at the very first sites.
    if (input.open > 0 || !baseline.isLearning) return null;
    const doubt = strongestEvidence(lasting, size, withoutHistory(baseline));
    if (doubt === undefined) return null;
    return { ...subject, ...doubt, sites: lasting.slice(0, doubt.count), of, isCertain: false, hasHistory: false };
  }

  const isOwn = bundleOfKind(kind) === run.target.bundle;
  const left = baseline.others.filter(({ exposedAt }) => exposedAt === Number.POSITIVE_INFINITY).length;
  const mayPause = kind !== "silence" && hasHistory(baseline) && left >= baseline.sites * MIN_OTHERS;
  const blamed = troubled.filter(({ hasOtherSuspect, lasts }) => !hasOtherSuspect && (lasts || !isOwn));
  const isBlamed = mayPause && (strongestEvidence(blamed, size, baseline)?.chance ?? 1) < CERTAIN_BELOW;
  return {
    ...subject,
    ...evidence,
    sites: hitsFirstWave ? lasting : troubled.slice(0, evidence.count),
    of,
    isCertain: !isInherited && (isBlamed || (isOwn && hitsFirstWave)),
    hasHistory: hasHistory(baseline),
  };
}

/**
 * A suspect version reaches no further site, so a quorum of the wave has to stand for all of it.
 */
function coversFirstWave(troubled: number, of: number, { run, counts }: GateInput): boolean {
  const sites = waveSites(0, counts);
  return troubled + sites.excused.length >= of && troubled >= Math.max(1, quorumOf(sites, run).quorum);
}
