import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { type BundleFolder, objectId, type Repository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { sourceAt } from "./content/source-paths.ts";

/**
 * Returns the folder from which a version was built, or null if the clone lacks it. A squash merge
 * drops the commit that a version names. The branch of a release then is a later change of the
 * folder, while the branch of a job has only locked what `main` had before.
 */
export async function sourcesOf(
  { folder, commit }: Repository,
  { source, version, createdAt }: BundleManifest,
): Promise<BundleFolder | null> {
  const { path } = source;
  if ((await objectId(folder, source.commit)) !== null) return { folder, path, treeish: source.commit };
  // In a shallow clone, the oldest commit seems to make all earlier changes.
  if ((await gitText(folder, ["rev-parse", "--is-shallow-repository"])) === "true") return null;
  const later = await gitText(folder, ["rev-list", "--first-parent", `--since=${createdAt}`, commit, "--", path]);
  for (const treeish of later.split("\n").filter(Boolean).toReversed()) {
    if ((await sourceAt({ folder, path, treeish }))?.version === version) return { folder, path, treeish };
  }
  const treeish = await gitText(folder, ["rev-list", "-1", "--first-parent", `--before=${createdAt}`, commit]);
  return treeish === "" ? null : { folder, path, treeish };
}
