/** With many bundles, a list of sites shows only what differs from the rest of the fleet. */
import type { BundleList } from "../../contract/api/bundle.ts";
import type { BundleView } from "../../contract/api/fleet.ts";

/** Up to this many bundles, a list has room for all versions of each site. */
export const MAX_LISTED_BUNDLES = 3;

/** Maps each bundle to the short digest of the version that most sites run. */
export type UsualVersions = ReadonlyMap<string, string | null | undefined>;

/** Returns the bundles of which the site runs an unusual version, or should run another one. */
export function unusualBundles<Bundle extends BundleView>(
  { bundles }: { bundles: Bundle[] },
  usual: UsualVersions,
): Bundle[] {
  return bundles.filter(
    ({ bundle, digest, wanted }) => digest !== usual.get(bundle) || (wanted !== null && wanted.digest !== digest),
  );
}

/** The hub lists the versions of each bundle with the most common one first. */
export function usualVersions({ bundles }: Pick<BundleList, "bundles">): Map<string, string> {
  return new Map(bundles.flatMap(({ bundle, running: [most] }) => (most ? [[bundle, most.digest]] : [])));
}
