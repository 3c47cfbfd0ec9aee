/**
 * Caches the Git objects of one branch. A fetch either completes or leaves nothing behind. Objects
 * are read by id, and there is no work tree.
 */
import { existsSync, promises } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { deflateSync } from "node:zlib";
import * as git from "isomorphic-git";
import { AppError, type ErrorCode } from "../errors.ts";
import { allCausesOf, causesOf, isOfApply } from "./cause-trailer.ts";
import type { Download, GitCommit } from "./git-calls.ts";
import { damaged, type GitObject, wrapped } from "./git-object.ts";
import type { PackLimits } from "./git-pack.ts";
import { PackFolder } from "./git-pack-folder.ts";
import { indexPack } from "./git-pack-index.ts";
import type { RecentObjects } from "./git-pack-reader.ts";
import type { Wanted } from "./git-protocol.ts";
import { type CommitLinks, MAIN_LIMITS } from "./source.ts";

/**
 * Each fetch adds a pack with an index, which costs memory. With this many packs, it is cheaper to
 * fetch everything again.
 */
const MAX_PACKS = 64;
const MAX_COMMITS = 1_000;
/** A commit that is not among this many of the nearest ancestors counts as lost. */
const MAX_ANCESTORS = 5_000;
const TEXT_MAX_CHARS = 200;
const MAX_LINKS = 200;
/** The titles of so many commits of a merged branch are read. */
const MAX_BROUGHT = 30;
/** How many commits are searched for the last change of a file. */
const MAX_HISTORY = 200;
/** These depths are tried if `main` is too large, and the server allows no partial fetch. */
const SHORT_HISTORIES = [50, 3, 1];
/** This file marks a cache that fetches folders and files only when they are read. */
const PARTIAL = "partial";
/** The limit for the entries in all folders that are read of a commit. */
const MAX_ENTRIES = 100_000;
const MAX_DEPTH = 64;

/** Maps each file's path to the id of its blob. */
export type Files = ReadonlyMap<string, string>;

export interface BranchOptions {
  branch: string;
  /** The cache folder. It is created when needed, and may be deleted at any time. */
  dir: string;
  download(request: Download): Promise<void>;
  /** The limit for the size of all packs together, as the server sent them. */
  maxBytes: number;
  limits: PackLimits;
  recent: RecentObjects;
}

export class GitBranch {
  readonly #options: BranchOptions;
  readonly #folder: string;
  #objects: PackFolder;
  readonly #asFiles = looseObjects((id) => this.#objects.find(id));
  #lastRead: { key: string; files: Files } | undefined;

  constructor(options: BranchOptions) {
    this.#options = options;
    this.#folder = join(options.dir, "objects", "pack");
    this.#objects = new PackFolder(this.#folder, options.recent);
  }

  /**
   * Reads the files at or below these paths of a commit. If this fails because the cache is
   * damaged, everything is fetched again.
   */
  async readAt<T>(commit: string, paths: readonly string[], read: (files: Files) => T | Promise<T>): Promise<T> {
    // Most of `main` is never needed. Other branches are read file by file, and are listed once.
    const only = this.#options.branch === "main" ? paths : [""];
    const key = JSON.stringify([commit, only]);
    const attempt = async () => {
      if (!this.#objects.has(commit)) await this.#fetchCommit(commit);
      if (this.#lastRead?.key !== key) {
        await this.#fetchFolders([commit], only);
        const files = await this.#readFiles(commit, only);
        await this.#fetchMissing([...files.values()]);
        this.#lastRead = { key, files };
      }
      return await read(this.#lastRead.files);
    };
    const wasEmpty = (await this.#packNames()).length === 0;
    try {
      return await attempt();
    } catch (error) {
      if (!isCorruption(error)) throw error;
      await this.clear();
      if (wasEmpty) throw error;
      return attempt();
    }
  }

  blob(id: string): Uint8Array {
    return this.#objects.read(id, "blob");
  }

  /**
   * Returns a commit and its ancestors with their subjects, newest first. The list ends early if
   * the history is shallow.
   */
  async history(commit: string, limit: number = MAX_COMMITS): Promise<(GitCommit & { subject: string })[]> {
    const commits: (GitCommit & { subject: string })[] = [];
    for (let id: string | undefined = commit; id !== undefined && commits.length < limit;) {
      const { message, author, parent }: git.CommitObject = await this.#readCommit(id);
      const links = this.#options.branch === "main" ? withBody(await this.#linksOf(message, parent[1]), message) : null;
      commits.push({ commit: id, subject: subjectOf(message), ...authorOf(author), ...(links && { links }) });
      id = parent[0] !== undefined && this.#objects.has(parent[0]) ? parent[0] : undefined;
    }
    return commits;
  }

  /** Returns the history with the commits that each merge has brought into the branch. */
  async historyWithMerged(commit: string): Promise<(GitCommit & { subject: string })[]> {
    const commits = await this.history(commit);
    const known = new Set(commits.map((each) => each.commit));
    // A branch may be merged several times, and each commit belongs to the first of these merges.
    for (const { links } of commits.toReversed()) {
      if (links?.merged === undefined) continue;
      links.brought = [];
      let id: string | undefined = links.merged;
      while (id !== undefined && !known.has(id) && this.#objects.has(id) && links.brought.length < MAX_BROUGHT) {
        const { message, parent }: git.CommitObject = await this.#readCommit(id);
        links.brought.push({ id, subject: subjectOf(message) });
        known.add(id);
        id = parent[0];
      }
    }
    return commits;
  }

  /** Git servers put the title of a pull request below a subject that only names its branch. */
  async #linksOf(message: string, merged: string | undefined): Promise<CommitLinks | null> {
    const causes = allCausesOf(message).slice(0, MAX_LINKS);
    if (merged === undefined) return causes.length === 0 ? null : { causes };
    if (!/^(?:Merge pull request #|Merge (?:remote-tracking )?branch |Merged in )/.test(message))
      return { merged, causes };
    const body = message
      .split("\n")
      .slice(1)
      .find((line) => /^[^\s#]/.test(line));
    const text = body ?? (this.#objects.has(merged) ? (await this.#readCommit(merged)).message : undefined);
    return { merged, causes, title: text?.split("\n", 1)[0]?.slice(0, TEXT_MAX_CHARS) };
  }

  /**
   * Follows all parents, because `git pull` makes the server's commit the second parent of a merge.
   * Returns null if a shallow history may hide the ancestor.
   */
  async contains(commit: string, ancestor: string): Promise<boolean | null> {
    const found = new Set([commit]);
    let isShallow = false;
    for (const id of found) {
      if (found.has(ancestor) || found.size > MAX_ANCESTORS) break;
      if (this.#objects.has(id)) for (const parent of (await this.#readCommit(id)).parent) found.add(parent);
      else isShallow = true;
    }
    return found.has(ancestor) || (isShallow ? null : false);
  }

  /**
   * Finds the commit that last changed each of these files. Only first parents are followed, so a
   * change on a merged branch is attributed to the merge commit. Files without a known last change
   * are left out.
   */
  async lastChanges(commit: string, paths: readonly string[]): Promise<[string, GitCommit][]> {
    const changes: [string, GitCommit][] = [];
    if (this.#isPartial()) {
      const commits = (await this.history(commit, MAX_HISTORY + 1)).map((each) => each.commit);
      await this.#fetchFolders(commits, paths);
    }
    let remaining = paths;
    let files = await this.#readFiles(commit, paths);
    let id: string | undefined = commit;
    for (let count = 0; id !== undefined && remaining.length > 0 && count < MAX_HISTORY; count += 1) {
      const { author, committer, parent, message }: git.CommitObject = await this.#readCommit(id);
      const [previous] = parent;
      if (previous !== undefined && !this.#objects.has(previous)) break;
      const before: Files = previous === undefined ? new Map() : await this.#readFiles(previous, remaining);
      for (const path of remaining) {
        if (before.get(path) !== files.get(path)) {
          const causes = causesOf(message, path);
          const at = committer.timestamp * 1000;
          changes.push([
            path,
            {
              commit: id,
              ...authorOf(author),
              at,
              ...(causes.length > 0 && { causes }),
              ...(isOfApply(message) && { isOfApply: true }),
            },
          ]);
        }
      }
      remaining = remaining.filter((path) => before.get(path) === files.get(path));
      files = before;
      id = previous;
    }
    return changes;
  }

  /** This fetches no commit, because a server need not send one that is on no branch. */
  async entries(commit: string, folder: string): Promise<[name: string, id: string][] | null> {
    if (!this.#objects.has(commit)) return null;
    const list = async (oid: string): Promise<git.TreeEntry[]> => {
      await this.#fetchMissing([oid]);
      return await this.#readTree(oid);
    };
    return await this.readAt(commit, [], async () => {
      let entries = await list((await this.#readCommit(commit)).tree);
      for (const name of folder === "" ? [] : folder.split("/")) {
        const inside = entries.find(({ path, type }) => path === name && type === "tree");
        if (inside === undefined) return null;
        entries = await list(inside.oid);
      }
      return entries.map(({ path, oid }): [string, string] => [path, oid]);
    });
  }

  async clear(): Promise<void> {
    this.#objects = new PackFolder(this.#folder, this.#options.recent);
    this.#lastRead = undefined;
    await rm(this.#options.dir, { recursive: true, force: true });
  }

  async #readCommit(oid: string): Promise<git.CommitObject> {
    return (await git.readCommit({ fs: this.#asFiles, gitdir: ".", oid })).commit;
  }

  async #readTree(oid: string): Promise<git.TreeEntry[]> {
    return (await git.readTree({ fs: this.#asFiles, gitdir: ".", oid })).tree;
  }

  #isPartial(): boolean {
    return existsSync(this.#path(PARTIAL));
  }

  async #fetchCommit(commit: string): Promise<void> {
    const { branch } = this.#options;
    const wasPartial = this.#isPartial();
    const packs = await this.#packNames();
    if (packs.length >= MAX_PACKS || (await this.#packBytes(packs)) >= this.#options.maxBytes) await this.clear();
    const stored = await readFile(this.#path("have"), "utf8").catch(() => "");
    const have = /^[0-9a-f]{40}$/.test(stored) ? stored : null;
    const attempts = fetchAttempts(branch, { want: [commit], have }, wasPartial);
    for (const wanted of attempts) {
      try {
        await this.#fetchPack(wanted);
        if (wanted.isPartial) await writeFile(this.#path(PARTIAL), "");
        break;
      } catch (cause) {
        if (wanted.isPartial && hasCode(cause, "unsupported")) continue;
        if (!hasCode(cause, "too-large")) throw cause;
        if (wanted !== attempts.at(-1)) continue;
        throw branch === "main" ? new AppError("too-large", cause.message, { cause, fix: MAIN_LIMITS }) : cause;
      }
    }
    if (!this.#objects.has(commit)) {
      throw new AppError("malformed", `the server names ${commit} as the head of ${branch}, but does not send it`);
    }
    await writeFile(this.#path("have"), commit);
  }

  /** Fetches the folders that a partial cache lacks for these paths, with one request per level. */
  async #fetchFolders(commits: readonly string[], paths: readonly string[]): Promise<void> {
    if (!this.#isPartial()) return;
    let level: { oid: string; prefix: string }[] = [];
    for (const commit of commits) level.push({ oid: (await this.#readCommit(commit)).tree, prefix: "" });
    for (let depth = 0, folders = 0; level.length > 0; depth += 1) {
      await this.#fetchMissing(level.map(({ oid }) => oid));
      const next: typeof level = [];
      for (const [parent, places] of Map.groupBy(level, ({ oid }) => oid)) {
        const inside = (await this.#readTree(parent)).filter(({ type }) => type === "tree");
        for (const prefix of new Set(places.map((place) => place.prefix))) {
          const needed = inside.filter(({ path }) => isNeeded(prefix + path, paths));
          folders += needed.length;
          requireListable(folders, depth);
          for (const { oid, path } of needed) next.push({ oid, prefix: `${prefix}${path}/` });
        }
      }
      level = next;
    }
  }

  async #fetchMissing(ids: readonly string[]): Promise<void> {
    const want = this.#isPartial() ? [...new Set(ids)].filter((id) => !this.#objects.has(id)) : [];
    if (want.length === 0) return;
    try {
      await this.#fetchPack({ want, have: null, isPartial: true });
    } catch (error) {
      // The server's settings have changed, so this cache can never be completed.
      throw hasCode(error, "unsupported") ? damaged(error.message) : error;
    }
  }

  async #fetchPack(wanted: Wanted): Promise<void> {
    const { download, limits, recent } = this.#options;
    await mkdir(this.#folder, { recursive: true });
    const incoming = this.#path("incoming.pack");
    try {
      await download({ wanted, file: incoming });
      const received = await readFile(incoming);
      const { pack, index } = indexPack(received, limits, { recent, stored: (id) => this.#objects.find(id) });
      if (pack !== received) await writeFile(incoming, pack);
      await writeFile(this.#path("incoming.idx"), index);
      // A pack without an index is ignored, so a crash before the last step only costs another
      // fetch.
      const name = `pack-${wanted.want[0]}`;
      await rename(incoming, join(this.#folder, `${name}.pack`));
      await rename(this.#path("incoming.idx"), join(this.#folder, `${name}.idx`));
      this.#objects.add(name);
    } finally {
      await rm(incoming, { force: true });
    }
  }

  async #packNames(): Promise<string[]> {
    const names = await readdir(this.#folder).catch(() => []);
    return names.filter((name) => name.endsWith(".pack"));
  }

  async #packBytes(names: readonly string[]): Promise<number> {
    const stats = await Promise.all(names.map((name) => stat(join(this.#folder, name))));
    return stats.reduce((sum, { size }) => sum + size, 0);
  }

  /** Lists the files at or below the paths in `only`, and reads no other folders. */
  async #readFiles(commit: string, only: readonly string[]): Promise<Files> {
    const files = new Map<string, string>();
    // A small pack can name the same tree many thousand times, and each read inflates it again.
    const trees = new Map<string, git.TreeEntry[]>();
    let entries = 0;
    const readFolder = async (oid: string, folder: readonly string[]): Promise<void> => {
      const tree = trees.get(oid) ?? (await this.#readTree(oid));
      trees.set(oid, tree);
      entries += tree.length;
      requireListable(entries, folder.length);
      for (const entry of tree) {
        const path = [...folder, entry.path].join("/");
        if (!isNeeded(path, only)) continue;
        if (entry.type === "tree") await readFolder(entry.oid, [...folder, entry.path]);
        else if (entry.type === "blob") files.set(path, entry.oid);
      }
    };
    await readFolder((await this.#readCommit(commit)).tree, []);
    return files;
  }

  #path(name: string): string {
    return join(this.#options.dir, name);
  }
}

/** Lists the requests for a commit. The next request is tried if an answer is too large. */
function fetchAttempts(branch: string, whole: Wanted, wasPartial: boolean): Wanted[] {
  // Each commit of a bundle is a version, and `skerry` keeps that history short.
  if (branch.startsWith("bundles/")) return [whole];
  const onlyNew = whole.have === null ? [] : [whole];
  const shallow = (depth: number): Wanted => ({ ...whole, have: null, depth });
  // Nothing reads the history of `trust` or of the site records, and it grows without end.
  if (branch !== "main") return [...onlyNew, shallow(1)];
  // The history of `main` says who changed a rollout file, and so who may not approve its run.
  const partial = [...onlyNew, shallow(MAX_COMMITS)].map((wanted): Wanted => ({ ...wanted, isPartial: true }));
  return [...(wasPartial ? [...partial, whole] : [whole, ...partial]), ...SHORT_HISTORIES.map(shallow)];
}

/** Whether the path leads to one of the wanted paths, or lies below one. "" is the top folder. */
function isNeeded(path: string, wanted: readonly string[]): boolean {
  return wanted.some((each) => each === "" || `${each}/`.startsWith(`${path}/`) || path.startsWith(`${each}/`));
}

function requireListable(entries: number, depth: number): void {
  if (entries > MAX_ENTRIES) throw new AppError("too-large", `more than ${MAX_ENTRIES} files and folders`);
  if (depth > MAX_DEPTH) throw new AppError("too-large", `folders nest deeper than ${MAX_DEPTH} levels`);
}

function hasCode(error: unknown, code: ErrorCode): error is AppError {
  return error instanceof AppError && error.code === code;
}

/**
 * Whether the error means that cached objects are damaged or missing, as opposed to a full disk or
 * a lost connection.
 */
function isCorruption(error: unknown): boolean {
  if (error instanceof AppError) return error.code === "malformed";
  const { syscall, code } = error as NodeJS.ErrnoException;
  return syscall === undefined || code === "ENOENT";
}

function subjectOf(message: string): string {
  return (message.split("\n", 1)[0] ?? "").slice(0, TEXT_MAX_CHARS);
}

function authorOf({ name, email }: git.CommitObject["author"]): Pick<GitCommit, "name" | "email"> {
  return { name: name.slice(0, TEXT_MAX_CHARS), email: email.slice(0, TEXT_MAX_CHARS) };
}

/**
 * Returns a virtual file system that presents each object as a loose object file. With it,
 * isomorphic-git can parse the objects that Skerry's own code has found in the packs.
 */
function looseObjects(find: (id: string) => GitObject | null): { promises: typeof promises } {
  const readFile = async (path: string): Promise<Buffer> => {
    const [, start = "", end = ""] = /objects\/([0-9a-f]{2})\/([0-9a-f]{38})$/.exec(path) ?? [];
    const object = find(start + end);
    if (object !== null) return deflateSync(wrapped(object), { level: 0 });
    throw Object.assign(new Error(`there is no object ${start}${end}`), { code: "ENOENT" });
  };
  return { promises: { ...promises, readFile, readdir: async () => [] } as unknown as typeof promises };
}

const BODY_MAX_CHARS = 1000;

function withBody(links: CommitLinks | null, message: string): CommitLinks | null {
  const lines = message.split("\n").slice(1);
  const body = lines.filter((line) => !/^\s*(?:$|Skerry-\w+: )/.test(line)).join("\n");
  return body === "" ? links : { causes: [], ...links, body: body.slice(0, BODY_MAX_CHARS) };
}
