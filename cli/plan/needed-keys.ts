/**
 * A step needs all of its signatures at once, so that nothing is left half signed. Only a new
 * version collects them in turn, because no site sees it before it has them all.
 */

import type { RootDocument, SigningRole } from "../../shared/contract/documents/root.ts";
import { requireDelegation } from "../build/history-position.ts";

export interface NeededKey {
  /** This is a text such as `the key for sites (ada or bob)`. */
  name: string;
  /** Is true for the one key that a pipeline is taken to have. */
  isUsual?: boolean;
  /** Is true if several people must sign. */
  isShared?: boolean;
  /** Is set if these signers sign in turn, so that one of their keys is enough for the step. */
  inTurn?: SigningRole;
}

export interface KeyOfRole extends NeededKey {
  role: SigningRole;
}

export function keyOfRole(purpose: string, role: SigningRole): KeyOfRole {
  const { keys, threshold } = role;
  const name =
    threshold === 1
      ? `the key for ${purpose} (${keys.join(" or ")})`
      : `${threshold} keys for ${purpose} (of ${keys.join(", ")})`;
  return { name, role, isShared: threshold > 1 };
}

export function keyForSites({ roles }: RootDocument): KeyOfRole {
  return keyOfRole("sites", roles.site);
}

export function keyOfReader(readers: readonly string[]): NeededKey {
  return { name: `the key of a reader of the secrets (${readers.join(" or ")})` };
}

/** Returns nothing unless the root has the role `move`. */
export function keysForRolloutFiles({ roles }: RootDocument): KeyOfRole[] {
  return roles.move === undefined ? [] : [keyOfRole("rollout files", roles.move)];
}

/** A published version needs no signature, but only a job that releases the bundle may move it. */
export function keyForBundle(root: RootDocument, bundle: string, { isPublished = false } = {}): KeyOfRole {
  const delegation = requireDelegation(root, bundle, `root/${root.number}.json`);
  const role = { keys: delegation.keys, threshold: isPublished ? 1 : delegation.threshold };
  const isUsual = role.threshold === 1 && role.keys.some((name) => isKeyOfPipeline(name, root));
  const key = { ...keyOfRole(bundle, role), isUsual };
  return role.threshold > 1 ? { ...key, inTurn: role } : key;
}

/**
 * A pull request cannot see the keys of the pipeline. It assumes the key that `skerry init` makes
 * for bundles, or in a fleet without that key, one that may sign all bundles with a single signer.
 */
function isKeyOfPipeline(name: string, root: RootDocument): boolean {
  if (Object.hasOwn(root.keys, "release")) return name === "release";
  return root.bundles.every(({ keys, threshold }) => threshold > 1 || keys.includes(name));
}
