import { assertNever } from "../../../shared/errors.ts";
import { releaseName } from "../../../shared/texts/labels.ts";
import { describeHealth, NONE_UNHEALTHY } from "../../../shared/texts/site-health.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { describePause, judgeRun, rowOf } from "../../rollout/status/reasons.ts";
import { describeRevert } from "../../rollout/status/run-status.ts";
import { joinSentences } from "../../rollout/status/sentences.ts";
import type { CommitStatus } from "../../store/store.ts";
import { type FleetFacts, fleetFacts, nextStep, runHealth, unhealthyByBundle } from "../../views/runs/run-summary.ts";
import { whyNoRunOfFile } from "../../views/runs/standing-view.ts";
import type { RunSnapshot, Snapshot } from "../../views/snapshot.ts";
import { unsentRevertedStatuses } from "./reverted-status.ts";
import { unsentWaitingStatuses } from "./waiting-status.ts";

const COMMIT = /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/;

/**
 * Each rollout has one status, on the commit that last changed its file and on the merges that
 * caused that commit. Returns what has not been sent yet, in the order in which it must be sent.
 */
export function unsentStatuses(snapshot: Snapshot, sent: ReadonlyMap<string, CommitStatus>): CommitStatus[] {
  const ofRuns = changedStatuses(snapshot, sent).flatMap((status) => {
    const before = sent.get(status.rollout);
    const isLeftPending = before?.state === "pending" && before.commit !== status.commit;
    return [...(isLeftPending ? finalStatus(before, snapshot) : []), withMerges(status, snapshot)];
  });
  return [...ofRuns, ...unsentWaitingStatuses(snapshot, sent), ...unsentRevertedStatuses(snapshot, sent)];
}

/** A Git host would refuse a commit that it does not have, so only those of `main` count. */
function withMerges(status: CommitStatus, { rolloutFiles, mainCommits }: Snapshot): CommitStatus {
  const causes = rolloutFiles?.get(status.rollout)?.author?.causes ?? [];
  const merges = causes.filter((cause) => mainCommits.some(({ id }) => id === cause));
  return merges.length === 0 ? status : { ...status, merges };
}

/** Without this status, a merge that the next one has overtaken would look busy forever. */
function finalStatus(before: CommitStatus, { runs }: Snapshot): CommitStatus[] {
  const seen = runs.findLast(({ run }) => run.rollout === before.rollout && run.commit === before.commit);
  if (seen === undefined || stateOf(seen) === "pending") return [];
  return [{ ...before, state: stateOf(seen), words: joinSentences([describeRun(seen)]) }];
}

/**
 * A Git host accepts only a limited number of statuses for a commit, and the health of a large
 * fleet changes all the time. A status is therefore sent only when the run changes, and once more
 * when the last unhealthy site of a stopped run has recovered.
 */
function changedStatuses(snapshot: Snapshot, sent: ReadonlyMap<string, CommitStatus>): CommitStatus[] {
  const lastRuns = new Map(snapshot.runs.map((seen) => [seen.run.rollout, seen]));
  let fleet: FleetFacts | undefined;
  return snapshot.rollouts.flatMap(({ name: rollout, commit, sha256, version, refused }): CommitStatus[] => {
    if (sha256 === null || !COMMIT.test(commit)) return [];
    const before = sent.get(rollout)?.commit === commit ? sent.get(rollout) : undefined;
    if (refused !== null) return before?.words === refused ? [] : [{ rollout, commit, state: "error", words: refused }];
    const stopped = whyNoRunOfFile({ name: rollout, version }, snapshot);
    if (stopped !== null)
      return before?.state === "failure" ? [] : [{ rollout, commit, state: "failure", words: stopped }];
    const seen = lastRuns.get(rollout);
    if (seen === undefined) return [];
    const state = stateOf(seen);
    const text = joinSentences([describeRun(seen), nextStep(seen, snapshot)]);
    const isSent = before?.state === state && before.run?.summary === text;
    if (isSent && (state !== "failure" || before.run?.isHealthy)) return [];
    fleet ??= fleetFacts(snapshot);
    const health = runHealth(seen.run, fleet);
    const { bundle } = seen.run.target;
    const unhealthy = unhealthyByBundle(seen.run, fleet).find((each) => each.bundle === bundle)?.sites ?? 0;
    const isOnlyOthers = unhealthy === 0 && health.unhealthy > 0;
    const headline = isOnlyOthers ? `${NONE_UNHEALTHY} with ${bundle}.` : describeHealth({ ...health, unhealthy });
    const run = { summary: text, isHealthy: unhealthy === 0 };
    return isSent && unhealthy > 0 ? [] : [{ rollout, commit, state, words: `${headline} ${text}`, run }];
  });
}

function stateOf(seen: RunSnapshot): CommitStatus["state"] {
  const { kind } = seen.run.phase;
  if (judgeRun(seen).hasFailed || kind === "superseded") return "failure";
  return kind === "completed" ? "success" : "pending";
}

/** GitHub shows only 140 characters, so these sentences are shorter than those in the web UI. */
function describeRun({ run, heldBy }: RunSnapshot): string {
  const { id, phase, plan, target } = run;
  const version = keepsVersions(run) ? "new site records" : releaseName(target);
  switch (phase.kind) {
    case "planned":
      return `${id} waits to start with ${version}`;
    case "preparing":
      return `In ${id}, sites are preparing ${version}`;
    case "rolling": {
      const wave = `wave "${plan.waves[phase.wave]?.name}" (${phase.wave + 1} of ${plan.waves.length})`;
      return `${id} is rolling ${version} out to ${wave}`;
    }
    case "paused": {
      const failing = heldBy.find((reason) => rowOf(reason).finding === "run-failed");
      return `Paused ${describePause(failing ?? phase.because, { partial: true })}`;
    }
    case "completed":
      return `${id} has completed with ${version}`;
    case "reverting":
    case "reverted":
      return `${id} is ${phase.kind} ${describeRevert(phase.because, { partial: true })}`;
    case "aborted":
      return `${id} was aborted by ${phase.who}: ${phase.reason}`;
    case "superseded":
      return `${id} was superseded by ${phase.by}`;
    default:
      return assertNever(phase);
  }
}
