import type { LabelSelector } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import type { AssignmentSet } from "../../shared/messages/assignment.ts";
import type { Diff } from "../../shared/messages/diff.ts";
import type { SiteEvent } from "../../shared/messages/event.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { UserRole } from "../../shared/user-roles.ts";
import type { AuditEntry, AuditRow } from "../common/audit/entry.ts";
import type { PauseEntry } from "../fleet/pause-entry.ts";
import type { PastRequest } from "../fleet/requests.ts";
import type { Assigned, Site } from "../fleet/site.ts";
import type { JoinBatch, StoredJoinRequest } from "../joins/join-batch.ts";
import type { Session } from "../people/session.ts";
import type { ArchivedRun } from "../rollout/archived-run.ts";
import type { SeenRollout } from "../rollout/seen-rollout.ts";
import type { StoredRun } from "../rollout/stored-run.ts";
import type { AlertState } from "./alert-state.ts";

/**
 * Port `store`: what the hub must know after a restart. Throws `storage`, and `unreachable` while a
 * server is away.
 */
export interface Store {
  /** Everything but events, people, the content of diffs and the sites of archived runs. */
  load(): Promise<StoredState>;
  /** Also an archived one. */
  run(id: string): Promise<StoredRun | null>;
  /**
   * The right to write, for `ms` from now by the clock of the store. Null where another holder has
   * it. A holder that asks again gets a new lease, which ends its old one.
   */
  acquireLease(holder: string, ms: number): Promise<Writer | null>;
  /** The owner of the token with this SHA-256. */
  findPerson(hash: string): Promise<Person | null>;
  /** By name. */
  listPeople(): Promise<Person[]>;
  /** Needs no lease: a command does it while a hub runs. Throws `busy` for a name that exists. */
  createToken(person: Person, notice: Notice, audit?: readonly AuditEntry[]): Promise<void>;
  /** False where no person has that name. */
  revokeToken(name: string, notice: Notice, audit?: readonly AuditEntry[]): Promise<boolean>;
  /** Sets `usedAt`. A token that is revoked meanwhile stays revoked. */
  markTokenUsed(hash: string, at: number): Promise<void>;
  /** Newest first. `before`: a number of a row, for paging. */
  audit(query: { before?: number; limit: number }): Promise<AuditRow[]>;
  /** What a run would change at the sites that reported this hash; null where it is not stored. */
  diff(run: string, hash: string): Promise<Diff | null>;
  /** Newest first. `before` is a row number for paging. */
  events(query: { site?: string; before?: number; limit: number }): Promise<StoredEvent[]>;
  /** The newest changes of the connection of a site, oldest first. */
  connections(query: { site: string; limit: number }): Promise<ConnectionChange[]>;
  /** When `skerry-hub backup` last copied it, ms; null before the first time. */
  newestBackupAt(): Promise<number | null>;
  close(): Promise<void>;
}

/** A lease on the store. */
export interface Writer {
  /** Higher than that of every lease before. */
  readonly epoch: number;
  /**
   * One transaction, durable when it resolves. Events that are stored already are skipped. Throws
   * `fenced` once another holder has taken a lease; until then an expired lease can still write.
   */
  commit(effect: string, batch: Batch): Promise<void>;
  /** Extends it to `ms` from now. Throws `fenced` where another holder has taken a lease. */
  renew(ms: number): Promise<void>;
  release(): Promise<void>;
}

/** A user with a personal token. */
export interface Person {
  /** A DNS label. */
  name: string;
  /** SHA-256 of the token. The token itself is not stored. */
  hash: string;
  roles: readonly UserRole[];
  /** The roles count only for bundles that match one of these patterns; left out: for all. */
  bundles?: readonly string[];
  /** The roles count only at these sites; left out: at all. */
  sites?: LabelSelector;
  /** In lower case. Commits with these author addresses count as theirs. */
  emails: readonly string[];
  createdAt: number;
  /** When the token ends; left out: never. */
  until?: number;
  /** Its last use, to within an hour. */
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
  /** Those that are not archived, oldest first. */
  runs: StoredRun[];
  /** In the order in which they were archived. */
  archive: ArchivedRun[];
  assignments: SiteAssignment[];
  rollouts: SeenRollout[];
  /** The last one sent to the Git server, for each rollout. */
  statuses: CommitStatus[];
  alerts: AlertState;
  /** Oldest first. */
  roots: SignedDocument[];
  records: StoredRecord[];
  /** Which diffs are stored. */
  diffs: { run: string; hash: string }[];
  /** By name. */
  joinBatches: JoinBatch[];
  /** By id. */
  joinRequests: StoredJoinRequest[];
  /** By id. */
  sessions: Session[];
}

export interface Batch {
  meta?: Meta;
  sites?: readonly Site[];
  events?: readonly { site: string; at: number; event: SiteEvent }[];
  connections?: readonly (ConnectionChange & { site: string })[];
  /** With those sites that changed. The plan of a run is written once. */
  runs?: readonly StoredRun[];
  /** Summaries of stored runs. `load` then returns them in place of the runs. */
  archive?: readonly ArchivedRun[];
  assignments?: readonly SiteAssignment[];
  rollouts?: readonly SeenRollout[];
  statuses?: readonly CommitStatus[];
  alerts?: AlertState;
  root?: { number: number; document: SignedDocument };
  records?: readonly StoredRecord[];
  /** Events of the hub itself. */
  notices?: readonly Notice[];
  diffs?: readonly StoredDiff[];
  /** Runs whose diffs are deleted. */
  obsoleteDiffs?: readonly string[];
  /** What people changed. The store adds it to the chain of the audit log. */
  audit?: readonly AuditEntry[] | undefined;
  sessions?: readonly Session[];
  /** Ids. */
  endedSessions?: readonly string[];
  joinBatches?: readonly JoinBatch[];
  joinRequests?: readonly StoredJoinRequest[];
  /** Deleted with their requests. */
  obsoleteJoinBatches?: readonly string[];
  obsoleteJoinRequests?: readonly string[];
}

export interface ConnectionChange {
  /** By the clock of the hub, ms. */
  at: number;
  isOnline: boolean;
}

export interface StoredDiff {
  run: string;
  /** As reports name it. */
  hash: string;
  diff: Diff;
}

export interface StoredRecord {
  site: string;
  /** Number of the root under which it was accepted. */
  root: number;
  document: SignedDocument;
  /** See `hub/repository/record-proof.ts`. */
  proof?: string;
}

export interface Meta {
  /** Rises when the hub was restored from a copy, and fences the hub that ran before. */
  term: number;
  /** Why nothing starts after a restore until a person resumes a run. Null in normal operation. */
  restored: string | null;
  /** Left out where the fleet is not paused. */
  paused?: FleetPause;
  /** By their start; also those that have ended since the last one was set. Left out for none. */
  freezes?: readonly Freeze[];
  /** The last `fleet pause` or `fleet resume` of each person. */
  requests?: readonly PastRequest[];
}

/** A pause of the fleet between two times of the hub's clock, ms. */
export interface Freeze {
  who: string;
  reason: string;
  from: number;
  /** Null: until a person resumes. */
  until: number | null;
}

/** People paused all rollouts. New runs are paused too, until a person resumes the fleet. */
export interface FleetPause {
  /** When the first of them did. */
  at: number;
  /** The freezes that have begun come first. */
  by: readonly PauseEntry[];
}

/** An event of a site, or of the hub itself. */
export interface HubEvent extends SiteEvent {
  /** The person who did it, in events of the hub. */
  who?: string;
}

export interface StoredEvent {
  row: number;
  /** Empty for events of the hub itself. */
  site: string;
  /** When the hub stored it, ms. */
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
  /** By bundle. */
  assigned: Readonly<Record<string, Assigned>>;
  /** The broker has the frame as a retained message. */
  published: boolean;
}

/** The status of a rollout, shown by the Git server at the commit that last changed its file. */
export interface CommitStatus {
  rollout: string;
  commit: string;
  state: "pending" | "success" | "failure" | "error";
  /** One line, without details that change all the time. */
  words: string;
}
