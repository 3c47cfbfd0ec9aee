import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import { requireFileSize } from "../../shared/files/file-size.ts";
import { type GitOptions, gitText, gitTextOrNull, runGit, withoutCredentials } from "./run-git.ts";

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
  // Some users configure `git show` to print signatures.
  const log = ["-c", "log.showSignature=false", "show", "-s", "--format=%H %ct", "HEAD"];
  const head = await gitTextOrNull(top, log);
  if (head === null) {
    throw new AppError("config", "the Git repository has no commit", { where: top, fix: "commit your files" });
  }
  const [commit = "", seconds = ""] = head.split(" ");
  return { folder: top, commit, committedAt: Number(seconds), origin };
}

/** Returns the repository at the current branch's last commit that changed the path. */
export async function lastChange(repository: Repository, path: string): Promise<Repository> {
  const log = ["-c", "log.showSignature=false", "log", "-1", "--first-parent", "--format=%H %ct", "HEAD", "--", path];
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
  return gitTextOrNull(folder, ["rev-parse", "--verify", "--quiet", `${treeish}:${path}`]);
}

/** Throws if files are not committed, because a manifest names the commit of its sources. */
export async function requireClean({ folder }: Repository, path: string): Promise<void> {
  const status = await runGit(folder, ["status", "--porcelain", "-z", "--untracked-files=all", "--", path]);
  const [first = ""] = status.toString().split("\0");
  if (first === "") return;
  throw new AppError("config", "the bundle has uncommitted changes", {
    where: first.slice(3),
    fix: "commit them, or put them away with `git stash -u`; a bundle is built from a commit",
  });
}

export interface CommittedFile {
  /** The path is relative to the top of the repository. */
  path: string;
  /** This is Git's mode, such as `100644` for a file or `120000` for a symbolic link. */
  mode: string;
  oid: string;
}

/** Lists the files below a folder at a commit or tree, sorted by path. */
export async function filesAt(folder: string, treeish: string, path: string): Promise<CommittedFile[]> {
  const listing = (await runGit(folder, ["ls-tree", "-r", "-z", "--full-tree", treeish, "--", path])).toString();
  const files = listing.split("\0").flatMap((line) => {
    const [, mode, oid, name] = /^(\d+) blob ([0-9a-f]+)\t(.+)$/s.exec(line) ?? [];
    return mode === undefined || oid === undefined || name === undefined ? [] : [{ path: name, mode, oid }];
  });
  return files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** Each name is an object id or `<commit>:<path>`. The result has null for each missing file. */
export async function findBlobs(
  folder: string,
  names: readonly string[],
  options: GitOptions = {},
): Promise<(Buffer | null)[]> {
  if (names.length === 0) return [];
  const input = names.map((name) => `${name}\n`).join("");
  const output = await runGit(folder, ["cat-file", "--batch"], { ...options, input });
  let at = 0;
  return names.map(() => {
    const end = output.indexOf("\n", at);
    const [, type, size] = /^[0-9a-f]+ (\w+) (\d+)$/.exec(output.toString("utf8", at, end)) ?? [];
    at = end + 1;
    if (size === undefined) return null;
    const bytes = output.subarray(at, at + Number(size));
    at += bytes.length + 1;
    return type === "blob" ? bytes : null;
  });
}

export async function readFiles(
  folder: string,
  files: readonly CommittedFile[],
): Promise<{ path: string; bytes: Buffer }[]> {
  const blobs = await findBlobs(
    folder,
    files.map(({ oid }) => oid),
  );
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
  return (await readFiles(folder, files)).map(({ path, bytes }) => ({ path, text: boundedText(bytes, path) }));
}

function boundedText(bytes: Buffer, path: string): string {
  requireFileSize(bytes.length, path);
  return decodeText(bytes, path);
}

/**
 * Returns the text of a file, or null if it is not committed. The path is relative to the top of
 * the repository.
 */
export async function readCommittedText({ folder, treeish }: BundleFolder, path: string): Promise<string | null> {
  const [bytes = null] = await findBlobs(folder, [`${treeish}:${path}`]);
  return bytes === null ? null : boundedText(bytes, path);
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
  return gitTextOrNull(folder, ["rev-parse", "--verify", "--quiet", ref]);
}

export async function fetchOrigin({ folder, origin }: WorkTree): Promise<void> {
  if (origin === "") {
    throw new AppError("config", "the fleet repository has no remote `origin`", {
      where: folder,
      fix: "add the repository that sites pull from: `git remote add origin ADDRESS`",
    });
  }
  if ((await gitText(folder, ["rev-parse", "--show-object-format"])) === "sha256") {
    throw new AppError("unsupported", "sites cannot read Git repositories with SHA-256 object ids", {
      where: folder,
      fix: "create the fleet repository with `git init --object-format=sha1`",
    });
  }
  const refspec = "+refs/heads/*:refs/remotes/origin/*";
  // A shallow clone is completed, because a new version's number depends on its branch's whole
  // history.
  const depth = (await isShallow(folder)) ? ["--unshallow"] : [];
  const fetch = ["fetch", "--quiet", "--no-tags", "--prune", ...depth, "origin", refspec];
  await gitText(folder, fetch, { failure: "unreachable" });
}

/**
 * Returns true if the clone was made with `--depth` or `--single-branch`, and so may lack versions.
 */
export async function isIncomplete({ folder, origin }: Repository): Promise<boolean> {
  if (origin === "") return false;
  const refspecs = await gitTextOrNull(folder, ["config", "--get-all", "remote.origin.fetch"]);
  return refspecs?.includes("refs/heads/*") !== true || isShallow(folder);
}

async function isShallow(folder: string): Promise<boolean> {
  return (await gitText(folder, ["rev-parse", "--is-shallow-repository"])) === "true";
}
