import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import {
  formatRef,
  type LiveView,
  type ObjectRef,
  servedInstead,
  unseenReason,
} from "../../../shared/kubernetes/kube-object.ts";
import type { InventoryRow } from "../../store/store.ts";

/**
 * Hashes the live objects and the inventory that a dry run depends on. As long as the hash stays
 * the same, so does the result. Returns null while a watch of these objects is incomplete.
 */
export function dryRunInputsHash(
  wanted: readonly ObjectRef[],
  inventory: readonly InventoryRow[],
  live: LiveView,
): string | null {
  const rows = new Map(inventory.map((row) => [formatRef(row.object), row]));
  const isUnknown = (ref: ObjectRef) => unseenReason(live, ref) !== undefined && servedInstead(live, ref) === undefined;
  if (inventory.some(({ object }) => isUnknown(object))) return null;
  const names = [...new Set([...rows.keys(), ...wanted.map(formatRef)])].toSorted();
  const lines = names.map((name) => {
    const row = rows.get(name);
    const { uid, fields, live: values, bundle, deleting } = live.objects.get(name) ?? {};
    return [name, row?.desired, row?.state, uid, fields, values, bundle, deleting].join("\t");
  });
  return sha256Hex(lines.join("\n"));
}

/**
 * Returns true if the object was applied with this content and has not changed since. An update
 * does not apply such an object.
 */
export function isUpToDate(
  { ref, hash }: { ref: ObjectRef; hash: string },
  row: InventoryRow | undefined,
  live: LiveView,
): boolean {
  const observed = live.objects.get(formatRef(ref));
  return (
    row?.desired === hash &&
    row.state === "applied" &&
    observed?.uid === row.uid &&
    observed.fields === row.fields &&
    observed.live === row.live &&
    !observed.deleting &&
    unseenReason(live, ref) === undefined
  );
}
