import type { DriveContent } from "../../shared/contract/api/drives.ts";
import type { FilePreview } from "../../shared/contract/api/file-preview.ts";
import type { OpenAlert } from "../../shared/contract/api/status.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { Visit } from "../../shared/contract/messages/drive.ts";
import type { SiteLogs } from "../../shared/contract/messages/site-logs.ts";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import type { Upkeep } from "../../shared/findings/fleet-findings.ts";
import type { SiteVerb } from "../../shared/run-verbs.ts";
import type { BundleCrashes } from "../features/crashes/crash-entry.ts";
import type { Preview } from "../features/preview/preview.ts";
import type { FleetPause, Freeze } from "../fleet/pause-entry.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { EndedFault, Fault, TroubleLimits, TroubleTimes } from "../fleet/trouble-times.ts";
import type { WrongClock } from "../fleet/wrong-clock.ts";
import type {
  CommandOutcome,
  FleetCommand,
  FleetCommandResult,
  KnownCommand,
  LogCommand,
  OperationCommand,
  OperationOutcome,
  RevertCommand,
  RevertQuestion,
  RunCommand,
  SiteCommand,
} from "../people/commands.ts";
import type { RepositoryState, RolloutFile } from "../repository/repository-state.ts";
import type { LostHistory } from "../repository/seen-history.ts";
import type { Blocker } from "../rollout/facts/blockers.ts";
import type { BundleFacts } from "../rollout/facts/bundle-facts.ts";
import { type AnyRun, type ArchivedRun, oldestFirst } from "../rollout/model/archived-run.ts";
import type { RunOutlook } from "../rollout/model/outlook.ts";
import type { Run } from "../rollout/model/run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import type { BundleRevertPreview } from "../rollout/requests/preview-bundle-revert.ts";
import type { RollbackPreview } from "../rollout/requests/record-revert.ts";
import type { AvailableVerbs } from "../rollout/requests/verb-rules.ts";
import type { Standing } from "../rollout/status/standing.ts";
import type { ConnectionChange, FaultQuery, Person, StoredEvent } from "../store/store.ts";
import type { Dependency } from "./dependencies/dependency.ts";

/**
 * Holds the hub's state as of its last write to the store. It is shared, and must not be changed.
 */
export interface Snapshot {
  fleet: string;
  /** This is the time on the hub's clock, in ms. */
  now: number;
  /** This is the newest root, or null if the hub has not read one yet. */
  root: RootDocument | null;
  /** Holds the sites with a verified record, in no particular order. */
  members: readonly FleetMember[];
  /** Holds the runs with their sites. The runs of each rollout are sorted oldest first. */
  runs: readonly RunSnapshot[];
  /** Holds summaries of all older runs. */
  archive: readonly ArchivedRun[];
  /**
   * Is set for a person with a limited role. `archive` has the older runs that selected one of the
   * person's sites. They may name other sites, so only the accounts of versions read them.
   */
  limited?: { archive: readonly ArchivedRun[]; isPartial(bundle: string): boolean; mayRevert(bundle: string): boolean };
  rollouts: readonly SeenRollout[];
  /** There is one standing for each rollout that has a run, once the hub has made a decision. */
  standings?: readonly Standing[];
  /** `isPartial` is set if `members` may lack sites with the bundle, because of a limited role. */
  crashes?: readonly (BundleCrashes & { isPartial?: true })[];
  /** Holds the published versions by bundle and name. It is empty until the repository is read. */
  bundles: RepositoryState["bundles"];
  /** This is null until the fleet repository has been read. */
  rolloutFiles: RepositoryState["rollouts"];
  /** Lists the commits of `main` whose rollout files have been processed, newest first. */
  mainCommits: RepositoryState["mainCommits"];
  /** This is left out if the fleet is not paused. */
  paused?: FleetPause;
  freezes?: readonly Freeze[];
  /** Says why a restored hub starts nothing yet. */
  restored?: string;
  /**
   * Is set while the hub suspects its own clock, and therefore opens no window. A limited role does
   * not get the numbers of sites.
   */
  wrongClock?: Pick<WrongClock, "aheadMs"> & Partial<WrongClock>;
  /** Lists what the hub has read in the fleet repository, and no longer finds there. */
  lostHistory?: readonly LostHistory[];
  /** Is set if the hub's database file was deleted or replaced while the hub has it open. */
  isDatabaseGone?: true;
  /** Holds the sites connected to this hub. If it is left out, their stored presence is used. */
  connected?: Pick<ReadonlySet<string>, "has">;
  dependencies?: readonly Dependency[];
  /**
   * `startedAt` is the start of this hub. `faults` has those that are not stored yet, and those of
   * open incidents.
   */
  trouble?:
    | (TroubleTimes & TroubleLimits & { stoppedAt?: number; startedAt?: number; faults?: readonly Fault[] | undefined })
    | undefined;
  upkeep?: Upkeep | undefined;
  /** Lists the open alerts. Only the status needs them, so they are computed on demand. */
  alerts?: (() => readonly OpenAlert[]) | undefined;
}

/** Returns the archived and the current runs, oldest first. */
export function allRuns({ runs, archive }: Pick<Snapshot, "runs" | "archive">): AnyRun[] {
  return oldestFirst([...archive, ...runs.map(({ run }) => run)]);
}

export function lastRuns({ runs }: Pick<Snapshot, "runs">): Map<string, Run> {
  return new Map(runs.map(({ run }) => [run.rollout, run]));
}

/** The outlook is that of the run's last evaluation. */
export interface RunSnapshot extends AvailableVerbs, RunOutlook {
  run: Run;
  /** This is left out for an archived run. */
  blockers?: readonly Blocker[];
  /** This is left out if no site prepares the run's version. */
  preview?: Preview;
  /** Is set if `run` lacks sites that the person may not see. */
  isPartial?: true;
}

/**
 * `missing` is a sentence that says why there are no objects. `at` is when the site answered, in
 * ms.
 */
export type ObjectsAnswer = { objects: SiteObjects; at: number } | { missing: string };

/** Says which commands for a site the hub would accept now. */
export interface SitePreview {
  verbs: SiteVerb[];
  /** Maps each bundle that the site can roll back to the version that it would get. */
  revertsTo: ReadonlyMap<string, string>;
}

/** Previews that are made at the same moment share the facts of each bundle in this map. */
export type PreviewFacts = Map<string, BundleFacts>;

/** Describes a rollout file that is not in the fleet repository. */
export type DraftFile = { name: string } & Pick<Extract<RolloutFile, { kind: "read" }>, "sha256" | "spec" | "where">;

/** The API uses the hub through this interface, which the engine implements. */
export interface HubPort {
  read(): Snapshot;
  /** Is like `read`, but moves one page of the newest wanted runs from `archive` to `runs`. */
  readWithArchived(isWanted: (run: ArchivedRun) => boolean): Promise<Snapshot>;
  /** Calls `onChange` after each write to the store. Returns a function that unsubscribes. */
  subscribe(onChange: () => void): () => void;
  /** Returns what a run would change at the sites with this hash, or null if that is not stored. */
  diff(run: string, hash: string): Promise<Diff | null>;
  /**
   * Returns what a rollback of the run would do at all sites, or only at `sites`. Returns null for
   * an archived run.
   */
  previewRollback(run: string, sites?: Pick<ReadonlySet<string>, "has">): RollbackPreview | null;
  /** Says what `revert` would do. Throws `not-found` for an unknown bundle or version. */
  previewRevert(question: RevertQuestion): BundleRevertPreview;
  /** Reverts the bundle, unless the answer has `choices`. */
  revert(command: RevertCommand): Promise<BundleRevertPreview>;
  /** Says what the hub would do at once if it read this file. */
  previewFile(file: DraftFile): FilePreview;
  /** Tries the commands for these bundles of a site, without carrying them out. */
  previewSite(site: string, bundles: readonly string[], facts?: PreviewFacts): SitePreview;
  /** Returns the newest events first. `before` is a row number for paging. */
  events(query: { site?: string; before?: number; limit: number }): Promise<StoredEvent[]>;
  /**
   * Says from when the events of a site, or all events, are complete. It is null if none is gone.
   */
  eventsCompleteSince(site?: string): Promise<number | null>;
  /** Returns the owner of the token with this SHA-256 hash. */
  findPerson(hash: string): Promise<Person | null>;
  /** Returns the most recent changes of a site's connection, oldest first. */
  connectionChanges(site: string): Promise<ConnectionChange[]>;
  /** Returns ended faults. Those that ended before `completeSince` are deleted, or too many. */
  faults(query: Omit<FaultQuery, "limit">): Promise<{ faults: EndedFault[]; completeSince: number }>;
  /** Sets or removes marks of known trouble, and resolves with a message about that. */
  markKnown(command: KnownCommand): Promise<string>;
  /** Asks the site for its objects. Concurrent callers share one request. */
  objects(site: string): Promise<ObjectsAnswer>;
  /** Stores the request in the audit log, and then asks the site. The answer is not stored. */
  logs(command: LogCommand): Promise<SiteLogs>;
  /** Asks the site. A change is audited before it is sent, and output before it is returned. */
  operate(command: OperationCommand): Promise<OperationOutcome>;
  /** With the id of a commit that somebody waits for, only the first call has an effect. */
  pollRepository(awaited?: string): void;
  /**
   * Carries out a command, and resolves with its run once the run is stored. Throws `not-found` for
   * an unknown run, and `usage` with the reason if the run does not allow the verb.
   */
  act(command: RunCommand): Promise<Run & CommandOutcome>;
  /**
   * Resolves with a message about what was done. Throws `not-found`, or `usage` with the reason.
   */
  actOnSite(command: SiteCommand): Promise<string>;
  /** Returns what a USB drive should bring to the site. Throws `not-found`. */
  driveContent(site: string): Promise<DriveContent>;
  /** Resolves with false if the hub has this report or a newer one. Throws refusals. */
  importReport(request: { visit: Extract<Visit, { kind: "Report/v1" }>; who: string }): Promise<boolean>;
  /** Throws `usage` with the reason if the command is not possible. */
  actOnFleet(command: FleetCommand): Promise<FleetCommandResult>;
}
