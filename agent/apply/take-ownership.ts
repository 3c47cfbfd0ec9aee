import { FIELD_MANAGER, type JsonObject, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import {
  type FieldPath,
  type FieldSet,
  fieldsAt,
  isOurApply,
  leafPaths,
  type ManagedFieldsEntry,
  managedFieldsEntries,
  nestFields,
  type ObjectPath,
  union,
  withoutPath,
} from "../../shared/kubernetes/managed-fields.ts";
import { manuallyOwnedFields } from "../../shared/kubernetes/manual-edits.ts";
import { isScaled, isScaledToZero, REPLICAS } from "../../shared/kubernetes/replicas.ts";
import type { Ownership } from "../kube/kube.ts";

/**
 * This manager owns the number of replicas if the manifest does not set it, so that the number
 * stays as it is.
 */
const REPLICAS_MANAGER = "skerry-replicas";
const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

/**
 * Moves fields that were set with kubectl or Helm into the agent's entry of `managedFields`, so
 * that the next apply removes those that are not in `desired`. `ignored` fields keep their owner.
 * Returns null if nothing changes.
 *
 * If `desired` does not set the number of replicas any more, that field gets a manager of its own.
 * Without an owner, the number would fall to 1, which it does if `keepsReplicas` is false.
 */
export function takeOwnership(
  live: KubeObject,
  desired: KubeObject,
  ignored: readonly ObjectPath[],
  keepsReplicas = true,
): Ownership | null {
  const entries = managedFieldsEntries(live);
  const manual = manuallyOwnedFields(live, ignored);
  let owned = entries.find(isOurApply)?.fields ?? {};
  for (const { entry, paths } of manual)
    owned = paths.reduce((fields, path) => addFieldsAt(fields, entry.fields, path), owned);
  owned = withoutPath(owned, ["f:metadata", "f:annotations", `f:${LAST_APPLIED}`]);
  const releasesReplicas =
    keepsReplicas && fieldsAt(owned, REPLICAS) !== undefined && objectAt(desired, "spec")["replicas"] === undefined;
  if (manual.length === 0 && !releasesReplicas) return null;
  let others = entries
    .filter((entry) => !isOurApply(entry))
    .flatMap(({ raw, fields }) => {
      const paths = manual.find(({ entry }) => entry.raw === raw)?.paths;
      return paths === undefined ? [raw] : entryWithFields(raw, removeFieldsAt(fields, paths));
    });
  if (releasesReplicas) {
    owned = withoutPath(owned, REPLICAS);
    others = withReplicas(others, desired.apiVersion);
  }
  const annotations = objectAt(live.metadata, "annotations");
  return {
    managedFields: withOurEntry(others, owned, desired.apiVersion),
    dropAnnotations: LAST_APPLIED in annotations ? [LAST_APPLIED] : [],
  };
}

/**
 * Moves the number of replicas from the clients of `/scale` into the agent's entry, so that the
 * next apply sets the bundle's number. Returns null if no such client has set it.
 */
export function takeScaledReplicas(live: KubeObject): Ownership | null {
  const entries = managedFieldsEntries(live);
  const scalers = entries.filter(({ subresource }) => subresource === "scale");
  const ours = entries.find(isOurApply);
  if (!isScaled(live) || ours === undefined) return null;
  // A zero has no manager, so there is no entry from which to take it.
  const scaled = isScaledToZero(live) ? [nestFields(REPLICAS, {})] : scalers.map(({ fields }) => fields);
  const owned = scaled.reduce((all, fields) => union(all, fields), ours.fields);
  const others = entries.filter((entry) => entry !== ours && !scalers.includes(entry)).map(({ raw }) => raw);
  return { managedFields: withOurEntry(others, owned, live.apiVersion), dropAnnotations: [] };
}

/** Adds the agent's entry of `managedFields`, unless it has no fields. */
export function withOurEntry(others: readonly JsonObject[], fields: FieldSet, apiVersion: string): JsonObject[] {
  return leafPaths(fields).length === 0 ? [...others] : [applyEntry(FIELD_MANAGER, fields, apiVersion), ...others];
}

/** Of two entries for the same manager, the API server would keep only the last. */
export function mergedEntries(entries: readonly ManagedFieldsEntry[]): JsonObject[] {
  const idOf = ({ manager, operation, subresource, raw }: ManagedFieldsEntry): string =>
    JSON.stringify([manager, operation, subresource, raw["apiVersion"]]);
  return [...Map.groupBy(entries, idOf).values()].map((same) => ({
    ...same.at(-1)?.raw,
    fieldsV1: same.map(({ fields }) => fields).reduce(union),
  }));
}

/** An entry without fields is dropped. */
export function entryWithFields(raw: JsonObject, fields: FieldSet): JsonObject[] {
  return leafPaths(fields).length === 0 ? [] : [{ ...raw, fieldsV1: fields }];
}

/** Adds the fields that `from` has at `path` to `owned`, with the list items that contain them. */
export function addFieldsAt(owned: FieldSet, from: FieldSet, path: FieldPath): FieldSet {
  const items = path.flatMap((_, index): FieldPath[] => {
    const item = [...path.slice(0, index + 1), "."];
    return fieldsAt(from, item) === undefined ? [] : [item];
  });
  return items.reduce(
    (fields, item) => union(fields, nestFields(item, {})),
    union(owned, nestFields(path, fieldsAt(from, path) ?? {})),
  );
}

function removeFieldsAt(fields: FieldSet, paths: readonly FieldPath[]): FieldSet {
  const removed = new Set(paths.map((path) => path.join("\n")));
  const remaining = leafPaths(fields).filter((path) => !removed.has(path.join("\n")));
  return remaining.reduce<FieldSet>((kept, path) => addFieldsAt(kept, fields, path), {});
}

function withReplicas(entries: readonly JsonObject[], apiVersion: string): JsonObject[] {
  const others = entries.filter(({ manager, operation }) => manager !== REPLICAS_MANAGER || operation !== "Apply");
  return [applyEntry(REPLICAS_MANAGER, nestFields(REPLICAS, {}), apiVersion), ...others];
}

/** The entry has no `time`, because the API server adds it. */
function applyEntry(manager: string, fieldsV1: FieldSet, apiVersion: string): JsonObject {
  return { manager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1 };
}
