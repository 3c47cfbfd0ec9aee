/**
 * This is the table of everything that can hold a run. A new reason needs its figures in
 * `model/reason.ts`, a row in one part of this table, and a gate in `gates/gate-list.ts`.
 */
import type { Verdict } from "../../../shared/contract/api/fleet.ts";
import type { SentenceView } from "../../../shared/contract/api/run-status.ts";
import type { RunCause } from "../../../shared/findings/fleet-findings.ts";
import { type Reason, type ReasonKind, WHOLE_RUN } from "../model/reason.ts";
import type { Pause, Phase, Run } from "../model/run.ts";
import { BLOCKER_REASONS } from "./blocker-reasons.ts";
import { PAUSE_REASONS } from "./pause-reasons.ts";
import type { Details, OwnView, PauseRow, Row, Rows } from "./reason-row.ts";
import type { Sentence } from "./sentences.ts";
import { WAIT_REASONS } from "./wait-reasons.ts";

export const REASONS: Rows<ReasonKind> = { ...BLOCKER_REASONS, ...PAUSE_REASONS, ...WAIT_REASONS };

/** A row is only given reasons of its own kind, so the type of the figures is dropped. */
export function rowOf({ kind }: Pick<Reason, "kind">): Row {
  return REASONS[kind] as Row;
}

/** Returns the reason of a pause that a run has stored. */
export function reasonOf(pause: Pause): Reason {
  return pause.kind === "gate" ? pause.verdict : { ...WHOLE_RUN, ...pause };
}

export function isPause(reason: Reason): boolean {
  return "cause" in rowOf(reason);
}

/** Returns true if the reason shows that the version does not work. */
export function blamesVersion(reason: Reason): boolean {
  return "blamesVersion" in rowOf(reason);
}

/** Returns true if the run's own gate has paused it because the version does not work. */
export function isPausedByFailures({ pauses }: Pick<Run, "pauses">): boolean {
  return pauses.some((pause) => pause.kind === "gate" && blamesVersion(pause.verdict));
}

/**
 * Returns the reasons that decide how people see the run: all its pauses, or else its first reason.
 * So an approval calls nobody while its wave still soaks.
 */
function leading(heldBy: readonly Reason[]): Reason[] {
  const pauses = heldBy.filter(isPause);
  return pauses.length > 0 ? pauses : heldBy.slice(0, 1);
}

/** Returns true if the run waits for an approval, and for nothing before that. */
export function waitsForApproval([first]: readonly Reason[]): boolean {
  return first?.kind === "approval" || first?.kind === "takeovers";
}

/**
 * Returns the reason whose counts stand for the run. That is the first one, but a mere doubt does
 * not hide a wave that is certainly broken or in conflict.
 */
export function countingReason(heldBy: readonly Reason[]): Reason | undefined {
  const [first] = heldBy;
  const isDoubt = first?.kind === "rolling-back" || (first?.kind === "suspect" && first.trouble !== "harm");
  return (isDoubt && heldBy.find(({ kind }) => kind === "broken" || kind === "conflict")) || first;
}

/** Returns null if the run does not need a person, and does not wait for sites in trouble. */
export function findingOf(heldBy: readonly Reason[]): RunCause | null {
  const found = leading(heldBy).flatMap((reason) => {
    const { finding } = rowOf(reason);
    return (typeof finding === "function" ? finding(reason) : finding) ?? [];
  });
  return found.includes("run-failed") ? "run-failed" : (found[0] ?? null);
}

const STOPPED: ReadonlySet<Phase["kind"]> = new Set(["reverting", "reverted", "aborted"]);

/**
 * Decides whether a run has failed, and whether it needs a person. The web UI, the command line,
 * alerts and commit statuses all use this answer, so that they cannot disagree.
 */
export function judgeRun({ run, heldBy }: { run: Pick<Run, "phase">; heldBy: readonly Reason[] }): Verdict {
  const finding = findingOf(heldBy);
  return {
    hasFailed: STOPPED.has(run.phase.kind) || finding === "run-failed" || finding === "run-conflict",
    needsPerson: leading(heldBy).some((reason) => ["asks", "pauses"].includes(rowOf(reason).effect)),
  };
}

export function reasonSentences(reason: Reason, details: Details): Sentence[] {
  const row = rowOf(reason);
  if ("sentences" in row) return row.sentences(reason, details).filter(Boolean);
  return [`Paused ${describePause(reason, details)}`, ...pauseDetails(reason)];
}

/** Returns a clause such as `by ada: stock-taking`. With `partial`, it has no counts of sites. */
export function describePause(
  reason: Reason,
  { version = "the version", partial = reason.partial }: { version?: string; partial?: true | undefined } = {},
): string {
  const { cause, briefly } = rowOf(reason) as PauseRow<ReasonKind>;
  return partial && briefly ? briefly(reason) : cause(reason, version);
}

/** Names the sites that caused the pause. For a limited role, `reason` may have none of them. */
export function pauseDetails(reason: Reason): SentenceView[] {
  const sentences = (rowOf(reason) as PauseRow<ReasonKind>)
    .sites?.(reason)
    .flatMap((sentence) => (typeof sentence === "string" ? { text: sentence } : sentence || []));
  return sentences?.length === 0 ? [{ text: "None of your sites is among them" }] : (sentences ?? []);
}

/** Returns the same object if the person may see all of the reason. */
export function limitReason(reason: Reason, own: OwnView): Reason {
  const figures = rowOf(reason).limited(reason, own);
  if (figures === null) return reason;
  const { kind, wave, sites } = reason;
  return { kind, wave, sites: own.sites(null).among(sites), ...figures, partial: true } as Reason;
}

/** Returns the run after a person has let it go on in spite of these reasons. */
export function withAccepted(run: Run, reasons: readonly Reason[], now: number): Run {
  return reasons.reduce((result, reason) => rowOf(reason).accept?.(result, reason, now) ?? result, run);
}
