import type { BundleRevertView } from "../../../shared/api/bundle-revert.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Snapshot } from "../snapshot.ts";

/**
 * Returns the command that gives the folders of the reverted versions their content of `to` again.
 * Unlike `git revert`, it has no conflicts, and needs no knowledge of how the changes were merged.
 * Its commit has the title of a revert, which `skerry apply` looks for.
 */
export function gitCommandAfterRevert(
  { bundle, to, versions }: Pick<BundleRevertView, "bundle" | "to" | "versions">,
  { bundles }: Pick<Snapshot, "bundles">,
): string | null {
  const published = [...(bundles.get(bundle) ?? [])]
    .flatMap(([version, each]) =>
      each.kind === "accepted" ? { version, pair: each.pair, ...each.publication.source } : [],
    )
    .toSorted(compareVersions);
  const kept = published.slice(0, published.findIndex(({ version }) => version === to) + 1);
  const paths = new Set(published.flatMap(({ version, path }) => (versions.includes(version) ? path : [])));
  if (kept.length === 0 || paths.size === 0 || ![...paths].every((path) => path.startsWith("bundles/"))) return null;
  const restores = [...paths].map((path) => {
    // The folder of a hotfix has no earlier version, and did not exist when `to` was built.
    const source = kept.findLast((each) => each.path === path) ?? kept.at(-1);
    return shellLine("git", "restore", "-SW", `--source=${source?.commit.slice(0, 12)}`, path);
  });
  return [...restores, shellLine("git", "commit", "-m", `Revert "${bundle} ${versions.join(", ")}"`, ...paths)].join(
    " && ",
  );
}
