import type { BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { PruneAllow } from "../../../shared/render/data-protection.ts";
import type { FleetMember } from "../../fleet/site.ts";

/** The objects of a published version, each as `kind-name`, as the names of its files say. */
export interface VersionObjects {
  bundle: string;
  digest: string;
  objects: readonly string[];
  pruneAllow?: PruneAllow | undefined;
  recreate?: BundleManifest["recreate"];
}

/** An object that a revert deletes, and the bundle that had it before it moved. */
export interface OrphanedObject {
  object: string;
  /** This is left out for a person who may not see that bundle. */
  movedFrom?: string;
  sites: number;
}

const PROTECTED = /^(persistentvolume|persistentvolumeclaim|namespace|customresourcedefinition)-(.+)/;

/** Jobs never move. Sites keep objects with data, unless the version allows their deletion. */
function isDeleted(title: string, { pruneAllow = [] }: VersionObjects): boolean {
  const [, kind, name] = PROTECTED.exec(title) ?? [];
  if (kind === undefined) return !title.startsWith("job-");
  return pruneAllow.some(
    (allowed) => (allowed.kind?.toLowerCase() ?? kind) === kind && (allowed.name ?? name) === name,
  );
}

/**
 * Returns the moved objects that no bundle has after these rollbacks. The earlier version lacks
 * such an object because another bundle had it then, so nobody means to delete it.
 */
export function orphanedObjects(
  bundle: string,
  rollbacks: readonly { member: FleetMember; to: string }[],
  versions: readonly VersionObjects[],
): OrphanedObject[] {
  const byDigest = new Map(versions.map((version) => [shortenDigest(version.digest), version]));
  const others = versions.filter((each) => each.bundle !== bundle);
  const digestsAt = ({ member, to }: (typeof rollbacks)[number]) =>
    [to, ...(member.site.report?.body.items ?? []).map(({ digest }) => digest)].join();
  const found = new Map<string, OrphanedObject>();
  // Most sites run the same versions, so each combination is examined only once.
  for (const group of Map.groupBy(rollbacks, digestsAt).values()) {
    const { member, to } = group[0] as (typeof rollbacks)[number];
    const items = member.site.report?.body.items ?? [];
    const earlier = byDigest.get(shortenDigest(to));
    if (earlier === undefined) continue;
    const staying = new Set(
      items.flatMap((item) => (item.bundle === bundle ? earlier : byDigest.get(item.digest))?.objects ?? []),
    );
    const running = byDigest.get(items.find((item) => item.bundle === bundle)?.digest ?? "");
    for (const title of new Set(running?.objects.filter((each) => !staying.has(each) && isDeleted(each, earlier)))) {
      const giver = others.find(
        (each) => items.some((item) => item.bundle === each.bundle) && each.objects.includes(title),
      );
      if (giver === undefined) continue;
      const sites = (found.get(title)?.sites ?? 0) + group.length;
      found.set(title, { object: title.replace("-", "/"), movedFrom: giver.bundle, sites });
    }
  }
  return [...found.values()];
}
