import type { SiteView } from "../../../shared/api/fleet.ts";
import { identityOf, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { readHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { findVersion } from "../../inspect/versions.ts";
import { objectsByIdentity } from "../site-content.ts";
import { type MoveGroup, nameObjects } from "./move-warnings.ts";

const LISTED_SITES = 20;

export interface NeededCopies {
  /** These sites have not committed a version of the other bundle with all the objects. */
  now: string[];
  /** These sites would return to a version without them if the other bundle were reverted. */
  afterRevert: string[];
}

/** Finds the sites that would lose the objects if the bundle `giver` dropped its copies. */
export async function findNeededCopies(
  repository: Repository,
  giver: string,
  { other, objects }: MoveGroup,
  sites: readonly SiteView[],
): Promise<NeededCopies> {
  const { versions } = await readHistory(repository, other);
  const known = new Map<string, boolean>();
  const hasAll = async (digest: string): Promise<boolean> => {
    if (!known.has(digest)) {
      const version = versions.find((each) => each.digest.startsWith(digest))?.manifest.version;
      const all = objectsByIdentity(version === undefined ? null : await findVersion(repository, other, version));
      known.set(
        digest,
        objects.every((object) => all.has(identityOf(refOf(object)))),
      );
    }
    return known.get(digest) === true;
  };
  const needed: NeededCopies = { now: [], afterRevert: [] };
  for (const { id, bundles } of sites) {
    if (!bundles.some(({ bundle, digest }) => bundle === giver && digest !== null)) continue;
    const { digest = null, state, previous } = bundles.find(({ bundle }) => bundle === other) ?? {};
    const isSettled = state === "committed" || state === "reverted";
    if (digest === null || !isSettled || !(await hasAll(digest))) needed.now.push(id);
    else if (previous !== undefined && !(await hasAll(previous))) needed.afterRevert.push(id);
  }
  return needed;
}

export function neededCopyWarnings(
  giver: string,
  { other, objects }: MoveGroup,
  { now, afterRevert }: NeededCopies,
): string[] {
  const names = nameObjects(objects);
  const ofSites = (ids: readonly string[], warning: (sites: string) => string) =>
    ids.length === 0 ? [] : [warning(listFirst(ids, LISTED_SITES))];
  return [
    ...ofSites(
      now,
      (sites) =>
        `${other} has not taken over ${names} at these sites, so they may delete the objects: ${sites}. Keep the copies in ${giver} until these sites run a version of ${other} that has them.`,
    ),
    ...ofSites(
      afterRevert,
      (sites) =>
        `after this release, a revert of ${other} would delete ${names} at these sites, because their previous version lacks the objects: ${sites}. Keep the copies in ${giver} until ${other} has had another release, or do not revert it.`,
    ),
  ];
}
