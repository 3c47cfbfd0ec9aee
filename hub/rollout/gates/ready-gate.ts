import type { PauseReason, RunStatus } from "../../../shared/api/run-status.ts";
import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { minCount, quorumSize } from "../../../shared/waves/percent.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import type { Run } from "../model/run.ts";
import { NEVER_COUNTED, UNAVAILABLE } from "../model/site-progress.ts";
import { notCounted } from "./wave-gate.ts";

const UNDECIDED: readonly SiteOutcome[] = ["pending", "preparing"];

export type ReadyVerdict =
  | { kind: "pass" }
  | { kind: "pause"; because: PauseReason }
  | { kind: "wait"; because: Extract<RunStatus, { kind: "preparing" | "quorum" }> };

/**
 * Decides whether enough sites have prepared the version for the first wave to open. Sites that are
 * offline, held, ahead, skipped or ineligible for another reason do not count.
 */
export function readyGate({ spec }: Run, counts: SiteCounts): ReadyVerdict {
  const ready = counts.count(null, ["ready"]);
  const failures = counts.count(null, ["ineligible"], ["notReady"]);
  const counted = ready + failures + counts.count(null, UNDECIDED);
  const reachable = counted + counts.count(null, UNAVAILABLE);
  if (reachable === 0) {
    return { kind: "pause", because: { kind: "nobody", wave: null, sites: counts.count(null, NEVER_COUNTED) } };
  }
  const needed = Math.max(1, minCount(spec.prepare?.ready ?? "100%", counted));
  if (counted > 0 && counted - failures < needed) {
    const failed = counts.list(null, ["ineligible"], ["notReady"]);
    return { kind: "pause", because: { kind: "notReady", failed, counted, needed } };
  }
  const absent = notCounted(null, counts);
  if (counted > 0 && ready < needed) {
    const waitingFor = counts.sample(null, UNDECIDED);
    const notReady = counts.sample(null, ["ineligible"], ["notReady"]);
    return {
      kind: "wait",
      because: { kind: "preparing", ready, of: counted, needed, waitingFor, notReady, ...absent },
    };
  }
  const quorum = quorumSize(spec.quorum, reachable);
  if (counted >= quorum) return { kind: "pass" };
  return { kind: "wait", because: { kind: "quorum", wave: null, counted, of: reachable, needed: quorum, ...absent } };
}
