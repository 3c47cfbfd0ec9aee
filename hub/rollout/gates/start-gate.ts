import { durationMs } from "../../../shared/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { RunStatus } from "../../common/contract/run-status.ts";
import type { Run } from "../run.ts";
import { approvalsFor } from "../verb-rules.ts";

/** Why the first wave may not open yet; null if it may. */
export function startBlocker(run: Run, now: number): RunStatus | null {
  const after = precedingRollout(run, now);
  if (after !== null) return after;
  return run.behind == null ? missingApproval(run, 0) : { kind: "queued", ...run.behind };
}

/**
 * A rollout of `after` that has not completed for long enough. A return to an older version does
 * not wait.
 */
export function precedingRollout(run: Run, now: number): Extract<RunStatus, { kind: "after" }> | null {
  for (const { rollout, soak = "0" } of run.back ? [] : (run.spec.after ?? [])) {
    const completedAt = ownValue(run.promoted, rollout);
    const soakSeconds = durationMs(soak) / 1000;
    const forSeconds = completedAt === undefined ? null : Math.floor((now - completedAt) / 1000);
    if (forSeconds === null || forSeconds < soakSeconds) return { kind: "after", rollout, forSeconds, soakSeconds };
  }
  return null;
}

/** The approvals that the wave with this index lacks; null if it has them. */
export function missingApproval(run: Run, wave: number): Extract<RunStatus, { kind: "approval" }> | null {
  const { needed, given } = approvalsFor(run, wave);
  if (given.length >= needed) return null;
  const passed = run.plan.waves[wave - 1]?.name ?? null;
  return { kind: "approval", wave: passed, given: given.map(({ who }) => who), needed, notBy: run.startedBy ?? null };
}
