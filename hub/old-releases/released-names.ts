/**
 * Released versions of `skerry` refuse reasons and outcomes that they do not know, so the API shows
 * newer ones under an old name. This file has these translations.
 */

import type { PauseReason, RunStatus } from "../common/contract/run-status.ts";
import { type GateStatus } from "../rollout/model/gate-status.ts";
import type { PauseCause } from "../rollout/model/run.ts";
import { PENDING, type SiteVerdict } from "../rollout/model/site-progress.ts";
import type { Wait } from "../rollout/model/wait.ts";

export function releasedStatus(status: GateStatus): RunStatus {
  if (status.kind === "paused") {
    const { kind, why, also, ...rest } = status;
    return { kind, why: releasedReason(why), ...(also && { also: also.map(releasedReason) }), ...rest };
  }
  if (status.kind !== "completed") return status;
  const { stopped, ...rest } = status;
  return { ...rest, ...(stopped && { stopped: releasedReason(stopped) }) };
}

export function releasedReason(cause: PauseCause): PauseReason {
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
  return why.kind === "person" && !isForCrashes(why) ? why.who : null;
}

/** The API names this as the successor of a run whose rollout has ended. */
export const NO_SUCCESSOR = "";

/** Returns the outcome that a site shows while it waits for this reason. */
export function verdictOfWait({ reason, code, why }: Wait): SiteVerdict {
  switch (reason) {
    case "pinned":
      return { outcome: "ineligible", code: "rollback" };
    case "upgrade":
      return { outcome: "deferred", code: "assignment", why: "it has waited since the upgrade of the hub" };
    case "step":
      return { outcome: "deferred", code: "busy", why };
    case "no-step":
      return { outcome: "deferred", code: "requires", why };
    case "ineligible":
    case "ahead":
    case "held":
    case "deferred":
    case "offline":
      return { outcome: reason, code: code ?? null, why };
    default:
      return PENDING;
  }
}
