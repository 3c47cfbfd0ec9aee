/** A checkout knows what the hub does not: the shared files of a bundle, and the squash merges. */

import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { AppError } from "../../shared/errors.ts";
import { foldersToRestore, gitRevertCommand, type RevertedVersions } from "../../shared/texts/git-revert-command.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import { readHistory } from "../git/bundle-history.ts";
import { type BundleFolder, branchHead, fetchOrigin, objectId, openRepository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";

export interface RevertInGit {
  command: string;
  /** The command also restores these files, which are outside the bundle's folder. */
  sharedFiles: string[];
}

/** Returns null if the folder is no checkout of the fleet repository, or origin does not answer. */
export async function revertInGit(checkout: string, revert: RevertedVersions): Promise<RevertInGit | null> {
  try {
    const repository = await openRepository(checkout);
    if ((await branchHead(repository, `bundles/${revert.bundle}`)) === null) return null;
    await fetchOrigin(repository);
    const [{ folder }, main] = [repository, await branchHead(repository, "main")];
    if (main === null) return null;
    const published = (await readHistory(repository, revert.bundle)).versions.map(({ manifest }) => manifest);
    const [restores, sharedFiles] = [[] as { commit: string; paths: string[] }[], [] as string[]];
    for (const { path, from } of foldersToRestore(revert, published.toReversed())) {
      const commit = await sourceCommit(from, { folder, path, treeish: main });
      const changed = await changedSharedFiles({ folder, path, treeish: commit }, main);
      restores.push({ commit, paths: [path, ...changed] });
      sharedFiles.push(...changed);
    }
    const command = gitRevertCommand(revert, restores);
    return command === null ? null : { command, sharedFiles };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return null;
  }
}

/** A squash merge drops the commit that a version names, and is the next change of its sources. */
async function sourceCommit({ source, createdAt }: BundleManifest, inMain: BundleFolder): Promise<string> {
  if ((await objectId(inMain.folder, `${source.commit}^{commit}`)) !== null) return source.commit;
  const later = ["rev-list", "--first-parent", "--reverse", `--since=${createdAt}`, inMain.treeish];
  const commits = await gitText(inMain.folder, [...later, "--", ...(await followedPaths(inMain))]);
  return commits.split("\n")[0] || source.commit;
}

/** A file that was added since is left out, because the restored sources do not name it. */
async function changedSharedFiles(bundle: BundleFolder, main: string): Promise<string[]> {
  const shared = (await followedPaths(bundle)).filter((path) => path !== bundle.path);
  if (shared.length === 0) return [];
  const diff = ["diff", "-z", "--name-only", "--no-renames", "--diff-filter=a", bundle.treeish, main];
  return (await gitText(bundle.folder, [...diff, "--", ...shared])).split("\0").filter((file) => file !== "");
}
