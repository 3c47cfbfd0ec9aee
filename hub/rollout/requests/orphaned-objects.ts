import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { FleetMember } from "../../fleet/site.ts";

/** The objects of a published version, each as `kind-name`, as the names of its files say. */
export interface VersionObjects {
  bundle: string;
  digest: string;
  objects: readonly string[];
}

/** An object that a revert deletes, and the bundle that had it before it moved. */
export interface OrphanedObject {
  object: string;
  movedFrom: string;
  sites: number;
}

/** Sites do not delete these kinds, unless the bundle allows that by name. */
const KEPT = /^(?:persistentvolume|persistentvolumeclaim|namespace|customresourcedefinition|job)-/;

/**
 * Returns the moved objects that no bundle has after these rollbacks. The earlier version lacks
 * such an object because another bundle had it then, so nobody means to delete it.
 */
export function orphanedObjects(
  bundle: string,
  rollbacks: readonly { member: FleetMember; to: string }[],
  versions: readonly VersionObjects[],
): OrphanedObject[] {
  const byDigest = new Map(versions.map(({ digest, objects }) => [shortenDigest(digest), objects]));
  const others = versions.filter((each) => each.bundle !== bundle);
  const digestsAt = ({ member, to }: (typeof rollbacks)[number]) =>
    [to, ...(member.site.report?.body.items ?? []).map(({ digest }) => digest)].join();
  const found = new Map<string, OrphanedObject>();
  // Most sites run the same versions, so each combination is examined only once.
  for (const group of Map.groupBy(rollbacks, digestsAt).values()) {
    const { member, to } = group[0] as (typeof rollbacks)[number];
    const items = member.site.report?.body.items ?? [];
    const earlier = byDigest.get(shortenDigest(to));
    const staying = new Set(
      items.flatMap((item) => (item.bundle === bundle ? earlier : byDigest.get(item.digest)) ?? []),
    );
    const running = earlier && byDigest.get(items.find((item) => item.bundle === bundle)?.digest ?? "");
    for (const title of running?.filter((each) => !staying.has(each) && !KEPT.test(each)) ?? []) {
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
