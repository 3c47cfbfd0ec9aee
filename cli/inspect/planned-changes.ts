import { join } from "node:path";
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { downloadLines } from "../features/images/download-size.ts";
import { hubImages } from "../features/images/hub-images.ts";
import { imageMirrorOf } from "../features/images/version-images.ts";
import { openRepository } from "../git/repository.ts";
import type { HubClient } from "../hub-client.ts";
import { readText } from "../sign/signed-files.ts";
import { type BundleVersion, DELETES, diffBundles, removalEffect } from "./diff-bundles.ts";
import { findVersion } from "./versions.ts";

/**
 * Describes what a rollout's version changes at these sites, for each version that they run. The
 * content comes from the fleet repository in `folder`. Outside a repository, the result is empty.
 */
export async function plannedChanges(
  folder: string,
  { bundle, version }: Pick<Rollout, "bundle" | "version">,
  { sites, versions }: Pick<FleetExport, "sites" | "versions">,
  hub: HubClient | null,
): Promise<string[]> {
  const repository = await orNull(openRepository(folder));
  if (repository === null) return [];
  const target = await orNull(findVersion(repository, bundle, version));
  if (target === null) {
    const unknown = `${bundle}@${version} is not published or built here, so its changes are not shown; run \`git fetch\``;
    return [(await isRemovalInWorkTree(repository.folder, { bundle, version })) ? DELETES : unknown];
  }
  const running = Map.groupBy(sites, ({ runs }) => {
    const digest = runs.find((item) => item.bundle === bundle)?.digest;
    return digest && versions.find((each) => each.bundle === bundle && each.digest.startsWith(digest))?.version;
  });
  const published = versions.filter((each) => each.bundle === bundle);
  const lines: string[] = [];
  const replaced: BundleVersion[] = [];
  for (const [from, { length }] of running) {
    const before = from === undefined || from === version ? null : await orNull(findVersion(repository, bundle, from));
    if (before === null) continue;
    replaced.push(before);
    lines.push(
      `changes since ${from} (sites: ${length}):`,
      ...diffBundles(before, target, { published }).map(({ text }) => `  ${text}`),
    );
  }
  if (target.manifest.remove === true) lines.unshift(removalEffect(replaced, target));
  const { platforms, hub: isAtHub = true } = (await imageMirrorOf(repository.folder, target.manifest)) ?? {};
  if (hub === null || platforms === undefined || !isAtHub) return lines;
  const counts = new Map([...running].map(([from, { length }]) => [from, length]));
  // Errors are ignored, because a limited role cannot read the mirror.
  const downloads = await orNull(downloadLines(hubImages(hub), { bundle, version, platforms, running: counts }));
  return [...lines, ...(downloads ?? [])];
}

export async function isRemovalInWorkTree(
  folder: string,
  { bundle, version }: Pick<Rollout, "bundle" | "version">,
): Promise<boolean> {
  const file = join(folder, "bundles", bundle, "bundle.yaml");
  const source = await orNull(readText(file).then((text) => readBundleSource(text, file)));
  return source?.version === version && source.policy.remove === true;
}

function orNull<T>(result: Promise<T>): Promise<T | null> {
  return result.catch((error: unknown) => {
    if (error instanceof AppError) return null;
    throw error;
  });
}
