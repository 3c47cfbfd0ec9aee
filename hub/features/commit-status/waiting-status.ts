/**
 * A merge whose version waits has changed no rollout file, so no run reports on it. It gets the
 * status `skerry/<rollout>/waiting`, which ends when the version has started or is withdrawn.
 */
import { needsPerson } from "../../../shared/promotion/decide.ts";
import { briefWaitingText } from "../../../shared/promotion/waiting-text.ts";
import type { CommitStatus } from "../../store/store.ts";
import { waitingVersions } from "../../views/runs/promotion-view.ts";
import type { Snapshot } from "../../views/snapshot.ts";

const SUFFIX = "/waiting";
/** Each of these commits costs the hub one request for every status. */
const MAX_MERGES = 20;

/** Returns what has not been sent yet, in the order in which it must be sent. */
export function unsentWaitingStatuses(snapshot: Snapshot, sent: ReadonlyMap<string, CommitStatus>): CommitStatus[] {
  if (snapshot.rolloutFiles === null) return [];
  const current = currentStatuses(snapshot);
  const ended = [...sent.values()].flatMap((before) => finalStatus(before, current.get(before.rollout), snapshot));
  const changed = [...current.values()].filter((status) => {
    const before = sent.get(status.rollout);
    return before?.words !== status.words || commitsOf(before).join() !== commitsOf(status).join();
  });
  return [...ended, ...changed];
}

function currentStatuses(snapshot: Snapshot): Map<string, CommitStatus> {
  const statuses = new Map<string, CommitStatus>();
  for (const [name, waiting] of waitingVersions(snapshot)) {
    // A Git host would refuse a commit that it does not have.
    const known = waiting.merges.filter((merge) => snapshot.mainCommits.some(({ id }) => id === merge));
    const [commit, ...merges] = [...new Set(known)].slice(0, MAX_MERGES);
    if (commit === undefined) continue;
    const rollout = `${name}${SUFFIX}`;
    const state = waiting.wait !== null && needsPerson(waiting.wait) ? "failure" : "pending";
    statuses.set(rollout, { rollout, commit, merges, state, words: briefWaitingText(waiting) });
  }
  return statuses;
}

/** Without this status, a merge would seem to wait for ever. */
function finalStatus(before: CommitStatus, current: CommitStatus | undefined, snapshot: Snapshot): CommitStatus[] {
  const { rollout, state } = before;
  if (!rollout.endsWith(SUFFIX) || state === "success") return [];
  const [commit, ...merges] = commitsOf(before).filter((each) => !current || !commitsOf(current).includes(each));
  if (commit === undefined) return [];
  const name = rollout.slice(0, -SUFFIX.length);
  const version = snapshot.rollouts.find((each) => each.name === name)?.version ?? "no version";
  const words = `rollouts/${name}.yaml names ${version} now. ${current ? "Later merges show what still waits." : "No version waits."}`;
  return [{ rollout, commit, merges, state: "success", words }];
}

function commitsOf({ commit, merges = [] }: CommitStatus): string[] {
  return [commit, ...merges];
}
