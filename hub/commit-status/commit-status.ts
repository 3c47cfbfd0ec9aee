import { assertNever } from "../../shared/errors.ts";
import { describeHealth, NONE_UNHEALTHY } from "../common/texts/site-health.ts";
import { describePause } from "../rollout/pause-text.ts";
import { joinSentences } from "../rollout/run-status.ts";
import type { CommitStatus } from "../store/store.ts";
import { type FleetFacts, fleetFacts, nextStep, runHealth } from "../views/run-summary.ts";
import type { RunSnapshot, Snapshot } from "../views/snapshot.ts";

const COMMIT = /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/;

/**
 * Each rollout has one status, on the commit that last changed its file. Returns the statuses that
 * differ from those already sent.
 *
 * A Git host accepts only a limited number of statuses for a commit, and the health of a large
 * fleet changes all the time. A status is therefore sent only when the run changes, and once more
 * when the last unhealthy site of a stopped run has recovered.
 */
export function unsentStatuses(snapshot: Snapshot, sent: ReadonlyMap<string, CommitStatus>): CommitStatus[] {
  const lastRuns = new Map(snapshot.runs.map((seen) => [seen.run.rollout, seen]));
  let fleet: FleetFacts | undefined;
  return snapshot.rollouts.flatMap(({ name: rollout, commit, sha256, refused }): CommitStatus[] => {
    if (sha256 === null || !COMMIT.test(commit)) return [];
    const before = sent.get(rollout)?.commit === commit ? sent.get(rollout) : undefined;
    if (refused !== null) return before?.words === refused ? [] : [{ rollout, commit, state: "error", words: refused }];
    const seen = lastRuns.get(rollout);
    if (seen === undefined) return [];
    const [state, happened] = stateOf(seen);
    const text = joinSentences([happened, nextStep(seen)]);
    const isSent = before?.state === state && before.words.endsWith(text);
    if (isSent && (state !== "failure" || before.words.startsWith(NONE_UNHEALTHY))) return [];
    fleet ??= fleetFacts(snapshot);
    const health = runHealth(seen.run, fleet);
    return isSent && health.unhealthy > 0
      ? []
      : [{ rollout, commit, state, words: `${describeHealth(health)} ${text}` }];
  });
}

/** GitHub shows only 140 characters, so these sentences are shorter than those in the web UI. */
function stateOf({ run: { id, phase, plan, target } }: RunSnapshot): [CommitStatus["state"], string] {
  const version = `${target.bundle} ${target.version}`;
  switch (phase.kind) {
    case "planned":
      return ["pending", `${id} waits to start with ${version}`];
    case "preparing":
      return ["pending", `In ${id}, sites are preparing ${version}`];
    case "rolling": {
      const wave = `wave "${plan.waves[phase.wave]?.name}" (${phase.wave + 1} of ${plan.waves.length})`;
      return ["pending", `${id} is rolling ${version} out to ${wave}`];
    }
    case "paused":
      return [
        phase.because.kind === "person" ? "pending" : "failure",
        `Paused ${describePause(phase.because, { partial: true })}`,
      ];
    case "completed":
      return ["success", `${id} has completed with ${version}`];
    case "reverting":
    case "reverted":
      return ["failure", `${id} is ${phase.kind} ${describePause(phase.because, { partial: true })}`];
    case "aborted":
      return ["failure", `${id} was aborted by ${phase.who}: ${phase.reason}`];
    case "superseded":
      return ["failure", `${id} was superseded by ${phase.by}`];
    default:
      return assertNever(phase);
  }
}
