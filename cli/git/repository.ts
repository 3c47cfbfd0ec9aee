import { posix } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import { withDetails } from "../error-details.ts";
import { forgetAnswers, readObjects, remembered } from "./git-session.ts";
import type { StoredObject } from "./object-reader.ts";
import { type GitOptions, gitText, gitTextOrNull, nullIfGitFailed, runGit, withoutCredentials } from "./run-git.ts";

/** Describes the fleet repository, which is a Git work tree on the operator's machine. */
export interface Repository {
  /** This is the absolute path of the work tree. */
  folder: string;
  commit: string;
  /** This is the commit time in seconds since 1970. */
  committedAt: number;
  /** This is the address of `origin` without credentials. It is empty if there is no origin. */
  origin: string;
  /** This is the text of `--message`, with which each new commit begins. */
  commitMessage?: string | undefined;
}

/** Describes a repository that may have no commit yet. */
export type WorkTree = Pick<Repository, "folder" | "origin">;

export async function openWorkTree(folder: string): Promise<WorkTree> {
  const top = await gitText(folder, ["rev-parse", "--show-toplevel"]).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== "storage") throw cause;
    throw new AppError("config", `cannot open the Git repository: ${cause.message}`, {
      where: folder,
      fix: "run this in your fleet repository, or name it with --repo",
      cause,
    });
  });
  return { folder: top, origin: withoutCredentials((await gitTextOrNull(top, ["remote", "get-url", "origin"])) ?? "") };
}

export async function openRepository(folder: string): Promise<Repository> {
  const { folder: top, origin } = await openWorkTree(folder);
  const head = await findObject(top, "HEAD");
  if (head === null) {
    throw new AppError("config", "the Git repository has no commit", { where: top, fix: "commit your files" });
  }
  const [, seconds] = /^committer .*> (\d+) /m.exec(head.bytes.toString()) ?? [];
  return { folder: top, commit: head.oid, committedAt: Number(seconds), origin };
}

async function findObject(folder: string, name: string): Promise<StoredObject | null> {
  return (await readObjects(folder, [name]).catch(nullIfGitFailed))?.[0] ?? null;
}

/** Returns the id for a name such as `HEAD` or `<commit>:<path>`, or null if there is none. */
export async function objectId(folder: string, name: string): Promise<string | null> {
  return (await findObject(folder, name))?.oid ?? null;
}

/** Throws `storage` if there is no such commit or tree. */
export async function readTree(folder: string, treeish: string): Promise<StoredObject> {
  const [tree] = await readObjects(folder, [`${treeish}^{tree}`]);
  if (tree == null) throw new AppError("storage", `Git has no object ${treeish}`, { where: folder });
  return tree;
}

/** Returns the repository at the current branch's last commit that changed one of the paths. */
export async function lastChange(repository: Repository, paths: readonly string[]): Promise<Repository> {
  const log = [
    "-c",
    "log.showSignature=false",
    "log",
    "-1",
    "--first-parent",
    "--format=%H %ct",
    "HEAD",
    "--",
    ...paths,
  ];
  const [commit = "", seconds = ""] = (await gitText(repository.folder, log)).split(" ");
  return { ...repository, commit, committedAt: Number(seconds) };
}

/**
 * Returns the repository's name for a manifest, which is its host and path.
 * `git@git.example.com:shops/fleet.git` and `https://git.example.com/shops/fleet` give the same
 * name, so that people who cloned in different ways build the same bytes.
 */
export function repositoryName(origin: string): string {
  const [, host, path] =
    /^\w[\w+.-]*:\/\/(?:[^/@]*@)?([^/:]+)(?::\d+)?\/+(.*)$/.exec(origin) ??
    /^(?:[^/@:]+@)?([^/:]+):(.*)$/.exec(origin) ??
    [];
  const name = host === undefined || path === undefined ? origin : `${host.toLowerCase()}/${path.replace(/^\/+/, "")}`;
  return name.replace(/\/+$/, "").replace(/\.git$/, "");
}

/** Identifies a bundle's folder in a commit or tree. */
export interface BundleFolder {
  /** This is the absolute path of the repository's work tree. */
  folder: string;
  treeish: string;
  /** The path is relative to the top of the repository. */
  path: string;
}

/** Returns the id of the folder's tree, or null if the folder or the commit does not exist. */
export function treeAt({ folder, treeish, path }: BundleFolder): Promise<string | null> {
  return objectId(folder, `${treeish}:${path}`);
}

/** Returns the files below these paths that differ from the last commit, or are new. */
export async function uncommittedFiles({ folder }: Repository, paths: readonly string[]): Promise<string[]> {
  const status = ["status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"];
  const lines = (await runGit(folder, [...status, "--", ...paths])).toString().split("\0");
  return lines.filter((line) => line !== "").map((line) => line.slice(3));
}

const FOLDER_MODE = "040000";
const SUBMODULE_MODE = "160000";

export interface CommittedFile {
  /** The path is relative to the top of the repository. */
  path: string;
  /** This is Git's mode, such as `100644` for a file or `120000` for a symbolic link. */
  mode: string;
  oid: string;
}

/** Lists the files below a folder at a commit or tree, sorted by path. */
export async function filesAt(folder: string, treeish: string, path: string): Promise<CommittedFile[]> {
  const wanted = posix.normalize(path).replace(/^\.\/?$/, "");
  const inside = wanted.replace(/[^/]$/, "$&/");
  const files: CommittedFile[] = [];
  const folders = [{ oid: treeish, prefix: "" }];
  for (const { oid, prefix } of folders) {
    for (const entry of treeEntries(await readTree(folder, oid), prefix)) {
      const isInside = entry.path.startsWith(inside);
      if (entry.mode === FOLDER_MODE) {
        if (isInside || inside.startsWith(`${entry.path}/`)) folders.push({ oid: entry.oid, prefix: `${entry.path}/` });
      } else if (entry.mode !== SUBMODULE_MODE && (isInside || entry.path === wanted)) files.push(entry);
    }
  }
  return files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** Lists each file at or below these paths once. */
export async function filesBelow(
  { folder, treeish }: BundleFolder,
  paths: readonly string[],
): Promise<CommittedFile[]> {
  const lists = await Promise.all(paths.map((path) => filesAt(folder, treeish, path)));
  return [...new Map(lists.flat().map((file) => [file.path, file])).values()];
}

/** The path must be normalized, and relative to the top of the repository. */
export function isOutsideRepository(path: string): boolean {
  return `${path}/`.startsWith("../");
}

/** Returns, by path, the ids that Git knows for files of the work tree without reading them. */
export async function indexedFiles(folder: string, pattern: string): Promise<Map<string, string>> {
  const listing = await runGit(folder, ["ls-files", "-z", "-v", "--stage", "--modified", "--", pattern]);
  const oids = new Map<string, string>();
  for (const [, tag, oid = "", path = ""] of listing.toString().matchAll(/(.) \d+ (\w+) \d\t([^\0]+)/g)) {
    // A modified file is listed a second time, with another tag.
    if (tag === "H") oids.set(path, oid);
    else oids.delete(path);
  }
  return oids;
}

/** Each entry of a tree is its mode, a space, its name, a zero byte and its binary id. */
export function treeEntries({ oid, bytes }: StoredObject, prefix = ""): CommittedFile[] {
  const entries: CommittedFile[] = [];
  for (let start = 0; start < bytes.length;) {
    const [space, zero] = [bytes.indexOf(32, start), bytes.indexOf(0, start)];
    if (space === -1 || zero < space) throw new AppError("storage", `the Git tree ${oid} is damaged`);
    const mode = bytes.toString("latin1", start, space).padStart(6, "0");
    start = zero + 1 + oid.length / 2;
    entries.push({
      path: prefix + bytes.toString("utf8", space + 1, zero),
      mode,
      oid: bytes.toString("hex", zero + 1, start),
    });
  }
  return entries;
}

/** Each name is an object id or `<commit>:<path>`. The result has null for each missing file. */
export async function findBlobs(
  folder: string,
  names: readonly string[],
  options?: GitOptions,
): Promise<(Buffer | null)[]> {
  return (await readObjects(folder, names, options)).map((object) => (object?.type === "blob" ? object.bytes : null));
}

export async function readFiles(
  folder: string,
  files: readonly CommittedFile[],
): Promise<{ path: string; bytes: Buffer }[]> {
  const blobs = await findBlobs(
    folder,
    files.map(({ oid }) => oid),
  ).catch((error: unknown) => {
    // The reader knows a file that is too large only by its id.
    const file = files.find(({ oid }) => error instanceof AppError && error.where === oid);
    throw file === undefined ? error : withDetails(error as AppError, { where: file.path });
  });
  return files.map(({ path, oid }, index) => {
    const bytes = blobs[index] ?? null;
    if (bytes === null) throw new AppError("storage", `Git has no object ${oid}`, { where: folder });
    return { path, bytes };
  });
}

/** Throws `malformed` if a file is not UTF-8. */
export async function readTexts(
  folder: string,
  files: readonly CommittedFile[],
): Promise<{ path: string; text: string }[]> {
  return (await readFiles(folder, files)).map(({ path, bytes }) => ({ path, text: decodeText(bytes, path) }));
}

/**
 * Returns the text of a file, or null if it is not committed. The path is relative to the top of
 * the repository.
 */
export async function readCommittedText({ folder, treeish }: BundleFolder, path: string): Promise<string | null> {
  const [bytes = null] = await findBlobs(folder, [`${treeish}:${path}`]);
  return bytes === null ? null : decodeText(bytes, path);
}

export function missingPath(path: string, where: string): AppError {
  return new AppError("config", `there is no ${path} in the commit`, {
    where,
    fix: "correct the path, or commit the missing files",
  });
}

/**
 * Returns the commit of a branch of `origin` as of the last fetch. Without an `origin`, it uses the
 * local branch.
 */
export function branchHead({ folder, origin }: Repository, branch: string): Promise<string | null> {
  const ref = origin === "" ? `refs/heads/${branch}` : `refs/remotes/origin/${branch}`;
  return objectId(folder, ref);
}

export async function fetchOrigin({ folder, origin }: WorkTree): Promise<void> {
  if (origin === "") {
    throw new AppError("config", "the fleet repository has no remote `origin`", {
      where: folder,
      fix: "add the repository that sites pull from: `git remote add origin ADDRESS`",
    });
  }
  const { format, isShallow } = await cloneFacts(folder);
  if (format === "sha256") {
    throw new AppError("unsupported", "sites cannot read Git repositories with SHA-256 object ids", {
      where: folder,
      fix: "create the fleet repository with `git init --object-format=sha1`",
    });
  }
  const refspec = "+refs/heads/*:refs/remotes/origin/*";
  // A shallow clone is completed, because a new version's number depends on its branch's whole
  // history.
  const depth = isShallow ? ["--unshallow"] : [];
  const fetch = ["fetch", "--quiet", "--no-tags", "--prune", ...depth, "origin", refspec];
  await gitText(folder, fetch, { failure: "unreachable" });
  if (isShallow) await forgetAnswers();
}

/**
 * Returns true if the clone was made with `--depth` or `--single-branch`, and so may lack versions.
 */
export async function isIncomplete({ folder, origin }: Repository): Promise<boolean> {
  if (origin === "") return false;
  const refspecs = await gitTextOrNull(folder, ["config", "--get-all", "remote.origin.fetch"]);
  return refspecs?.includes("refs/heads/*") !== true || (await cloneFacts(folder)).isShallow;
}

async function cloneFacts(folder: string): Promise<{ format: string; isShallow: boolean }> {
  const args = ["rev-parse", "--show-object-format", "--is-shallow-repository"];
  const [format = "", isShallow] = (await remembered([folder, ...args], () => gitText(folder, args))).split("\n");
  return { format, isShallow: isShallow === "true" };
}
