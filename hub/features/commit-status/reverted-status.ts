/**
 * A rollout's own status is on the commit of its last run. If a version is reverted after a later
 * run has begun, its commits get the status `skerry/<rollout>/reverted`, or they would stay green.
 */
import { stopText } from "../../../shared/texts/fate-text.ts";
import type { CommitStatus } from "../../store/store.ts";
import { causesIn } from "../../views/bundles/authored-commits.ts";
import { type Fate, fateView, versionAccounts } from "../../views/bundles/version-accounts.ts";
import type { Snapshot } from "../../views/snapshot.ts";

const SUFFIX = "/reverted";
/** Each of these commits costs the hub one request. */
const MAX_COMMITS = 20;

/** Returns the statuses of each rollout's newest revert, unless they have been sent. */
export function unsentRevertedStatuses(snapshot: Snapshot, sent: ReadonlyMap<string, CommitStatus>): CommitStatus[] {
  const byRollout = Map.groupBy(snapshot.runs, ({ run }) => run.rollout);
  return [...byRollout].flatMap(([name, runs]): CommitStatus[] => {
    const rollout = `${name}${SUFFIX}`;
    const before = sent.get(rollout);
    const last = runs.at(-1)?.run;
    // Most rollouts have no recent revert, and so need not read their history.
    if (last === undefined || (before?.state !== "failure" && runs.every(({ run }) => !run.revert))) return [];
    const fates = versionAccounts(snapshot)
      .fatesIn(last.target.bundle, name)
      .filter(({ state, run }) => state === "reverted" && run.stage.kind === "completed" && run.id !== last.id);
    const reverted = new Set(fates.flatMap((fate) => commitsOf(fate, snapshot)));
    const isKnown = (commit: string): boolean => snapshot.mainCommits.some(({ id }) => id === commit);
    const marked = before?.state === "failure" ? [before.commit, ...(before.merges ?? [])] : [];
    const [lifted, ...others] = marked.filter((commit) => isKnown(commit) && !reverted.has(commit));
    if (lifted !== undefined)
      return [{ rollout, commit: lifted, merges: others, state: "success", words: "The version was started again." }];
    const at = Math.max(...fates.map(({ stop }) => stop?.at ?? 0));
    const newest = fates.filter(({ stop }) => stop?.at === at);
    const [commit, ...merges] = newest.flatMap((fate) => commitsOf(fate, snapshot)).slice(0, MAX_COMMITS);
    if (newest[0] === undefined || commit === undefined) return [];
    const words = `Reverted ${stopText(fateView(newest[0]))}`;
    return before?.commit === commit && before.words === words
      ? []
      : [{ rollout, commit, merges, state: "failure", words }];
  });
}

/** A Git host would refuse a commit that it does not have, so only those of `main` count. */
function commitsOf({ run, rollout }: Fate, { mainCommits }: Snapshot): string[] {
  const own = mainCommits.find(({ id }) => id === run.commit);
  return own === undefined
    ? []
    : [own.id, ...causesIn(own, rollout).filter((id) => mainCommits.some((each) => each.id === id))];
}
