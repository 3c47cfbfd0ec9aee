/** Files from another repository are committed as a copy, so that a build needs no network. */
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, filesAt, readFiles, repositoryName } from "../../git/repository.ts";
import { type BundleSource, gitSourcesOf } from "../bundle-source.ts";
import { combineErrors, ErrorList } from "../error-list.ts";
import { type LockedCommit, readLock } from "../images/lock-file.ts";
import { formatGitRef, type GitSource, LOCKED_GIT } from "./git-source.ts";

/** The keys are paths from the top of the other repository. */
export type CopiedFiles = ReadonlyMap<string, Buffer>;

/** Returns the folder of the fleet repository that stands for the top of the other repository. */
export function copyOf(bundle: BundleFolder, { name }: GitSource): BundleFolder {
  return { ...bundle, path: `${bundle.path}/${LOCKED_GIT}/${name}` };
}

export async function readCopy({ folder, treeish, path }: BundleFolder): Promise<CopiedFiles> {
  const files = await readFiles(folder, await filesAt(folder, treeish, `${path}/`));
  return new Map(files.map((file) => [file.path.slice(path.length + 1), file.bytes]));
}

export function digestOfCopy(files: CopiedFiles): string {
  const entries = [...files].map(([path, bytes]) => `${path}\0${sha256Hex(bytes)}\0`);
  return `sha256:${sha256Hex(entries.toSorted().join(""))}`;
}

export function locksRefOf(locked: LockedCommit, source: GitSource): boolean {
  const isOtherCommit = source.ref.kind === "commit" && source.ref.value !== locked.commit;
  return locked.repository === repositoryName(source.url) && locked.ref === formatGitRef(source) && !isOtherCommit;
}

/** Returns a name such as `example.com/shops/till@v1.4.2`, with which locations in errors begin. */
export function originOf({ repository, tag, commit }: Pick<LockedCommit, "repository" | "tag" | "commit">): string {
  return `${repository}@${tag ?? commit.slice(0, 12)}`;
}

/** Returns the entry of a source for `source.inputs` of the manifest. */
export function inputOf(name: string, { repository, tag, commit }: LockedCommit): [string, string] {
  return [`git ${name}`, [repository, ...(tag === undefined ? [] : [tag]), commit].join(" ")];
}

/** Names the old and the new commit of each source that differs between two `source.inputs`. */
export function commitChanges(
  before: Readonly<Record<string, string>>,
  after: Readonly<Record<string, string>>,
): string[] {
  return Object.keys({ ...before, ...after })
    .filter((key) => key.startsWith("git ") && before[key] !== after[key])
    .map((key) => {
      const [from = "(none)", to = "(none)"] = [before[key], after[key]];
      const repository = `${from.split(" ")[0]} `;
      return `${key}: ${from} -> ${to.startsWith(repository) ? to.slice(repository.length) : to}`;
    });
}

/**
 * Throws unless the commit has exactly the copies that the lock names. `withOrigins` replaces their
 * paths in a message, because an error must be corrected in the repository that a file comes from.
 */
export async function verifyCopies(
  bundle: BundleFolder,
  source: BundleSource,
): Promise<{ inputs: Record<string, string>; withOrigins(text: string): string }> {
  const errors = new ErrorList();
  const copies: { name: string; path: string; locked: LockedCommit }[] = [];
  for (const git of gitSourcesOf(source)) {
    const locked = await errors.attempt(() => findLockedCommit(bundle, git, source.where(git.pointer)), null);
    if (locked !== null) copies.push({ name: git.name, path: copyOf(bundle, git).path, locked });
  }
  if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
  // The name of one copy may be the beginning of another's.
  const longestFirst = copies.toSorted((a, b) => b.path.length - a.path.length);
  return {
    inputs: Object.fromEntries(copies.map(({ name, locked }) => inputOf(name, locked))),
    withOrigins: (text) => longestFirst.reduce((all, { path, locked }) => all.replaceAll(path, originOf(locked)), text),
  };
}

async function findLockedCommit(bundle: BundleFolder, source: GitSource, where: string): Promise<LockedCommit> {
  const lock = await readLock(bundle);
  const locked = lock.git?.[source.name];
  const fix = `run \`skerry bundle lock ${shellLine(bundle.path)}\`, and commit what it writes`;
  if (locked === undefined || !locksRefOf(locked, source) || locked.path !== source.path) {
    const message = `${lock.file} does not have the folder ${source.path} of ${source.url} at ${formatGitRef(source)}`;
    throw new AppError("config", message, { where, fix });
  }
  const copy = copyOf(bundle, source);
  if (digestOfCopy(await readCopy(copy)) === locked.digest) return locked;
  throw new AppError("digest", `the files differ from those that were copied from ${originOf(locked)}`, {
    where: copy.path,
    fix: `make changes in that repository or in an overlay; to replace the copy, ${fix}`,
  });
}
