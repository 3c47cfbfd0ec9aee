import { formatRef, identityOf, type LiveView } from "../../shared/kubernetes/kube-object.ts";
import type { BundleState, DeletedObject, InventoryRow } from "../store/store.ts";

/**
 * The datastore of k3s loses its last writes in a power cut, and etcd can be restored from a
 * snapshot. A deleted object then returns with its old UID, so the site remembers these UIDs.
 */

/**
 * Pruned objects are forgotten after this time, because the kind of each remembered object needs a
 * watch.
 */
const REMEMBER_MS = 30 * 86_400_000;
const MAX_REMEMBERED = 500;

/** `now` is the time of the wall clock in ms. */
export function recentlyPruned({ pruned = [] }: BundleState, now: number): DeletedObject[] {
  return pruned.filter(({ at }) => now - at < REMEMBER_MS);
}

export function withPruned(state: BundleState, rows: readonly InventoryRow[], now: number): BundleState {
  const added = rows.flatMap(({ object, uid }) => (uid === null ? [] : [{ object, uid, at: now }]));
  const older = recentlyPruned(state, now).filter(({ uid }) => !added.some((each) => each.uid === uid));
  return { ...state, pruned: [...older, ...added].slice(-MAX_REMEMBERED) };
}

/**
 * Returns inventory rows for pruned objects that have reappeared, so that the plan prunes them
 * again.
 */
export function returnedObjects(
  bundle: string,
  pruned: readonly DeletedObject[],
  inventory: readonly InventoryRow[],
  live: LiveView,
): InventoryRow[] {
  const hasReturned = ({ object, uid }: DeletedObject): boolean => {
    const observed = live.objects.get(formatRef(object));
    if (observed?.uid !== uid || observed.bundle !== bundle) return false;
    return !inventory.some((row) => identityOf(row.object) === identityOf(object));
  };
  return pruned
    .filter(hasReturned)
    .map(({ object, uid }) => ({ object, uid, desired: "", fields: null, live: null, state: "applied" }));
}
