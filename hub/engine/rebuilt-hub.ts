import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { roleSigners } from "../../shared/verify/root.ts";
import type { RepositoryState } from "../repository/repository-state.ts";

export const REBUILT = "this hub has a new database, and its fleet had another assign key before";

/**
 * Tells a hub with an empty database whether the fleet repository shows that another hub has served
 * its sites. If the assign key is unchanged, the sites themselves prove that. With a new key they
 * cannot, because their proofs carry the old signature and they accept any assignment signed with
 * the new key.
 */
export function isRebuilt(
  { earlierRoots, roots, records, rollouts }: Pick<RepositoryState, "earlierRoots" | "roots" | "records" | "rollouts">,
  own: PublicKey,
): boolean {
  // If `rollouts` is null, the site records could not be read, so their absence proves nothing.
  if (records.size === 0 && rollouts !== null) return false;
  const keysByRoot = [...earlierRoots, ...roots]
    .filter(({ root }) => root.document.roles.assign !== undefined)
    .map(({ root }) => roleSigners(root, "assign").keys.map(({ spki }) => spki));
  const everNamed = [own.spki, ...keysByRoot.flat()];
  return keysByRoot.some((keys) => everNamed.some((key) => !keys.includes(key)));
}
