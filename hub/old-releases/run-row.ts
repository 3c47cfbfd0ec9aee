/**
 * The row of a run has the flat fields that released hubs wrote, and leaves out what is empty. This
 * file translates between that row and the model of `hub/rollout`.
 */
import type { FinishedJob, PauseReason } from "../../shared/api/run-status.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import { type Purpose, type Repeats, repeatsFor, withRepeats } from "../rollout/model/purpose.ts";
import type { Reason } from "../rollout/model/reason.ts";
import { type LateSites, type Pause, type Run, type SiteRules, UNTOUCHED } from "../rollout/model/run.ts";
import { apiReason, NO_SUCCESSOR, reasonOfPause } from "../rollout/status/api-status.ts";
import { reasonOf } from "../rollout/status/reasons.ts";

/** A live run and the summary of an archived run both have these facts. */
type RunFacts = Omit<Run, "spec" | "plan" | "sites">;

/** A row has the reason of a phase or of a revert in the form of the API. */
type Released<Fact> = Fact extends { because: unknown } ? Omit<Fact, "because"> & { because: PauseReason } : Fact;

/** Lists the fields whose name or form differs from the model. */
interface RunRow {
  startedAt: number;
  phase: Released<Run["phase"]>;
  revert?: Released<Run["revert"]>;
  back: boolean;
  keepsVersions?: true;
  repeats?: Repeats;
  provenFrom?: number;
  ran?: readonly FinishedJob[];
  confirmedIn?: number;
  place?: number;
  isRenamed?: true;
  stoppedAs?: string;
  /** Hubs before 0.11.0 also wrote the pause of a gate in the form of the API. */
  pauses?: readonly ({ kind: Pause["kind"]; because: PauseReason } | Extract<Pause, { kind: "gate" }>)[];
  passed?: Run["alsoReverted"];
  superseded?: { by: string; at: number };
  catchUp?: SiteRules;
  catchUpPause?: PauseReason;
  catchUpResumedAt?: number;
  given?: readonly number[];
}

export function runToRow(run: RunFacts): object {
  const { purpose, place, renamed, pauses, alsoReverted, superseded, lateSites, slotsTakenAt, ...same } = run;
  const { phase, revert } = run;
  const ofRollback = purpose.kind === "return" ? purpose : undefined;
  const row: { [Key in keyof RunRow]-?: RunRow[Key] | null | undefined } = {
    ...same,
    phase: "because" in phase ? { ...phase, because: apiReason(phase.because) } : phase,
    revert: revert && { ...revert, because: apiReason(revert.because) },
    back: purpose.kind === "return",
    keepsVersions: purpose.kind === "records" || null,
    repeats: repeatsFor(run),
    provenFrom: ofRollback?.provenFrom,
    ran: ofRollback?.jobs,
    confirmedIn: ofRollback?.confirmedIn,
    place: place === run.startedAt ? null : place,
    isRenamed: renamed && true,
    stoppedAs: renamed?.stoppedAs,
    pauses: pauses.map((pause) =>
      pause.kind === "gate" ? pause : { kind: pause.kind, because: apiReason(reasonOf(pause)) },
    ),
    passed: alsoReverted,
    superseded: superseded && { by: superseded.by ?? NO_SUCCESSOR, at: superseded.at },
    catchUp: lateSites.rules,
    catchUpPause: lateSites.pause && apiReason(reasonOf(lateSites.pause)),
    catchUpResumedAt: lateSites.resumedAt,
    given: slotsTakenAt,
  };
  const isEmpty = (value: unknown) => value == null || (Array.isArray(value) && value.length === 0);
  return Object.fromEntries(Object.entries(row).filter(([, value]) => !isEmpty(value)));
}

/** Fields that this file does not know stay, because `earlier-releases.ts` still needs them. */
export function runFromRow<Facts extends RunFacts>(row: unknown): Facts {
  const { back, keepsVersions, repeats, provenFrom = null, ran = [], confirmedIn = null, ...rest } = row as RunRow;
  const { place, isRenamed, stoppedAs = null, pauses = [], passed = [], superseded, given = [], ...others } = rest;
  const { catchUp = null, catchUpPause, catchUpResumedAt = null, ...same } = others;
  const purpose: Purpose = back
    ? { kind: "return", provenFrom, jobs: ran, confirmedIn }
    : { kind: keepsVersions ? "records" : "release" };
  const { phase, revert } = same;
  const latePause = catchUpPause ? pauseFromRow("crashes" in catchUpPause ? "crashes" : "gate", catchUpPause) : null;
  const translated = {
    // `earlier-releases.ts` converts the phases of hubs before 0.5.0, whose rows have no stage.
    ...("because" in phase &&
      "stage" in same && { phase: { ...phase, because: reasonFromRow(phase.because, pauses) } }),
    ...(revert && { revert: { ...revert, because: reasonOfPause(revert.because) } }),
    purpose: withRepeats(purpose, repeats),
    place: place ?? same.startedAt,
    ...(isRenamed && { renamed: { stoppedAs } }),
    pauses: pauses.map((pause) => ("because" in pause ? pauseFromRow(pause.kind, pause.because) : pause)),
    alsoReverted: passed,
    ...(superseded && { superseded: { ...superseded, by: superseded.by === NO_SUCCESSOR ? null : superseded.by } }),
    lateSites: { rules: catchUp, pause: latePause as LateSites["pause"], resumedAt: catchUpResumedAt },
    slotsTakenAt: given,
  } satisfies Partial<RunFacts>;
  return { ...UNTOUCHED, ...same, ...translated } as unknown as Facts;
}

/** The API's form lacks some figures of a gate's verdict, but the gate's pause has them all. */
function reasonFromRow(because: PauseReason, pauses: NonNullable<RunRow["pauses"]>): Reason {
  const verdict = pauses.find((pause) => "verdict" in pause)?.verdict;
  return verdict !== undefined && equalJson(apiReason(verdict), because) ? verdict : reasonOfPause(because);
}

function pauseFromRow(kind: Pause["kind"], because: PauseReason): Pause {
  if (kind === "gate" || because.kind !== "person") return { kind: "gate", verdict: reasonOfPause(because) };
  return kind === "person" ? { kind, who: because.who, reason: because.reason } : { kind, message: because.reason };
}
