/** This file names the tags, ranges and branches that can move between a review and its merge. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { shellLine } from "../../shared/shell-line.ts";
import { type BundleSource, gitSourcesOf } from "../build/bundle-source.ts";
import { LOCKED_GIT } from "../build/content/git-source.ts";
import { isOneVersion } from "../build/content/locked-chart.ts";
import { isSameRepository } from "../build/images/image-name.ts";
import { type ImageLock, readLock } from "../build/images/lock-file.ts";
import { openDraft } from "../checkout/draft.ts";
import { repositoryName } from "../git/repository.ts";
import type { BuiltRelease } from "../release/plan-release.ts";
import { type Comparison, type SourceFolder, someOf } from "./comparison.ts";

/** Names what a release looks up again each time. */
export function rangesOf(source: BundleSource): string[] {
  const { images, content } = source;
  const charts = content.by === "helm" ? content.charts.map(({ chart }) => chart) : [];
  return [
    ...images.flatMap(({ name, semver, pattern }) => ((semver ?? pattern) ? `${semver ?? pattern} of ${name}` : [])),
    ...charts.flatMap((chart) =>
      typeof chart === "string" || isOneVersion(chart) ? [] : `${chart.version} of ${chart.name}`,
    ),
    ...gitSourcesOf(source).flatMap(({ ref }) =>
      ref.kind === "branch" || ref.kind === "semver" ? `\`${ref.kind}\` of the Git source` : [],
    ),
  ];
}

/** The images in `digests` cannot move, because they come from a published version. */
export async function noteUnlocked(
  { signing, notice }: Comparison,
  { draft, source, built }: BuiltRelease,
  digests: ReadonlyMap<string, string>,
  paths: readonly string[],
): Promise<void> {
  const lock = await readLock(draft);
  const merged = lockedSources(
    draft.edits.has(lock.file) ? await readLock(await openDraft(signing.checkout.repository, draft.path)) : lock,
  );
  const command = `run \`skerry bundle lock ${shellLine(draft.path)}\`, and commit the result`;
  for (const [name, now] of lockedSources(lock)) {
    if (merged.get(name) !== now && !digests.has(name))
      notice("not locked", paths, `${name} is ${now} now, and can move before the merge. To lock it, ${command}`);
  }
  const ranges = rangesOf(source);
  if (ranges.length === 0) return;
  const policies = source.images.filter(({ semver, pattern }) => semver ?? pattern);
  const chosen = [
    ...built.manifest.images
      .map(({ ref }) => ref)
      .filter((ref) => policies.some(({ name }) => isSameRepository(name, ref))),
    ...[...lockedSources({ ...lock, images: {} })].map(([name, now]) => `${now} for ${name}`),
  ];
  notice(
    "not locked",
    paths,
    `each job looks up ${ranges.join(" and ")} again. This plan has ${chosen.join(", ")}. To lock that, name it in ${draft.path}/bundle.yaml, ${command}`,
  );
}

function lockedSources({ images, charts, git = {} }: ImageLock): Map<string, string> {
  return new Map([
    ...Object.entries(images),
    ...Object.entries(charts).map(
      ([name, { version, digest }]) => [`the chart ${name}`, `${version} ${digest}`] as const,
    ),
    ...Object.values(git).map(
      ({ repository, ref, commit }) => [`${ref} of ${repository}`, `the commit ${commit}`] as const,
    ),
  ]);
}

/** A Git source may be `main` of the fleet repository itself, which the merge is about to move. */
export async function noteOwnBranch(
  { signing, changed, step }: Comparison,
  { path, source }: SourceFolder,
): Promise<void> {
  const { folder, origin } = signing.checkout.repository;
  for (const git of gitSourcesOf(source)) {
    if (git.ref.kind !== "branch" || git.ref.value !== "main" || repositoryName(git.url) !== repositoryName(origin))
      continue;
    const copy = join(folder, path, LOCKED_GIT, git.name);
    const files = [...changed].filter((file) => file.startsWith(`${git.path}/`) || existsSync(join(copy, file)));
    if (files.length === 0) continue;
    await step({
      title: `${source.name} gets the change of ${someOf(files)}, which this plan cannot show`,
      effects: [`${path} reads main as another Git repository. To see such changes, name the files by a relative path`],
      paths: files,
    });
  }
}
