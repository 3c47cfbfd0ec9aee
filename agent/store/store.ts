import type { VariableValues, VersionOrder } from "../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { Diff } from "../../shared/messages/diff.ts";
import type { NewEvent, SiteEvent } from "../../shared/messages/event.ts";
import type { ReportedState } from "../../shared/messages/report.ts";
import type { SignedDocument } from "../../shared/ports.ts";

/**
 * Port: everything that the agent must know after a restart without a network. A write is durable
 * when the call returns. Methods throw `AppError` `storage`.
 */
export interface AgentStore {
  /**
   * After a kill all writes of `work` are there, or none. Nested calls join the outer one. `effect`
   * is the name in the journal.
   */
  transaction<T>(effect: string, work: () => T): T;
  /**
   * Why the disk refuses writes; null where it takes them. Meanwhile only the writes that
   * `memory-tables.ts` names work, and a kill loses them.
   */
  diskFailure(): string | null;
  /** Stores these writes, if the disk takes them again. */
  retryDisk(): void;

  /** Sorted by number, the pinned root first. */
  roots(): SignedDocument[];
  saveRoot(number: number, document: SignedDocument): void;
  latestRecord(): StoredRecord | null;
  /** A revision is always rendered with the record that it started with. */
  recordByNumber(number: number): StoredRecord | null;
  saveRecord(record: StoredRecord): void;
  /** Always keeps the newest record, too. */
  deleteRecordsExcept(needed: ReadonlySet<number>): void;
  /** The signed list of the newest versions. */
  head(): SignedDocument | null;
  saveHead(document: SignedDocument): void;
  /** The processed heads of a source, by ref. */
  processedRefs(source: string): ReadonlyMap<string, string>;
  saveProcessedRefs(source: string, heads: ReadonlyMap<string, string>): void;

  /** Versions with all their files on disk. */
  versions(): StoredVersion[];
  manifest(digest: string): SignedDocument | null;
  /** `files`: SHA-256 of each file, so that `deleteVersion` finds its blobs. */
  saveManifest(version: StoredVersion, files: readonly string[], document: SignedDocument): void;
  /** Also deletes the blobs that no other version uses. */
  deleteVersion(digest: string): void;
  hasBlob(sha256: string): boolean;
  blob(sha256: string): Uint8Array | null;
  saveBlob(sha256: string, bytes: Uint8Array): void;

  /** Refused content, which is not fetched again with every poll. Unique by bundle and id. */
  refusals(): Refusal[];
  refusal(bundle: string, id: string): Refusal | null;
  saveRefusal(refusal: Refusal): void;
  deleteRefusal(bundle: string, id: string): void;

  bundleStates(): BundleState[];
  bundleState(bundle: string): BundleState | null;
  saveBundleState(state: BundleState): void;
  /** Versions that a person at the site adopted, by bundle. */
  adoptions(): ReadonlyMap<string, Adoption>;
  saveAdoption(bundle: string, adoption: Adoption): void;
  maintenanceHold(): MaintenanceHold | null;
  saveMaintenanceHold(hold: MaintenanceHold | null): void;
  /** At most one for each bundle. */
  preparations(): Preparation[];
  savePreparation(preparation: Preparation): void;
  deletePreparation(bundle: string): void;
  /** By bundle. They are never deleted. */
  versionMarks(): ReadonlyMap<string, VersionMarks>;
  /** Raises the pair and the floor separately, and never lowers one. */
  raiseVersionMarks(bundle: string, marks: VersionMarks): void;
  /** A time that has certainly passed, ms since 1970; 0 where none is known. */
  minimumTime(): number;
  /** Never lowers it. */
  raiseMinimumTime(at: number): void;

  inventory(bundle: string): InventoryRow[];
  /** Inserts or replaces rows, by object name. */
  saveInventory(bundle: string, rows: readonly InventoryRow[]): void;
  deleteFromInventory(bundle: string, objects: readonly ObjectRef[]): void;

  /** The last accepted assignment set. */
  assignment(): StoredAssignment | null;
  saveAssignment(assignment: StoredAssignment): void;

  counters(): Counters;
  /** Each call returns a new number. */
  nextReportNumber(): number;
  /**
   * Stores the numbers that the hub confirmed, and deletes the confirmed events. Raises the own
   * counters where the hub knows higher numbers, because then the site has lost them.
   */
  acknowledge(confirmed: { report: number; event: number; frame: Uint8Array }, at: number): void;
  /** The last message that confirmed something new; null before the first. */
  lastAckFrame(): Uint8Array | null;
  /** Time of the last call of `acknowledge`: wall clock, ms; null before the first. */
  lastAckAt(): number | null;

  /**
   * Cuts texts that are too long for the hub. Above the limit, the oldest events are dropped, the
   * less important ones first.
   */
  addEvents(events: readonly NewEvent[]): void;
  /** The oldest unconfirmed events, at most `max`. Gives them their numbers. */
  nextEventBatch(max: number): SiteEvent[];
  /** The number of unconfirmed events. */
  unconfirmedEvents(): number;

  close(): void;
}

/** Port: the same data as a whole, for an agent on another node. Methods throw `storage`. */
export interface Snapshots {
  /** Changes with what the agent must know to act: states of bundles, trust, versions, objects. */
  decisionsHash(): string;
  /** Changes with what only records the past, such as events. */
  recordsHash(): string;
  isEmpty(): boolean;
  /** Without the files of versions. */
  read(): Tables;
  /** In one transaction, while no agent uses the database. */
  replace(tables: Tables): void;
  /** The SHA-256 of each file of a stored version. */
  files(): string[];
  hasFile(sha256: string): boolean;
  addFile(sha256: string, bytes: Uint8Array): void;
  close(): void;
}

export type Cell = string | number | null | { latin1: string };
/** Rows by table, as JSON. */
export type Tables = Record<string, Record<string, Cell>[]>;

export interface StoredVersion {
  bundle: string;
  version: string;
  digest: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** Number of the root that accepted it. */
  root: number;
}

export interface StoredRecord {
  number: number;
  document: SignedDocument;
  /** Number of the root that accepted it. */
  root: number;
}

export interface Refusal {
  bundle: string;
  /** Address of the source, and id of the version or document there. */
  id: string;
  digest: string | null;
  /** Only where the signatures of the manifest are valid. */
  pair: VersionOrder | null;
  code: ErrorCode;
  words: string;
  /** Numbers of the root and the site record that refused it. Others may accept it. */
  root: number;
  record: number;
  /** Wall clock, ms. */
  at: number;
}

/**
 * What a bundle runs: a version, the values of the hub, and the site record that it is rendered
 * with.
 */
export interface Revision {
  digest: string;
  version: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** Hash of `given`. */
  values: string;
  /** The values that the hub assigned. */
  given: VariableValues;
  record: number;
  /** From this revision, the site does not return to a site record with a lower number. */
  recordFloor?: number;
}

/** The result of preparing a version: whether the cluster would accept it. */
export interface Preparation {
  bundle: string;
  digest: string;
  values: string;
  record: number;
  /** The run name of the assignment that asked for it. Agents before 0.5.0 did not store it. */
  run?: string;
  /** Hash of the cluster objects that it was compared with; empty where there was no dry run. */
  basis: string;
  /** Wall clock, ms. */
  at: number;
  /** null where the version is ready to start. */
  code: ErrorCode | null;
  words: string;
  /** null where there was no dry run. */
  diff: { hash: string; changes: Diff } | null;
}

export interface Adoption {
  digest: string;
  /** Id of the request. Each request may retry a failed version once. */
  id: string;
  /**
   * `(term, number)` of the assignment set at that time; null where there was none. A new set ends
   * the adoption.
   */
  against: readonly [number, number] | null;
}

/** The highest pair and the highest floor that the site has committed. */
export interface VersionMarks {
  pair: VersionOrder;
  floor: VersionOrder;
}

export interface BundleState {
  bundle: string;
  /** The revision that is applied to the cluster. */
  running: Revision;
  state: ReportedState;
  /** RFC 3339. */
  since: string;
  committed: Revision | null;
  /** Committed before `committed`. */
  previous: Revision | null;
  /** They start again only where an assignment sets `retry`. */
  failed: readonly FailedRevision[];
  /** The last update was an upgrade: it runs Jobs and may complete irreversible phases. */
  up?: boolean;
  /**
   * Jobs of the last upgrade, in the order of their start. Kept after the Jobs are deleted, and
   * after a rollback.
   */
  jobs?: readonly JobRecord[];
  /** The last irreversible phase that has taken effect since the last commit. */
  passed?: { version: string; pair: VersionOrder; phase: string };
  /** How much of its deadline the update or rollback has used, ms. It is stored twice a minute. */
  spentMs?: number;
  /** The last objects that the site has deleted, the oldest first. */
  pruned?: readonly DeletedObject[];
  /** The `caBundle` fields that others have filled in, by object and webhook. */
  caBundles?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

export interface DeletedObject {
  object: ObjectRef;
  uid: string;
  /** Wall clock, ms. */
  at: number;
}

export interface JobRecord {
  object: ObjectRef;
  digest: string;
  version: string;
  /** null until the API server has created the Job. */
  uid: string | null;
  result: "complete" | "failed" | null;
  /** Of a Job that runs again for new secret values: the hash of those that it started with. */
  secretValues?: string;
}

export interface FailedRevision {
  digest: string;
  values: string;
  record: number;
  code: ErrorCode;
  /** Missing in databases of version 0.1.0. */
  words?: string;
  /** The last rollout run that retried it. Each run may do so once. */
  retried?: string;
  /** Only the last failure has it, until a version is committed. */
  cause?: FailureCause;
}

/**
 * What a failing workload showed before the rollback. `warnings` and `log` can have secrets: they
 * must not go into a report, an event, the agent's log or the site page.
 */
export interface FailureCause {
  /** `apps/v1 Deployment shop/till`. */
  workload: string;
  /** RFC 3339. */
  at: string;
  /** null where the workload has no Pod. */
  pod: string | null;
  container: string | null;
  /** Events of Kubernetes, and the termination message. */
  warnings: string[];
  log: string[];
  /** What could not be read, and why. */
  missing: string[];
}

/** A Job that is about to start, was created, or has ended. */
export interface JobUpdate {
  object: ObjectRef;
  secretValues?: string;
  uid?: string;
  result?: "complete" | "failed";
}

/** An object that a bundle has applied, or is about to apply. */
export interface InventoryRow {
  object: ObjectRef;
  /** null until the API server has answered. */
  uid: string | null;
  /** Hash of the rendered object. */
  desired: string;
  /**
   * Hashes of our managed fields, and of their values in the cluster. null until the API server has
   * answered.
   */
  fields: string | null;
  live: string | null;
  state: "intended" | "applied";
}

export interface StoredAssignment {
  term: number;
  number: number;
  /** SPKI hash of the key that signed it. Numbers are compared per key. */
  key: string;
  frame: Uint8Array;
}

export interface Counters {
  /** The last number used, and the highest one that a hub confirmed. */
  report: number;
  reportAcked: number;
  event: number;
  eventAcked: number;
}

export const REQUESTED_BY = ["file", "command", "page", "lease"] as const;

/** A request to hold the site. It stays until it is withdrawn. */
export interface HoldRequest {
  by: (typeof REQUESTED_BY)[number];
  id: string;
  reason: string;
  /** null: until it is withdrawn, or the versions allow no longer hold. */
  forMs: number | null;
}

export interface MaintenanceHold {
  /** How long the site has been held without a break. */
  spentMs: number;
  asks: readonly (HoldRequest & { spentMs: number })[];
  /** The start of the hold was reported. */
  told: boolean;
}
