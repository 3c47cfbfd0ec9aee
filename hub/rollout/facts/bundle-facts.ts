import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { PauseEntry } from "../../fleet/pause-entry.ts";
import type { Assigned, Fleet, Span } from "../../fleet/site.ts";
import type { ArchivedRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import { isPausedByRestore, isStopped, type Run, rulesOf, servesOnlyLateSites } from "../model/run.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { type Blocker, blockers } from "./blockers.ts";
import { type History, historyOf } from "./history.ts";
import { comesAfter, inheritsFrom } from "./lineage.ts";
import type { RolloutRecord } from "./rollout-record.ts";
import { type WindowStates, windowsAt } from "./windows.ts";

/** The hub derives all its decisions about rollouts from these stored facts. */
export interface HubFacts {
  term: number;
  members: Fleet;
  /** After a restore, this says why nothing starts until a person resumes. Otherwise it is null. */
  restored: string | null;
  fleetPauses: readonly PauseEntry[];
  /** No window is open while the hub suspects its own clock. */
  suspectsClock?: boolean;
  files: ReadonlyMap<string, SeenRollout>;
  /** Maps short digests to the versions in the fleet repository. These targets have no values. */
  published: ReadonlyMap<string, Target>;
  /** Has the variables of the published versions, by bundle and by the name of the version. */
  bundles?: ReadonlyMap<
    string,
    ReadonlyMap<string, { kind: string } & Pick<BundleManifest, "variables" | "secretVariables">>
  >;
  /** Holds the newest record of each site. */
  records?: ReadonlyMap<string, { record: Pick<SiteRecord, "id" | "labels" | "values"> }>;
  /** Holds the digests of the versions that sites cannot download from the hub's mirror. */
  unavailable?: ReadonlySet<string>;
  /** Lists the recent times in which the hub could not hear its sites. */
  gaps?: readonly Span[] | undefined;
  /** The oldest run comes first. */
  runs: ReadonlyMap<string, Run>;
  archive: ReadonlyMap<string, ArchivedRun>;
}

/** Holds everything that `desiredVersion` reads at one moment, apart from the site. */
export interface BundleFacts {
  bundle: string;
  hub: HubFacts;
  history: History;
  /** Holds the bundle's runs that are not archived, by id. */
  runs: ReadonlyMap<string, RunFacts>;
  /**
   * Lists the last run of each rollout that has not ended. Exclusive rollouts come first, and
   * otherwise the rollout that began last.
   */
  current: readonly RunFacts[];
  now: number;
  /**
   * While the fingerprint stays the same, these facts give the same result for an unchanged site.
   */
  fingerprint: string;
  /** The history depends only on this part of the fingerprint. */
  historyKey: string;
}

export interface RunFacts {
  run: Run;
  rollout: RolloutRecord;
  /** This is the `versionKey` of the run's target. */
  version: string;
  /** Is true if the run has the stable version of its rollout. */
  isStable: boolean;
  blockers: readonly Blocker[];
  windows: WindowStates;
}

/**
 * `runs` are the bundle's runs that are not archived. `before` is only a cache: the history is
 * built from every run that ever existed, and windows are slow to compute.
 */
export function bundleFacts(
  bundle: string,
  runs: readonly Run[],
  hub: HubFacts,
  now: number,
  before?: BundleFacts,
): BundleFacts {
  const deleted = new Set(runs.flatMap(({ rollout }) => (hub.files.get(rollout)?.sha256 === null ? rollout : [])));
  const historyKey = [...runs.map(historyKeyOf), ...deleted].join();
  const archived = () => [...hub.archive.values()].filter(({ target }) => target.bundle === bundle);
  const history = before?.historyKey === historyKey ? before.history : historyOf([...archived(), ...runs], deleted);
  const facts = { ...hub, runs, history, now };
  const all = runs.map((run): RunFacts => {
    const isServing = run.superseded === undefined || servesOnlyLateSites(run);
    const last = before?.runs.get(run.id);
    const rollout = history.rollouts.get(run.rollout) as RolloutRecord;
    return {
      run,
      rollout,
      version: versionKey(run.target),
      isStable: rollout.stables.some(({ id }) => id === run.id),
      blockers: isServing ? blockers(run, facts) : [],
      windows: windowsAt(
        isServing ? rulesOf(run).windows : undefined,
        hub.suspectsClock ? null : now,
        (last?.run.lateSites.rules ?? null) === run.lateSites.rules ? (last?.windows ?? null) : null,
      ),
    };
  });
  const current = all.filter(({ run }) => run.superseded === undefined).toReversed();
  const stages = all.map(({ run, blockers: held }) => [
    run.stage,
    run.purpose.kind === "return" && [run.purpose.confirmedIn, run.purpose.provenFrom],
    run.takeovers.length,
    run.suspicion && (run.suspicion.isInherited ?? false),
    run.harmCountsFrom,
    run.lateSites.rules,
    run.lateSites.pause?.kind,
    held.map(({ id }) => id),
  ]);
  return {
    bundle,
    hub,
    history,
    runs: new Map(all.map((each) => [each.run.id, each])),
    current: current.toSorted(byPrecedence),
    now,
    fingerprint: JSON.stringify([
      historyKey,
      stages,
      hub.term,
      hub.restored,
      hub.fleetPauses.length,
      hub.suspectsClock,
    ]),
    historyKey,
  };
}

/**
 * A rollout keeps its sites from later runs only while it has a file, and nobody has stopped it.
 */
export function isExclusive({ run, rollout }: RunFacts): boolean {
  return run.spec.exclusive === true && !isStopped(run) && !rollout.isDeleted;
}

function byPrecedence(a: RunFacts, b: RunFacts): number {
  return (
    Number(isExclusive(b)) - Number(isExclusive(a)) ||
    b.rollout.begunAt - a.rollout.begunAt ||
    Number(comesAfter(b.run, a.run.id)) - Number(comesAfter(a.run, b.run.id))
  );
}

function historyKeyOf(run: Run): string {
  const { id, begunAt, stage, revert, alsoReverted, abort, superseded, inherits, acceptedStops } = run;
  const reverted =
    revert &&
    `${revert.because.kind} ${revert.covers} ${revert.term} ${revert.finishedAt} ${revert.isAborted} ${revert.isLocal} ${revert.keepsValuesSince}`;
  return `${id} ${begunAt} ${stage.kind === "completed" && stage.at} ${reverted} ${alsoReverted.length} ${abort?.at} ${superseded?.by} ${inherits && JSON.stringify(inherits)} ${acceptedStops?.length}`;
}

/** Builds the facts from scratch, for commands and previews that have no earlier pass to reuse. */
export function factsOfBundle(bundle: string, hub: HubFacts, now: number): BundleFacts {
  const runs = [...hub.runs.values()].filter(({ target }) => target.bundle === bundle);
  return bundleFacts(bundle, runs, hub, now);
}

/** For a rollout that has ended, this returns the last run of its successor, if it has one. */
export function lastRunOf({ current }: BundleFacts, rollout: string): Run | undefined {
  return (current.find(({ run }) => run.rollout === rollout) ?? current.find(({ run }) => inheritsFrom(run, rollout)))
    ?.run;
}

/** Returns the newest run of this rollout that has a version of the file. It is never archived. */
export function newestOfFile({ newest }: RolloutRecord, { runs }: BundleFacts): Run {
  return (runs.get(newest) as RunFacts).run;
}

/** Is like `lastRunOf`, but looks past the runs that keep each site's version. */
export function runOfFile(facts: BundleFacts, rollout: string): Run | undefined {
  const last = lastRunOf(facts, rollout);
  return last && keepsVersions(last)
    ? facts.runs.get(facts.history.rollouts.get(last.rollout)?.newest ?? "")?.run
    : last;
}

/**
 * After a restore, a request from an earlier term may have been undone since the backup was made.
 * Such a request therefore moves no site until a person has resumed the rollout.
 */
export function isFromBackup(term: number, rollout: string, facts: BundleFacts): boolean {
  if (term >= facts.hub.term) return false;
  const last = lastRunOf(facts, rollout);
  return facts.hub.restored !== null || (last !== undefined && isPausedByRestore(last));
}

/**
 * Finds the content with this full or short digest. Returns undefined if the hub does not know it.
 */
export function contentOf(digest: string, { published, runs }: HubFacts): Target | undefined {
  const short = shortenDigest(digest);
  return published.get(short) ?? [...runs.values()].find(({ target }) => target.digest.startsWith(short))?.target;
}

/**
 * Returns the target with which the hub can assign a version that a site has reported, or undefined
 * if there is none. If no run had the version, for example because it came from a USB drive, the
 * hub may know its values from another version.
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

/** Lists the rollouts whose file was deleted, in the order of their oldest runs. */
export function deletedRollouts({ runs }: BundleFacts): RolloutRecord[] {
  return [...new Set([...runs.values()].map(({ rollout }) => rollout))].filter(({ isDeleted }) => isDeleted);
}
