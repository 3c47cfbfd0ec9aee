import type { RootDocument } from "../../shared/documents/root.ts";
import type { Diff } from "../../shared/messages/diff.ts";
import type { SiteLogs } from "../../shared/messages/site-logs.ts";
import type { SiteObjects } from "../../shared/messages/site-objects.ts";
import type { RunStatus } from "../common/contract/run-status.ts";
import type { FleetPause, Freeze } from "../fleet/pause-entry.ts";
import type { FleetMember } from "../fleet/site.ts";
import type {
  FleetCommand,
  FleetCommandResult,
  LogCommand,
  RepairCommand,
  RepairOutcome,
  Repeatable,
  RunCommand,
  SiteCommand,
} from "../people/commands.ts";
import type { Preview } from "../preview/preview.ts";
import type { RepositoryState } from "../repository/repository-state.ts";
import { type AnyRun, type ArchivedRun, oldestFirst } from "../rollout/archived-run.ts";
import type { Blocker } from "../rollout/blockers.ts";
import type { RollbackPreview } from "../rollout/revert.ts";
import type { Run } from "../rollout/run.ts";
import type { SeenRollout } from "../rollout/seen-rollout.ts";
import type { AvailableVerbs } from "../rollout/verb-rules.ts";
import type { ConnectionChange, Person, StoredEvent } from "../store/store.ts";
import type { HubProblem } from "./hub-problems.ts";

/** The hub's state as of the last commit. It is shared, so nothing in it may be changed. */
export interface Snapshot {
  fleet: string;
  /** The hub's clock, ms. */
  now: number;
  /** The newest root; null before the first. */
  root: RootDocument | null;
  /** Sites with a verified record, in no order. */
  members: readonly FleetMember[];
  /** Runs with their sites. Those of a rollout have the oldest first. */
  runs: readonly RunSnapshot[];
  /** Summaries of all older runs. */
  archive: readonly ArchivedRun[];
  rollouts: readonly SeenRollout[];
  /** Versions in the fleet repository, by bundle and version; empty until it was read. */
  bundles: RepositoryState["bundles"];
  /** Null until the fleet repository was read. */
  rolloutFiles: RepositoryState["rollouts"];
  /** Commits of `main` up to which the rollout files were processed, the newest first. */
  mainCommits: RepositoryState["mainCommits"];
  /** Left out where the fleet is not paused. */
  paused?: FleetPause;
  freezes?: readonly Freeze[];
  /** Why a restored hub starts nothing yet. */
  restored?: string;
  /** Sites with a connection to this hub now. Left out: their stored presence counts. */
  connected?: Pick<ReadonlySet<string>, "has">;
  /** Of the hub itself. */
  problems?: readonly HubProblem[];
}

/** Oldest first. */
export function allRuns({ runs, archive }: Pick<Snapshot, "runs" | "archive">): AnyRun[] {
  return oldestFirst([...archive, ...runs.map(({ run }) => run)]);
}

export interface RunSnapshot extends AvailableVerbs {
  run: Run;
  /** What it waits for, as of its last step. */
  status: RunStatus;
  /** Left out for an archived run. */
  blockers?: readonly Blocker[];
  /** Left out where no site prepares it. */
  preview?: Preview;
}

/** `missing`: why there are none, as a sentence. `at`: when the site answered, ms. */
export type ObjectsAnswer = { objects: SiteObjects; at: number } | { missing: string };

/** The hub as the API uses it, implemented by the engine. */
export interface HubPort {
  read(): Snapshot;
  /** The same, with one page of the newest wanted runs moved from `archive` to `runs`. */
  readWithArchived(isWanted: (run: ArchivedRun) => boolean): Promise<Snapshot>;
  /** Calls back after each commit. Returns a function that ends it. */
  subscribe(onChange: () => void): () => void;
  /** What a run would change at the sites that reported this hash; null where it is not stored. */
  diff(run: string, hash: string): Promise<Diff | null>;
  /** What a rollback of the run would do, at all or at these sites; null for an archived run. */
  previewRollback(run: string, sites?: Pick<ReadonlySet<string>, "has">): RollbackPreview | null;
  /** Newest first. `before` is a row number for paging. */
  events(query: { site?: string; before?: number; limit: number }): Promise<StoredEvent[]>;
  /** The owner of the token with this SHA-256. */
  findPerson(hash: string): Promise<Person | null>;
  /** The newest changes of the connection of a site, oldest first. */
  connectionChanges(site: string): Promise<ConnectionChange[]>;
  /** Asks the site, once for all who want to know at the same time. */
  objects(site: string): Promise<ObjectsAnswer>;
  /** Stores the request in the audit log, and then asks the site. The answer is not stored. */
  logs(command: LogCommand): Promise<SiteLogs>;
  /** Stores the request in the audit log, and then asks the site. */
  repair(command: RepairCommand): Promise<RepairOutcome>;
  pollRepository(): void;
  /**
   * Carries out a command, and resolves with its run once that is stored. Throws `not-found` for an
   * unknown run, and `usage` with the reason where the run does not allow the verb.
   */
  act(command: RunCommand): Promise<Run & Repeatable>;
  /** Resolves with what was done, in words. Throws `not-found`, and `usage` with the reason. */
  actOnSite(command: SiteCommand): Promise<string>;
  /** Throws `usage` with the reason. */
  actOnFleet(command: FleetCommand): Promise<FleetCommandResult>;
}
