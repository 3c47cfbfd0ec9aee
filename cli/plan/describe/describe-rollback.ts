/**
 * A site rolls back to what it ran before, which need not be the version that the reverted
 * file names. This file says what each site really gets, according to the hub.
 */

import type { FilePreview } from "../../../shared/contract/api/file-preview.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../../inspect/field-changes.ts";
import { type FleetState, findContent, historyOf } from "../fleet-state.ts";
import { someOf } from "../plan.ts";
import { diffAtSites } from "./describe-sites.ts";
import { describeVersion } from "./describe-version.ts";
import type { SiteMove } from "./site-objects.ts";

/** Lists the groups of sites that do not get the version at once. */
export function lateGroups({ groups }: FilePreview, version: string): FilePreview["groups"] {
  return groups.filter((group) => group.version !== version);
}

/** Returns true if the revert itself leaves these sites with another version than the file's. */
function isDetour({ moves, why }: FilePreview["groups"][number]): boolean {
  return moves || why !== null;
}

/** A few sites are always behind, so those count only if no site gets the version at once. */
export function isPartialRollback(preview: FilePreview, version: string): boolean {
  const late = lateGroups(preview, version);
  return late.some(isDetour) || (late.length > 0 && late.length === preview.groups.length);
}

/** Says what these sites run until they get the file's version, and how that differs from it. */
export function describeLateSites(
  state: FleetState,
  preview: FilePreview,
  after: BundleVersion,
  moved: readonly SiteMove[],
): ChangeLine[] {
  const { name, version: wanted } = after.manifest;
  const history = historyOf(state, name);
  const lines: ChangeLine[] = [];
  for (const { version, moves, why, sites } of lateGroups(preview, wanted).filter(isDetour)) {
    if (version === null) continue;
    const what = moves ? `${version} comes back at once` : `${version} stays (${why})`;
    lines.push(...weighted("vital", [`at ${someOf(sites)}, ${what}. Compared with ${wanted}, that means:`]));
    const content = findContent(state, name, version);
    if (content === null) continue;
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
