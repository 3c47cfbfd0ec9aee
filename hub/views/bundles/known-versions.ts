import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Snapshot } from "../snapshot.ts";
import { digestsWith } from "./version-traits.ts";

export interface KnownVersions {
  /** Maps short digests to version names. */
  versions: ReadonlyMap<string, string>;
  /** Holds the short digests of the versions that remove their bundle. */
  removals: ReadonlySet<string>;
}

export function versionsAndRemovals(snapshot: Snapshot): KnownVersions {
  return { versions: knownVersions(snapshot), removals: digestsWith("removes", snapshot) };
}

/** Names a version as the API does. `version` is null if the hub does not know the short digest. */
export function versionOf(digest: string, { versions, removals }: KnownVersions) {
  return { version: versions.get(digest) ?? null, digest, ...(removals.has(digest) && { removes: true as const }) };
}

/** Maps short digests to version names, for all runs and all versions in the fleet repository. */
export function knownVersions(snapshot: Pick<Snapshot, "runs" | "archive" | "bundles">): ReadonlyMap<string, string> {
  const published = [...snapshot.bundles.values()].flatMap((versions) =>
    [...versions].flatMap(([version, found]): [string, string][] =>
      found.kind === "accepted" ? [[shortenDigest(found.digest), version]] : [],
    ),
  );
  return new Map([...published, ...versionNames(snapshot)]);
}

/** Maps short digests to version names, but only for versions that have had a run. */
export function versionNames({ runs, archive }: Pick<Snapshot, "runs" | "archive">): ReadonlyMap<string, string> {
  const all = [...archive, ...runs.map(({ run }) => run)];
  return new Map(all.map(({ target }) => [shortenDigest(target.digest), target.version]));
}
