import type { SiteView } from "../../../shared/contract/api/fleet.ts";
import { identityOf, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { Harm } from "../../build/harms.ts";
import type { OtherBundle } from "../check-facts.ts";
import { objectsByIdentity } from "../site-content.ts";
import { type MoveGroup, nameObjects, unsafeMove } from "./move-warnings.ts";

const LISTED_SITES = 20;

export interface NeededCopies {
  /** These sites have not committed a version of the other bundle with all the objects. */
  now: string[];
  /** These sites would return to a version without them if the other bundle were reverted. */
  afterRevert: string[];
}

/** Finds the sites that would lose the objects if the bundle `giver` dropped its copies. */
export function findNeededCopies(
  giver: string,
  { other, objects }: MoveGroup,
  running: OtherBundle["running"],
  sites: readonly SiteView[],
): NeededCopies {
  const known = new Map<string, boolean>();
  const hasAll = (digest: string): boolean =>
    known.getOrInsertComputed(digest, () => {
      const all = objectsByIdentity(running.get(digest) ?? null);
      return objects.every((object) => all.has(identityOf(refOf(object))));
    });
  const needed: NeededCopies = { now: [], afterRevert: [] };
  for (const { id, bundles } of sites) {
    if (!bundles.some(({ bundle, digest }) => bundle === giver && digest !== null)) continue;
    const { digest = null, state, previous } = bundles.find(({ bundle }) => bundle === other) ?? {};
    const isSettled = state === "committed" || state === "reverted";
    if (digest === null || !isSettled || !hasAll(digest)) needed.now.push(id);
    else if (previous !== undefined && !hasAll(previous)) needed.afterRevert.push(id);
  }
  return needed;
}

export function neededCopyHarms(giver: string, group: MoveGroup, { now }: NeededCopies): Harm[] {
  if (now.length === 0) return [];
  const { other, objects } = group;
  const message = `${other} has not taken over ${nameObjects(objects)} at these sites, so they may delete the objects: ${listFirst(now, LISTED_SITES)}`;
  return [
    unsafeMove(group, message, `keep the copies in ${giver} until these sites run a version of ${other} that has them`),
  ];
}

/** `skerry revert` says this again before it deletes anything. */
export function laterRevertWarnings(
  giver: string,
  { other, objects }: MoveGroup,
  { afterRevert }: NeededCopies,
): string[] {
  if (afterRevert.length === 0) return [];
  return [
    `after this release, a revert of ${other} would delete ${nameObjects(objects)} at these sites, because their previous version lacks the objects: ${listFirst(afterRevert, LISTED_SITES)}. Keep the copies in ${giver} until ${other} has had another release, or do not revert it.`,
  ];
}
