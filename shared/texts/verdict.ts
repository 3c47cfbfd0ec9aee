import type { RunView, Verdict } from "../api/fleet.ts";
import type { RunStatus } from "../api/run-status.ts";

type Blockers = readonly { kind: string }[];

/** These blockers mean that something has gone wrong, and not that somebody has chosen to wait. */
const FAILING: ReadonlySet<string> = new Set(["gate", "elsewhere", "crashes", "file", "staging", "stopped"]);
const ENDING_BY_THEMSELVES: ReadonlySet<string> = new Set(["freeze", "mirror", "after", "queued"]);
const STOPPED: ReadonlySet<RunStatus["kind"]> = new Set(["reverting", "reverted", "aborted"]);

/** Judges a run by its status, and by the given blockers alone. */
export function judgeByBlockers({ status, blockers = [] }: { status: RunStatus; blockers?: Blockers }): Verdict {
  if ("conflict" in status) return { hasFailed: true, needsPerson: true };
  if (status.kind !== "paused") return { hasFailed: STOPPED.has(status.kind), needsPerson: status.kind === "approval" };
  return {
    hasFailed: blockers.some(({ kind }) => FAILING.has(kind)),
    needsPerson: blockers.some(({ kind }) => !ENDING_BY_THEMSELVES.has(kind)),
  };
}

/** Returns the hub's verdict, or judges the run if it is archived. */
export function verdictOf(run: Pick<RunView, "because" | "blockers" | "verdict">): Verdict {
  return run.verdict ?? judgeByBlockers({ status: run.because, blockers: blockersOf(run) });
}

/** An archived run has no blockers. */
export function blockersOf({ blockers = [] }: Pick<RunView, "blockers">): Blockers {
  return blockers;
}
