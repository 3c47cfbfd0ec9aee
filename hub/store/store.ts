import type { AuditEntry, AuditRow } from "../../shared/audit/entry.ts";
import type { ChangeOrigin } from "../../shared/contract/api/change-origin.ts";
import type { LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { UserRole } from "../../shared/user-roles.ts";
import type { BundleCrashes } from "../features/crashes/crash-entry.ts";
import type { FleetPause, Freeze } from "../fleet/pause-entry.ts";
import type { PastRequest } from "../fleet/requests.ts";
import type { Assigned, Site } from "../fleet/site.ts";
import type { EndedFault, TroubleTimes } from "../fleet/trouble-times.ts";
import type { JoinBatch, StoredJoinRequest } from "../joins/join-batch.ts";
import type { Session } from "../people/session.ts";
import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import type { SeenRollout } from "../rollout/model/seen-rollout.ts";
import type { StoredRun } from "../rollout/model/stored-run.ts";
import type { AlertState } from "./alert-state.ts";

/**
 * Stores what the hub must know after a restart. Calls throw `storage`, or `unreachable` while a
 * database server cannot be reached.
 */
export interface Store {
  /**
   * Loads everything except events, people, the content of diffs and the sites of archived runs.
   */
  load(): Promise<StoredState>;
  /** Loads a run, even if it is archived. */
  run(id: string): Promise<StoredRun | null>;
  /**
   * Acquires the right to write, for `ms` from now on the store's clock. Returns null if another
   * holder has the lease. A holder that asks again gets a new lease, which ends its old lease.
   */
  acquireLease(holder: string, ms: number): Promise<Writer | null>;
  /** Returns the owner of the token with this SHA-256. */
  findPerson(hash: string): Promise<Person | null>;
  /** Returns the people sorted by name. */
  listPeople(): Promise<Person[]>;
  /**
   * Needs no lease, because a command calls it while a hub is running. Throws `busy` if the name
   * already exists.
   */
  createToken(person: Person, notice: Notice, audit?: readonly AuditEntry[]): Promise<void>;
  /** Returns false if no person has that name. */
  revokeToken(name: string, notice: Notice, audit?: readonly AuditEntry[]): Promise<boolean>;
  /** Sets `usedAt`. A token that was revoked in the meantime stays revoked. */
  markTokenUsed(hash: string, at: number): Promise<void>;
  /** Returns the newest rows first. `before` is a row number for paging. */
  audit(query: { before?: number; limit: number }): Promise<AuditRow[]>;
  /**
   * Returns what a run would change at the sites that reported this hash, or null if that diff is
   * not stored.
   */
  diff(run: string, hash: string): Promise<Diff | null>;
  /** Returns the newest events first. `before` is a row number for paging. */
  events(query: { site?: string; before?: number; limit: number }): Promise<StoredEvent[]>;
  /**
   * Returns the time of a site's oldest stored event, or null if no event before it is missing.
   * Without a site, it returns the latest such time of all sites and the hub.
   */
  eventsCutAt(site?: string): Promise<number | null>;
  /** Returns a site's most recent connects and disconnects, oldest first. */
  connections(query: { site: string; limit: number }): Promise<ConnectionChange[]>;
  /** Returns for each site when its connection last ended, as far as that is stored. */
  lastDisconnects(): Promise<ReadonlyMap<string, number>>;
  /** Returns the faults that have ended, with the latest end first. */
  faults(query: FaultQuery): Promise<EndedFault[]>;
  /** Returns when `skerry-hub backup` last copied the store, in ms, or null if it never has. */
  newestBackupAt(): Promise<number | null>;
  close(): Promise<void>;
}

/** Writes to the store under a lease. */
export interface Writer {
  /** The epoch is higher than that of every earlier lease. */
  readonly epoch: number;
  /**
   * Writes a batch in one transaction, which is durable when the promise resolves. Events that are
   * already stored are skipped. Throws `fenced` once another holder has taken a lease. Until then,
   * even an expired lease can write.
   */
  commit(effect: string, batch: Batch): Promise<void>;
  /** Extends the lease to `ms` from now. Throws `fenced` if another holder has taken a lease. */
  renew(ms: number): Promise<void>;
  release(): Promise<void>;
}

/** A user with a personal token. */
export interface Person {
  /** The name is a DNS label. */
  name: string;
  /** The SHA-256 of the token. The token itself is not stored. */
  hash: string;
  roles: readonly UserRole[];
  /** Limits the roles to the bundles that match these patterns. By default, they apply to all. */
  bundles?: readonly string[];
  /** Limits the roles to the sites that match this selector. By default, they apply to all. */
  sites?: LabelSelector;
  /** Git commits with one of these lower-case author addresses count as this person's. */
  emails: readonly string[];
  createdAt: number;
  /** When the token expires. By default, it never does. */
  until?: number;
  /** The token's last use, accurate to an hour. */
  usedAt?: number;
}

export function tokenExists(name: string): AppError {
  return new AppError("busy", `${name} has a token already`, {
    fix: `revoke it first: \`skerry-hub token revoke ${name}\``,
  });
}

export function damagedDatabase(damage: string, where?: string): AppError {
  return new AppError("storage", `the database is damaged: ${damage}`, {
    ...(where !== undefined && { where }),
    fix: "check the disk; then stop the hub, and run `skerry-hub restore` with the last good backup",
  });
}

export interface StoredState {
  meta: Meta;
  sites: Site[];
  /** The runs that are not archived, oldest first. */
  runs: StoredRun[];
  /** The archived runs, in the order in which they were archived. */
  archive: ArchivedRun[];
  assignments: SiteAssignment[];
  rollouts: SeenRollout[];
  /** For each rollout, the last status that was sent to the Git server. */
  statuses: CommitStatus[];
  crashes: BundleCrashes[];
  alerts: AlertState;
  trouble?: TroubleTimes | undefined;
  /** The roots, oldest first. */
  roots: SignedDocument[];
  records: StoredRecord[];
  /** Which diffs are stored. */
  diffs: { run: string; hash: string }[];
  /** The batches, sorted by name. */
  joinBatches: JoinBatch[];
  /** The requests, sorted by id. */
  joinRequests: StoredJoinRequest[];
  /** The sessions, sorted by id. */
  sessions: Session[];
}

export interface ExpiredRows {
  /** The ids of archived runs that are deleted with their summaries and sites. */
  expiredRuns?: readonly string[];
  /** These sites lose their older events, connections and faults, except for the newest. */
  expiredLogs?: { sites: readonly string[]; before: number };
}

export interface Batch extends ExpiredRows {
  meta?: Meta;
  sites?: readonly Site[];
  events?: readonly { site: string; at: number; event: SiteEvent }[];
  connections?: readonly (ConnectionChange & { site: string })[];
  /** Each run includes only the sites that changed. A run's plan is written only once. */
  runs?: readonly StoredRun[];
  /** Summaries of stored runs. `load` then returns them in place of the runs. */
  archive?: readonly ArchivedRun[];
  /** The ids of archived runs that `load` returns whole again. */
  unarchived?: readonly string[];
  assignments?: readonly SiteAssignment[];
  rollouts?: readonly SeenRollout[];
  statuses?: readonly CommitStatus[];
  crashes?: readonly BundleCrashes[];
  alerts?: AlertState;
  trouble?: TroubleTimes | undefined;
  faults?: readonly EndedFault[];
  root?: { number: number; document: SignedDocument };
  records?: readonly StoredRecord[];
  /** Events of the hub itself. */
  notices?: readonly Notice[];
  diffs?: readonly StoredDiff[];
  /** Runs whose diffs are deleted. */
  obsoleteDiffs?: readonly string[];
  /** The changes that people made. The store appends them to the audit log's hash chain. */
  audit?: readonly AuditEntry[] | undefined;
  sessions?: readonly Session[];
  /** The ids of the sessions to delete. */
  endedSessions?: readonly string[];
  joinBatches?: readonly JoinBatch[];
  joinRequests?: readonly StoredJoinRequest[];
  /** These batches are deleted together with their requests. */
  obsoleteJoinBatches?: readonly string[];
  obsoleteJoinRequests?: readonly string[];
}

/** Selects the faults that overlap a period. Usual silences are left out, unless `withUsual`. */
export interface FaultQuery {
  since: number;
  until: number;
  site?: string;
  withUsual?: boolean;
  limit: number;
}

export interface ConnectionChange {
  /** The time on the hub's clock, in ms since 1970. */
  at: number;
  isOnline: boolean;
}

export interface StoredDiff {
  run: string;
  /** The hash by which reports refer to the diff. */
  hash: string;
  diff: Diff;
}

export interface StoredRecord {
  site: string;
  /** The number of the root under which the record was accepted. */
  root: number;
  document: SignedDocument;
  /** See `hub/repository/record-proof.ts`. */
  proof?: string;
}

export interface Meta {
  /** Increases when the hub is restored from a copy, which fences off the hub that ran before. */
  term: number;
  /**
   * Why nothing starts after a restore until a person resumes a run. It is null in normal
   * operation.
   */
  restored: string | null;
  /** Absent if the fleet is not paused. */
  paused?: FleetPause;
  /**
   * The freezes, sorted by start. They include those that have ended since the last freeze was set.
   * The field is absent if there are none.
   */
  freezes?: readonly Freeze[];
  /** The last `fleet pause` or `fleet resume` of each person. */
  requests?: readonly PastRequest[];
  /** Is set from the migration of such data until a hub has started on it. */
  storedBefore?: "0.6.0" | "0.7.0" | "0.10.0";
}

/** An event of a site, or of the hub itself. */
export interface HubEvent extends SiteEvent {
  /** For an event of the hub, the person who caused it. */
  who?: string;
  /** The hub adds this to the event with which a site begins an update. */
  origin?: ChangeOrigin;
}

/** Events are kept for this many days, unless the retention is shorter. */
export const EVENT_DAYS = 90;

export interface StoredEvent {
  row: number;
  /** Empty for events of the hub itself. */
  site: string;
  /** When the hub stored the event, in ms since 1970. */
  at: number;
  event: HubEvent;
}

export interface Notice {
  at: number;
  event: HubEvent;
}

/** The current assignment set of a site, with its signed frame. */
export interface SiteAssignment {
  site: string;
  set: AssignmentSet;
  frame: Uint8Array;
  /** What the site is assigned, by bundle. */
  assigned: Readonly<Record<string, Assigned>>;
}

/** The status of a rollout, shown by the Git server at the commit that last changed its file. */
export interface CommitStatus {
  rollout: string;
  commit: string;
  /** The merges that caused that commit show the same status. */
  merges?: string[];
  state: "pending" | "success" | "failure" | "error";
  /** A one-line description, without details that change all the time. */
  words: string;
  /**
   * A change of `summary`, which is about the run alone, calls for a new status. `isHealthy` says
   * that the bundle was unhealthy at no site. Hubs before 0.8.0 did not store this.
   */
  run?: { summary: string; isHealthy: boolean };
}
