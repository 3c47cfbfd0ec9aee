/**
 * A new release of Skerry may build other bytes from the same sources, for example because a
 * default has changed. That must make no new version, so a version also has the content of a folder
 * if it was built from the same sources.
 */
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { differsOnlyInDefaults, mayDifferOnlyInDefaults, withSignedContent } from "../../build/other-defaults.ts";
import { hasSameInputs } from "../../build/same-version.ts";
import { contentAt } from "../../build/source-content.ts";
import { type Draft, isDraftOf } from "../../checkout/draft.ts";
import { namedVersions, type RolloutOfBundle } from "../../checkout/rollout-files.ts";
import type { SignedHistory } from "../../git/bundle-history.ts";
import { objectId, type Repository } from "../../git/repository.ts";
import { findVersion } from "../../inspect/versions.ts";
import { hasSameContent } from "../../plan/versions/version-numbers.ts";
import type { WaitingVersion } from "../signatures/waiting-version.ts";

interface Folder {
  draft: Draft;
  built: BuiltBundle;
  history: SignedHistory;
  rollouts: readonly RolloutOfBundle[];
}

/** Returns, by their names, the versions that have the folder's sources, but other bytes. */
export async function findSameSources(
  repository: Repository,
  folder: Folder,
  waiting: WaitingVersion | null,
): Promise<Map<string, BuiltBundle>> {
  const { built, history } = folder;
  const found = new Map<string, BuiltBundle>();
  if (waiting !== null && (await mayCountersign(folder, waiting)))
    found.set(waiting.manifest.version, withSignedContent(built, waiting));
  for (const { manifest } of history.versions) {
    found.delete(manifest.version);
    if (hasSameContent(built.manifest, manifest) || !(await hasSameSources(repository, folder, manifest))) continue;
    found.set(
      manifest.version,
      withSignedContent(built, await findVersion(repository, manifest.name, manifest.version)),
    );
  }
  return found;
}

/** A bundle may have hundreds of versions, so the cheap comparisons come first. */
async function hasSameSources(repository: Repository, folder: Folder, manifest: BundleManifest): Promise<boolean> {
  const { draft, built } = folder;
  const { name, version, source } = manifest;
  const isInPlace = source.path === draft.path && hasSameInputs(built.manifest, manifest);
  if (isInPlace && (await isDraftOf(source.commit, draft))) return true;
  // People may have changed a comment or `version`, or removed a line that only repeats a default.
  if (!mayDifferOnlyInDefaults(built, manifest) || hasMoved(built.manifest, manifest)) return false;
  if (!differsOnlyInDefaults(built, await findVersion(repository, name, version))) return false;
  return await saysTheSame(draft, source.path, await commitOfSources(folder, manifest));
}

/** Only one person vouches for a waiting version, so the commit that it names proves nothing. */
async function mayCountersign({ draft, built, history }: Folder, waiting: WaitingVersion): Promise<boolean> {
  const { manifest } = waiting;
  if (hasSameContent(built.manifest, manifest, { ignoresPosition: true })) return false;
  if (forbidsRollback(manifest) !== forbidsRollback(built.manifest)) return false;
  if (!differsOnlyInDefaults(built, waiting, history.versions[0]?.manifest)) return false;
  return await saysTheSame(draft, manifest.source.path, manifest.source.commit);
}

function forbidsRollback({ floor, seq }: BundleManifest): boolean {
  return floor[1] >= seq;
}

/** An edit of `floor` or `from` since the folder's last version is a change. */
function hasMoved(built: BundleManifest, signed: BundleManifest): boolean {
  return built.version === signed.version && !equalJson([built.floor, built.from], [signed.floor, signed.from]);
}

/** The signed version does not say whether a setting was a default, or a line that is gone now. */
async function saysTheSame(draft: Draft, path: string, commit: string | undefined): Promise<boolean> {
  if (commit === undefined || (await objectId(draft.folder, commit)) === null) return false;
  const earlier = await contentAt({ folder: draft.folder, path, treeish: commit });
  return earlier !== null && equalJson(earlier, await contentAt(draft));
}

/** A squash merge replaces the version's commit by one that also changes its rollout file. */
async function commitOfSources({ draft, rollouts }: Folder, manifest: BundleManifest): Promise<string | undefined> {
  const { version, source } = manifest;
  if ((await objectId(draft.folder, source.commit)) !== null) return source.commit;
  for (const { file } of rollouts) {
    const first = (await namedVersions(draft.folder, file)).findLast((each) => each.version === version);
    if (first !== undefined) return first.commit;
  }
  return undefined;
}
