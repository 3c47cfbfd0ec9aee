import { join } from "node:path";
import { shellLine } from "../../shared/shell-line.ts";
import { readBundle } from "../build/build-bundle.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { formatLock, readLock, unpinnedImages } from "../build/images/lock-file.ts";
import { RegistryClient } from "../build/images/registry-client.ts";
import { type Draft, openDraft, saveDraft } from "../checkout/draft.ts";
import type { CliContext } from "../context.ts";
import { withDetails } from "../error-details.ts";
import type { Repository } from "../git/repository.ts";
import { writeWhole } from "../sign/signed-files.ts";
import { withBundleYaml } from "./first-bundle-yaml.ts";
import { lockCharts, type Refresh } from "./update-charts.ts";
import { lockRepositories } from "./update-repositories.ts";
import { updatedSizes } from "./update-sizes.ts";

/**
 * Downloads charts and repositories, resolves every image without a digest, and writes `lock.yaml`.
 * If anything fails, nothing is written. Uncommitted manifests are read too, so that one commit can
 * contain both the manifests and the lock. Returns a line for each change.
 */
export async function updateLock(context: CliContext, repository: Repository, path: string): Promise<string[]> {
  const { env, journal } = context;
  // The first release writes bundle.yaml, because some of its lines depend on the hub.
  const opened = { ...(await withBundleYaml(await openDraft(repository, path))), edits: new Map() };
  const { draft: folder, charts, commits } = await lockSources(opened, "all", env);
  const { files, faults } = await readBundle(folder);
  if (faults.length > 0) throw combineErrors(faults);
  const before = await readLock(folder);
  const images = await resolveAll(new Map(unpinnedImages(files).map(({ image, where }) => [image, where])), env);
  const sizes = await updatedSizes(files, { ...before, images }, context);
  await saveDraft(folder, journal);
  journal("lock.write", "before");
  await writeWhole(join(repository.folder, before.file), formatLock({ ...before, images, sizes }));
  journal("lock.write", "after");
  return [...charts, ...commits, ...changesBetween(before.images, images)];
}

/**
 * Locks the charts and the Git repositories of a bundle, and throws the errors of both at once.
 * `charts` and `commits` have a line for each change.
 */
export async function lockSources(
  start: Draft,
  refresh: Refresh,
  env: Readonly<Record<string, string | undefined>>,
): Promise<{ draft: Draft; charts: string[]; commits: string[]; warnings: string[] }> {
  const errors = new ErrorList();
  const charts = await errors.attempt(() => lockCharts(start, refresh, env), null);
  const git = await errors.attempt(() => lockRepositories(charts?.draft ?? start, refresh, env), null);
  if (charts === null || git === null) throw combineErrors(errors.sorted());
  return { draft: git.draft, charts: charts.changes, commits: git.changes, warnings: git.warnings };
}

/** Returns the digest of each image. Throws the errors of all images at once. */
export async function resolveAll(
  locations: ReadonlyMap<string, string>,
  env: Readonly<Record<string, string | undefined>>,
): Promise<Record<string, string>> {
  const registries = new RegistryClient(env);
  const errors = new ErrorList();
  const resolve = async (image: string, where: string): Promise<string> => {
    try {
      return await registries.resolveDigest(image);
    } catch (error) {
      throw withDetails(error, { where });
    }
  };
  const digests = [...locations].map(async ([image, where]): Promise<[string, string]> => {
    return [image, await errors.attempt(() => resolve(image, where), "")];
  });
  const entries = await Promise.all(digests).finally(() => registries.close());
  const faults = errors.sorted();
  if (faults.length > 0) throw combineErrors(faults);
  return Object.fromEntries(entries);
}

/** Says why a tag that was pushed again changes nothing. No registry is asked whether one was. */
export async function movedTagNotes(draft: Draft): Promise<string[]> {
  const { file, images } = await readLock(draft);
  if (Object.keys(images).length === 0) return [];
  return [
    `tags keep their digests from ${file}; if you have pushed a tag again, run \`skerry bundle lock ${shellLine(draft.path)}\`, and release again`,
  ];
}

function changesBetween(before: Readonly<Record<string, string>>, after: Readonly<Record<string, string>>): string[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .toSorted()
    .filter((image) => before[image] !== after[image])
    .map((image) => `${image}: ${before[image] ?? "(none)"} -> ${after[image] ?? "(none)"}`);
}
