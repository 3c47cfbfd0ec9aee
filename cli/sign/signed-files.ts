import { closeSync, fsync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { rename, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import { readLimitedFile } from "../../shared/files/file-size.ts";
import { listFolder, nullIfMissing } from "../../shared/files/list-folder.ts";
import { unfinishedPath } from "../../shared/files/unfinished-path.ts";
import type { Journal, SignedDocument } from "../../shared/ports.ts";

// Files are read and written synchronously. With thousands of site records, the round trips to the
// thread pool would take longer than the work. Only what waits for the disk runs there.

const FILES_AT_ONCE = 64;
const flush = promisify(fsync);

/**
 * Reads a document with its signatures, which are the files `<file>.<key>.sig`. Returns null if
 * there is no document. Passing `fileNames` avoids listing the folder again for each document.
 */
export async function readSignedDocument(file: string, fileNames?: readonly string[]): Promise<SignedDocument | null> {
  const body = await readBytesOrNull(file);
  if (body === null) return null;
  const prefix = `${basename(file)}.`;
  const names = namesLike(prefix, fileNames ?? (await listFolder(dirname(file)))).filter(
    (name) => name.startsWith(prefix) && name.endsWith(".sig"),
  );
  const signatures = names.map((name): [string, string] => {
    return [name.slice(prefix.length, -".sig".length), readFileSync(join(dirname(file), name), "utf8")];
  });
  return { body, signatures: new Map(signatures) };
}

/** Without this index, reading each record of a folder would search all names again. */
const namesByStem = new WeakMap<readonly string[], Map<string, string[]>>();

/** Returns the names that equal this name up to the first dot. */
function namesLike(name: string, names: readonly string[]): string[] {
  const stemOf = (each: string) => each.slice(0, each.indexOf("."));
  const index = namesByStem.get(names) ?? Map.groupBy(names, stemOf);
  namesByStem.set(names, index);
  return index.get(stemOf(name)) ?? [];
}

/** Returns null if the file does not exist. Throws `too-large` for a file above the limit. */
export async function readBytesOrNull(file: string): Promise<Buffer | null> {
  try {
    return readLimitedFile(file);
  } catch (cause) {
    return nullIfMissing(cause as NodeJS.ErrnoException);
  }
}

/** Throws `not-found` if the file does not exist. */
export async function readBytes(file: string): Promise<Buffer> {
  const bytes = await readBytesOrNull(file);
  if (bytes !== null) return bytes;
  throw new AppError("not-found", "the file does not exist", { where: file });
}

/** Throws `not-found` if the file does not exist, and `malformed` if it is not UTF-8. */
export async function readText(file: string): Promise<string> {
  return decodeText(await readBytes(file), file);
}

export async function readTextOrEmpty(file: string): Promise<string> {
  return ((await readBytesOrNull(file)) ?? "").toString();
}

/** Writes a file atomically. */
export async function writeWhole(file: string, content: string | Uint8Array, mode = 0o666): Promise<void> {
  mkdirSync(dirname(file), { recursive: true });
  const descriptor = openSync(unfinishedPath(file), "w", mode);
  try {
    writeFileSync(descriptor, content);
    await flush(descriptor);
  } finally {
    closeSync(descriptor);
  }
  await rename(unfinishedPath(file), file);
}

/** Writes many files in concurrent groups, so that the disk can flush each group together. */
export async function writeInGroups<T>(items: readonly T[], write: (item: T) => Promise<unknown>): Promise<void> {
  for (let start = 0; start < items.length; start += FILES_AT_ONCE) {
    await Promise.all(items.slice(start, start + FILES_AT_ONCE).map(write));
  }
}

export async function writeJournaled(file: string, content: string | Uint8Array, journal: Journal): Promise<void> {
  journal("build.write", "before");
  await writeWhole(file, content);
  journal("build.write", "after");
}

/**
 * Writes a document, and removes its old signatures if the content changes. `fileNames` has the
 * same meaning as for `readSignedDocument`.
 */
export async function writeUnsigned(
  file: string,
  content: string,
  journal: Journal,
  fileNames?: readonly string[],
): Promise<void> {
  const present = await readSignedDocument(file, fileNames);
  if (present !== null && Buffer.compare(present.body, Buffer.from(content)) === 0) return;
  for (const key of present?.signatures.keys() ?? []) await unlink(`${file}.${key}.sig`).catch(nullIfMissing);
  await writeJournaled(file, content, journal);
}
