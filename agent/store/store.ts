import type { VariableValues, VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { NewEvent, SiteEvent } from "../../shared/contract/messages/event.ts";
import type { Loss } from "../../shared/contract/messages/losses.ts";
import type { ReportedState } from "../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { SignedDocument } from "../../shared/ports.ts";

/**
 * Stores everything that the agent must know after a restart without a network. A write is durable
 * when the call returns. The methods throw an `AppError` with the code `storage`.
 */
export interface AgentStore {
  /**
   * Makes the writes of `work` atomic, even if the agent is killed. Nested calls join the outer
   * transaction. `effect` is the name of the transaction in the journal.
   */
  transaction<T>(effect: string, work: () => T): T;
  /**
   * Returns why the disk refuses writes, or null if it accepts them. During a failure, only writes
   * to the tables that `memory-tables.ts` lists succeed, and a kill loses them.
   */
  diskFailure(): string | null;
  /** Moves the writes that were kept in memory to the disk, if it accepts writes again. */
  retryDisk(): void;
  /** Returns a number that grows whenever this process changes a row. */
  changeCount(): number;

  /** Returns the roots sorted by number, starting with the pinned root. */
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
  /** Returns the processed heads of a source, by ref. */
  processedRefs(source: string): ReadonlyMap<string, string>;
  saveProcessedRefs(source: string, heads: ReadonlyMap<string, string>): void;

  /** Returns the versions whose files are all on disk. */
  versions(): StoredVersion[];
  manifest(digest: string): SignedDocument | null;
  /** `files` has the SHA-256 of each file, so that `deleteVersion` can find the version's blobs. */
  saveManifest(version: StoredVersion, files: readonly string[], document: SignedDocument): void;
  /** Also deletes the blobs that no other version uses. */
  deleteVersion(digest: string): void;
  hasBlob(sha256: string): boolean;
  blob(sha256: string): Uint8Array | null;
  saveBlob(sha256: string, bytes: Uint8Array): void;

  /**
   * Refusals are stored so that refused content is not fetched again with every poll. They are
   * unique by bundle and id.
   */
  refusals(): Refusal[];
  refusal(bundle: string, id: string): Refusal | null;
  saveRefusal(refusal: Refusal): void;
  deleteRefusal(bundle: string, id: string): void;

  bundleStates(): BundleState[];
  bundleState(bundle: string): BundleState | null;
  saveBundleState(state: BundleState): void;
  deleteBundleState(bundle: string): void;
  /** Returns the copy of an object with this hash, or null if this disk lacks it. */
  largeCopy(sha256: string): string | null;
  hasLargeCopy(sha256: string): boolean;
  /** Stores a copy for which the state of its bundle has no room. See `Takeover`. */
  saveLargeCopy(copy: string): void;
  deleteLargeCopiesExcept(needed: readonly string[]): void;
  /** Versions that a person at the site adopted, by bundle. */
  adoptions(): ReadonlyMap<string, Adoption>;
  saveAdoption(bundle: string, adoption: Adoption): void;
  maintenanceHold(): MaintenanceHold | null;
  saveMaintenanceHold(hold: MaintenanceHold | null): void;
  /** There is at most one preparation for each bundle. */
  preparations(): Preparation[];
  savePreparation(preparation: Preparation): void;
  deletePreparation(bundle: string): void;
  /** Returns the version marks by bundle. They are never deleted. */
  versionMarks(): ReadonlyMap<string, VersionMarks>;
  marksOf(bundle: string): VersionMarks | null;
  /** Raises `pair` and `floor` separately, and never lowers either. */
  raiseVersionMarks(bundle: string, marks: VersionMarks): void;
  /** Returns a time that has certainly passed, in ms since 1970, or 0 if none is known. */
  minimumTime(): number;
  /** Ignores a time that is before the stored time. */
  raiseMinimumTime(at: number): void;

  inventory(bundle: string): readonly Readonly<InventoryRow>[];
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
   * Stores the numbers that the hub has confirmed, and deletes the confirmed events. If the hub
   * knows higher numbers, the site has lost its counters, and this method raises them.
   */
  acknowledge(confirmed: { report: number; event: number; frame: Uint8Array }, at: number): void;
  /** Is like `acknowledge` for numbers from a USB drive, which are no answer of a connected hub. */
  confirmByDrive(confirmed: { report: number; event: number }): void;
  /** Returns the last ack that confirmed something new, or null before the first. */
  lastAckFrame(): Uint8Array | null;
  /**
   * Returns the wall-clock time, in ms, of the last call of `acknowledge`, or null before the
   * first.
   */
  lastAckAt(): number | null;

  /**
   * Truncates texts that are too long for the hub. If the outbox is full, the oldest events are
   * dropped, starting with the less important kinds.
   */
  addEvents(events: readonly NewEvent[]): void;
  /** Returns at most `max` of the oldest unconfirmed events, and assigns their numbers. */
  nextEventBatch(max: number): SiteEvent[];
  /** Returns the number of unconfirmed events. */
  unconfirmedEvents(): number;

  close(): void;
}

/**
 * Reads and replaces the data of `AgentStore` as a whole, for an agent on another node. The methods
 * throw `storage`.
 */
export interface Snapshots {
  /**
   * The hash changes with what the agent must know to act, which is the states of bundles, the
   * trusted documents, the versions and the objects.
   */
  decisionsHash(): string;
  /** The hash changes with the data that only records the past, such as events. */
  recordsHash(): string;
  isEmpty(): boolean;
  /** The result does not include the files of versions. */
  read(): Tables;
  /** Replaces the tables in one transaction. No agent may be using the database. */
  replace(tables: Tables): void;
  /** Returns the SHA-256 of each file of the stored versions. */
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
  /** The number of the root under which the version was accepted. */
  root: number;
}

export interface StoredRecord {
  number: number;
  document: SignedDocument;
  /** The number of the root under which the record was accepted. */
  root: number;
}

export interface Refusal {
  bundle: string;
  /** The address of the source, followed by the id of the version or document at that source. */
  id: string;
  digest: string | null;
  /** This is set only if the signatures of the manifest are valid. */
  pair: VersionOrder | null;
  code: ErrorCode;
  /** Says why the desired version does not start. A refusal of a source's content has none. */
  reason?: string;
  words: string;
  /**
   * The numbers of the root and the site record under which the content was refused. A later root
   * or record may accept it.
   */
  root: number;
  record: number;
  /** The time of the wall clock in ms. */
  at: number;
}

/**
 * A revision is what a bundle runs. It consists of a version, the values from the hub, and the site
 * record that the version is rendered with.
 */
export interface Revision {
  digest: string;
  version: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** The hash of `given`. */
  values: string;
  /** The values that the hub assigned. */
  given: VariableValues;
  record: number;
  /**
   * Once it runs this revision, the site does not roll back to a site record with a lower number
   * than this.
   */
  recordFloor?: number;
}

/** The result of preparing a version, which says whether the cluster would accept it. */
export interface Preparation {
  bundle: string;
  digest: string;
  values: string;
  record: number;
  /** The name of the run whose assignment asked for the preparation. */
  run?: string;
  /**
   * The hash of the cluster objects that the version was compared with. It is empty if there was no
   * dry run.
   */
  basis: string;
  /** The time of the wall clock in ms. */
  at: number;
  /** This is null if the version is ready to start. */
  code: ErrorCode | null;
  words: string;
  /** This is null if there was no dry run. */
  diff: { hash: string; changes: Diff } | null;
}

export interface Adoption {
  digest: string;
  /** Id of the request. Each request may retry a failed version once. */
  id: string;
  /**
   * The term and number of the assignment set at the time of the adoption, or null if there was
   * none. A new set ends the adoption.
   */
  against: readonly [number, number] | null;
  /** The hub's values. Without them, the version gets the values of the running revision. */
  given?: VariableValues;
  /** The number of the site record. Without it, the version gets the newest record. */
  record?: number;
  /** The site commits these versions first, in this order. */
  steps?: readonly Pick<Adoption, "digest" | "given" | "back">[];
  /** Allows a version that is older than the highest committed version. */
  back?: true;
  /** When the hub wrote the drive that the version came from. */
  writtenAt?: string;
  /** The short digests of the reverted and aborted versions, from the newest drive. */
  lastDrive?: { writtenAt: string; stopped: readonly string[] };
  /** The newest version that the site knew. With `adopt: always`, a later one ends the adoption. */
  newest?: VersionOrder | undefined;
}

/** The highest version order (`pair`) and the highest floor that the site has committed. */
export interface VersionMarks {
  pair: VersionOrder;
  floor: VersionOrder;
}

/**
 * The part that declares a field says how long the field lasts, and `target/field-lifetimes.ts` has
 * the details. The stored JSON is flat, because the previous agent must be able to read it.
 */
export interface BundleState extends BundleVersions, ThisUpdate, LastingMemory {}

/** Each transition in `target/bundle-state.ts` sets these fields itself. */
export interface BundleVersions {
  bundle: string;
  /** The revision that is applied to the cluster. */
  running: Revision;
  state: ReportedState;
  /** When the bundle entered this state, in RFC 3339. */
  since: string;
  committed: Revision | null;
  /** The revision that was committed before `committed`. */
  previous: Revision | null;
  /**
   * If `previous` differs from `committed` only in its values or its record, this is the version
   * before both, with the record of `committed`.
   */
  earlier?: Revision;
  /**
   * The versions that were committed before and that the floor still allows, each with its last
   * site record, the oldest first. The site keeps both on disk, so that it can roll back to them.
   */
  past?: readonly Pick<Revision, "digest" | "pair" | "record">[];
  /** A failed revision starts again only if an assignment sets `retry`. */
  failed: readonly FailedRevision[];
}

/** The next update starts without these fields. */
export interface ThisUpdate {
  /**
   * This is true if the last update was an upgrade. Only an upgrade runs all Jobs and may complete
   * irreversible phases.
   */
  up?: boolean;
  /** The last update went back to the revision, or the version, that the site had run before. */
  isRevert?: true;
  /**
   * The Jobs of the last upgrade, in the order in which they started. The records stay after the
   * Jobs are deleted, and after a rollback.
   */
  jobs?: readonly JobRecord[];
  /** The irreversible phase of a Job that has started, and may still succeed. */
  open?: IrreversiblePhase;
  /**
   * How much of its deadline the update or rollback has used, in ms. The value is stored twice a
   * minute.
   */
  spentMs?: number;
  /** The update has a `hub` check, and the site reached the hub before it. */
  awaitsHub?: true;
  /**
   * No version has been committed yet, and the site has noted which objects existed before. So it
   * can remove a failed version that has a `hub` check, or that has taken objects over.
   */
  canUndo?: true;
  /** The first version has failed after it took objects over, so the site gives them back. */
  givesBack?: true;
  /**
   * The volume claims that StatefulSets and Helm releases have had since the update began, by their
   * UIDs.
   */
  claims?: Readonly<Record<string, ObjectRef>>;
  /** The revision under which a volume claim was lost. The next update clears this field. */
  lostClaim?: Pick<Revision, "digest" | "values">;
}

/** The next update takes these fields over. */
export interface LastingMemory {
  /** The last irreversible phase that has taken effect since the site last committed a version. */
  passed?: IrreversiblePhase;
  /** The last objects that the site has deleted, the oldest first. */
  pruned?: readonly DeletedObject[];
  /** The `caBundle` fields that other clients have filled in, by object and webhook. */
  caBundles?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** A hash of the Pods that last ran, for each workload that somebody has scaled to zero. */
  stoppedPods?: Readonly<Record<string, string>>;
  /** The number of replicas that each workload had before a version began to set it. */
  replicasBefore?: Readonly<Record<string, number>>;
  takeovers?: readonly Takeover[];
  /** The keys that belong to the site, by the name of their ConfigMap or Secret. */
  siteKeys?: Readonly<Record<string, readonly string[]>>;
  /**
   * The HelmCharts and HelmReleases that the site has created since it last committed a version,
   * and whose releases had no volume claim before. They are named by `identityOf`.
   */
  newReleases?: readonly string[];
  /** The UID of the Helm revision with which each chart last ran in the committed version. */
  helmRevisions?: Readonly<Record<string, string>>;
  /** The objects that the site has recreated to change an immutable field, by `identityOf`. */
  recreated?: readonly string[];
  /**
   * What the committed versions have lost, and what has not come back since. The newest is first.
   */
  losses?: readonly StoredLoss[];
  /**
   * The workloads whose Pods passed a dry run before the update, and the CronJobs that it changes.
   * The field stays until the site has looked for losses after its commit.
   */
  admitted?: readonly string[];
  /**
   * What worked in the cluster before the update. From the commit on, this has only what the site
   * must look at again.
   */
  working?: readonly PossibleLoss[];
}

export interface IrreversiblePhase {
  version: string;
  pair: VersionOrder;
  phase: string;
}

/** Something that an update could lose, with the details that the site compares afterwards. */
export type PossibleLoss = Loss & {
  /** The host and path of an Ingress, or the protocol of a Service's port. */
  route?: string;
  /** The port of the Pods to which the Service's port led. */
  target?: { number: number; isDeclared: boolean };
  /** The backend that the route had, or the workloads that mounted the claim. */
  before?: readonly string[];
};

/** `at` is the time of the wall clock in ms when the site found the loss. */
export type StoredLoss = PossibleLoss & { at: number };

/** An object that was in the cluster before the bundle applied it. */
export interface Takeover {
  /** The name of the object, as `identityOf` writes it. */
  object: string;
  uid: string;
  /** The object before the takeover, packed. It is null for a Secret, or if there was no room. */
  values: string | null;
  /** A Secret is saved here instead, packed and then encrypted for the site's box key. */
  sealed?: string;
  /** If there was no room, this is the SHA-256 under which the disk has either form. */
  largeCopy?: string;
  /** The order of the version that was committed before the takeover. */
  after: VersionOrder;
  /** This is true if a version with the object was committed, and no rollback has undone that. */
  isCommitted: boolean;
}

export interface DeletedObject {
  object: ObjectRef;
  uid: string;
  /** The time of the wall clock in ms. */
  at: number;
}

export interface JobRecord {
  object: ObjectRef;
  digest: string;
  version: string;
  /** This is null until the API server has created the Job. */
  uid: string | null;
  result: "complete" | "failed" | null;
  /**
   * If the Job runs again when its secret values change, this is the hash of the values that it
   * started with.
   */
  secretValues?: string;
}

export interface FailedRevision {
  digest: string;
  values: string;
  record: number;
  code: ErrorCode;
  /** The message of the failure. A stored failure may have none. */
  words?: string;
  /** Names the object or check that was not healthy. `isLate` means that the deadline passed. */
  unhealthy?: string;
  isLate?: true;
  /** The last rollout run that retried this revision. Each run may retry it once. */
  retried?: string;
  /** Only the last failure keeps its cause, and only until a version is committed. */
  cause?: FailureCause;
}

/**
 * What a failing workload showed before the rollback. `warnings` and `log` can contain secrets, so
 * they must not go into a report, an event, the agent's log or the site page.
 */
export interface FailureCause {
  /** A name such as `apps/v1 Deployment shop/till`. */
  workload: string;
  /** When the cause was read, in RFC 3339. */
  at: string;
  /** This is null if the workload has no Pod. */
  pod: string | null;
  container: string | null;
  /** The Kubernetes warning events, and the container's termination message. */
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
  /** This is null until the API server has answered. */
  uid: string | null;
  /** Hash of the rendered object. */
  desired: string;
  /**
   * `fields` is a hash of which fields the agent manages, and `live` is a hash of their values in
   * the cluster. Both are null until the API server has answered.
   */
  fields: string | null;
  live: string | null;
  state: "intended" | "applied";
}

export interface StoredAssignment {
  term: number;
  number: number;
  /**
   * The SPKI hash of the key that signed the assignment. Numbers are compared separately for each
   * signing key.
   */
  key: string;
  frame: Uint8Array;
}

export interface Counters {
  /**
   * `report` is the last number that was used, and `reportAcked` is the highest number that a hub
   * has confirmed. The same applies to events.
   */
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
  /**
   * If this is null, the hold lasts until it is withdrawn, or until the versions allow no longer
   * hold.
   */
  forMs: number | null;
}

export interface MaintenanceHold {
  /** How long the site has been held without a break. */
  spentMs: number;
  asks: readonly (HoldRequest & { spentMs: number })[];
  /** This is true once the start of the hold has been reported. */
  told: boolean;
}
