/**
 * Released versions of `skerry` refuse reasons that they do not know, so the API shows newer causes
 * as one of the old reasons. The hub itself decides only by the true cause.
 */
import type { PauseReason } from "../../common/contract/run-status.ts";
import type { PauseCause } from "../model/run.ts";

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

export function isForCrashes(why: PauseReason | null | undefined): boolean {
  return why?.kind === "person" && why.crashes === true;
}

/** The API names this as the successor of a run whose rollout has ended. */
export const NO_SUCCESSOR = "";
