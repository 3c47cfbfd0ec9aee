import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { PruneAllow } from "../../../shared/render/data-protection.ts";
import type { FleetMember } from "../../fleet/site.ts";

/** The objects of a published version, each as `kind-name`, as the names of its files say. */
export interface VersionObjects {
  bundle: string;
  digest: string;
  objects: readonly string[];
  /** These two are known for the versions that a rollout file has named since the hub started. */
  offers?: readonly string[];
  needs?: readonly string[];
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

/** Something that a revert deletes, although another bundle needs it. */
export interface NeededObject {
  /** An example is `the key tax of ConfigMap shop/prices`. */
  what: string;
  /** This is left out for a person who may not see that bundle. */
  neededBy?: string;
  sites: number;
}

type Rollbacks = readonly { member: FleetMember; to: string }[];

/** Describes the sites that run the same versions, and go back to the same one. */
interface SiteGroup {
  sites: number;
  running: VersionObjects;
  earlier: VersionObjects;
  /** The versions of the other bundles at these sites. */
  others: VersionObjects[];
  bundles: ReadonlySet<string>;
}

/** Most sites run the same versions, so each combination is examined only once. */
function siteGroups(bundle: string, rollbacks: Rollbacks, versions: readonly VersionObjects[]): SiteGroup[] {
  const byDigest = new Map(versions.map((version) => [shortenDigest(version.digest), version]));
  const digestsAt = ({ member, to }: Rollbacks[number]) =>
    [to, ...(member.site.report?.body.items ?? []).map(({ digest }) => digest)].join();
  return [...Map.groupBy(rollbacks, digestsAt).values()].flatMap((group) => {
    const { member, to } = group[0] as Rollbacks[number];
    const items = member.site.report?.body.items ?? [];
    const earlier = byDigest.get(shortenDigest(to));
    const running = byDigest.get(items.find((item) => item.bundle === bundle)?.digest ?? "");
    const others = items.flatMap((item) => (item.bundle === bundle ? [] : (byDigest.get(item.digest) ?? [])));
    const bundles = new Set(items.map((item) => item.bundle));
    return earlier && running ? { sites: group.length, running, earlier, others, bundles } : [];
  });
}

/**
 * Returns the moved objects that no bundle has after these rollbacks. The earlier version lacks
 * such an object because another bundle had it then, so nobody means to delete it.
 */
export function orphanedObjects(
  bundle: string,
  rollbacks: Rollbacks,
  versions: readonly VersionObjects[],
): OrphanedObject[] {
  const found = new Map<string, OrphanedObject>();
  for (const { running, earlier, others, bundles, ...group } of siteGroups(bundle, rollbacks, versions)) {
    const staying = new Set([earlier, ...others].flatMap(({ objects }) => objects));
    for (const title of new Set(running.objects.filter((each) => !staying.has(each) && isDeleted(each, earlier)))) {
      const giver = versions.find(
        (each) => each.bundle !== bundle && bundles.has(each.bundle) && each.objects.includes(title),
      );
      if (giver === undefined) continue;
      const sites = (found.get(title)?.sites ?? 0) + group.sites;
      found.set(title, { object: title.replace("-", "/"), movedFrom: giver.bundle, sites });
    }
  }
  return [...found.values()];
}

/** Returns what these rollbacks delete, although another bundle at the same site needs it. */
export function neededObjects(
  bundle: string,
  rollbacks: Rollbacks,
  versions: readonly VersionObjects[],
): NeededObject[] {
  const found = new Map<string, NeededObject>();
  for (const { running, earlier, others, ...group } of siteGroups(bundle, rollbacks, versions)) {
    // Of a version whose files it has not read, the hub knows only the kinds and names of objects.
    const stays = (what: string): boolean =>
      (earlier.offers?.includes(what) ?? earlier.objects.includes(titleOf(what))) ||
      others.some(({ offers }) => offers?.includes(what));
    const deleted = new Set(running.offers?.filter((what) => !stays(what)));
    for (const { bundle: neededBy, needs = [] } of others)
      for (const what of needs.filter((need) => deleted.has(need))) {
        const key = `${neededBy} ${what}`;
        found.set(key, { what, neededBy, sites: (found.get(key)?.sites ?? 0) + group.sites });
      }
  }
  return [...found.values()];
}

function titleOf(offer: string): string {
  const [, kind = "", name] = /(\w+) [^ /]*\/([^ :]+)\S*$/.exec(offer) ?? [];
  return `${kind.toLowerCase()}-${name}`;
}
