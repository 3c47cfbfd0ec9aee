/**
 * A hotfix without `base` is a copy of a bundle's folder, so it names the same shared files. But
 * production must get only the fix, so it reads them as they were in the version that it replaces.
 */

import { posix } from "node:path";
import { parseDocument } from "yaml";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { readHistory } from "../../git/bundle-history.ts";
import { type BundleFolder, openRepository, readCommittedText, treeAt } from "../../git/repository.ts";
import { gitText, gitTextOrNull } from "../../git/run-git.ts";
import { writeTree } from "../../git/write-commit.ts";
import type { BundleSource } from "../bundle-source.ts";
import type { ErrorList } from "../error-list.ts";
import { sourceAt, sourcePaths } from "./source-paths.ts";

/** This entry of a manifest's `source.inputs` names the commit that the shared files are from. */
export const SHARED_FILES = "shared files";

export function isHotfix(path: string, { name, base }: Pick<BundleSource, "name" | "base">): boolean {
  if (base !== undefined) return true;
  const folder = posix.basename(path);
  return folder !== name && /-hotfix(?:-|$)/.test(folder);
}

/** Returns those of `sourcePaths` whose changes the bundle follows. */
export async function followedPaths(bundle: BundleFolder, errors?: ErrorList): Promise<string[]> {
  const source = await sourceAt(bundle);
  return source !== null && isHotfix(bundle.path, source) ? [bundle.path] : await sourcePaths(bundle, errors);
}

/** Returns the folder in the tree from which its content is built, and the inputs that say so. */
export async function withSharedFiles(
  bundle: BundleFolder,
  source: BundleSource,
): Promise<{ folder: BundleFolder; inputs: Record<string, string> }> {
  const sharesFiles = isHotfix(bundle.path, source) && (await sourcePaths(bundle)).length > 1;
  const replaced = sharesFiles ? await replacedVersion(bundle, source) : undefined;
  if (replaced === undefined) return { folder: bundle, inputs: {} };
  const { folder, path } = bundle;
  const commit = await sharedCommitOf(folder, replaced);
  const treeish = await writeTree(folder, [{ path, tree: (await treeAt(bundle)) ?? "" }], commit);
  return { folder: { folder, path, treeish }, inputs: { [SHARED_FILES]: commit } };
}

/** Once the hotfix has a version, later ones keep its shared files, whatever the sites run. */
async function replacedVersion(bundle: BundleFolder, source: BundleSource): Promise<BundleManifest | undefined> {
  const text = await readCommittedText(bundle, `rollouts/${source.rollouts?.[0] ?? source.name}.yaml`);
  const named = String(parseDocument(text ?? "", { schema: "failsafe" }).get("version"));
  const all = (await readHistory(await openRepository(bundle.folder), source.name)).versions.map(
    (each) => each.manifest,
  );
  const own = all.filter((each) => each.source.path === bundle.path);
  return (
    own.find(({ version }) => version === named) ??
    own.find(({ version }) => version === source.version) ??
    all.find(({ version }) => version === named) ??
    // A proposed release has written its own version into the file already.
    all.find(({ version }) => !isHigherVersion(version, named))
  );
}

/** Only what was merged may be used, and a squash merge drops the commit that a version names. */
async function sharedCommitOf(folder: string, { source, createdAt }: BundleManifest): Promise<string> {
  const commit = source.inputs[SHARED_FILES] ?? source.commit;
  if ((await gitTextOrNull(folder, ["merge-base", "--end-of-options", commit, "HEAD"])) === commit) return commit;
  return await gitText(folder, ["rev-list", "-1", "--first-parent", `--before=${createdAt}`, "HEAD"]);
}
