/**
 * This gate holds a run while its version is suspect, so that no further site gets the version. It
 * pauses the run if the evidence has been certain for long enough.
 */
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { endOfMinute } from "../../fleet/downtime.ts";
import { bundleOfKind } from "../../fleet/trouble-record.ts";
import { allOf, type Compared, type Reason, sampleOf, type Trouble } from "../model/reason.ts";
import { type Run, type SuspectTimes, soakOf, withSuspicion } from "../model/run.ts";
import type { Gate, GateInput } from "./gate.ts";
import { keyOf, type Suspect, suspectsOf } from "./suspects.ts";
import { failuresOf, waveSites } from "./wave-sites.ts";

/**
 * One event in the room of a lab can look certain, and waiting protects the other sites as well.
 */
const MIN_PATIENCE_MS = 8 * 3_600_000;
/** One short outage makes a version suspect for little more than the soak of a day. */
const LONG_SUSPICION_MS = 26 * 3_600_000;
const NEVER = Number.MAX_SAFE_INTEGER;

export function troubleGate(input: GateInput): ReturnType<Gate> {
  const { run, open, facts } = input;
  const suspects = suspectsOf(input);
  const rollingBack = Array.from({ length: open + 1 }, (_, wave) => awaitedRollbacks(wave, input)).flat();
  const suspicion = suspects.length + rollingBack.length === 0 ? undefined : suspicionOf(suspects, rollingBack, input);
  if (suspicion === undefined && needsSecondSoak(run, facts.now))
    return { run: { ...withSuspicion(run, undefined), clearedAt: facts.now } };
  if (!equalJson(suspicion, run.suspicion)) return { run: withSuspicion(run, suspicion) };

  const pausesAt = (suspect: Suspect): number => {
    if (!suspect.isCertain) return NEVER;
    const time = (ownValue(suspicion?.certain, keyOf(suspect)) as number) + patienceWith(suspect, run);
    // An outage that has ended is certain for another soak, but only trouble that goes on pauses.
    return 2 * suspect.sites.filter(({ endsAt }) => endsAt >= time).length > suspect.sites.length ? time : NEVER;
  };
  const [worst] = suspects.toSorted(
    (a, b) => pausesAt(a) - pausesAt(b) || Number(a.isInherited) - Number(b.isInherited) || a.chance - b.chance,
  );
  if (worst === undefined || suspicion === undefined) return rollingBack;
  const [{ of }, trouble] = [worst, troubleOf(worst, run)];
  const wave = run.plan.waves[worst.wave]?.name ?? null;
  const sites = failuresOf(worst.sites).toSorted((a, b) => (a.site < b.site ? -1 : 1));
  const figures = figuresOf(worst, run, facts.now);
  const checkAt = pausesAt(worst);
  if (facts.now < checkAt) {
    const wait = { wave, sites: sampleOf(sites), trouble, of, since: suspicion.since, ...figures };
    const more = { ...(checkAt < NEVER && { checkAt }), ...(worst.isInherited && { isInherited: true as const }) };
    return [{ kind: "suspect", ...wait, ...more }, ...rollingBack];
  }
  const pause = { wave, sites: allOf(sites), counted: of, needed: of - sites.length + 1 };
  if (trouble === "broken") return [{ kind: "stayed-broken", ...pause }];
  return [{ kind: trouble === "harm" ? "harmed" : "restarted", ...pause, ...figures }];
}

/**
 * Trouble that keeps returning looks usual now and then, for example on a holiday on which many
 * shops are closed. A planned wave must not pass in such a gap.
 */
function needsSecondSoak({ spec, suspicion, clearedAt }: Run, now: number): boolean {
  if (spec.waves !== "auto" || suspicion === undefined || suspicion.isInherited) return false;
  return clearedAt !== undefined || now - suspicion.since > LONG_SUSPICION_MS;
}

function suspicionOf(
  suspects: readonly Suspect[],
  rollingBack: readonly Reason[],
  { run: { suspicion: before }, facts: { now } }: GateInput,
): Run["suspicion"] {
  const own = suspects.filter(({ isInherited }) => !isInherited);
  const certain = suspects.filter(({ isCertain }) => isCertain);
  return {
    since: before?.since ?? now,
    causes: startTimes(own, before?.causes, now),
    certain: startTimes(certain, before?.certain, now),
    ...(rollingBack.length === 0 && suspects.every(({ isInherited }) => isInherited) && { isInherited: true }),
  };
}

/** Each suspect keeps the time that is known for it, and a new one begins now. */
function startTimes(suspects: readonly Suspect[], known: SuspectTimes | undefined, now: number): SuspectTimes {
  return Object.fromEntries(suspects.map(keyOf).map((key) => [key, ownValue(known, key) ?? now]));
}

/** Returns how long the evidence must be certain before the run pauses. */
function patienceWith(suspect: Suspect, run: Run): number {
  if (troubleOf(suspect, run) === "broken") return durationMs(run.spec.site.deadline);
  return Math.max(MIN_PATIENCE_MS, 2 * 1000 * soakOf(run, run.plan.waves[suspect.wave] as PlannedWave));
}

function troubleOf({ kind }: Suspect, { target }: Run): Trouble {
  if (kind === "silence" || kind === "restarts") return kind;
  return bundleOfKind(kind) === target.bundle ? "broken" : "harm";
}

function figuresOf(suspect: Suspect, run: Run, now: number): Compared {
  const { kind, unit, downtime, others, usualShare, hasHistory, sites } = suspect;
  const bundle = troubleOf(suspect, run) === "harm" ? bundleOfKind(kind) : undefined;
  // Trouble that still lasts was measured up to the end of this minute.
  const aheadMs = sites.some(({ lasts }) => lasts) ? endOfMinute(now) - now : 0;
  return {
    ...(bundle !== undefined && { bundle }),
    ...(unit === "breaks" ? { times: downtime } : { seconds: Math.max(0, Math.floor((downtime - aheadMs) / 1000)) }),
    others,
    ...(hasHistory && { usualOneIn: Math.max(1, Number((1 / usualShare).toPrecision(2))) }),
  };
}

/** The end of a rollback shows whether the version has failed, and no site starts before that. */
function awaitedRollbacks(wave: number, { run, counts, facts: { now } }: GateInput): Reason[] {
  if (counts.sizeOf("broken", wave) === 0) return [];
  const deadline = durationMs(run.spec.site.deadline);
  const awaited = waveSites(wave, counts).broken.filter(
    ({ progress: { isRollingBack, isExcusable, silentSince, since } }) =>
      isRollingBack && !isExcusable && silentSince === undefined && now < since + deadline,
  );
  if (awaited.length === 0) return [];
  const checkAt = awaited.reduce((first, { progress }) => Math.min(first, progress.since), now) + deadline;
  return [
    { kind: "rolling-back", wave: run.plan.waves[wave]?.name ?? null, sites: sampleOf(failuresOf(awaited)), checkAt },
  ];
}
