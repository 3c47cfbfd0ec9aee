import { AppError } from "../../../shared/errors.ts";
import { compareSemver, parseBundleVersion } from "../../../shared/semver.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { formatGitRef, type GitSource } from "../../build/content/git-source.ts";
import {
  type CopiedFiles,
  copyOf,
  digestOfCopy,
  locksRefOf,
  originOf,
  readCopy,
} from "../../build/content/locked-git.ts";
import type { LockedCommit } from "../../build/images/lock-file.ts";
import { type BundleFolder, repositoryName } from "../../git/repository.ts";
import { type ChosenCommit, chooseCommit } from "./choose-commit.ts";
import type { RemoteRepositories } from "./remote-repositories.ts";
import { type PullChart, selectFiles } from "./select-files.ts";

/** Holds what the sources of one bundle have in common. */
export interface Locking {
  bundle: BundleFolder;
  /** These entries of lock.yaml stay valid, except that branches and ranges may move on. */
  locked: Readonly<Record<string, LockedCommit>>;
  movesOn: boolean;
  remotes: RemoteRepositories;
  pull: PullChart;
  warn(text: string): void;
}

/** Returns the lock entry and the files of a source. It fetches only if the copy is not current. */
export async function lockCommit(
  source: GitSource,
  locking: Locking,
): Promise<{ entry: LockedCommit; files: CopiedFiles }> {
  const { bundle, locked, remotes, pull, warn } = locking;
  const { url, path, name } = source;
  const { tag, commit } = await wantedCommit(source, locking);
  const entry = { repository: repositoryName(url), ref: formatGitRef(source), path, tag, commit };
  const before = locked[name];
  const expected = before?.commit === commit && before.path === path ? before.digest : undefined;
  const copy = copyOf(bundle, source);
  const kept = await readCopy(copy);
  if (digestOfCopy(kept) === expected) return { entry: { ...entry, digest: expected }, files: kept };
  const fix = `restore ${copy.path} from Git; to accept the new content, run \`skerry bundle lock ${shellLine(bundle.path)}\``;
  const tree = await remotes.tree(url, commit);
  if (tree === null) {
    throw new AppError("not-found", `${url} has no commit ${commit}`, {
      fix: source.ref.kind === "commit" ? "correct `commit`, or push it" : fix,
    });
  }
  const files = await selectFiles(tree, source, originOf(entry), pull);
  const digest = digestOfCopy(files);
  if (expected !== undefined && digest !== expected) {
    throw new AppError("digest", `${originOf(entry)} now gives other files than the lock names`, { fix });
  }
  if (before !== undefined && digestOfCopy(kept) !== before.digest)
    warn(`${copy.path} was changed, and is replaced by the files of ${originOf(entry)}`);
  return { entry: { ...entry, digest }, files };
}

async function wantedCommit(source: GitSource, locking: Locking): Promise<ChosenCommit> {
  const { bundle, locked, movesOn, remotes, warn } = locking;
  const { url, ref } = source;
  if (ref.kind === "commit") return { commit: ref.value };
  const before = Object.values(locked).find((entry) => locksRefOf(entry, source));
  if (before !== undefined && (ref.kind === "tag" || !movesOn)) return before;
  const found = chooseCommit(await remotes.refs(url), source);
  const [from, to] = [before, found].map((each) => parseBundleVersion(each?.tag ?? ""));
  if (before === undefined || !from || !to || compareSemver(to, from) > 0) return found;
  // A tag that was moved or deleted must not change what a pipeline releases.
  if (found.commit !== before.commit) {
    warn(
      `the highest tag of ${url} in the range is now ${found.tag} at ${found.commit}, but the bundle keeps ` +
        `${before.tag} at ${before.commit}; to accept the change, run \`skerry bundle lock ${shellLine(bundle.path)}\``,
    );
  }
  return before;
}
