import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import { hexOf } from "../../../shared/images/image-layout.ts";
import { COPY_FOLDER } from "../../../shared/kubernetes/agent-failover.ts";
import type { Snapshots } from "../../store/store.ts";
import { holdFiles, movedHoldRequest } from "../hold/hold-files.ts";
import { blobsOf, type ImageStore, imageStoreIn, nameOf } from "../images/image-store.ts";
import { dataFiles } from "./data-files.ts";
import type { SiteState } from "./state-secret.ts";

const DECISIONS = dataFiles("decision");
const RECORDS = dataFiles("record");
/** People write the file `hold`, and only its first line counts. */
const MAX_HOLD_LENGTH = 500;

/** The state of the site in the data folder of this node. */
export class LocalState {
  private readonly dataDir: string;
  private readonly database: Snapshots;
  private readonly images: ImageStore;
  /** The content that the restored state names, and that this node does not have in place yet. */
  private missing: { hash: string; isOfImage: boolean }[] = [];

  constructor(dataDir: string, database: Snapshots) {
    this.dataDir = dataDir;
    this.database = database;
    this.images = imageStoreIn(dataDir);
  }

  isEmpty(): boolean {
    return this.database.isEmpty();
  }

  /** The hash changes with the state that must be in the cluster before the agent acts on it. */
  decisionsHash(): string {
    return sha256Hex(this.database.decisionsHash() + JSON.stringify(this.files()));
  }

  /** The hash changes with the state that may be stored in the cluster later. */
  recordsHash(): string {
    // Each write replaces the file, so its inode and time show a change without a read.
    const stats = RECORDS.map((name) => statSync(join(this.dataDir, name), { throwIfNoEntry: false }));
    const records = [this.images.images(), ...stats.flatMap((stat) => [stat?.ino, stat?.mtimeMs])];
    return sha256Hex(this.database.recordsHash() + JSON.stringify(records));
  }

  read(): SiteState {
    const images = this.images.images();
    const content = new Set([...this.database.files(), ...images.flatMap(blobsOf).map(hexOf)]);
    return { tables: this.database.read(), files: this.files(...RECORDS), images, content: [...content] };
  }

  /**
   * `fromNode` is the node that wrote the state, or null if this data folder wrote it. If the agent
   * is killed in between, its next start repeats the replacement.
   */
  replace({ tables, files, images }: SiteState, fromNode: string | null): void {
    for (const name of [...DECISIONS, ...RECORDS]) {
      const [file, text] = [join(this.dataDir, name), files[name]];
      if (text === undefined) rmSync(file, { force: true });
      else writeDurably(file, text);
    }
    if (fromNode !== null) {
      const { flag, moved } = holdFiles({ dataDir: this.dataDir });
      rmSync(flag, { force: true });
      if (files["hold"] !== undefined) writeDurably(moved, movedHoldRequest(files["hold"], fromNode));
    }
    for (const image of images) this.images.announce(image);
    this.images.keepOnly(images.map(nameOf));
    // The database comes last, because an empty database makes the next start restore everything.
    this.database.replace(tables);
  }

  /** Finds the files of versions and images that the state names and this node lacks. */
  findMissing(): void {
    const files = this.database.files().filter((hash) => !this.database.hasFile(hash));
    const blobs = [...new Set(this.images.images().flatMap(blobsOf))].filter((digest) => !this.images.has(digest));
    this.missing = [
      ...files.map((hash) => ({ hash, isOfImage: false })),
      ...blobs.map((digest) => ({ hash: hexOf(digest), isOfImage: true })),
    ];
  }

  /**
   * Takes missing files from the copy on this node, as far as they have arrived. Each file is taken
   * only once, so that a damaged file is fetched from the sources instead. Returns how many files
   * of versions are still missing.
   */
  takeCopies(onError: (file: string, error: unknown) => void): number {
    this.missing = this.missing.filter(({ hash, isOfImage }) => {
      const copy = join(this.dataDir, COPY_FOLDER, hash);
      if (!existsSync(copy)) return true;
      try {
        // No check is needed here, because the agent verifies both kinds of file whenever it uses
        // them.
        if (isOfImage) this.images.link(`sha256:${hash}`, copy);
        else if (!this.database.hasFile(hash)) this.database.addFile(hash, readFileSync(copy));
        return false;
      } catch (error) {
        onError(copy, error);
        return true;
      }
    });
    return this.missing.filter(({ isOfImage }) => !isOfImage).length;
  }

  /** Returns true if `takeCopies` has nothing left to take. */
  isComplete(): boolean {
    return this.missing.length === 0;
  }

  private files(...more: string[]): Record<string, string> {
    const files: Record<string, string> = {};
    for (const name of [...DECISIONS, "hold", ...more]) {
      const file = join(this.dataDir, name);
      if (existsSync(file)) files[name] = readFileSync(file, "utf8");
    }
    return files["hold"] === undefined ? files : { ...files, hold: files["hold"].slice(0, MAX_HOLD_LENGTH) };
  }
}
