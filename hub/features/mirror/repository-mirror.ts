import { AppError, formatError, messageOf } from "../../../shared/errors.ts";
import type { CompleteVersion } from "../../../shared/mirror/deltas.ts";
import type { TrustDocument } from "../../../shared/mirror/document-files.ts";
import { recordGroup, writeDocuments, writeIndex, writePacked } from "../../../shared/mirror/mirror-documents.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { fetchVersion, listVersions, writeVersion } from "../../../shared/mirror/mirror-version.ts";
import { type Log, noJournal, type SignedDocument } from "../../../shared/ports.ts";
import { SerialQueue } from "../../../shared/process/serial-queue.ts";
import { type MirrorIndex, mirrorPath, readIndex } from "../../../shared/source/mirror-layout.ts";
import type { Source, VersionRef } from "../../../shared/source/source.ts";
import type { PolledRepository } from "../../repository/repository-poller.ts";
import type { RepositoryReader } from "../../repository/repository-reader.ts";
import type { AcceptedVersion, RepositoryState } from "../../repository/repository-state.ts";
import type { MirrorGuard } from "./mirror-guard.ts";
import { mirroredRecords } from "./mirrored-records.ts";
import { type KeepRule, keepRule, keptVersions, type MirrorRetention, pruneMirror } from "./prune-mirror.ts";

const DAMAGED: ReadonlySet<string> = new Set(["digest", "malformed", "schema"]);
/**
 * A write that waits for the disk occupies one of the four threads in Node's pool, and the hub
 * needs the other threads to verify messages.
 */
const PARALLEL_WRITES = 2;
/** A hub that is shutting down waits for at most this many records to be written. */
const RECORDS_AT_ONCE = 100;

/** Keeps a mirror of the fleet repository, so that sites need no other address than the hub's. */
export class RepositoryMirror {
  readonly path: string;
  private readonly folder: MirrorFolder;
  private readonly source: Pick<Source, "manifest" | "blobs">;
  private readonly log: Log;
  /** The documents that were written since the hub started, by path. */
  private readonly written = new Map<string, SignedDocument>();
  /** The digests of versions whose files in the repository do not match what was signed. */
  private readonly damaged = new Set<string>();
  /** The ids that the index has for the groups of site records, or null before the first update. */
  private groups: MirrorIndex["sites"] | null = null;
  /** The state whose roots and versions are not completely written yet. */
  private pending: RepositoryState | null = null;
  private newest: RepositoryState | null = null;
  private recordsToWrite: RepositoryState["records"] | null = null;
  private versionsWritten: Promise<void> = Promise.resolve();
  private recordsWritten: Promise<void> | null = null;
  private readonly indexWrites = new SerialQueue();
  private readonly lastErrors = new Map<"versions" | "records", string>();
  private retention: MirrorRetention | null = null;
  private isStopped = false;

  constructor({ folder, source, log }: { folder: string; source: Pick<Source, "manifest" | "blobs">; log: Log }) {
    // No journal is needed, because each step is idempotent and the next start compares everything.
    this.folder = new MirrorFolder(folder, noJournal, PARALLEL_WRITES);
    this.path = folder;
    this.source = source;
    this.log = log;
  }

  /**
   * Resolves when the mirror has all roots and versions. Site records are written afterwards,
   * because sites also get them over MQTT. `polled` is null if nothing has changed since the last
   * call. An error is kept for `failure`, and the next call continues the work.
   */
  update(polled: RepositoryState | null): Promise<void> {
    this.newest = polled ?? this.newest;
    this.pending = polled ?? this.pending;
    this.recordsToWrite = polled?.records ?? this.recordsToWrite;
    const { pending } = this;
    if (this.isStopped) return Promise.resolve();
    if (pending !== null) {
      this.versionsWritten = this.attempt("versions", async () => {
        await this.writeContent(pending);
        this.pending = null;
      });
    }
    this.recordsWritten ??= this.versionsWritten
      .then(() => this.attempt("records", () => this.writeRecords()))
      .finally(() => {
        this.recordsWritten = null;
      });
    return this.versionsWritten;
  }

  /** Adds a version of another mirror, whose id is its digest. Call this between two updates. */
  async copyVersion(source: Pick<Source, "manifest" | "blobs">, ref: VersionRef): Promise<void> {
    const complete = await fetchVersion(source, { ref, digest: ref.id });
    await this.withOwnFiles(() => writeVersion(this.folder, complete));
    await this.updateIndex();
  }

  /** Says why the mirror is not complete, or returns null if the last writes have succeeded. */
  failure(): string | null {
    return this.lastErrors.get("versions") ?? this.lastErrors.get("records") ?? null;
  }

  /**
   * Deletes what has expired, and keeps later updates from writing it again. Call this only between
   * updates. Nothing is deleted until an update has brought the rollout files.
   */
  async retain(retention: MirrorRetention): Promise<void> {
    this.retention = retention;
    // A version that had expired may be in use again.
    this.pending = this.newest;
    if (this.newest?.rollouts == null || this.isStopped) return;
    const pruned = pruneMirror(this.path, retention, this.newest);
    // `stop` waits for this, because the next hub may write to the same folder.
    this.versionsWritten = pruned.catch(() => {});
    await pruned;
  }

  /** Makes the next update compare all files, and write those that are missing. */
  forget(): void {
    this.written.clear();
    this.pending = this.newest;
    // The map is copied, because a running write would take the same map as a sign that it is done.
    this.recordsToWrite = this.newest && new Map(this.newest.records);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.versionsWritten;
    await this.recordsWritten;
  }

  private async attempt(what: "versions" | "records", write: () => Promise<void>): Promise<void> {
    try {
      await write();
      this.lastErrors.delete(what);
    } catch (error) {
      // The advice in an error of the folder is meant for people who run a command.
      const message = messageOf(error);
      if (!this.isStopped && message !== this.lastErrors.get(what))
        this.log.warn({}, `the hub's mirror is not complete: ${message}`);
      this.lastErrors.set(what, message);
    }
  }

  private async writeContent(state: RepositoryState): Promise<void> {
    const { earlierRoots, roots, head, bundles } = state;
    const index = await this.folder.read(mirrorPath.index);
    if (index === null) this.written.clear();
    this.groups ??= index === null ? {} : await this.withOwnFiles(async () => readIndex(index).sites);
    const documents = [
      ...[...earlierRoots, ...roots].map(({ root, document }) => ({
        path: `root/${root.document.number}.json`,
        signed: document,
      })),
      ...(head === null ? [] : [{ path: "head.json", signed: head.document }]),
    ].filter((document) => this.hasChanged(document));
    await writeDocuments(this.folder, documents);
    for (const { path, signed } of documents) this.written.set(path, signed);
    // The index is written early, because sites already poll while a new mirror is being filled.
    if (index === null) await this.updateIndex();
    const isKept: KeepRule = this.retention === null ? () => true : keepRule(this.retention, state);
    for (const [name, versions] of bundles) await this.writeVersions(name, keptVersions(versions.values(), isKept));
    await this.updateIndex();
  }

  /** Repeats until no poll has brought newer records in the meantime. */
  private async writeRecords(): Promise<void> {
    for (let records = this.recordsToWrite; records !== null && !this.isStopped; records = this.recordsToWrite) {
      const all = [...records].map(([site, { document }]) => ({ site, path: `sites/${site}.json`, signed: document }));
      // After a start, the hub does not know yet which records it has written.
      if (!all.some(({ path }) => this.written.has(path))) {
        for (const { path, signed } of await mirroredRecords(this.path, all, this.groups ?? {}))
          this.written.set(path, signed);
      }
      const changed = all.filter((document) => this.hasChanged(document));
      for (let start = 0; start < changed.length; start += RECORDS_AT_ONCE) {
        if (this.isStopped) return;
        const some = changed.slice(start, start + RECORDS_AT_ONCE);
        // Readable copies are left out, because people can search thousands of records more easily
        // in the fleet repository.
        await writePacked(this.folder, some);
        for (const { path, signed } of some) this.written.set(path, signed);
      }
      if (changed.length > 0) await this.updateIndex(changed.map(({ site }) => recordGroup(site)));
      if (this.recordsToWrite === records) this.recordsToWrite = null;
    }
  }

  private hasChanged({ path, signed }: TrustDocument): boolean {
    return this.written.get(path) !== signed;
  }

  /** Writes of the index are queued, so that only one runs at a time. */
  private updateIndex(changedGroups: readonly string[] = []): Promise<void> {
    const write = async () => {
      const known = Object.entries(this.groups ?? {}).filter(([group]) => !changedGroups.includes(group));
      this.groups = (await writeIndex(this.folder, Object.fromEntries(known))).sites;
    };
    return this.indexWrites.run(write);
  }

  private async writeVersions(name: string, versions: readonly AcceptedVersion[]): Promise<void> {
    const list = await this.withOwnFiles(() => listVersions(this.folder, name));
    const listed = new Set(list.map(({ digest }) => digest));
    const missing = versions.filter(({ digest }) => !listed.has(digest));
    // The oldest version is written first, because deltas are built from earlier versions.
    for (const version of missing.toReversed()) {
      if (this.damaged.has(version.digest)) continue;
      if (this.isStopped) throw new AppError("unreachable", "the hub stops");
      const complete = await this.fetch(version);
      if (complete !== null) await this.withOwnFiles(() => writeVersion(this.folder, complete));
    }
  }

  /**
   * If the mirror files that `work` reads are damaged, they are removed, so that the next poll
   * writes all of them again.
   */
  private async withOwnFiles<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof AppError && DAMAGED.has(error.code))
        for (const path of [mirrorPath.index, "bundles", "blobs"]) await this.folder.remove(path);
      throw error;
    }
  }

  /** Returns null if the version is damaged in the repository. */
  private async fetch(version: AcceptedVersion): Promise<CompleteVersion | null> {
    try {
      return await fetchVersion(this.source, version);
    } catch (error) {
      if (!(error instanceof AppError) || !["digest", "too-large", "not-found"].includes(error.code)) throw error;
      this.damaged.add(version.digest);
      const { branch, version: name } = version.ref;
      this.log.warn({}, `the hub's mirror leaves out ${branch} ${name}: ${formatError(error)}`);
      return null;
    }
  }
}

/** Makes each poll wait until the mirror has been written, or until that has failed. */
export function withMirror(
  repository: Pick<RepositoryReader, "poll">,
  mirror: RepositoryMirror,
  guard?: MirrorGuard,
): PolledRepository {
  return {
    poll: async (onRead) => {
      const state = await repository.poll();
      if (state !== null) await onRead(state);
      if ((await guard?.removeDamaged()) === true) mirror.forget();
      await mirror.update(state);
      return state;
    },
  };
}
