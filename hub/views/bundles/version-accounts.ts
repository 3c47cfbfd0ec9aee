/**
 * This file keeps the one account of each version: what became of it in each rollout, according to
 * the runs and their reverts, and which sites run it now, according to their reports. Pages and
 * commands read it here, because a run cannot tell that a later revert has passed its version.
 */
import type { FateState, FateView } from "../../../shared/contract/api/bundle.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { type History, historyOf } from "../../rollout/facts/history.ts";
import type { RolloutRecord } from "../../rollout/facts/rollout-record.ts";
import { type AnyRun, oldestFirst } from "../../rollout/model/archived-run.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { authorOfRevert, isFinal, isStopped, type RevertAuthor } from "../../rollout/model/run.ts";
import type { Snapshot } from "../snapshot.ts";

/** Says what became of a version in one rollout. */
export interface Fate {
  rollout: string;
  state: FateState;
  /** This is the run that has brought the version, and never one that only brought values. */
  run: AnyRun;
  /** The revert may belong to the run of a later version. */
  stop?: { at: number; who?: string; reason?: string };
}

type Sources = Pick<Snapshot, "runs" | "archive" | "members" | "limited">;

const KNOWN = new WeakMap<Sources, VersionAccounts>();

export function versionAccounts(snapshot: Sources): VersionAccounts {
  return KNOWN.getOrInsertComputed(snapshot, () => new VersionAccounts(snapshot));
}

/** Versions are identified by their full or short digests. Each part is computed on first use. */
export class VersionAccounts {
  readonly #snapshot: Sources;
  readonly #fates = new Map<string, ReadonlyMap<string, readonly Fate[]>>();
  readonly #sites = new Map<string, ReadonlyMap<string, readonly FleetMember[]>>();
  #runs: ReadonlyMap<string, readonly AnyRun[]> | undefined;

  constructor(snapshot: Sources) {
    this.#snapshot = snapshot;
  }

  /** Returns the bundle's runs, oldest first. A limited role also gets the archived ones. */
  runsOf(bundle: string): readonly AnyRun[] {
    this.#runs ??= Map.groupBy(runsInAccounts(this.#snapshot), ({ target }) => target.bundle);
    return this.#runs.get(bundle) ?? [];
  }

  /** Returns one entry for each rollout that has had the version. */
  fatesOf(bundle: string, digest: string): readonly Fate[] {
    return this.#fatesByDigest(bundle).get(shortenDigest(digest)) ?? [];
  }

  /** Returns one entry for each version that the rollout has had. */
  fatesIn(bundle: string, rollout: string): Fate[] {
    return [...this.#fatesByDigest(bundle).values()].flat().filter((fate) => fate.rollout === rollout);
  }

  #fatesByDigest(bundle: string): ReadonlyMap<string, readonly Fate[]> {
    return this.#fates.getOrInsertComputed(bundle, () => fatesByDigest(historyOf(this.runsOf(bundle))));
  }

  /** Returns what became of the run's version in the run's rollout. */
  fateOf({ rollout, target }: AnyRun): Fate | undefined {
    return this.fatesOf(target.bundle, target.digest).find((fate) => fate.rollout === rollout);
  }

  /** Returns true if the run was reverted, or its version was reverted through a later run. */
  isReverted(run: AnyRun): boolean {
    return run.revert !== undefined || (!keepsVersions(run) && this.fateOf(run)?.state === "reverted");
  }

  /** Returns what became of the version of a run of site records, if it was reverted since. */
  revertSince(run: AnyRun): Fate | undefined {
    const fate = keepsVersions(run) && !isFinal(run) ? this.fateOf(run) : undefined;
    return fate?.state === "reverted" && (fate.stop?.at ?? 0) >= run.startedAt ? fate : undefined;
  }

  /** Maps the short digest of each version that sites report to these sites. */
  sitesByVersion(bundle: string): ReadonlyMap<string, readonly FleetMember[]> {
    const digestOf = ({ site }: FleetMember): string => itemOf(site, bundle)?.digest ?? "";
    const sites =
      this.#sites.get(bundle) ??
      Map.groupBy(
        this.#snapshot.members.filter((member) => member.retired !== true && digestOf(member) !== ""),
        digestOf,
      );
    this.#sites.set(bundle, sites);
    return sites;
  }

  sitesOf(bundle: string, digest: string): readonly FleetMember[] {
    return this.sitesByVersion(bundle).get(shortenDigest(digest)) ?? [];
  }

  /** Returns true if further sites may run the bundle, which the person's role does not show. */
  isPartial(bundle: string): boolean {
    return this.#snapshot.limited?.isPartial(bundle) === true;
  }
}

/** Returns all runs that the person may know of, oldest first. */
export function runsInAccounts({ runs, archive, limited }: Sources): AnyRun[] {
  return oldestFirst([...(limited?.archive ?? archive), ...runs.map(({ run }) => run)]);
}

function fatesByDigest({ rollouts }: History): Map<string, Fate[]> {
  const fates = [...rollouts.values()].flatMap(fatesInRollout).toSorted((a, b) => a.rollout.localeCompare(b.rollout));
  return Map.groupBy(fates, ({ run }) => shortenDigest(run.target.digest));
}

function fatesInRollout(record: RolloutRecord): Fate[] {
  const byDigest = (runs: Iterable<AnyRun>) => new Map(Array.from(runs, (run) => [run.target.digest, run]));
  const [stable, proven] = [byDigest(record.stables), byDigest(record.proven.toReversed())];
  const reverts = new Map(
    Array.from(record.reverted.values(), ({ target, run }) => [target.digest, authorOfRevert(run, target)]),
  );
  const lastRuns = byDigest(oldestFirst([...record.versions.values()]));
  return Array.from(lastRuns, ([digest, run]): Fate => {
    const rollout = record.name;
    const isOpen = run.id === record.newest && run.superseded?.by !== null && !isStopped(run);
    const isCompleted = run.stage.kind === "completed";
    // A run that gives the stable version other values does not change what the version is.
    if (stable.has(digest) && !(isOpen && isCompleted && run.phase.kind === "paused"))
      return { rollout, state: "stable", run: proven.get(digest) ?? run };
    if (isOpen && run.superseded === undefined) return { rollout, state: openState(run), run };
    const revert = authorOfRevert(run, run.target) ?? reverts.get(digest);
    if (proven.has(digest)) return { rollout, state: "outdated", run: proven.get(digest) ?? run };
    if (revert !== undefined) return { rollout, state: "reverted", run, stop: stopOf(revert) };
    if (run.abort !== undefined) return { rollout, state: "aborted", run, stop: run.abort };
    return { rollout, state: "replaced", run };
  });
}

function openState({ phase }: AnyRun): FateState {
  if (phase.kind === "paused") return "paused";
  return phase.kind === "planned" ? "waiting" : "rolling";
}

/** The failures behind an automatic revert are left out, because they name sites. */
function stopOf({ because, at }: RevertAuthor): NonNullable<Fate["stop"]> {
  if (because.kind === "person") return { at, who: because.who, reason: because.reason };
  return { at, reason: because.kind === "file" ? "its rollout file names an earlier version" : "it failed at sites" };
}

export function fateView({ rollout, state, run, stop }: Fate): FateView {
  return { rollout, state, run: run.id, at: stop && formatTimestamp(stop.at), who: stop?.who, reason: stop?.reason };
}

/** Returns true if the version is reverted or aborted somewhere, or has failed to complete. */
export function hasVersionFailed(fates: readonly Fate[]): boolean {
  return fates.some(
    ({ state, run, stop }) =>
      stop !== undefined || ((state === "paused" || state === "replaced") && run.milestones?.failed !== undefined),
  );
}
