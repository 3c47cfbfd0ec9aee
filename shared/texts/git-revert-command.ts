/**
 * After `skerry revert`, a Git command gives the sources of the reverted versions their earlier
 * content again. Unlike `git revert`, it has no conflicts, and needs no knowledge of how the
 * changes were merged.
 */

import type { BundleRevertView } from "../api/bundle-revert.ts";
import { shellLine } from "../shell-line.ts";

export type RevertedVersions = Pick<BundleRevertView, "bundle" | "to" | "versions">;

/**
 * Returns the folders of the reverted versions, each with the version whose sources it gets back.
 * `published` begins with the lowest version. The result is empty if no command can be named.
 */
export function foldersToRestore<Version extends { version: string; source: { path: string } }>(
  { to, versions }: RevertedVersions,
  published: readonly Version[],
): { path: string; from: Version }[] {
  const kept = published.slice(0, published.findIndex(({ version }) => version === to) + 1);
  const paths = new Set(published.flatMap(({ version, source }) => (versions.includes(version) ? source.path : [])));
  const target = kept.at(-1);
  if (target === undefined || ![...paths].every((path) => path.startsWith("bundles/"))) return [];
  // The folder of a hotfix has no earlier version, and did not exist when `to` was built.
  return [...paths].map((path) => ({ path, from: kept.findLast(({ source }) => source.path === path) ?? target }));
}

/** The commit has the title of a revert, which `skerry apply` looks for. */
export function gitRevertCommand(
  { bundle, versions }: RevertedVersions,
  restores: readonly { commit: string; paths: readonly string[] }[],
): string | null {
  if (restores.length === 0) return null;
  const title = `Revert "${bundle} ${versions.join(", ")}"`;
  return [
    ...restores.map(({ commit, paths }) =>
      shellLine("git", "restore", "-SW", `--source=${commit.slice(0, 12)}`, ...paths),
    ),
    shellLine("git", "commit", "-m", title, ...restores.flatMap(({ paths }) => paths)),
  ].join(" && ");
}
