/**
 * A site rolls back to what it ran before, which need not be the version that the reverted
 * file names. This file says what each site really gets, according to the hub.
 */

import { setTimeout as pause } from "node:timers/promises";
import { type FilePreview, filePreview } from "../../shared/contract/api/file-preview.ts";
import { AppError } from "../../shared/errors.ts";
import { withVersion } from "../checkout/edit-yaml.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import type { HubClient } from "../hub-client.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../inspect/field-changes.ts";
import { findVersion } from "../inspect/versions.ts";
import { describeVersion } from "../release/describe-version.ts";
import { type Comparison, type OpenRollout, someOf } from "./comparison.ts";
import { diffAtSites } from "./describe-sites.ts";
import type { SiteMove } from "./site-objects.ts";

/** A hub that has just started needs some seconds to read the fleet repository. */
const START_SECONDS = 30;

/** Returns null if the hub cannot say what it would do. */
export async function previewRollback(
  { hub, notice, signing }: Comparison,
  { name, file, text }: OpenRollout,
  version: string,
  paths: readonly string[],
): Promise<FilePreview | null> {
  if (hub === null) return null;
  try {
    const preview = await askForPreview(hub.client, name, withVersion(text, version));
    // A hub that cannot read the files of a version yet tries again after the merge.
    if (preview.isUnread) throw new AppError("unreachable", "the hub cannot tell yet");
    if (preview.refused !== null) notice("waiting", paths, `the hub starts no run for ${file}: ${preview.refused}`);
    return preview;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // `apply` does the same without the preview, so a failed request must not fail the job.
    if (signing.dryRun) notice("not checked", [], `where the sites of ${name} roll back to: ${error.message}`);
    return null;
  }
}

async function askForPreview(client: HubClient, name: string, file: string, second = 0): Promise<FilePreview> {
  try {
    return await client.get(filePreview, `/api/v1/rollouts/${name}/preview`, { file });
  } catch (error) {
    // An error of the connection names the hub's address, and is not worth the wait.
    const isStarting = error instanceof AppError && error.code === "unreachable" && !error.where;
    if (!isStarting || second === START_SECONDS) throw error;
    await pause(1000);
    return await askForPreview(client, name, file, second + 1);
  }
}

/** Lists the groups of sites that do not get the version at once. */
export function lateGroups({ groups }: FilePreview, version: string): FilePreview["groups"] {
  return groups.filter((group) => group.version !== version);
}

/** Returns true if the revert itself leaves these sites with another version than the file's. */
export function isDetour({ moves, why }: FilePreview["groups"][number]): boolean {
  return moves || why !== null;
}

/** Says what these sites run until they get the file's version, and how that differs from it. */
export async function describeLateSites(
  comparison: Comparison,
  preview: FilePreview,
  { after, history }: { after: BundleVersion; history: BundleHistory },
  moved: readonly SiteMove[],
): Promise<ChangeLine[]> {
  const { name, version: wanted } = after.manifest;
  const lines: ChangeLine[] = [];
  for (const { version, moves, why, sites } of lateGroups(preview, wanted).filter(isDetour)) {
    if (version === null) continue;
    const what = moves ? `${version} comes back at once` : `${version} stays (${why})`;
    lines.push(...weighted("vital", [`at ${someOf(sites)}, ${what}. Compared with ${wanted}, that means:`]));
    if (history.versions.every(({ manifest }) => manifest.version !== version)) continue;
    const content = await findVersion(comparison.signing.checkout.repository, name, version);
    const ids = new Set(sites);
    const detour = moved.flatMap(({ id, after: given }) =>
      ids.has(id) ? { id, before: given, after: { ...given, version: content } } : [],
    );
    lines.push(
      ...describeVersion(after, content, history, diffAtSites(detour)).map((line) => ({
        ...line,
        text: `    ${line.text}`,
      })),
    );
  }
  return lines;
}
