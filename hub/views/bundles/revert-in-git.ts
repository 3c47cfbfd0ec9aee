import { foldersToRestore, gitRevertCommand, type RevertedVersions } from "../../../shared/texts/git-revert-command.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Snapshot } from "../snapshot.ts";

/** The hub does not read the sources of a bundle, so this restores only the bundle's own folder. */
export function gitCommandAfterRevert(revert: RevertedVersions, { bundles }: Pick<Snapshot, "bundles">): string | null {
  const published = [...(bundles.get(revert.bundle) ?? [])]
    .flatMap(([version, each]) =>
      each.kind === "accepted" ? { version, pair: each.pair, source: each.publication.source } : [],
    )
    .toSorted(compareVersions);
  const folders = foldersToRestore(revert, published);
  return gitRevertCommand(
    revert,
    folders.map(({ path, from }) => ({ commit: from.source.commit, paths: [path] })),
  );
}
