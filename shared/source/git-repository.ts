/**
 * Answers the calls inside the Git child process. It holds the branches of one server, each cached
 * in its own folder.
 */
import { join } from "node:path";
import { BUNDLE_MAX_BYTES } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { type Files, GitBranch } from "./git-branch.ts";
import { branchFolder, type Download, type GitCache, type GitCalls } from "./git-calls.ts";
import { RecentObjects } from "./git-pack-reader.ts";

const MAX_SIGNATURES = 64;
const SIGNATURE_MAX_BYTES = 16 * 1024;
/** The size limit for one result, which the parent process holds in memory as a whole. */
const DOCUMENTS_MAX_BYTES = 2 * BUNDLE_MAX_BYTES;
/** After this many bytes, `files` leaves the remaining files to the next call. */
const FILES_BYTES = 8 * 1024 * 1024;
/** The size of the cache for delta bases, which all branches share. */
const RECENT_BYTES = 16 * 1024 * 1024;
const MAX_OBJECTS = 100_000;
/** This limits the time to check a pack, not the memory: its objects are never all in memory. */
const PACK_MAX_BYTES = 1024 * 1024 * 1024;

type Params<M extends keyof GitCalls> = GitCalls[M]["params"];
type Result<M extends keyof GitCalls> = Promise<GitCalls[M]["result"]>;

export class GitRepository {
  readonly #cache: GitCache;
  readonly #download: (request: Download) => Promise<void>;
  readonly #branches = new Map<string, GitBranch>();
  readonly #recent = new RecentObjects(RECENT_BYTES);

  constructor(cache: GitCache, download: (request: Download) => Promise<void>) {
    this.#cache = cache;
    this.#download = download;
  }

  documents({ branch, commit, folder, names }: Params<"documents">): Result<"documents"> {
    const repository = this.#branch(branch);
    return repository.readAt(commit, [folder], (files) => {
      const prefix = folder === "" ? "" : `${folder}/`;
      const documents: [string, SignedDocument][] = [];
      let size = 0;
      for (const name of names === "all" ? documentNames(files, prefix) : names) {
        const document = readDocument(repository, files, `${prefix}${name}.json`);
        if (document === null) continue;
        size += [...document.signatures.values()].reduce((sum, text) => sum + text.length, document.body.length);
        requireSize(folder, size, DOCUMENTS_MAX_BYTES);
        documents.push([name, document]);
      }
      return documents;
    });
  }

  log({ branch, commit }: Params<"log">): Result<"log"> {
    return this.#branch(branch).readAt(commit, [], () => this.#branch(branch).historyWithMerged(commit));
  }

  contains({ branch, commit, ancestor }: Params<"contains">): Result<"contains"> {
    return this.#branch(branch).readAt(commit, [], () => this.#branch(branch).contains(commit, ancestor));
  }

  changed({ branch, commit, paths }: Params<"changed">): Result<"changed"> {
    return this.#branch(branch).readAt(commit, [], () => this.#branch(branch).lastChanges(commit, paths));
  }

  entries({ branch, commit, folder }: Params<"entries">): Result<"entries"> {
    return this.#branch(branch).entries(commit, folder);
  }

  read({ branch, commit, path, maxBytes }: Params<"read">): Result<"read"> {
    const repository = this.#branch(branch);
    return repository.readAt(commit, [path], (files) => {
      const id = files.get(path);
      return id === undefined ? null : repository.blob(id).subarray(0, maxBytes);
    });
  }

  files({ branch, commit, folder, skip, maxBytes }: Params<"files">): Result<"files"> {
    const repository = this.#branch(branch);
    return repository.readAt(commit, [folder], (all) => {
      const found = [...all].filter(([path]) => path.startsWith(`${folder}/`)).toSorted(([a], [b]) => (a < b ? -1 : 1));
      const files: { path: string; bytes: Uint8Array }[] = [];
      let size = 0;
      for (const [path, id] of found.slice(skip)) {
        const bytes = repository.blob(id).subarray(0, maxBytes);
        files.push({ path, bytes });
        size += bytes.length;
        if (size > FILES_BYTES) break;
      }
      return { total: found.length, files };
    });
  }

  #branch(branch: string): GitBranch {
    const { dir, maxResponseBytes } = this.#cache;
    let repository = this.#branches.get(branch);
    // An open branch holds its packs in memory, and a large fleet does not fit there at once. Only
    // bundles stay open, because they are read in turns, with one call for each file.
    for (const other of this.#branches.keys()) {
      if (other !== branch && !(other.startsWith("bundles/") && branch.startsWith("bundles/")))
        this.#branches.delete(other);
    }
    repository ??= new GitBranch({
      branch,
      dir: join(dir, branchFolder(branch)),
      download: this.#download,
      maxBytes: maxResponseBytes,
      limits: { objectBytes: maxResponseBytes / 2, totalBytes: PACK_MAX_BYTES, objects: MAX_OBJECTS },
      recent: this.#recent,
    });
    this.#branches.set(branch, repository);
    return repository;
  }
}

function documentNames(files: Files, prefix: string): string[] {
  return [...files.keys()].flatMap((path) =>
    path.startsWith(prefix) ? (/^([^/]+)\.json$/.exec(path.slice(prefix.length))?.[1] ?? []) : [],
  );
}

/**
 * Reads the document `<path>` with its signatures `<path>.<key>.sig`. Returns null if the document
 * does not exist.
 */
function readDocument(branch: GitBranch, files: Files, path: string): SignedDocument | null {
  const oid = files.get(path);
  if (oid === undefined) return null;
  const body = branch.blob(oid);
  requireSize(path, body.length, BUNDLE_MAX_BYTES);
  const signatureFiles = [...files].flatMap(([file, id]) => {
    const key = file.startsWith(`${path}.`)
      ? /^([a-z0-9-]{1,63})\.sig$/.exec(file.slice(path.length + 1))?.[1]
      : undefined;
    return key === undefined ? [] : [{ key, file, id }];
  });
  const signatures = new Map<string, string>();
  for (const { key, file, id } of signatureFiles
    .toSorted((a, b) => (a.file < b.file ? -1 : 1))
    .slice(0, MAX_SIGNATURES)) {
    const armored = branch.blob(id);
    requireSize(file, armored.length, SIGNATURE_MAX_BYTES);
    signatures.set(key, Buffer.from(armored).toString());
  }
  return { body, signatures };
}

function requireSize(where: string, size: number, maxBytes: number): void {
  if (size > maxBytes) throw new AppError("too-large", `${size} bytes, the limit is ${maxBytes}`, { where });
}
