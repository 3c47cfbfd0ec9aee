import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { type BuiltBundle, tryBuild } from "../build/build-bundle.ts";
import { lineEndingWarnings, workTreeWarnings } from "../build/checks/work-tree.ts";
import { combineErrors } from "../build/error-list.ts";
import { formatLock, MissingDigest, PLACEHOLDER_DIGEST, readLock } from "../build/images/lock-file.ts";
import { type Draft, openDraft, withFile } from "../checkout/draft.ts";
import { rootForCheck } from "../checkout/extend-root.ts";
import type { CliContext } from "../context.ts";
import type { SignedHistory } from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import { missingBundleYamlNotes, withBundleYaml } from "./first-bundle-yaml.ts";
import { lockSources } from "./update-lock.ts";

/**
 * Builds a folder as a release would, with its uncommitted changes, and writes no file. An image
 * that the lock lacks gets `PLACEHOLDER_DIGEST`, because it may not have been pushed yet. Prints
 * the warnings, and throws all errors. The result has the root that the release would leave, and
 * the paths of the sources.
 */
export async function buildWorkTree(
  context: CliContext,
  repository: Repository,
  path: string,
  current: RootDocument,
  history: (name: string) => Promise<SignedHistory>,
): Promise<{ built: BuiltBundle; root: RootDocument; paths: readonly string[] }> {
  const opened = await openDraft(repository, path);
  context.printNotes("warning", [
    ...(await workTreeWarnings(opened)),
    ...(await lineEndingWarnings(opened, repository.commit)),
  ]);
  const { draft, ...locked } = await lockSources(await withBundleYaml(opened), "none", context.env);
  const root = await rootForCheck(current, draft, context.now);
  const build = (folder: Draft) =>
    context.progress.during(`building ${path}`, () => tryBuild(repository, folder, root, history));
  const first = await build(draft);
  const images = [...new Set(first.faults.flatMap((fault) => (fault instanceof MissingDigest ? fault.image : [])))];
  const { built, faults, warnings } = images.length === 0 ? first : await build(await withPlaceholders(draft, images));
  context.printNotes("warning", [
    ...locked.warnings,
    ...warnings,
    ...(built === null ? missingBundleYamlNotes(draft) : []),
  ]);
  if (built === null) throw combineErrors(faults);
  return { built, root, paths: opened.paths };
}

async function withPlaceholders(draft: Draft, missing: readonly string[]): Promise<Draft> {
  const lock = await readLock(draft);
  const images = { ...lock.images, ...Object.fromEntries(missing.map((image) => [image, PLACEHOLDER_DIGEST])) };
  return await withFile(draft, lock.file, formatLock({ ...lock, images }));
}
