import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import { isHigherVersion } from "../../../shared/semver.ts";

/** These fields say when and where a version was built, not what it contains. */
const PROVENANCE = ["version", "seq", "prev", "createdAt", "source"];
/** These fields depend on the version's position in the history. */
const POSITION = ["floor", "from"];

/** Holds the build of a folder, and the versions that were built otherwise from its sources. */
export interface FolderContent {
  built: { manifest: BundleManifest };
  sameSources: ReadonlyMap<string, unknown>;
}

export interface KnownVersions {
  /** Lists the version names that are published or reserved, newest first. */
  taken: readonly string[];
  /** Lists the published versions that can be reused, with the preferred one first. */
  reusable: readonly BundleManifest[];
  /** Lists the versions in the rollout files that the release changes. */
  deployed?: readonly string[];
}

/**
 * Chooses the version for a build. This is the version that a person named, or else a published
 * version with the same content, or else the next version. Each folder counts on from its own last
 * version, which is that of its build, so that a hotfix stays below the next release. `wanted` is
 * the value of `--version`.
 */
export function chooseVersion(folder: FolderContent, known: KnownVersions, wanted?: string): string {
  const built = folder.built.manifest;
  const { taken, reusable, deployed = [] } = known;
  const named = wanted ?? built.version;
  if (!taken.includes(named)) return named;
  const same = reusable.find((other) => (wanted ?? other.version) === other.version && hasContentOf(folder, other));
  if (same !== undefined) return same.version;
  if (wanted !== undefined) {
    throw new AppError("equivocation", `${built.name}@${wanted} is already published with other content`, {
      fix: "name another version, or leave --version out: a published version is never replaced",
    });
  }
  return nextVersion([named, ...taken], deployed);
}

/** Returns a free version above the first of `taken`, and above those in `deployed`. */
export function nextVersion(taken: readonly string[], deployed: readonly string[]): string {
  let next = taken[0] as string;
  // The newest version may be a hotfix, and a lower number would revert what is deployed.
  for (const other of deployed) if (taken.includes(other) && isHigherVersion(other, next)) next = other;
  while (taken.includes(next)) next = raiseLastNumber(next);
  return next;
}

/** Returns true if a published version has a folder's content, whichever `skerry` has built it. */
export function hasContentOf({ built, sameSources }: FolderContent, version: BundleManifest): boolean {
  if (hasSameContent(built.manifest, version)) return true;
  return sameSources.has(version.version) && version.epoch === built.manifest.epoch;
}

/** The position in the history counts only between versions of the same name. */
export function hasSameContent(a: BundleManifest, b: BundleManifest, { ignoresPosition = false } = {}): boolean {
  return equalJson(a, b, a.version === b.version && !ignoresPosition ? PROVENANCE : [...PROVENANCE, ...POSITION]);
}

/** Build metadata does not count for `requires`, so it is left out. */
function raiseLastNumber(version: string): string {
  const [name = ""] = version.split("+");
  const [, before, digits = "", after] = /^(.*?)(\d+)(\D*)$/.exec(name) ?? [];
  if (before === undefined) return `${name}.1`;
  return `${before}${String(BigInt(digits) + 1n).padStart(digits.length, "0")}${after}`;
}
