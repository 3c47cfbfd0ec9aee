/** This file finds commits of `main`, and says how far each one has come in its rollouts. */

import type { CommitList, CommitStage, CommitState } from "../../../shared/contract/api/commits.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { searchTerms } from "../../../shared/texts/search-terms.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { MainCommit } from "../../repository/repository-state.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { isRollbackRun, keepsVersions } from "../../rollout/model/purpose.ts";
import { hasEnded, isStopped } from "../../rollout/model/run.ts";
import { FAILURES } from "../../rollout/model/site-progress.ts";
import { runSchedules, type Schedule } from "../runs/run-schedules.ts";
import { type RunSnapshot, type Snapshot } from "../snapshot.ts";
import { authored, causesIn } from "./authored-commits.ts";
import { knownVersions } from "./known-versions.ts";
import { runsInAccounts, versionAccounts } from "./version-accounts.ts";
import { waitingMerges, waitingStage } from "./waiting-stage.ts";

const MAX_COMMITS = 10;
const FIRST_SITES = 4;

interface Facts {
  snapshot: Snapshot;
  /** Has the runs of each rollout that has not ended, oldest first. */
  rollouts: readonly { last: RunSnapshot; runs: readonly AnyRun[] }[];
  /** Gives the position in `main`, where the newest commit is 0 and an unknown one is infinite. */
  indexOf(commit: string): number;
  scheduleOf(seen: RunSnapshot): Schedule | null;
}

/**
 * `search` is the start of a hash, or words of a message or of an author's name. A person with a
 * limited role finds only the commits of the rollouts that they may see.
 */
export function findCommits(search: string, snapshot: Snapshot, isLimited: boolean): CommitList {
  const facts = factsOf(snapshot);
  const changed = changedFolders(facts);
  const started = new Set(facts.rollouts.flatMap(({ runs }) => runs.map(({ commit }) => commit)));
  const names = knownVersions(snapshot);
  const terms = searchTerms(search.toLowerCase());
  const commits = snapshot.mainCommits
    .filter((commit) => matches(commit, terms))
    .filter(({ id }) => !isLimited || changed.has(id) || started.has(id))
    .slice(0, MAX_COMMITS)
    .map((commit) => {
      const stages = stagesOf(commit.id, changed.get(commit.id), facts).map((stage) => stageView(stage, names));
      const isPartial = stages.some(({ bundle }) => versionAccounts(snapshot).isPartial(bundle)) || undefined;
      return { ...authored(commit), stages, isPartial };
    });
  return { now: formatTimestamp(snapshot.now), commits };
}

/** Returns the sites that run a version with the commit whose id begins with `prefix`. */
export function sitesWithCommit(prefix: string, rollout: string | undefined, snapshot: Snapshot): Set<string> {
  const commit = snapshot.mainCommits.find(({ id }) => id.startsWith(prefix));
  if (commit === undefined) return new Set();
  const facts = factsOf(snapshot);
  const stages = stagesOf(commit.id, changedFolders(facts).get(commit.id), facts);
  const wanted = stages.filter((stage) => (rollout ?? stage.rollout) === stage.rollout);
  return new Set(wanted.flatMap(({ reached }) => reached.map(({ id }) => id)));
}

function factsOf(snapshot: Snapshot): Facts {
  const indexes = new Map(snapshot.mainCommits.map(({ id }, index) => [id, index]));
  const byRollout = Map.groupBy(runsInAccounts(snapshot), ({ rollout }) => rollout);
  return {
    snapshot,
    rollouts: [...new Map(snapshot.runs.map((seen) => [seen.run.rollout, seen]))]
      .filter(([, { run }]) => !hasEnded(run))
      .map(([name, last]) => ({ last, runs: byRollout.get(name)?.filter((run) => !keepsVersions(run)) ?? [] })),
    indexOf: (commit) => indexes.get(commit) ?? Number.POSITIVE_INFINITY,
    scheduleOf: runSchedules(snapshot),
  };
}

function matches({ id, version, author, links }: MainCommit, terms: readonly string[]): boolean {
  const search = terms.join(" ");
  const brought = links?.brought ?? [];
  const ids = [id, links?.merged ?? "", ...brought.map((each) => each.id)];
  if (search.length >= 4 && ids.some((each) => each.startsWith(search))) return true;
  const texts = [
    [version, links?.title, links?.body, author?.name].join(" "),
    ...brought.map(({ subject }) => subject),
  ];
  return texts.some((text) => terms.every((term) => text.toLowerCase().includes(term)));
}

/** Has for each bundle the folders that a commit has changed. A hotfix has a folder of its own. */
type Folders = Map<string, Set<string>>;

function changedFolders({ snapshot, rollouts, indexOf }: Facts): Map<string, Folders> {
  const changed = new Map<string, Folders>();
  const add = (commit: string, bundle: string, path: string): void => {
    const folders: Folders = changed.get(commit) ?? new Map();
    changed.set(commit, folders.set(bundle, (folders.get(bundle) ?? new Set<string>()).add(path)));
  };
  for (const [bundle, own] of Map.groupBy(rollouts, ({ last }) => last.run.target.bundle)) {
    const sources = sourcesOf(bundle, snapshot);
    for (const { last, runs } of own) {
      for (const { merge, path } of waitingMerges(last.run.rollout, bundle, snapshot)) add(merge, bundle, path);
      for (const [index, commit] of snapshot.mainCommits.entries()) {
        const causes = causesIn(commit, last.run.rollout);
        if (causes.length === 0) continue;
        // If two releases came between two polls of the hub, the first one has no run.
        const run = runs.find((each) => each.commit === commit.id);
        const source = sources.findLast((each) =>
          run ? run.target.digest.startsWith(each.digest) : indexOf(each.commit) >= index,
        );
        for (const cause of causes) add(cause, bundle, source?.path ?? "");
      }
    }
    // A version of another folder may have been built from the same commit by chance.
    for (const { commit, path } of sources) if (!changed.get(commit)?.has(bundle)) add(commit, bundle, path);
  }
  return changed;
}

function sourcesOf(bundle: string, { bundles }: Snapshot): { digest: string; commit: string; path: string }[] {
  return [...(bundles.get(bundle)?.values() ?? [])].flatMap((version) =>
    version.kind === "accepted" ? { digest: shortenDigest(version.digest), ...version.publication.source } : [],
  );
}

/** `reached` has the sites that run a version with the commit. */
type Stage = Omit<CommitStage, "sites" | "running" | "first"> & { reached: readonly FleetMember[] };

function stageView({ reached, ...stage }: Stage, names: ReadonlyMap<string, string>): CommitStage {
  const byVersion = Map.groupBy(reached, ({ site }) => names.get(itemOf(site, stage.bundle)?.digest ?? "") ?? "");
  const running = Array.from(byVersion, ([version, sites]) => ({ version, sites: sites.length }));
  const ids = reached.map(({ id }) => id);
  return {
    ...stage,
    sites: reached.length,
    running: running.toSorted((a, b) => b.sites - a.sites),
    first: ids.toSorted().slice(0, FIRST_SITES),
  };
}

function stagesOf(commit: string, folders: Folders | undefined, facts: Facts): Stage[] {
  const { snapshot, rollouts, indexOf } = facts;
  const follows = (other: string): boolean => indexOf(other) <= indexOf(commit);
  const isOwn = (run: AnyRun): boolean =>
    run.commit === commit || causesIn(snapshot.mainCommits[indexOf(run.commit)], run.rollout).includes(commit);
  const stages = rollouts.flatMap(({ last, runs }): Stage[] => {
    const {
      rollout,
      target: { bundle },
    } = last.run;
    const paths = folders?.get(bundle);
    const isOfContent = paths !== undefined;
    if (!isOfContent && !runs.some(isOwn)) return [];
    const built = new Set(
      sourcesOf(bundle, snapshot).flatMap((each) => (follows(each.commit) && paths?.has(each.path) ? each.digest : [])),
    );
    // A merge that edits the file too starts a run of the old version, before the job has released.
    const isOnlyOfFile = (run: AnyRun): boolean => built.size > 0 && run.commit === commit;
    // A change of the rollout file is in all later runs, unless one of them is a rollback.
    const hasCommit = (run: AnyRun): boolean =>
      (isOwn(run) && !isOnlyOfFile(run)) ||
      (isOfContent ? built.has(shortenDigest(run.target.digest)) : follows(run.commit) && !isRollbackRun(run));
    const targets = new Set(
      runs.filter(hasCommit).map(({ target }) => `${shortenDigest(target.digest)} ${target.values}`),
    );
    const members = snapshot.members.filter(
      ({ id, retired }) => !retired && (last.run.sites.get(id)?.outcome ?? "ineligible") !== "ineligible",
    );
    const reached = members.filter(({ site }) => {
      const item = itemOf(site, bundle);
      if (item?.state !== "committed" && item?.state !== "reverted") return false;
      return built.has(item.digest) || targets.has(`${item.digest} ${item.values}`);
    });
    const progress = progressOf(runs, hasCommit, facts);
    const waiting = progress.state === "absent" ? waitingStage(last, built, snapshot) : undefined;
    return [{ bundle, rollout, ...(waiting ?? progress), reached, of: members.length }];
  });
  const order = ({ bundle, end, waitsFor }: Stage): string =>
    `${bundle} ${end ?? `later ${waitsFor?.kind === "rollout"}`}`;
  return stages.toSorted((a, b) => order(a).localeCompare(order(b)) || a.rollout.localeCompare(b.rollout));
}

function progressOf(
  runs: readonly AnyRun[],
  hasCommit: (run: AnyRun) => boolean,
  { snapshot, scheduleOf }: Facts,
): Pick<CommitStage, "run" | "version" | "failed" | "end" | "waitsFor"> & { state: CommitState } {
  const hasStopped = (run: AnyRun): boolean => isStopped(run) || versionAccounts(snapshot).isReverted(run);
  const unbroken = runs.slice(runs.findLastIndex((run) => !hasCommit(run)) + 1);
  const run = unbroken.find((each) => each.stage.kind === "completed" && !hasStopped(each)) ?? runs.findLast(hasCommit);
  if (run === undefined || (unbroken.length === 0 && !hasStopped(run))) return { state: "absent", end: null };
  const named = { run: run.id, version: run.target.version };
  if (hasStopped(run)) return { state: "stopped", ...named, end: null };
  const seen = snapshot.runs.find((each) => each.run === run);
  const failed = [...(seen?.run.sites ?? [])].filter(([, { outcome }]) => FAILURES.has(outcome)).length || undefined;
  if (run.stage.kind === "completed") return { state: "done", ...named, failed, end: formatTimestamp(run.stage.at) };
  const { end = null, waitsFor } = (seen && scheduleOf(seen)) ?? {};
  return { state: "rolling", ...named, failed, end, waitsFor };
}
