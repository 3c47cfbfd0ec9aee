/**
 * The API has a closed list of reasons for a pause, because `skerry` refuses a reason that it does
 * not know. This file says under which of them each cause appears, for clients of all releases.
 */

import type { PauseReason, RunStatus } from "../../../shared/api/run-status.ts";
import type { GateStatus } from "../model/gate-status.ts";
import type { PauseCause } from "../model/run.ts";

export function apiStatus(status: GateStatus): RunStatus {
  if (status.kind === "paused") {
    const { kind, why, also, ...rest } = status;
    return { kind, why: apiReason(why), ...(also && { also: also.map(apiReason) }), ...rest };
  }
  if (status.kind !== "completed") return status;
  const { stopped, ...rest } = status;
  return { ...rest, ...(stopped && { stopped: apiReason(stopped) }) };
}

export function apiReason(cause: PauseCause): PauseReason {
  switch (cause.kind) {
    case "gate":
      return cause.verdict;
    case "file":
      return { kind: "file", words: cause.message };
    case "person":
    case "fleet":
    case "freeze":
      return { kind: "person", who: cause.who, reason: cause.reason };
    case "crashes":
      return { kind: "person", who: "hub", reason: cause.message, crashes: true };
    case "elsewhere":
      return { kind: "person", who: "hub", reason: cause.message, elsewhere: true };
    case "restore":
    case "mirror":
      return { kind: "person", who: "hub", reason: cause.message };
    case "staging":
    case "stopped":
      return { kind: "person", who: `rollout ${cause.rollout}`, reason: cause.message };
  }
}

/** The database has only the released reason of a phase, and of a pause for late sites. */
export function isForCrashes(why: PauseReason): boolean {
  return why.kind === "person" && why.crashes === true;
}

export function personOf(why: PauseReason): string | null {
  return why.kind === "person" && !isForCrashes(why) && !why.elsewhere ? why.who : null;
}

/** The API names this as the successor of a run whose rollout has ended. */
export const NO_SUCCESSOR = "";
