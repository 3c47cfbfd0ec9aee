/** This file finds commits of `main`, and says how far each one has come in its rollouts. */

import type { CommitList, CommitStage, CommitState } from "../../../shared/api/commits.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { MainCommit } from "../../repository/repository-state.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { isReturn, keepsVersions } from "../../rollout/model/purpose.ts";
import { hasEnded, isStopped } from "../../rollout/model/run.ts";
import { runSchedules, type Schedule } from "../runs/run-schedules.ts";
import { allRuns, type RunSnapshot, type Snapshot } from "../snapshot.ts";
import { authored, causesIn } from "./authored-commits.ts";

const MAX_COMMITS = 10;

interface Facts {
  snapshot: Snapshot;
  /** Has the runs of each rollout that has not ended, oldest first. */
  rollouts: readonly { last: RunSnapshot; runs: readonly AnyRun[] }[];
  /** Gives the position in `main`, where the newest commit is 0 and an unknown one is infinite. */
  indexOf(commit: string): number;
  scheduleOf(seen: RunSnapshot): Schedule | null;
}

/**
 * `search` is the start of a hash, or words of a subject or of an author's name. A person with a
 * limited role finds only the commits of the rollouts that they may see.
 */
export function findCommits(search: string, snapshot: Snapshot, isLimited: boolean): CommitList {
  const indexes = new Map(snapshot.mainCommits.map(({ id }, index) => [id, index]));
  const byRollout = Map.groupBy(allRuns(snapshot), ({ rollout }) => rollout);
  const facts: Facts = {
    snapshot,
    rollouts: [...new Map(snapshot.runs.map((seen) => [seen.run.rollout, seen]))]
      .filter(([, { run }]) => !hasEnded(run))
      .map(([name, last]) => ({ last, runs: byRollout.get(name)?.filter((run) => !keepsVersions(run)) ?? [] })),
    indexOf: (commit) => indexes.get(commit) ?? Number.POSITIVE_INFINITY,
    scheduleOf: runSchedules(snapshot),
  };
  const [changed, started] = [
    changedBundles(facts),
    new Set(facts.rollouts.flatMap(({ runs }) => runs.map(({ commit }) => commit))),
  ];
  const commits = snapshot.mainCommits
    .filter((commit) => matches(commit, search.trim().toLowerCase()))
    .filter(({ id }) => !isLimited || changed.has(id) || started.has(id))
    .slice(0, MAX_COMMITS)
    .map((commit) => ({ ...authored(commit), stages: stagesOf(commit.id, changed.get(commit.id), facts) }));
  return { now: formatTimestamp(snapshot.now), commits };
}

function matches({ id, version, author, links }: MainCommit, search: string): boolean {
  if (search.length >= 4 && (id.startsWith(search) || links?.merged?.startsWith(search))) return true;
  const text = [version, links?.title, author?.name].join(" ").toLowerCase();
  return search.split(/\s+/).every((word) => text.includes(word));
}

/** Gives for each commit the bundles whose content it has changed. */
function changedBundles({ snapshot, rollouts }: Facts): Map<string, Set<string>> {
  const changed = new Map<string, Set<string>>();
  const add = (commit: string, bundle: string) =>
    changed.set(commit, (changed.get(commit) ?? new Set<string>()).add(bundle));
  for (const {
    last: { run },
  } of rollouts) {
    const { bundle } = run.target;
    for (const commit of snapshot.mainCommits) for (const cause of causesIn(commit, run.rollout)) add(cause, bundle);
    for (const { commit } of sourcesOf(bundle, snapshot)) add(commit, bundle);
  }
  return changed;
}

function sourcesOf(bundle: string, { bundles }: Snapshot): { digest: string; commit: string }[] {
  return [...(bundles.get(bundle)?.values() ?? [])].flatMap((version) =>
    version.kind === "accepted"
      ? { digest: shortenDigest(version.digest), commit: version.publication.source.commit }
      : [],
  );
}

function stagesOf(commit: string, bundles: ReadonlySet<string> | undefined, facts: Facts): CommitStage[] {
  const { snapshot, rollouts, indexOf } = facts;
  const follows = (other: string): boolean => indexOf(other) <= indexOf(commit);
  const isOwn = (run: AnyRun): boolean =>
    run.commit === commit || causesIn(snapshot.mainCommits[indexOf(run.commit)], run.rollout).includes(commit);
  const stages = rollouts.flatMap(({ last, runs }): CommitStage[] => {
    const {
      rollout,
      target: { bundle },
    } = last.run;
    const isOfContent = bundles?.has(bundle) === true;
    if (!isOfContent && !runs.some(isOwn)) return [];
    const built = new Set(sourcesOf(bundle, snapshot).flatMap((each) => (follows(each.commit) ? each.digest : [])));
    // A change of the rollout file is in all later runs, unless one of them is a rollback.
    const hasCommit = (run: AnyRun): boolean =>
      isOwn(run) || (isOfContent ? built.has(shortenDigest(run.target.digest)) : follows(run.commit) && !isReturn(run));
    const targets = new Set(
      runs.filter(hasCommit).map(({ target }) => `${shortenDigest(target.digest)} ${target.values}`),
    );
    const members = snapshot.members.filter(
      ({ id, retired }) => !retired && (last.run.sites.get(id)?.outcome ?? "ineligible") !== "ineligible",
    );
    const running = members.filter(({ site }) => {
      const item = itemOf(site, bundle);
      if (item?.state !== "committed" && item?.state !== "reverted") return false;
      return built.has(item.digest) || targets.has(`${item.digest} ${item.values}`);
    });
    return [{ bundle, rollout, ...progressOf(runs, hasCommit, facts), sites: running.length, of: members.length }];
  });
  const order = ({ bundle, end, waitsFor }: CommitStage): string =>
    `${bundle} ${end ?? `later ${waitsFor?.kind === "rollout"}`}`;
  return stages.toSorted((a, b) => order(a).localeCompare(order(b)) || a.rollout.localeCompare(b.rollout));
}

function progressOf(
  runs: readonly AnyRun[],
  hasCommit: (run: AnyRun) => boolean,
  { snapshot, scheduleOf }: Facts,
): Pick<CommitStage, "run" | "version" | "end" | "waitsFor"> & { state: CommitState } {
  const unbroken = runs.slice(runs.findLastIndex((run) => !hasCommit(run)) + 1);
  const run = unbroken.find((each) => each.stage.kind === "completed" && !isStopped(each)) ?? runs.findLast(hasCommit);
  if (run === undefined) return { state: "absent", end: null };
  const named = { run: run.id, version: run.target.version };
  if (unbroken.length === 0 || isStopped(run)) return { state: "stopped", ...named, end: null };
  if (run.stage.kind === "completed") return { state: "done", ...named, end: formatTimestamp(run.stage.at) };
  const seen = snapshot.runs.find((each) => each.run === run);
  const { end = null, waitsFor } = (seen && scheduleOf(seen)) ?? {};
  return { state: "rolling", ...named, end, waitsFor };
}
