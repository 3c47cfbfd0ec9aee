import { createReadStream, existsSync, type ReadStream } from "node:fs";
import { mkdir, open, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import { canonicalJson } from "../contract/documents/canonical-json.ts";
import { AppError, messageOf } from "../errors.ts";
import { listFolder } from "../files/list-folder.ts";
import { isWithin, openRegularFile } from "../files/regular-file.ts";
import { unfinishedPath } from "../files/unfinished-path.ts";
import { compressZstd } from "../files/zstd.ts";
import type { Journal } from "../ports.ts";
import { humanReadablePath } from "../source/mirror-layout.ts";
import { PACKED_DOCUMENT_MAX_BYTES } from "../source/packed-document.ts";

/**
 * The lock file contains the publisher's host name and process id. A killed publisher leaves the
 * file behind.
 */
const LOCK = ".lock";
/** A lock file is empty for a moment after its creation. */
const EMPTY_LOCK_MAX_AGE_MS = 10_000;
/** Waiting for the disk takes most of the time, and a disk syncs many files as fast as one. */
const PARALLEL_WRITES = 16;

/** The folder of a mirror. Every file and version folder in it is written atomically. */
export class MirrorFolder {
  readonly #top: string;
  readonly #journal: Journal;
  readonly #parallelWrites: number;
  readonly #written = new Set<string>();
  /**
   * The folders that are known to exist and not to link out of the mirror. They are checked again
   * after each `sync`.
   */
  readonly #checked = new Set<string>();

  constructor(top: string, journal: Journal, parallelWrites = PARALLEL_WRITES) {
    this.#top = top;
    this.#journal = journal;
    this.#parallelWrites = parallelWrites;
  }

  /**
   * Runs several writes at a time. It settles only when no write is still running, even after an
   * error.
   */
  async forEach<T>(items: Iterable<T>, write: (item: T) => Promise<void>): Promise<void> {
    const waiting = [...items].values();
    const writeWaiting = async () => {
      for (const item of waiting) await write(item);
    };
    const done = await Promise.allSettled(Array.from({ length: this.#parallelWrites }, writeWaiting));
    for (const result of done) if (result.status === "rejected") throw result.reason;
  }

  /** Returns null if the file does not exist. */
  read(path: string): Promise<Buffer | null> {
    return readRegularFile(this.#top, path);
  }

  /** Returns the sorted names in a folder, or an empty list if the folder does not exist. */
  names(path: string): Promise<string[]> {
    return listFolder(join(this.#top, path));
  }

  /** Does not touch a file that already has this content. */
  async write(path: string, content: string | Uint8Array): Promise<void> {
    if ((await this.read(path))?.equals(Buffer.from(content)) !== true) await this.replace(path, content);
  }

  async replace(path: string, content: string | Uint8Array): Promise<void> {
    await this.#effect("mirror.write", path, async (file, between) => {
      await writeNew(unfinishedPath(file), content);
      between();
      await rename(unfinishedPath(file), file);
    });
  }

  /** Copies a file of any size. `onCopied` receives the number of bytes that were copied so far. */
  async copy(path: string, source: string, onCopied: (bytes: number) => void): Promise<void> {
    await this.#effect("mirror.write", path, async (file, between) => {
      await rm(unfinishedPath(file), { recursive: true, force: true });
      const chunks = async function* (input: ReadStream): AsyncGenerator<Uint8Array> {
        for await (const chunk of input) {
          yield chunk;
          onCopied(input.bytesRead);
        }
      };
      await writeFile(unfinishedPath(file), chunks(createReadStream(source)), { flag: "wx", flush: true });
      between();
      await rename(unfinishedPath(file), file);
    });
  }

  /** Writes a list as JSON for people, then compressed for the sites. */
  async writeList(path: string, list: unknown): Promise<void> {
    const text = canonicalJson(list);
    await this.write(humanReadablePath(path), text);
    await this.write(path, compressZstd(Buffer.from(text)));
  }

  async makeFolder(path: string): Promise<void> {
    await this.#check(join(this.#top, path), path).catch(rethrowAsStorageError(path));
  }

  /** Removes a file, or a folder with its content. */
  async remove(path: string): Promise<void> {
    this.#journal("mirror.remove", "before");
    this.#checked.clear();
    await rm(join(this.#top, path), { recursive: true, force: true }).catch(rethrowAsStorageError(path));
    this.#journal("mirror.remove", "after");
  }

  /** Replaces a folder with a new folder that has exactly these files. */
  async putFolder(path: string, files: readonly { path: string; bytes: Uint8Array }[]): Promise<void> {
    await this.#effect("mirror.version", path, async (folder, between) => {
      const unfinished = unfinishedPath(folder);
      await rm(unfinished, { recursive: true, force: true });
      await mkdir(unfinished);
      for (const { path, bytes } of files) await writeNew(join(unfinished, path), bytes);
      await syncFolder(unfinished);
      between();
      await rm(folder, { recursive: true, force: true });
      await rename(unfinished, folder);
    });
  }

  /** After this, a power cut cannot lose what was written so far. */
  async sync(): Promise<void> {
    for (const folder of this.#written) await syncFolder(folder);
    this.#written.clear();
    this.#checked.clear();
  }

  async #effect(effect: string, path: string, run: (file: string, between: () => void) => Promise<void>) {
    const file = join(this.#top, path);
    const folder = dirname(file);
    try {
      if (!this.#checked.has(folder)) await this.#check(folder, path);
      this.#journal(effect, "before");
      await run(file, () => this.#journal(effect, "between"));
      this.#journal(effect, "after");
    } catch (cause) {
      this.#checked.clear();
      await rm(unfinishedPath(file), { recursive: true, force: true }).catch(() => {});
      throw storageError(path, cause);
    }
    this.#written.add(folder);
  }

  /**
   * The mirror may be on a USB drive of unknown origin, with links to other folders of this
   * machine.
   */
  async #check(folder: string, path: string): Promise<void> {
    await ensureFolder(folder);
    if (!isWithin(await realpath(this.#top), await realpath(folder))) {
      throw new AppError("storage", "a link leads out of the mirror", { where: path, fix: "use another folder" });
    }
    this.#checked.add(folder);
  }
}

/** Throws `busy` if another publisher has the lock. */
export async function withMirrorLock<T>(
  folder: string,
  journal: Journal,
  run: (mirror: MirrorFolder) => Promise<T>,
): Promise<T> {
  await ensureFolder(folder).catch(rethrowAsStorageError(folder));
  journal("mirror.lock", "before");
  await takeLock(folder);
  journal("mirror.lock", "after");
  try {
    return await run(new MirrorFolder(folder, journal));
  } finally {
    journal("mirror.unlock", "before");
    await rm(join(folder, LOCK), { force: true });
    journal("mirror.unlock", "after");
  }
}

/** Windows refuses `mkdir` for the top of a drive, such as `E:\`, even with `recursive`. */
async function ensureFolder(folder: string): Promise<void> {
  if (!existsSync(folder)) await mkdir(folder, { recursive: true });
}

async function takeLock(folder: string): Promise<void> {
  const lock = join(folder, LOCK);
  if (await createLock(lock)) return;
  const owner = String((await readRegularFile(folder, LOCK)) ?? "");
  const { mtimeMs } = await stat(lock).catch(() => ({ mtimeMs: Date.now() }));
  const busy = new AppError("busy", "another process is publishing to this folder", {
    where: lock,
    fix: "wait until it ends; delete the lock file if no such process runs",
  });
  if (isPublisherAlive(owner, Date.now() - mtimeMs)) throw busy;
  // If two processes take over a stale lock at once, the slower process moves the winner's new lock
  // away here. It notices that by the owner, and puts the lock back.
  const removed = `${LOCK}.${process.pid}`;
  await rename(lock, join(folder, removed)).catch(() => Promise.reject(busy));
  if (String(await readRegularFile(folder, removed)) !== owner) {
    await rename(join(folder, removed), lock);
    throw busy;
  }
  await rm(join(folder, removed));
  await takeLock(folder);
}

/** Returns false if a lock already exists. */
async function createLock(lock: string): Promise<boolean> {
  try {
    await writeFile(lock, `${hostname()} ${process.pid}\n`, { flag: "wx" });
    return true;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "EEXIST") return false;
    await rm(lock, { force: true }).catch(() => {});
    throw storageError(lock, cause);
  }
}

/** A publisher on another machine counts as alive, because there is no way to check it. */
function isPublisherAlive(owner: string, ageMs: number): boolean {
  const [host, pid] = owner.trim().split(" ");
  // A file with other text is not a lock of Skerry, and must not be deleted.
  if (pid === undefined) return /\w/.test(owner) || ageMs < EMPTY_LOCK_MAX_AGE_MS;
  if (host !== hostname()) return true;
  try {
    process.kill(Number(pid), 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

/**
 * Returns null if the file does not exist. Refuses devices, very large files, and links that lead
 * out of the folder.
 */
async function readRegularFile(folder: string, path: string): Promise<Buffer | null> {
  const file = await openRegularFile(folder, path).catch(rethrowAsStorageError(path));
  try {
    if (file === null) return null;
    const { size } = await file.stat();
    if (size <= PACKED_DOCUMENT_MAX_BYTES) return await file.readFile();
    throw new AppError("too-large", `${size} bytes, at most ${PACKED_DOCUMENT_MAX_BYTES} are read`, { where: path });
  } finally {
    await file?.close();
  }
}

/** Replaces a link instead of writing through it. */
async function writeNew(file: string, content: string | Uint8Array): Promise<void> {
  const write = () => writeFile(file, content, { flag: "wx", flush: true });
  try {
    await write();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    await rm(file, { recursive: true, force: true });
    await write();
  }
}

async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder);
  try {
    await handle.sync();
  } catch (cause) {
    // Some file systems cannot sync a folder.
    if (!["EINVAL", "ENOTSUP", "EPERM"].includes((cause as NodeJS.ErrnoException).code ?? ""))
      throw storageError(folder, cause);
  } finally {
    await handle.close();
  }
}

function rethrowAsStorageError(where: string): (cause: unknown) => never {
  return (cause) => {
    throw storageError(where, cause);
  };
}

function storageError(where: string, cause: unknown): AppError {
  if (cause instanceof AppError) return cause;
  const reason = messageOf(cause);
  return new AppError("storage", `cannot write to the mirror: ${reason}`, {
    where,
    cause,
    fix: "free space or repair the folder, and run this command again: it continues where it stopped",
  });
}
