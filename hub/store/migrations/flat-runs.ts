/** Hubs before 0.13.0 stored a run with the flat fields of their API, without the empty ones. */
import { type Purpose, type Repeats, withRepeats } from "../../rollout/model/purpose.ts";
import type { Reason } from "../../rollout/model/reason.ts";
import { type LateSites, type Pause, type Run, type SiteRules, UNTOUCHED } from "../../rollout/model/run.ts";
import { type ApiReason, reasonFromApi } from "./api-reasons.ts";

/** A live run and the summary of an archived run both have these facts. */
export type RunFacts = Omit<Run, "spec" | "plan" | "sites"> & Partial<Pick<Run, "spec">>;

type WithApiReason<Fact> = Fact extends { because: unknown } ? Omit<Fact, "because"> & { because: ApiReason } : Fact;

type GatePause = Extract<Pause, { kind: "gate" }>;

/** Lists the fields whose name or form differs from the model. */
export interface FlatRun {
  startedAt: number;
  phase: WithApiReason<Run["phase"]>;
  revert?: WithApiReason<Run["revert"]>;
  back?: boolean;
  keepsVersions?: true;
  repeats?: Repeats;
  provenFrom?: number;
  ran?: Extract<Purpose, { kind: "return" }>["jobs"];
  confirmedIn?: number;
  place?: number;
  isRenamed?: true;
  stoppedAs?: string;
  /** Hubs before 0.11.0 also wrote the pause of a gate in the form of the API. */
  pauses?: readonly ({ kind: Pause["kind"]; because: ApiReason } | GatePause)[];
  passed?: Run["alsoReverted"];
  /** `by` is empty if the rollout has ended. */
  superseded?: { by: string; at: number };
  catchUp?: SiteRules;
  catchUpPause?: ApiReason;
  catchUpResumedAt?: number;
  given?: readonly number[];
}

/** Fields that this file does not know stay, because `runs-as-facts.ts` still needs them. */
export function runFromFlat(flat: FlatRun): RunFacts {
  const { back, keepsVersions, repeats, provenFrom = null, ran = [], confirmedIn = null, ...rest } = flat;
  const { place, isRenamed, stoppedAs = null, pauses = [], passed = [], superseded, given = [], ...others } = rest;
  const { catchUp = null, catchUpPause, catchUpResumedAt = null, phase, revert, ...same } = others;
  const purpose: Purpose = back
    ? { kind: "return", provenFrom, jobs: ran, confirmedIn }
    : { kind: keepsVersions ? "records" : "release" };
  const run = {
    ...UNTOUCHED,
    ...same,
    phase,
    purpose: withRepeats(purpose, repeats),
    place: place ?? same.startedAt,
    pauses: pauses.map((pause) => ("because" in pause ? pauseFromApi(pause.kind, pause.because) : pause)),
    alsoReverted: passed,
    lateSites: { rules: catchUp, pause: latePauseFromApi(catchUpPause), resumedAt: catchUpResumedAt },
    slotsTakenAt: given,
  } as unknown as RunFacts;
  // `runs-as-facts.ts` converts the phases of hubs before 0.5.0, whose runs have no stage.
  if ("because" in phase && "stage" in same) {
    const verdict = phase.kind === "paused" ? pauses.find((pause) => "verdict" in pause)?.verdict : undefined;
    run.phase = { ...phase, because: reasonOfPhase(phase.because, verdict) };
  }
  if (revert !== undefined) run.revert = { ...revert, because: reasonFromApi(revert.because) };
  if (isRenamed) run.renamed = { stoppedAs };
  if (superseded !== undefined) run.superseded = { by: superseded.by || null, at: superseded.at };
  return run;
}

/**
 * The API's form lacks some figures of a gate's verdict, and had no kind for losses and restarts.
 * The gate's pause has the whole verdict.
 */
function reasonOfPhase(because: ApiReason, verdict: Reason | undefined): Reason {
  const reason = reasonFromApi(because);
  if (verdict === undefined) return reason;
  if (reason.kind === verdict.kind) return verdict;
  const isDisguised = reason.kind === "person" && reason.who === "hub";
  return isDisguised && (verdict.kind === "losses" || verdict.kind === "restarted") ? verdict : reason;
}

function latePauseFromApi(because: ApiReason | undefined): LateSites["pause"] {
  if (because === undefined) return null;
  if (because.kind === "person" && because.crashes) return { kind: "crashes", message: because.reason };
  return { kind: "gate", verdict: reasonFromApi(because) };
}

function pauseFromApi(kind: Pause["kind"], because: ApiReason): Pause {
  if (kind === "gate" || because.kind !== "person") return { kind: "gate", verdict: reasonFromApi(because) };
  return kind === "person" ? { kind, who: because.who, reason: because.reason } : { kind, message: because.reason };
}
