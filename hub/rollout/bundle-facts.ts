import { shortenDigest } from "../../shared/documents/schema-types.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { PauseEntry } from "../fleet/pause-entry.ts";
import type { Assigned } from "../fleet/site.ts";
import type { ArchivedRun } from "./archived-run.ts";
import { type Blocker, blockers } from "./blockers.ts";
import { type History, historyOf } from "./history.ts";
import { hasPause, type Run } from "./run.ts";
import type { SeenRollout } from "./seen-rollout.ts";
import { type WindowStates, windowsAt } from "./windows.ts";

/** The stored facts of the hub from which its decisions about rollouts follow. */
export interface HubFacts {
  term: number;
  /** Why nothing starts after a restore until a person resumes. Null in normal operation. */
  restored: string | null;
  fleetPauses: readonly PauseEntry[];
  files: ReadonlyMap<string, SeenRollout>;
  /** The versions in the fleet repository, without values, by short digest. */
  published: ReadonlyMap<string, Target>;
  /** Oldest first. */
  runs: ReadonlyMap<string, Run>;
  archive: ReadonlyMap<string, ArchivedRun>;
}

/** All that `desiredVersion` reads at one moment, apart from the site. */
export interface BundleFacts {
  bundle: string;
  hub: HubFacts;
  history: History;
  /** The runs of the bundle that are not archived, by id. */
  runs: ReadonlyMap<string, RunFacts>;
  /** The last run of each rollout. The rollout that began last comes first. */
  current: readonly RunFacts[];
  now: number;
  /** The same for all facts from which the same follows for a site that has not changed. */
  fingerprint: string;
  /** The part of the fingerprint on which the history depends. */
  historyKey: string;
}

export interface RunFacts {
  run: Run;
  /** The `versionKey` of its target. */
  version: string;
  blockers: readonly Blocker[];
  windows: WindowStates;
}

/**
 * `runs`: those of the bundle that are not archived. `before` only saves time: the history is made
 * from all runs that there ever were, and windows are slow to compute.
 */
export function bundleFacts(
  bundle: string,
  runs: readonly Run[],
  hub: HubFacts,
  now: number,
  before?: BundleFacts,
): BundleFacts {
  const historyKey = runs.map(historyKeyOf).join();
  const archived = () => [...hub.archive.values()].filter(({ target }) => target.bundle === bundle);
  const history = before?.historyKey === historyKey ? before.history : historyOf([...archived(), ...runs]);
  const facts = { runs, history, fleetPauses: hub.fleetPauses, files: hub.files, now };
  const all = runs.map((run): RunFacts => {
    const isCurrent = run.superseded === undefined;
    return {
      run,
      version: versionKey(run.target),
      blockers: isCurrent ? blockers(run, facts) : [],
      windows: windowsAt(isCurrent ? run.spec.windows : undefined, now, before?.runs.get(run.id)?.windows ?? null),
    };
  });
  const begunAt = ({ run }: RunFacts) => history.rollouts.get(run.rollout)?.begunAt ?? 0;
  const current = all.filter(({ run }) => run.superseded === undefined).toReversed();
  const stages = all.map(({ run, blockers: held }) => [
    run.stage,
    run.confirmedIn,
    run.provenFrom,
    held.map(({ id }) => id),
  ]);
  return {
    bundle,
    hub,
    history,
    runs: new Map(all.map((each) => [each.run.id, each])),
    current: current.toSorted((a, b) => begunAt(b) - begunAt(a)),
    now,
    fingerprint: JSON.stringify([historyKey, stages, hub.term, hub.restored, hub.fleetPauses.length]),
    historyKey,
  };
}

function historyKeyOf({ id, begunAt, stage, revert, abort, superseded }: Run): string {
  const reverted =
    revert && `${revert.because.kind} ${revert.covers} ${revert.term} ${revert.finishedAt} ${revert.isAborted}`;
  return `${id} ${begunAt} ${stage.kind === "completed" && stage.at} ${reverted} ${abort?.at} ${superseded?.by}`;
}

/** For commands and previews, which build on no earlier pass. */
export function factsOfBundle(bundle: string, hub: HubFacts, now: number): BundleFacts {
  const runs = [...hub.runs.values()].filter(({ target }) => target.bundle === bundle);
  return bundleFacts(bundle, runs, hub, now);
}

export function lastRunOf({ current }: BundleFacts, rollout: string): Run | undefined {
  return current.find(({ run }) => run.rollout === rollout)?.run;
}

/**
 * After a restore, what people asked for in an earlier term may have been undone since. So it moves
 * no site until a person has resumed the rollout.
 */
export function isFromBackup(term: number, rollout: string, facts: BundleFacts): boolean {
  if (term >= facts.hub.term) return false;
  return facts.hub.restored !== null || hasPause(lastRunOf(facts, rollout) ?? {}, "restore");
}

/** The content with this digest, which may be shortened; undefined if the hub does not know it. */
export function contentOf(digest: string, { published, runs }: HubFacts): Target | undefined {
  const short = shortenDigest(digest);
  return published.get(short) ?? [...runs.values()].find(({ target }) => target.digest.startsWith(short))?.target;
}

/**
 * A version that a site has reported, as the hub can assign it; undefined if it cannot. A version
 * that no run had, as from a USB drive, has values that the hub may know from another version.
 */
export function targetOf(
  reported: { digest: string; values: string },
  sent: Assigned | undefined,
  { history, hub }: BundleFacts,
): Target | undefined {
  const version = versionKey(reported);
  const known = history.lastRuns.get(version)?.target;
  if (known !== undefined) return known;
  if (sent?.target !== undefined && versionKey(sent) === version) return sent.target;
  const { digest, values } = reported;
  const content = hub.published.get(shortenDigest(digest));
  const given =
    values === "" ? {} : [...history.lastRuns.values()].find((run) => run.target.values === values)?.target.given;
  return content && given && { ...content, given, values };
}
