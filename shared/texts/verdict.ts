import type { FleetView, RunView, Verdict } from "../api/fleet.ts";
import type { PauseReason, RunStatus } from "../api/run-status.ts";

type Blockers = readonly { kind: string }[];

/** These blockers mean that something has gone wrong, and not that somebody has chosen to wait. */
const FAILING: ReadonlySet<string> = new Set(["gate", "elsewhere", "crashes", "file", "staging", "stopped"]);
const ENDING_BY_THEMSELVES: ReadonlySet<string> = new Set(["freeze", "mirror", "after", "queued"]);
const TAKEN_BACK: ReadonlySet<RunStatus["kind"]> = new Set(["reverting", "reverted", "aborted"]);

/**
 * Decides whether a run has failed, and whether it needs a person. The web UI, the command line,
 * alerts and commit statuses all use this answer, so that they cannot disagree.
 */
export function judgeRun({ status, blockers = [] }: { status: RunStatus; blockers?: Blockers }): Verdict {
  if ("conflict" in status) return { hasFailed: true, needsPerson: true };
  if (status.kind !== "paused")
    return { hasFailed: TAKEN_BACK.has(status.kind), needsPerson: status.kind === "approval" };
  return {
    hasFailed: blockers.some(isFailing),
    needsPerson: blockers.some(({ kind }) => !ENDING_BY_THEMSELVES.has(kind)),
  };
}

export function isFailing({ kind }: Blockers[number]): boolean {
  return FAILING.has(kind);
}

/** Returns the hub's verdict, or judges the run if the hub is older than 0.6.0. */
export function verdictOf(run: Pick<RunView, "because" | "blockers" | "verdict">): Verdict {
  return run.verdict ?? judgeRun({ status: run.because, blockers: blockersOf(run) });
}

/** Hubs before 0.6.0 send no blockers, so their kinds are recovered from the reasons of a pause. */
export function blockersOf(
  { because, blockers }: Pick<RunView, "because" | "blockers">,
  paused?: FleetView["paused"],
): Blockers {
  if (blockers !== undefined || because.kind !== "paused") return blockers ?? [];
  return [because.why, ...(because.also ?? [])].map((why) => ({ kind: kindAtOlderHub(why, paused) }));
}

function kindAtOlderHub(why: PauseReason, paused: FleetView["paused"]): string {
  if (why.kind !== "person") return why.kind === "file" ? "file" : "gate";
  const ofFleet = paused?.by.find(({ who, reason }) => who === why.who && reason === why.reason);
  if (ofFleet !== undefined) return ofFleet.isFreeze ? "freeze" : "fleet";
  return why.who === "hub" ? "restore" : "person";
}
