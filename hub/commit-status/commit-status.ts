import { assertNever } from "../../shared/errors.ts";
import type { Run } from "../rollout/run.ts";
import { describePause } from "../rollout/run-status.ts";
import type { SeenRollout } from "../rollout/seen-rollout.ts";
import type { CommitStatus } from "../store/store.ts";

const COMMIT = /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/;

/** One for each rollout, at the commit that last changed its file. Deleted files have none. */
export function currentStatuses(rollouts: Iterable<SeenRollout>, runs: Iterable<Run>): CommitStatus[] {
  const lastRuns = new Map([...runs].map((run) => [run.rollout, run]));
  return [...rollouts].flatMap(({ name, commit, sha256, refused }): CommitStatus[] => {
    if (sha256 === null || !COMMIT.test(commit)) return [];
    if (refused !== null) return [{ rollout: name, commit, state: "error", words: refused }];
    const run = lastRuns.get(name);
    return run === undefined ? [] : [{ rollout: name, commit, ...statusOf(run) }];
  });
}

function statusOf({ id, phase, plan, target }: Run): Pick<CommitStatus, "state" | "words"> {
  const version = `${target.bundle} ${target.version}`;
  switch (phase.kind) {
    case "planned":
      return { state: "pending", words: `${id}: ${version} is waiting to start` };
    case "preparing":
      return { state: "pending", words: `${id}: sites are preparing ${version}` };
    case "rolling": {
      const wave = `wave ${plan.waves[phase.wave]?.name}, ${phase.wave + 1} of ${plan.waves.length}`;
      return { state: "pending", words: `${id}: rolling out ${version} to ${wave}` };
    }
    case "paused":
      return { state: "failure", words: `${id} paused: ${describePause(phase.because)}` };
    case "completed":
      return { state: "success", words: `${id}: ${version} completed` };
    case "reverting":
      return { state: "failure", words: `${id} is reverting: ${describePause(phase.because)}` };
    case "reverted":
      return { state: "failure", words: `${id} reverted: ${describePause(phase.because)}` };
    case "aborted":
      return { state: "failure", words: `${id} aborted by ${phase.who}: ${phase.reason}` };
    case "superseded":
      return { state: "failure", words: `${id} superseded by ${phase.by}` };
    default:
      return assertNever(phase);
  }
}
