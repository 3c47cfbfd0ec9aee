import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { targetName } from "../../../shared/texts/labels.ts";
import type { Reason } from "../model/reason.ts";
import { hasEnded, openWave, type Run } from "../model/run.ts";
import { whoPaused } from "./blocker-reasons.ts";
import { describePause, pauseDetails, reasonOf } from "./reasons.ts";
import { describeRollback } from "./run-status.ts";

/** Describes an event of a run for people to read. */
export interface RunNotice {
  message: string;
  site: string | null;
  code: ErrorCode | null;
  who?: string;
}

const FAILED: Partial<Record<SiteOutcome, string>> = {
  failed: "failed",
  reverted: "failed and was rolled back",
  timedOut: "timed out",
};

/** Each new phase, wave and failed site gets exactly one notice. */
export function noticesOf(before: Run, after: Run): RunNotice[] {
  const failures: RunNotice[] = [];
  for (const index of after.sites.changedSince(before.sites)) {
    const { outcome, code, rollbackTo, notReady, isExcusable } = after.sites.at(index);
    const failure = notReady === true ? "is not ready" : FAILED[outcome];
    const isRolledBack = rollbackTo !== undefined && outcome === "reverted";
    if (failure === undefined || isRolledBack) continue;
    if (index < before.sites.size && before.sites.at(index).outcome === outcome) continue;
    const excuse = isExcusable ? ", but the same workload was unhealthy before the update" : "";
    const message = `${after.id}: ${targetName(after.target)} ${failure}${excuse}`;
    failures.push({ message, site: after.sites.idAt(index), code });
  }
  const news = describeChange(before, after);
  if (news === null) return failures;
  const message = after.spec.lane === "emergency" ? `EMERGENCY ${news}` : news;
  const who = actorOf(after);
  return [...failures, { message, site: null, code: null, ...(who !== null && { who }) }];
}

/** Returns the person who brought the run into this phase. */
function actorOf({ phase }: Run): string | null {
  if (phase.kind === "aborted") return phase.who;
  return "because" in phase ? whoPaused(phase.because) : null;
}

function describeChange(before: Run, after: Run): string | null {
  const { id, phase, plan, target, revert } = after;
  const [was, wave] = [openWave(before), openWave(after)];
  if (was !== null && wave !== null && wave < was) {
    return `${id}: site records have new values, so wave ${plan.waves[wave]?.name} gets them first`;
  }
  const { pause } = after.lateSites;
  if (pause !== null && before.lateSites.pause === null) {
    const cause = pause.kind === "crashes" ? "it crashes too often" : "too many have failed";
    const message = `${id}: no further site catches up to ${target.version}, because ${cause}`;
    return withDetails(message, reasonOf(pause));
  }
  if (hasEnded(after) && !hasEnded(before)) return `rollout ${after.rollout} has ended, because its file was deleted`;
  if (before.phase === phase) return null;
  const version = targetName(target);
  switch (phase.kind) {
    case "planned":
      return null;
    case "preparing":
      return before.stage.kind === "planned" ? `${id}: sites prepare ${version}` : null;
    case "rolling":
      return was === wave ? null : `${id}: wave ${plan.waves[phase.wave]?.name} opened`;
    case "paused":
      return withDetails(`${id} paused ${describePause(phase.because, { version })}`, phase.because);
    case "reverting":
      return revert === undefined ? null : `${id} ${describeRollback(revert, after)}`;
    case "reverted":
      return before.phase.kind === "reverted" ? null : `${id} reverted`;
    case "completed":
      return `${id} completed`;
    case "aborted":
      return `${id} aborted by ${phase.who}: ${phase.reason}`;
    case "superseded":
      return `${id} superseded by ${phase.by}`;
  }
}

function withDetails(message: string, why: Reason): string {
  return [message, ...pauseDetails(why).map(({ text }) => text)].join(". ");
}
